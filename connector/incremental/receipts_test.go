package incremental

import (
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/verify/repair"
)

func TestReceipt_NeedsFinalize(t *testing.T) {
	f, finalized := newSignalFixture(t.Context(), t, "a"), false
	f.cfg.CanStoreReceipts = func() bool { return finalized }
	s := parseSignal(t, "execute-snapshot", []string{"shop.a"}, nil)
	s.ID = repair.ReceiptPrefix + "1"
	if err := f.applySignal(s); !strings.Contains(fmt.Sprint(err), "cdcd cluster finalize") || len(f.signals.Blocking)+len(f.signals.Receipts) > 0 {
		t.Errorf("before finalize: %v, %+v", err, f.signals)
	}
	finalized = true
	if err := f.applySignal(s); err != nil || len(f.signals.Receipts) != 1 {
		t.Errorf("after finalize: %v, %+v", err, f.signals)
	}
}

func TestReceipt_ReleasedWithoutStream(t *testing.T) {
	in := NewInbox()
	state := event.State{Signals: &event.Signals{Receipts: []event.Receipt{{Signal: "a"}, {Signal: "b"}}, Suspended: []event.Suspended{{Signal: "b"}}}}
	for _, id := range []string{"a", "a", "unknown"} {
		response, err := in.Barrier(t.Context(), repair.BarrierRequest{Release: id}, func() event.State { return state })
		if err != nil || len(in.releases) != 1 || len(response.Suspended) != 1 || len(response.Snapshots) != 0 {
			t.Fatalf("%s: %+v, %v, releases %q", id, response, err, in.releases)
		}
	}
	var e *Stream
	for range 2 { // the first stream ends before it commits
		in.Durable(state.Signals)
		e = newStream(t.Context(), &worldSource{}, options{}, in, &worldReader{}, state, zap.NewNop())
		requireNoError(t, e.awaitTask(t.Context()))
		requireNoError(t, e.Close())
		if r := e.signals.Receipts; len(r) != 1 || r[0].Signal != "b" {
			t.Fatalf("receipts: %+v", r)
		}
	}
	in.Durable(e.signals)
	if len(in.releases) > 0 {
		t.Errorf("releases after the commit: %q", in.releases)
	}
}
