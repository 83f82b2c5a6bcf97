package main

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/verify"
)

func TestVerify_InvalidUsageIsNotADifference(t *testing.T) {
	config := filepath.Join(t.TempDir(), "absent.yaml")
	for line, want := range map[string]string{
		"--unknown": "unknown flag", "--yes": "requires --repair", "--timeout 0": "positive", "--rows-per-second -1": "negative", "shop": "absent.yaml",
	} {
		err := run(t.Context(), append([]string{"verify", "--config", config}, strings.Fields(line)...), io.Discard, io.Discard)
		if exitCode(err) != 2 || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v and exit code %d", line, err, exitCode(err))
		}
	}
}

func TestVerify_ExitCodes(t *testing.T) {
	for want, result := range map[int]verify.Result{
		1: {Counts: verify.Counts{Extra: 1}}, 2: {Skipped: "no key"}, 3: {Counts: verify.Counts{Outdated: 1}}, 4: {Counts: verify.Counts{Unknown: 1}},
	} {
		var d verifyDocument
		d.add("shop", &verify.Report{Results: []*verify.Result{&result}}, nil)
		if err := d.conclude(nil); err == nil || exitCode(err) != want || d.ExitCode != want {
			t.Errorf("got %v and exit code %d, want %d", err, d.ExitCode, want)
		}
		if err := d.conclude(context.Canceled); exitCode(err) != 2 || errors.Is(err, context.Canceled) {
			t.Errorf("a cancellation would not exit with 2: %v", err)
		}
	}
}

func TestVerify_Progress(t *testing.T) {
	var out strings.Builder
	v := verifier{progress: stepProgress{w: &out}}
	v.showProgress(verify.Progress{Table: "shop.t", Output: 1, Outputs: 2, Step: verify.Reading, Done: 500, Total: 2000, Left: 90 * time.Second})
	if diff := cmp.Diff("[1/2] shop.t: reading: 500 of 2,000 (25%), 1m30s left\n", out.String()); diff != "" {
		t.Error(diff)
	}
}

func TestVerify_IdlePipeIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		defer w.Close()
		if newAnswerReader(r).available(t.Context()) {
			t.Error("an idle pipe was accepted")
		}
	})
}

func TestVerify_LongValuesShowTheirDifference(t *testing.T) {
	common, shown := strings.Repeat("€", 500), "..."+strings.Repeat("€", 13)
	got := formatColumnValues(verify.Column{Table: common + "a", Topic: common + "b"})
	if diff := cmp.Diff("table "+shown+"a, topic "+shown+"b", got); diff != "" {
		t.Error(diff)
	}
}

func TestVerify_WarnsOfRepairThatDeletesRetainedKeys(t *testing.T) {
	for _, c := range []struct{ named, marked, want bool }{{}, {named: true, want: true}, {named: true, marked: true}} {
		result := &verify.Result{Named: c.named, Counts: verify.Counts{Different: 1, Unknown: 2}, Retained: 2, Repairable: 1}
		got := formatVerifyReport(&verify.Report{Marked: c.marked, Results: []*verify.Result{result}}, true)
		if strings.Contains(got, "also deletes its retained keys") != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestVerify_PartialRepair(t *testing.T) {
	var d verifyDocument
	report := d.add("shop", &verify.Report{Results: []*verify.Result{
		{Table: "shop.a", Topic: "a", Repaired: 2},
		{Table: "shop.b", Topic: "b", Counts: verify.Counts{Different: 30}, Repairable: 30, Repaired: 10, Partial: true},
		{Table: "shop.c", Topic: "c", Counts: verify.Counts{Extra: 1}, Repairable: 1, Repaired: 3},
		{Table: "shop.d", Topic: "d", Skipped: "access denied", Repaired: 1, Partial: true},
	}}, context.Canceled)
	want := `connector shop
  shop.a -> a: equal after repairing 2 keys (0 rows, 0 records)
  shop.b -> b: 30 different; partly repaired, 10 keys written (0 rows, 0 records)
  shop.c -> c: 1 extra after repairing 3 keys (0 rows, 0 records)
  shop.d -> d: skipped: access denied; partly repaired, 1 key written
interrupted, and topic b is partly repaired, and topic d is partly repaired; run the command again to resume`
	if diff := cmp.Diff(want, formatVerifyReport(report, false)+d.describeInterruption().Error()); diff != "" {
		t.Error(diff)
	}
}
