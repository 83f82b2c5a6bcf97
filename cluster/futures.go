package cluster

import (
	"sync/atomic"
	"time"
)

// futures tracks the goroutines that wait for raft futures, which cannot be cancelled. Such a
// goroutine outlives a caller that stops waiting. The zero value is ready to use.
type futures struct {
	pending atomic.Int64
	idle    broadcast
}

// start calls f in a goroutine and returns a channel that receives its result.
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

// futuresGrace limits the wait for futures after raft has shut down, because raft never
// completes some futures that were queued at shutdown.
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

// runWithTimeout runs f and waits at most d for it to return. Time during which the process is
// paused does not count; see [watchdog].
func (fs *futures) runWithTimeout(d time.Duration, f func() error) error {
	expired := make(chan error, 1)
	defer watchdog(d, func(err error) { expired <- err })()
	select {
	case err := <-fs.start(f):
		return err
	case err := <-expired:
		return err
	}
}
