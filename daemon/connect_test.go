package daemon

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/incremental"
	"cdcd/connector/signal"
	"cdcd/offsets"
)

// TestConnect_Signal: what becomes of a signal is said in the words of whoever hears it.
func TestConnect_Signal(t *testing.T) {
	node := singleNode(t)
	c := connectWorker{Admin: Admin{node}}
	f := func(err error, want ...error) {
		t.Helper()
		for _, is := range want {
			if !errors.Is(err, is) {
				t.Errorf("%v is not %v", err, is)
			}
		}
	}
	f(c.Signal(t.Context(), "nobody", signal.Message{Type: "log"}), offsets.ErrUnknownConnector)
	f(c.Signal(t.Context(), "shop", signal.Message{Type: "log"}), incremental.ErrNotStreaming, cluster.ErrNotStreaming)
	f(translateSignalError(fmt.Errorf("x: %w", incremental.ErrBusy)), cluster.ErrBusy)
	f(translateSignalError(incremental.ErrUnsettled), cluster.ErrOutcomeUnknown)
	f(translateSignalError(cluster.ErrBusy), incremental.ErrBusy)
	if err := translateSignalError(nil); err != nil {
		t.Error(err)
	}
	run := &runner{manager: connector.NewManager(t.Context(), nil)}
	f(run.Deliver(t.Context(), "shop", []byte(`{"type":"log"}`)), cluster.ErrNotStreaming)
	f(run.Deliver(t.Context(), "shop", []byte(`{"type":"no"}`)), signal.ErrUnknown)
}

func TestConnect_SeesTheCluster(t *testing.T) {
	node := singleNode(t)
	c := connectWorker{Admin: Admin{node}}
	for _, target := range []offsets.Target{offsets.Paused, offsets.Stopped, offsets.Running} {
		if err := c.SetTarget(t.Context(), "shop", target); err != nil {
			t.Fatal(err)
		}
		if all, err := c.States(t.Context()); err != nil || all["shop"].Target != target || all["shop"].Node != "" || all["shop"].Leader != "n1" {
			t.Fatalf("%v, %v", all, err)
		}
	}
	if err := c.Delete(t.Context(), "nobody"); !errors.Is(err, offsets.ErrUnknownConnector) {
		t.Fatal(err)
	}
	if err := c.Delete(t.Context(), "shop"); err != nil {
		t.Fatal(err)
	}
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := c.All(ctx); !errors.Is(err, connector.ErrUnavailable) {
		t.Fatalf("without a cluster: %v", err)
	}
}
