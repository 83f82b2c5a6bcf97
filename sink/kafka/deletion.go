package kafka

import "time"

// deletionGracePeriod is how long brokers must report a topic as missing before it is treated
// as deleted. A starting or lagging broker does not know every topic yet.
const deletionGracePeriod = 3 * time.Second

// missingTimer tracks how long brokers have reported a topic or partition as missing. The zero
// value means that nothing is missing.
type missingTimer struct{ since time.Time }

// confirmMissing starts the timer if necessary, and reports whether the grace period has
// elapsed.
func (d *missingTimer) confirmMissing(now time.Time) bool {
	if d.since.IsZero() {
		d.since = now
	}
	return now.Sub(d.since) >= deletionGracePeriod
}

func (d *missingTimer) reset() { d.since = time.Time{} }
