package format

import "time"

// clock is a cheaper replacement for time.Now. Whereas time.Now reads both the wall clock and
// the monotonic clock on every call, clock reads the wall clock at most once per millisecond.
// The zero value is ready to use.
type clock struct {
	lastRead time.Time
	nanos    int64 // lastRead in nanoseconds since the epoch
}

// now returns the time in nanoseconds since the epoch.
func (c *clock) now() int64 {
	if since := time.Since(c.lastRead); since >= 0 && since < time.Millisecond {
		return c.nanos + int64(since)
	}
	c.lastRead = time.Now()
	c.nanos = c.lastRead.UnixNano()
	return c.nanos
}
