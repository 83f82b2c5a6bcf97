package kafka

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestPeek reads the last state beside an owner that writes, and harms it not.
func TestPeek(t *testing.T) {
	c := fakeCluster(t)
	cfg := txnConfig(t, c.ListenAddrs())
	f := func(what string, n uint64, open bool, foreign string) {
		t.Helper()
		p, err := Peek(t.Context(), cfg)
		if err != nil || p.Open != open {
			t.Fatalf("%s: %+v, %v", what, p, err)
		}
		if n == 0 != (p.Last == nil) || (n > 0 && (p.Last.State.Position.Offset != n || p.Last.Session != 8)) {
			t.Errorf("%s: %+v", what, p.Last)
		}
		if (p.Foreign != nil) != (foreign != "") || (foreign != "" && !strings.Contains(p.Foreign.Error(), foreign)) {
			t.Errorf("%s: foreign: %v", what, p.Foreign)
		}
	}
	f("no topic", 0, false, "")
	x, _ := owned(t, c.ListenAddrs(), &raft{session: 7}, func(c *TxnConfig) { c.Size, c.BatchSize = 100, 200 })
	f("an empty topic", 0, false, "")
	mustTransact(t, x, shop, 0, 3)
	f("a state", 3, false, "")
	x.protocol = neverEnds{x.protocol}
	if err := transact(t.Context(), x, shop, 3, 4); err != nil {
		t.Fatal(err)
	}
	<-x.k.ctx.Done()
	f("behind it an open transaction", 3, true, "")
	cfg.Cluster = "other"
	f("of another deployment", 3, true, "cdcd offsets reset TestPeek --to kafka")
}

// lateContext is a context that is not done when its deadline passes, as on a busy machine.
type lateContext struct {
	context.Context //nolint:containedctx // the type is itself a context

	deadline time.Time
}

func (c lateContext) Deadline() (time.Time, bool) { return c.deadline, true }

func TestPeek_ReportsErrorBeforeDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		late := lateContext{ctx, time.Now().Add(time.Second)}
		cfg := txnConfig(t, []string{"broker:9092"})
		cfg.Dial = func(context.Context, string, string) (net.Conn, error) {
			if time.Now().Before(late.deadline) {
				return nil, syscall.ECONNREFUSED
			}
			return nil, os.ErrDeadlineExceeded
		}
		if _, err := Peek(late, cfg); !errors.Is(err, syscall.ECONNREFUSED) || !strings.Contains(err.Error(), "broker:9092") {
			t.Errorf("got %v, want a refused connection to broker:9092", err)
		}
	})
}
