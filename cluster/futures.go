package cluster

import (
	"sync/atomic"
	"time"
)

// futures owns the goroutines that wait for raft, whose futures take no context. A caller
// that gives up leaves its goroutine here. The zero value is ready to use.
type futures struct {
	pending atomic.Int64
	idle    broadcast
}

// start calls f in a goroutine. The channel gets the result.
func (fs *futures) start(f func() error) <-chan error {
	done := make(chan error, 1)
	fs.pending.Add(1)
	go func() {
		done <- f()
		if fs.pending.Add(-1) == 0 {
			fs.idle.notify()
		}
	}()
	return done
}

// futuresGrace bounds the wait for futures after raft has shut down: raft never answers some
// of those that were queued then.
const futuresGrace = 100 * time.Millisecond

// wait returns when all goroutines have ended, or after futuresGrace.
func (fs *futures) wait() {
	idle := fs.idle.wait()
	if fs.pending.Load() == 0 {
		return
	}
	select {
	case <-idle:
	case <-time.After(futuresGrace):
	}
}

// within waits for f no longer than a [watchdog] of d.
func (fs *futures) within(d time.Duration, f func() error) error {
	late := make(chan error, 1)
	defer watchdog(d, func(err error) { late <- err })()
	select {
	case err := <-fs.start(f):
		return err
	case err := <-late:
		return err
	}
}
