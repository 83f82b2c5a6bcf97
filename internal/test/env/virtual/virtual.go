// Package virtual provides the clock functions that tests may call only inside a
// testing/synctest bubble. On the real clock, a sleep or an assertion about elapsed time makes a
// test depend on the machine's load, so the linter forbids time.Sleep and time.Since in tests.
package virtual

import (
	"strings"
	"time"
)

// Sleep is time.Sleep. It panics outside a bubble.
func Sleep(d time.Duration) {
	requireBubble()
	time.Sleep(d)
}

// Since is time.Since. It panics outside a bubble.
func Since(t time.Time) time.Duration {
	requireBubble()
	return time.Since(t)
}

// requireBubble panics on the real clock. Only that clock has a monotonic reading, which
// Time.String prints as "m=".
func requireBubble() {
	if strings.Contains(time.Now().String(), " m=") {
		panic("package virtual is used outside a synctest bubble; wait for an event with package wait")
	}
}
