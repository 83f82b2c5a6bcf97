package proxy

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// kind identifies a Kafka frame by API key and direction.
type kind struct {
	key       kmsg.Key // the Kafka API key; -1 if unknown
	direction Direction
}

// holds tracks which Kafka requests and responses a test wants to intercept, and counts all
// that reach the proxies. The zero value is ready to use.
type holds struct {
	mu    sync.Mutex   // guards the fields below
	armed []*Hold      // interceptions that have not matched yet, oldest first
	seen  map[kind]int // number of frames received
}

// Hold intercepts the next Kafka request or response with a given API key, and keeps it until
// the test calls Release or Drop. Its methods may be called concurrently.
type Hold struct {
	kind
	holds   *holds
	held    chan struct{} // closed when a frame is held
	verdict chan bool     // receives true to forward the frame, false to drop it
	done    chan struct{} // closed when the frame has been forwarded or discarded
	decided sync.Once
}

func (hs *holds) addHold(k kind) *Hold {
	h := &Hold{
		kind: k, holds: hs,
		held: make(chan struct{}), verdict: make(chan bool, 1), done: make(chan struct{}),
	}
	hs.mu.Lock()
	defer hs.mu.Unlock()
	hs.armed = append(hs.armed, h)
	return h
}

// takeHold removes and returns the oldest pending Hold for an API key and direction, and
// unblocks its Wait method. It returns nil if there is none.
func (hs *holds) takeHold(k kind) *Hold {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	i := slices.IndexFunc(hs.armed, func(h *Hold) bool { return h.key == k.key && h.direction&k.direction != 0 })
	if i < 0 {
		return nil
	}
	h := hs.armed[i]
	hs.armed = slices.Delete(hs.armed, i, i+1)
	close(h.held)
	return h
}

// cancelHold removes h. It returns false if h has already matched a frame.
func (hs *holds) cancelHold(h *Hold) bool {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	i := slices.Index(hs.armed, h)
	if i < 0 {
		return false
	}
	hs.armed = slices.Delete(hs.armed, i, i+1)
	return true
}

func (hs *holds) countFrame(k kind) {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	if hs.seen == nil {
		hs.seen = map[kind]int{}
	}
	hs.seen[k]++
}

func (hs *holds) frameCount(key kmsg.Key, d Direction) int {
	hs.mu.Lock()
	defer hs.mu.Unlock()
	n := 0
	for k, seen := range hs.seen {
		if k.key == key && k.direction&d != 0 {
			n += seen
		}
	}
	return n
}

// Wait blocks until h has intercepted a frame. It returns an error if ctx is done first.
func (h *Hold) Wait(ctx context.Context) error {
	select {
	case <-h.held:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("hold a %s %s: no frame received: %w", h.key.Name(), h.direction, ctx.Err())
	}
}

// Release forwards the held frame and waits until it is sent. The frame is sent even if its
// sender has closed the connection, but not after Cut. If no frame is held yet, Release cancels
// the hold. Only the first Release or Drop has an effect.
func (h *Hold) Release() { h.setVerdict(true) }

// Drop discards the held frame and closes both sides of its connection before it returns. If no
// frame is held yet, Drop cancels the hold. Only the first Release or Drop has an effect.
func (h *Hold) Drop() { h.setVerdict(false) }

func (h *Hold) setVerdict(forward bool) {
	h.decided.Do(func() {
		if h.holds.cancelHold(h) {
			return
		}
		h.verdict <- forward
		<-h.done
	})
}

// waitForVerdict blocks until the test calls Release or Drop, and reports whether to forward
// the intercepted message. It returns false if the connection is closed first.
func (h *Hold) waitForVerdict(ctx context.Context) bool {
	select {
	case forward := <-h.verdict:
		return forward
	case <-ctx.Done():
		return false
	}
}
