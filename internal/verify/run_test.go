package verify

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify/repair"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// laggingDaemon fails every second barrier request, and reaches a position five requests later.
type laggingDaemon struct {
	Daemon
	requests uint64
}

func (d *laggingDaemon) Barrier(_ context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	if d.requests++; d.requests%2 == 0 {
		return repair.BarrierResponse{}, errInterrupted
	}
	if r.Position.IsZero() {
		r.Position = event.Position{Server: "1", File: "binlog.000001", Offset: d.requests}
	}
	return repair.BarrierResponse{Streaming: true, Server: "a", Position: r.Position, Reached: d.requests >= r.Position.Offset+5}, nil
}

func TestBarrier_KeepsItsPositionAcrossErrors(t *testing.T) {
	for _, c := range []struct {
		server  serverIdentity
		timeout time.Duration
		want    error
	}{
		{serverIdentity{"a", "1", ""}, time.Minute, nil},
		{serverIdentity{"b", "1", ""}, time.Minute, errServerChanged},
		{serverIdentity{"a", "2", ""}, time.Minute, errServerChanged},
		{serverIdentity{"a", "1", ""}, 30 * time.Millisecond, errInterrupted},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := &verifier{Options: Options{Daemon: &laggingDaemon{}, Timeout: c.timeout}, server: c.server}
			if err := v.barrier(t.Context()); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		})
	}
}

func TestRepairQueue_SplitsAndResends(t *testing.T) {
	q := &repairQueue{send: func(_ context.Context, r repair.Request) (response repair.Response, err error) {
		if body, _ := json.Marshal(r); len(body) > repair.MaxBytes || len(r.Keys) > repair.MaxKeys {
			t.Errorf("a request has %d keys and %d bytes", len(r.Keys), len(body))
		}
		for i, key := range r.Keys {
			if i >= 100 || len(key.Record.Key) == 0 {
				response.Retry = append(response.Retry, i)
			} else {
				response.Deleted++
			}
		}
		return response, nil
	}}
	for size := range 2500 {
		check(t, q.addKey(t.Context(), repair.Request{}, repair.Key{Record: &repair.Record{Key: make([]byte, size*3/2)}}))
	}
	check(t, q.flush(t.Context()))
	if q.written != 2499 {
		t.Errorf("wrote %d keys, want all but the one that is always skipped", q.written)
	}
}

func TestMeter_EstimatesTimeOfSlowTable(t *testing.T) {
	var m meter
	m.startStep(Reading, 0, 2000)
	m.rowsLeft.Store(1000)
	m.done.Add(1000) // the whole topic
	m.addRows(10)
	if got := m.progress(m.started.Add(time.Second)).Left; got != 99*time.Second {
		t.Errorf("got %s, want 99 s", got)
	}
}

func TestRemoveCheckpoints_KeepsOtherOutputs(t *testing.T) {
	parent, a, b := t.TempDir(), mark.Output{Contract: "a"}, mark.Output{Contract: "b"}
	for _, path := range []string{outputDirOf(parent, "shop", a), outputDirOf(parent, "shop", b), outputDirOf(parent, "crm", a)} {
		check(t, os.Mkdir(path, 0o700))
		if !workDirName.MatchString(filepath.Base(path)) {
			t.Errorf("%s would never expire", path)
		}
	}
	RemoveOutputCheckpoints(parent, "shop", a)
	afterOutput, _ := os.ReadDir(parent)
	RemoveCheckpoints(parent, "shop")
	if afterConnector, _ := os.ReadDir(parent); len(afterOutput) != 2 || len(afterConnector) != 1 {
		t.Errorf("got %v, and then %v", afterOutput, afterConnector)
	}
}

func TestLockWorkDir_DiscardsOldCheckpoints(t *testing.T) {
	for _, c := range []struct {
		hours   []int
		restart bool
		kept    int
	}{{[]int{1, 30}, false, 2}, {[]int{1}, true, 0}, {[]int{7}, false, 0}, {[]int{1, 80}, false, 0}} {
		parent := t.TempDir()
		dir, err := lockWorkDir(workDirOf(parent, "shop"), false)
		check(t, err)
		for _, age := range c.hours {
			file := filepath.Join(dir.Name(), strconv.Itoa(age))
			check(t, errors.Join(os.WriteFile(file, nil, 0o600), os.Chtimes(file, time.Time{}, time.Now().Add(-time.Duration(age)*time.Hour))))
		}
		check(t, dir.Close())
		dir, err = lockWorkDir(workDirOf(parent, "shop"), c.restart)
		check(t, err)
		if files, _ := os.ReadDir(dir.Name()); len(files) != c.kept {
			t.Errorf("%+v: kept %v", c, files)
		}
		check(t, dir.Close())
	}
}

func TestMeter_TimeLeftIgnoresResumedWork(t *testing.T) {
	var m meter
	m.startStep(Reading, 600, 1000)
	m.done.Add(100)
	if p := m.progress(m.started.Add(time.Minute)); p.Done != 700 || p.Left != 3*time.Minute {
		t.Errorf("got %+v", p)
	}
}

func TestRepairQueue_GrowsBatches(t *testing.T) {
	for _, c := range []struct {
		maxKeys, fitting int
		perKey           time.Duration
		want             []int
	}{
		{0, repair.MaxKeys, 0, slices.Repeat([]int{1000}, 23)},
		{repair.MaxKeys, repair.MaxKeys, 0, []int{1000, 2000, 4000, 8000, 8000}},
		{repair.MaxKeys, 400, 0, slices.Repeat([]int{1000, 600, 200}, 23)},
		{repair.MaxKeys, repair.MaxKeys, 400 * time.Microsecond, []int{1000, 2000, 4000, 4000, 4000, 4000, 4000}},
		{repair.MaxKeys, repair.MaxKeys, 3 * time.Millisecond, slices.Repeat([]int{1000}, 23)},
	} {
		var got []int
		q := &repairQueue{maxKeys: c.maxKeys, send: func(_ context.Context, r repair.Request) (response repair.Response, _ error) {
			got = append(got, len(r.Keys))
			virtual.Sleep(time.Duration(len(r.Keys)) * c.perKey)
			for i := c.fitting; i < len(r.Keys); i++ {
				response.Retry = append(response.Retry, i)
			}
			return response, nil
		}}
		synctest.Test(t, func(t *testing.T) {
			for range 23_000 {
				check(t, q.addKey(t.Context(), repair.Request{}, repair.Key{}))
			}
			check(t, q.flush(t.Context()))
		})
		if !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestKey_MaxSizeBoundsJSON(t *testing.T) {
	for _, data := range [][]byte{nil, {}, make([]byte, 100)} {
		values := []event.Value{{Kind: math.MaxUint8, Num: math.MaxUint64, Bytes: data}}
		k := repair.Key{Tuples: [][]event.Value{values, values}, Before: values, Record: &repair.Record{Key: data, Partition: math.MaxInt32}, KeepsRecord: true}
		if text, err := json.Marshal(k); err != nil || len(text) >= k.MaxSize() {
			t.Errorf("%s exceeds %d bytes: %v", text, k.MaxSize(), err)
		}
	}
}
