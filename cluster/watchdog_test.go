package cluster

import (
	"fmt"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"cdcd/internal/test/env/virtual"
)

func TestWatchdog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, late := time.Now(), make(chan error, 1)
		defer watchdog(time.Second, func(err error) { late <- err })()
		stop := watchdog(time.Second, func(error) { t.Error("one that was stopped expired") })
		virtual.Sleep(time.Second - 1)
		stop()
		if err := <-late; err.Error() != "timed out after 1s" || virtual.Since(began) != time.Second {
			t.Errorf("after %v: %v", virtual.Since(began), err)
		}
		virtual.Sleep(time.Hour)
	})
}

// standStill stops this process for a while, and so all tests that run beside the caller. It
// returns when the timers that are due have fired.
func standStill(d time.Duration) error {
	defer time.Sleep(50 * time.Millisecond) //nolint:forbidigo // the pause is real, and so are the timers
	return exec.Command("sh", "-c", fmt.Sprintf("kill -STOP $PPID; sleep %f; kill -CONT $PPID", d.Seconds())).Run()
}

// pausing is a store in whose write of the first barrier the process stands still.
type pausing struct {
	store
	pause func() error
}

func (p pausing) StoreLogs(logs []*raft.Log) error {
	if slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type == raft.LogBarrier }) {
		if err := p.pause(); err != nil {
			return err
		}
	}
	return p.store.StoreLogs(logs)
}

// TestWatchdog_PauseEndsNoNode has a new leader stand still, within a write, for longer than
// the write and its getting ready may take.
func TestWatchdog_PauseEndsNoNode(t *testing.T) {
	l := defaultDiskTimeouts()
	pause := sync.OnceValue(func() error { return standStill(max(l.write, establishTimeout) + 100*time.Millisecond) })
	n, err := open(t.Context(), single(t), l, func(s store) store { return pausing{s, pause} })
	if err != nil {
		t.Fatal(err)
	}
	defer closed(t, n)
	if err := n.WaitLeader(soon(t)); err != nil {
		t.Fatal(err)
	}
	if err := n.Apply(soon(t), put); err != nil {
		t.Fatal(err)
	}
}

func TestWatchdog_PauseFailsNoShutdown(t *testing.T) {
	const limit = 2 * time.Second
	var fs futures
	if err := fs.runWithTimeout(limit, func() error { return standStill(limit + 100*time.Millisecond) }); err != nil {
		t.Fatal(err)
	}
}
