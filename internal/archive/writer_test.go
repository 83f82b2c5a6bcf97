package archive

import (
	"context"
	"encoding/hex"
	"errors"
	"io/fs"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/test/env/virtual"
)

func TestWriter_HeadersAcrossCuts(t *testing.T) {
	r := newSegmentRig(t, 4<<10)
	origin, first, second := Origin{Timeline: "t", Lists: "shop.*"}, File{"binlog.000001", []byte{1}}, File{"binlog.000002", []byte{2}}
	small, full := sampleEvent(typeXID, 4, nil), sampleEvent(30, 4, incompressible(5000))
	huge := sampleBoundary(4)
	huge.GTIDs = event.GTIDText(hex.EncodeToString(incompressible(4 * headerRoom)))

	w := r.newWriter(WriterConfig{Number: 7, Origin: origin, Previous: "earlier", Start: *sampleBoundary(1)})
	w.SetFile(first)
	r.append(w, []Event{small})
	w.Mark(sampleBoundary(2), 20)
	r.append(w, []Event{small})
	reused := sampleBoundary(3)
	reused.Prepared = []event.Branch{{XID: "x"}}
	w.Mark(reused, 10)
	*reused = event.Position{}
	r.append(w, []Event{full, full, full})
	w.Mark(huge, 30)
	w.SetFile(second)
	r.append(w, []Event{small})
	r.check(w.Flush())

	at := time.UnixMicro
	want := []Header{
		{Start: *sampleBoundary(1), End: *sampleBoundary(3), File: first, Events: 3, Complete: 2, Earliest: at(10), Latest: at(20)},
		{Start: *sampleBoundary(3), End: *sampleBoundary(3), File: first, Events: 1, Continues: true},
		{Start: *sampleBoundary(3), End: *huge, File: first, Events: 1, Complete: 1, Continues: true, Earliest: at(30), Latest: at(30)},
		{Start: *huge, End: *huge, File: second, Events: 1},
	}
	previous := "earlier"
	for i, h := range want {
		h.Name, h.Origin, h.Previous = Name{ChainID{7, r.stored[0].Name.Chain.Random}, uint64(i)}, origin, previous
		got, err := r.archive.ReadHeader(t.Context(), h.Name)
		r.check(err)
		if diff := cmp.Diff(h, got, cmpopts.IgnoreFields(h, "KeyID", "Written")) + cmp.Diff(r.stored[i], got); diff != "" {
			t.Errorf("segment %d: %.2000s", i, diff)
		}
		previous = h.Name.String()
	}
	r.expect([]Event{small, small, full, full, full, small})
}

func TestWriter_StoresOnlyProgress(t *testing.T) {
	for name, tc := range map[string]struct {
		previous  string
		change    func(*event.Position)
		committed int64
		want      int
	}{
		"reconnect":    {"p", func(*event.Position) {}, 0, 0},
		"lower offset": {"p", func(p *event.Position) { p.Offset = 4 }, 0, 0},
		"unknown file": {"p", func(p *event.Position) { p.File, p.Offset = "", 0 }, 0, 0},
		"first chain":  {"", func(*event.Position) {}, 0, 1},
		"commit":       {"p", func(*event.Position) {}, 1, 1},
		"rotation":     {"p", func(p *event.Position) { p.File, p.Offset = "binlog.000002", 4 }, 0, 1},
		"offset":       {"p", func(p *event.Position) { p.Offset++ }, 0, 1},
		"server":       {"p", func(p *event.Position) { p.Server = "other" }, 0, 1},
		"GTIDs":        {"p", func(p *event.Position) { p.GTIDs = sampleBoundary(2).GTIDs }, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r, events, end := newSegmentRig(t, 0), sampleEvents(4, 50), sampleBoundary(1)
			w := r.newWriter(WriterConfig{Previous: tc.previous, Start: *end})
			r.check(w.Flush())
			r.append(w, events[:2])
			tc.change(end)
			for _, wantDue := range []bool{tc.want == 1, false} {
				w.Mark(end, tc.committed)
				due := !w.Due().IsZero()
				r.check(w.Flush())
				if due != wantDue || len(r.stored) != tc.want {
					t.Fatalf("due is %t with %d segments, want %t with %d", due, len(r.stored), wantDue, tc.want)
				}
				tc.committed = 0
			}
			r.append(w, events[2:])
			for n := range uint64(2) { // The second segment has a new position and no events.
				w.Mark(sampleBoundary(8+n), 0)
				r.check(w.Flush())
			}
			r.expect(events)
			if len(r.stored) != tc.want+2 {
				t.Errorf("stored %d segments, want %d", len(r.stored), tc.want+2)
			}
		})
	}
}

func TestWriter_LaterCommitsDoNotDelayFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, want := newSegmentRig(t, 0).newWriter(WriterConfig{}), time.Now().Add(time.Hour)
		w.Mark(sampleBoundary(1), 1)
		virtual.Sleep(time.Minute)
		w.Mark(sampleBoundary(2), 2)
		if !w.Due().Equal(want) {
			t.Errorf("due at %v, want %v", w.Due(), want)
		}
	})
}

func TestWriter_CutsCompressibleSegments(t *testing.T) {
	r := newSegmentRig(t, 64<<10)
	if last := r.write(slices.Repeat([]Event{sampleEvent(30, 4, make([]byte, 64<<10))}, 3*maxRawRatio)); last.Index != 2 {
		t.Errorf("the last segment is %d, want 2", last.Index)
	}
}

func TestWriter_SlowUploadBlocksAfterOneSegment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, proceed, appended := newSegmentRig(t, 4<<10), make(chan struct{}), make(chan error, 4)
		w := r.newWriter(WriterConfig{Admit: func(ctx context.Context, _ Header, _ int64) error {
			select {
			case <-proceed:
			case <-ctx.Done():
			}
			return ctx.Err()
		}})
		full := sampleEvent(30, 4, incompressible(5000))
		go func() {
			for range cap(appended) {
				appended <- w.Append(full)
			}
		}()
		for _, want := range []int{2, 3} {
			synctest.Wait()
			if len(appended) != want {
				t.Errorf("appended %d segments, want %d", len(appended), want)
			}
			proceed <- struct{}{}
		}
		synctest.Wait()
		r.check(w.Close())
		r.expect([]Event{full, full})
		if err := w.Flush(); !errors.Is(err, fs.ErrClosed) {
			t.Errorf("Flush after Close: %v", err)
		}
	})
}

func TestWriter_FailureEndsTheChain(t *testing.T) {
	errFull := errors.New("full")
	for name, tc := range map[string]struct {
		fail  func(*segmentRig) error
		match func(error) bool
	}{
		"not admitted": {func(*segmentRig) error { return errFull }, func(err error) bool { return errors.Is(err, errFull) }},
		"not stored":   {func(r *segmentRig) error { r.putErr = errFull; return nil }, func(err error) bool { return errors.Is(err, ErrUnavailable) }},
		"panic":        {func(*segmentRig) error { panic("bug") }, func(err error) bool { return errors.As(err, new(*panics.Error)) }},
	} {
		r, uploads := newSegmentRig(t, 4<<10), 0
		w := r.newWriter(WriterConfig{Admit: func(context.Context, Header, int64) error {
			if uploads++; uploads == 2 {
				return tc.fail(r)
			}
			return nil
		}})
		var err error
		for range 6 {
			err = w.Append(sampleEvent(30, 4, incompressible(5000)))
		}
		if !tc.match(err) || !tc.match(w.Flush()) || uploads != 2 || len(r.stored) != 1 {
			t.Errorf("%s: got %v after %d uploads, with %d segments", name, err, uploads, len(r.stored))
		}
	}
}

func TestWriter_RejectsShortEvent(t *testing.T) {
	if newSegmentRig(t, 0).newWriter(WriterConfig{}).Append(Event{Data: make([]byte, eventHeaderSize-1)}) == nil {
		t.Error("an event without a header was accepted")
	}
}

func TestWriter_IdleWriterReleasesMemory(t *testing.T) {
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // empties pools
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	const writers = 8
	r, before := newSegmentRig(t, 64<<10), heap()
	r.objects = nil
	for range writers {
		r.write(sampleEvents(10, 100<<10)) // The test's cleanup references the Writer.
	}
	if each := (heap() - before) / writers; each > 16<<10 {
		t.Errorf("an idle writer holds %d bytes", each)
	}
}
