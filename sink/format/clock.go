package format

import "time"

// clock tells the system's time for less than time.Now, which reads the wall clock and the
// monotonic one. It reads the first once a millisecond at most. The zero value is ready to use.
type clock struct {
	read  time.Time
	nanos int64 // of read
}

// now is in nanoseconds since the epoch.
func (c *clock) now() int64 {
	if since := time.Since(c.read); since >= 0 && since < time.Millisecond {
		return c.nanos + int64(since)
	}
	c.read = time.Now()
	c.nanos = c.read.UnixNano()
	return c.nanos
}
