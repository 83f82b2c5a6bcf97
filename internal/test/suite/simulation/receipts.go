package simulation

import (
	"maps"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/mark"
)

func (o *observer) recordCompletions(stored *event.Signals) {
	if stored == nil {
		return
	}
	for _, r := range stored.Receipts {
		if len(r.Remaining) == 0 && r.Failure == "" {
			o.completed.LoadOrStore(r.Signal, time.Now())
		}
	}
}

// wasAlwaysOutput reports whether every start of the connector was configured to write to a topic.
func (o *observer) wasAlwaysOutput(topic string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return !slices.ContainsFunc(o.starts, func(s start) bool { return s.outputs[topic] == "" })
}

// auditReceipt requires that each row that never changed has a committed record from between a request
// and its complete receipt. No warning or mark excuses a missing one, because cdcd snapshot has succeeded.
func auditReceipt(w *world, o obligation, checks map[int64]rowCheck) {
	stored, _ := w.cluster.observer.completed.Load(o.signal)
	completed, isComplete := stored.(time.Time)
	if !isComplete || !w.cluster.observer.wasAlwaysOutput(o.topic) || w.trace.occurred("action", markRules()[mark.Target].causes...) {
		return
	}
	inTime := func(r record) bool { return !r.written.Before(o.requested) && !r.written.After(completed) }
	for _, id := range slices.Sorted(maps.Keys(checks)) {
		c := checks[id]
		if last := lastOf(c.history); last.stamp > setupStamp || !last.row.exists() || id < o.minID || slices.ContainsFunc(c.history, func(ch change) bool { return ch.undone }) {
			continue
		}
		w.trace.count("snapshot", "complete receipt")
		if !slices.ContainsFunc(c.records, inTime) {
			w.trace.violate("false receipt", "%s is complete without key %d of topic %s: %s", o.signal, id-firstID, o.topic, c)
		}
	}
}
