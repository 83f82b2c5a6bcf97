package kafka

import "time"

// deletionDoubt is how long brokers have to say that a topic is gone before they are
// believed. One that starts, or lags behind, does not know every topic yet.
const deletionDoubt = 3 * time.Second

// doubt is since when answers say that something is gone; the zero value while none
// does.
type doubt struct{ since time.Time }

// believed notes one more such answer, and reports whether it counts.
func (d *doubt) believed(now time.Time) bool {
	if d.since.IsZero() {
		d.since = now
	}
	return now.Sub(d.since) >= deletionDoubt
}

// refuted notes an answer that says otherwise.
func (d *doubt) refuted() { d.since = time.Time{} }
