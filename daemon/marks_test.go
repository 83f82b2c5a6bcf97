package daemon

import (
	"errors"
	"fmt"
	"testing"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/schema"
)

func TestMarks_BeforeAndAfterFinalize(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	props := shopWith(property.Map{"database.port": silentPort(t)})
	d, s, _ := startNode(t, singleYAML(t, levelOneDirectory(t)), map[string]property.Map{"marked": props})
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	client, err := cluster.Dial(t.Context(), s.Config.ClusterConfig())
	check(err)
	defer client.Close()
	ctx, admin := t.Context(), NewAdmin(client)
	var outputs []mark.Output
	for i := range clearBatch + 3 {
		outputs = append(outputs, mark.Output{Table: schema.ID{Database: "shop", Name: fmt.Sprint(i)}})
	}
	runAndMark := func() (r *mark.Recorder) {
		check(admin.SetTarget(ctx, "marked", offsets.Running))
		wait.Until(t, "the connector runs", func() bool { r = d.runner.manager.Marks("marked"); return r != nil })
		for _, o := range outputs {
			r.Put(mark.Mark{Key: mark.Key{Output: o, Reason: mark.Values}})
		}
		return r
	}
	pause := func() {
		check(admin.SetTarget(ctx, "marked", offsets.Paused), admin.awaitUnplaced(ctx, "marked"))
		wait.Until(t, "the connector has ended", func() bool { return d.runner.manager.Marks("marked") == nil })
	}
	expectLeft := func(by string, selected mark.Selector, want int, volatile bool) {
		t.Helper()
		_, clearErr := admin.ClearMarks(ctx, "marked", status.ClearRequest{Selector: selected, By: by})
		list, err := admin.Marks(ctx, "marked")
		check(clearErr, err)
		if len(list.Marks) != want || list.Volatile != volatile {
			t.Fatalf("after a %s: %d marks, volatile %t; want %d, %t", by, len(list.Marks), list.Volatile, want, volatile)
		}
	}

	runAndMark()
	expectLeft(status.ByDismissal, mark.Selector{Outputs: outputs[1:]}, 1, true)
	pause()
	if _, err := admin.Marks(ctx, "marked"); !errors.Is(err, offsets.ErrLevel) {
		t.Errorf("paused before finalize: %v", err)
	}

	check(client.Finalize(ctx))
	recorder := runAndMark()
	through, err := recorder.Checkpoint(ctx)
	check(err)
	expectLeft(status.ByVerification, mark.Selector{Outputs: outputs}, len(outputs), false)
	expectLeft(status.ByVerification, mark.Selector{Outputs: outputs[1:], Through: through - 1}, 2, false)
	if left := recorder.List(); len(left) != 2 {
		t.Errorf("the owner has %d marks", len(left))
	}
	pause()
	expectLeft(status.ByDismissal, mark.Selector{}, 0, false)
}
