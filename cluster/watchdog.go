package cluster

import (
	"fmt"
	"time"
)

// watchdogTicks is the number of ticks into which a watchdog divides its timeout.
const watchdogTicks = 10

// watchdog calls expired after the process has run for limit, unless stop is called first.
//
// Use it for timeouts that are fatal to the node. A timer would also count time during which
// the process was paused, by SIGSTOP or with its virtual machine, and would fire before the
// work could resume. A ticker drops missed ticks, so a pause of any length counts as one tick.
func watchdog(limit time.Duration, expired func(error)) (stop func()) {
	stopped := make(chan struct{})
	go func() {
		ticker := time.NewTicker(limit / watchdogTicks)
		defer ticker.Stop()
		for range watchdogTicks {
			select {
			case <-ticker.C:
			case <-stopped:
				return
			}
		}
		expired(fmt.Errorf("timed out after %s", limit))
	}()
	return func() { close(stopped) }
}
