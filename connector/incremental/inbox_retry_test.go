package incremental

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/signal"
	"cdcd/event"
)

func TestSend_StreamEnds(t *testing.T) {
	for name, tc := range map[string]struct {
		applied, stored bool // by the first stream
		noNextStream    bool
		want            error
	}{
		"before it applies the signal": {},
		"before it stores the signal":  {applied: true},
		"after it stores the signal":   {applied: true, stored: true},
		"and no stream follows":        {noNextStream: true, want: ErrBusy},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				inbox, state := NewInbox(), event.State{}
				run := func(apply, store bool) {
					e := newStream(t.Context(), &worldSource{}, options{}, inbox, &worldReader{}, state, zap.NewNop())
					synctest.Wait()
					if apply {
						if err := e.runBetweenTransactions(t.Context()); err != nil {
							t.Error(err)
						}
					}
					if store {
						state.Signals = e.signals
					}
					if err := e.Close(); err != nil {
						t.Error(err)
					}
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				result := make(chan error)
				go func() { result <- inbox.Send(ctx, signal.Signal{Action: signal.Log{}}) }()
				run(tc.applied, tc.stored)
				if !tc.noNextStream {
					run(true, true)
					inbox.Durable(state.Signals)
					if state.Signals.Taken != 1 {
						t.Errorf("the state contains the signal %d times", state.Signals.Taken)
					}
				}
				if err := <-result; !errors.Is(err, tc.want) {
					t.Errorf("got %v, want %v", err, tc.want)
				}
			})
		})
	}
}

// The state counts a set-binlog-position signal before the connector stores the new position.
func TestSend_PositionNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inbox, state := NewInbox(), event.State{}
		run := func() *MoveError {
			e := newStream(t.Context(), &worldSource{}, options{}, inbox, &worldReader{}, state, zap.NewNop())
			defer e.Close()
			synctest.Wait()
			if err := e.runBetweenTransactions(t.Context()); err != nil {
				t.Error(err)
			}
			state.Signals = e.signals
			inbox.Durable(state.Signals)
			return e.moved
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		result := make(chan error)
		go func() {
			result <- inbox.Send(ctx, signal.Signal{ID: "1", Action: signal.SetPosition{File: "binlog.000001", Offset: 4}})
		}()
		_ = run() // the position is not stored
		if moved := run(); moved == nil {
			t.Error("the second stream did not receive the signal")
		} else {
			moved.Done()
		}
		if run() != nil {
			t.Error("the signal was repeated after its position was stored")
		}
		if err := <-result; err != nil {
			t.Error(err)
		}
	})
}
