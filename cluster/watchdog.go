package cluster

import (
	"fmt"
	"time"
)

// watchdogTicks is in how many steps a watchdog counts its limit.
const watchdogTicks = 10

// watchdog tells expired when the process has run for limit, unless stop is called before.
//
// It is for limits that end the node. A timer would also count the time in which the process
// stood still, by SIGSTOP or with its virtual machine, and fire before the work could go on. A
// ticker drops the ticks of that time: a pause of any length counts as one.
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
		expired(fmt.Errorf("not done within %s", limit))
	}()
	return func() { close(stopped) }
}
