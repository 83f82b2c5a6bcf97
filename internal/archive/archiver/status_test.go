package archiver

import (
	"errors"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive"
)

func TestStatus_OldestIsNotAfterNewest(t *testing.T) {
	f := &fixture{t: t}
	f.settings.Store.URL, f.settings.Keys = "file://"+t.TempDir(), []string{otherKey}
	a, store := New(f, zap.NewNop()), f.open()
	check := func(when string) {
		if s := a.Status(); s.Oldest.IsZero() || s.Oldest.After(s.Newest) {
			t.Errorf("%s: the range is %v to %v", when, s.Oldest, s.Newest)
		}
	}
	a.tracker.status.Newest = time.Unix(1, 0) // from before a gap
	pos := event.Position{Flavor: event.MySQL, Server: "a", File: "binlog.000001", Offset: 4}
	w := store.NewWriter(t.Context(), archive.WriterConfig{Start: pos, Stored: a.tracker.addSegment})
	defer w.Close()
	for _, committed := range []int64{0, 5e6} { // a rotation, then a transaction that precedes its upload
		pos.Offset += 100
		w.Mark(&pos, committed)
		flushErr := w.Flush()
		if committed != 0 {
			check("after an upload")
		}
		catalog, err := store.List(t.Context())
		if err := errors.Join(flushErr, err); err != nil {
			t.Fatal(err)
		}
		head, _ := catalog.Head()
		a.tracker.setListing(catalog, view{head: &head})
		check("after a listing")
	}
}

func TestReadError_StoreIsUnavailable(t *testing.T) {
	a := New(nil, zap.NewNop())
	a.tracker.fail(Retrying, archive.ErrUnavailable)
	for _, a.tracker.status.Listed = range []bool{false, true} {
		if err := a.ReadError(); !errors.Is(err, archive.ErrUnavailable) {
			t.Errorf("listed %v: got %v", a.tracker.status.Listed, err)
		}
	}
}

func TestStatus_StableOnABusyServerBeforeTheFirstSegment(t *testing.T) {
	for sinceStart, want := range map[time.Duration]bool{-time.Second: false, time.Millisecond: true, time.Hour: false} {
		a := New(nil, nil)
		a.tracker.addProgress(a.tracker.started.Add(sinceStart), false, false)
		if got := a.Status().Stable; got != want {
			t.Errorf("transaction %v after the start: stable is %v, want %v", sinceStart, got, want)
		}
	}
}

// A listing can find a segment before its upload returns.
func TestStatus_CountsListedUploadOnce(t *testing.T) {
	f := &fixture{t: t}
	f.settings.Store.URL, f.settings.Keys = "file://"+t.TempDir(), []string{otherKey}
	a, store := New(f, zap.NewNop()), f.open()
	var last archive.Header
	var size, total int64
	pos := event.Position{Flavor: event.MySQL, Server: "a", File: "binlog.000001", Offset: 4}
	w := store.NewWriter(t.Context(), archive.WriterConfig{Start: pos, Stored: func(h archive.Header, n int64) { last, size = h, n }})
	defer w.Close()
	for i, listed := range []bool{true, false, true} {
		pos.Offset += 100
		w.Mark(&pos, 1)
		flushErr := w.Flush()
		catalog, err := store.List(t.Context())
		if err := errors.Join(flushErr, err); err != nil {
			t.Fatal(err)
		}
		if listed {
			a.tracker.setListing(catalog, view{})
		}
		a.tracker.addSegment(last, size)
		total += size
		if s := a.Status(); s.Segments != i+1 || s.Bytes != total {
			t.Errorf("got %d segments with %d bytes, want %d with %d", s.Segments, s.Bytes, i+1, total)
		}
	}
}
