package keyed

import (
	"context"
	"sync"
)

// Rounds lets other goroutines wait for the work of a loop. The zero value is ready to use.
type Rounds struct {
	mu            sync.Mutex
	running, next chan struct{} // closed at the end of the round; nil if it has no requested work
	closed        bool
}

// Request records that the next round has work.
func (r *Rounds) Request() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.next == nil && !r.closed {
		r.next = make(chan struct{})
	}
}

// Begin starts a round, which includes the work of all earlier requests.
func (r *Rounds) Begin() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.running, r.next = r.next, nil
}

// End ends a round.
func (r *Rounds) End() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.running != nil {
		close(r.running)
		r.running = nil
	}
}

// Close ends all waits. No round may be running.
func (r *Rounds) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.Begin()
	r.End()
}

// Await waits until the work of the earlier requests is done, or until ctx ends.
func (r *Rounds) Await(ctx context.Context) {
	r.mu.Lock()
	done := r.next
	if done == nil {
		done = r.running
	}
	r.mu.Unlock()
	if done != nil {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}
