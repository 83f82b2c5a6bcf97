package incremental

import (
	"context"
	"errors"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
)

// soonOver is a context that ends at once, when something waits for it.
func soonOver(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func TestSignal_WhatBecomesOfIt(t *testing.T) {
	h := newChannelsTest(t, config.SignalConfig{}, nil)
	s := signal.Signal{ID: "7", Action: signal.Pause{}}
	if err := h.c.Inbox.Send(soonOver(t), s); !errors.Is(err, ErrBusy) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("nobody takes it: %v", err)
	}
	told := make(chan error, 1)
	go func() { told <- h.c.Inbox.Send(t.Context(), s) }()
	a := <-h.c.Inbox.requests
	h.c.Inbox.onDurable(3, a)
	h.c.Inbox.Durable(&event.Signals{Taken: 3})
	if err := <-told; err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() { told <- h.c.Inbox.Send(ctx, s) }()
	<-h.c.Inbox.requests
	cancel()
	if err := <-told; !errors.Is(err, ErrUnsettled) {
		t.Errorf("taken, and not durable: %v", err)
	}
}

func TestInbox_OpenWhenChannelsStart(t *testing.T) {
	h := newChannelsTest(t, config.SignalConfig{}, nil)
	end := h.run(nil)
	if !h.c.Inbox.IsOpen() {
		t.Error("the inbox is closed after Start has returned")
	}
	end()
	if h.c.Inbox.IsOpen() {
		t.Error("the inbox is open after the channels have ended")
	}
}

// TestInbox_Durable: who waits is told once, by a state that has taken the signal.
func TestInbox_Durable(t *testing.T) {
	b, told := NewInbox(), map[uint64]int{}
	for _, n := range []uint64{3, 4, 5} {
		b.onDurable(n, Request{Done: func() { told[n]++ }})
	}
	f := func(s *event.Signals, three, four, five int) {
		t.Helper()
		b.Durable(s)
		if told[3] != three || told[4] != four || told[5] != five {
			t.Errorf("%+v: told %v", s, told)
		}
	}
	f(nil, 0, 0, 0)
	f(&event.Signals{Taken: 2}, 0, 0, 0)
	f(&event.Signals{Taken: 4}, 1, 1, 0)
	f(&event.Signals{Taken: 4}, 1, 1, 0)
	f(&event.Signals{Taken: 9}, 1, 1, 1)
}
