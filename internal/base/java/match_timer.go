package java

import (
	"fmt"
	"sync"
	"time"
)

// A backtracking match may take matchAllowance, plus its share of a list's nameAllowance. An
// ordinary match takes a few microseconds. docs/reference/limits.md lists the main limits.
const (
	matchAllowance = 50 * time.Microsecond
	nameAllowance  = 10 * time.Millisecond
	maxOvertime    = 5 * time.Second
)

var errOvertime = fmt.Errorf("the matches of the list exceeded the time limit of %v; avoid nested repetitions such as (a+)+", maxOvertime)

// MatchTimer limits the total time of slow matches, which the timeout of one match does not bound
// if there are many patterns or names. Fast matches compensate for slow ones, so occasional delays
// do not add up. The zero value is ready to use, and safe for concurrent use.
type MatchTimer struct {
	mu       sync.Mutex // guards overtime
	overtime time.Duration
}

// charge records the duration of one match in a list of the given length. It returns an error, and
// starts again from zero, if the limit is exceeded.
func (t *MatchTimer) charge(elapsed time.Duration, items int) error {
	elapsed = min(elapsed, matchTimeout) // the process may have been suspended
	t.mu.Lock()
	defer t.mu.Unlock()
	t.overtime = max(0, t.overtime+elapsed-matchAllowance-nameAllowance/time.Duration(items))
	if t.overtime <= maxOvertime {
		return nil
	}
	t.overtime = 0
	return errOvertime
}
