package verify

import (
	"context"
	"errors"
	"slices"
	"time"

	"cdcd/internal/base/erasure"
	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/large/largevalue"
	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/topic"
	"cdcd/sink/kafka"
)

// maxInspectedBytes limits the stored values that a lookup downloads to find those of its key.
const maxInspectedBytes = 1 << 30

// findOldValues sets r.found.OldValues.
func (r *keyRun) findOldValues(ctx context.Context, marks []mark.Mark) error {
	if err := r.topic.refreshInfo(ctx); err != nil {
		return err
	}
	e := residue{policy: r.topic.info.Erasure, now: time.Now(), rowExists: r.row.exists}
	switch {
	case e.policy.QuietTime() == erasure.Never, r.status.RollsSegments:
	case !r.status.Streaming:
		e.noMarkers = "the connector is not streaming"
	default:
		e.noMarkers = "the connector does not write to Apache Kafka exactly once, or runs on an earlier release"
	}
	for _, s := range r.history.slots {
		isOld := s.hasValues && (s.last.kind != compare.Live || !r.row.published || r.found.Outcome != Equal)
		if s.last.kind == compare.Live && r.row.exists {
			columns, err := r.topic.comparer.OldColumns(ctx, s.last.raw)
			if err != nil {
				return err
			}
			e.Columns, isOld = append(e.Columns, columns...), isOld || len(columns) > 0
		}
		e.addSlot(s, isOld)
	}
	for _, written := range r.history.aborted { // compaction removes them, even without a later record
		e.add(1, earliest(e.afterMarkers(written, e.policy.Compaction()), after(written, e.policy.Expiry())), e.explainPolicy())
	}
	if n := len(r.history.aborted); n > 0 {
		e.Notes = append(e.Notes, "that includes "+humanize.Plural(n, "aborted record")+", which only consumers without read_committed see")
	}
	if err := r.checkFormerTopics(ctx, &e); err != nil {
		return err
	}
	if r.Config.Format.Query && r.id().markOutput().Contract == "" {
		e.doubt("with include.query, the records of other rows may contain a statement that wrote this row")
	}
	if r.history.hasForeignHeaders {
		e.doubt("a tombstone of the key has values in its headers, and may belong to another table of the topic")
	}
	if r.history.unidentified > 0 {
		e.doubt("the partition has " + humanize.Plural(int(r.history.unidentified), "record") + " with another key format, which may belong to the row")
	}
	if slices.ContainsFunc(marks, func(m mark.Mark) bool { return m.KeyChanged || m.Altered }) {
		e.doubt("the topic's keys may have changed, so other partitions may have records of the row; if they have, only a rebuild removes those")
	}
	if r.lookup.behind != "" && e.Records == 0 && r.found.Total == 0 && !r.row.exists {
		e.doubt("the connector may still publish earlier changes of the row")
	}
	if r.found.Total == 0 && !r.row.exists && r.hasTextKey() {
		e.doubt("no record has exactly this key; the values are gone if its letter case and spaces are those that the row had")
	}
	err := r.findObjects(ctx, &e)
	r.found.OldValues = e.conclude()
	return err
}

// checkFormerTopics doubts the erasure if a rename has left records of the table behind.
func (r *keyRun) checkFormerTopics(ctx context.Context, e *residue) error {
	topics, rekeyed := r.output.ListFormers()
	for _, id := range rekeyed {
		e.doubt("the keys of the table's former name " + id.String() + " were not searched; they remain unless you rebuilt the topic after the rename")
	}
	for _, name := range topics {
		info, err := r.Topics.Describe(ctx, name)
		switch {
		case errors.Is(err, kafka.ErrMissingTopic):
		case kafka.Unauthorized(err), err == nil && countOffsets(info.Start, info.End) > 0:
			e.doubt("the table's former topic " + name + " was not searched; delete it if no table uses it, or else rebuild it")
		case err != nil:
			return err
		}
	}
	return nil
}

func (r *keyRun) hasTextKey() bool {
	return slices.ContainsFunc(r.output.Key, func(f rows.KeyField) bool { return r.output.Table.Columns[f.Column].Charset != "" })
}

// findObjects searches the topic's stored values that no record of the key's partitions refers to.
func (r *keyRun) findObjects(ctx context.Context, e *residue) error {
	var size int64
	var unidentified int
	prefix := largevalue.Prefix(r.Config.Name) + r.Config.Large.Directory + r.output.Topic + "/"
	err := r.Topics.ListObjects(ctx, prefix, func(o topic.Object) error {
		if r.history.referenced[o.Address] {
			return nil
		}
		if size += o.Size; size > maxInspectedBytes {
			unidentified++
			return nil
		}
		value, err := o.Read()
		if err != nil || value == nil {
			return err
		}
		match, err := r.target.MatchValue(ctx, value)
		switch match {
		case compare.SameRow:
			e.Objects = append(e.Objects, o.Address)
		case compare.AnyRow:
			unidentified++
		case compare.OtherRow:
		}
		return err
	})
	collect := message.Command("store gc", "", r.Config.Name) + " deletes those that no record refers to, after its grace period"
	if e.Objects != nil {
		e.Notes = append(e.Notes, "stored values outlast their records; "+collect)
	}
	if unidentified > 0 {
		e.doubt(humanize.Plural(unidentified, "stored value") + " of the topic could not be checked; " + collect)
	}
	return err
}

// residue computes the OldValues of a key.
type residue struct {
	OldValues

	policy    erasure.Policy
	now       time.Time
	rowExists bool
	noMarkers string // why quiet partitions get no marker, or ""

	isDoubtful bool
	limits     []time.Time // when each group of old records is removed; zero for never
}

func (e *residue) doubt(note string) { e.isDoubtful, e.Notes = true, append(e.Notes, note) }

// after returns the zero time if the delay is unlimited.
func after(t time.Time, delay time.Duration) time.Time {
	if delay >= erasure.Never {
		return time.Time{}
	}
	return roundUp(t.Add(delay))
}

// earliest treats the zero time as never.
func earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// afterMarkers is like after for a delay that depends on the connector's markers.
func (e *residue) afterMarkers(t time.Time, delay time.Duration) time.Time {
	if e.noMarkers != "" {
		return time.Time{}
	}
	return after(t, delay)
}

// addSlot adds the records of a slot. isOld applies to its last one.
func (e *residue) addSlot(s *keySlot, isOld bool) {
	written := s.last.time()
	if s.earlier > 0 {
		until := earliest(e.afterMarkers(written, e.policy.Compaction()), after(s.earlierTime, e.policy.Expiry()))
		e.add(s.earlier, until, e.explainPolicy())
	}
	until := after(written, e.policy.Expiry())
	switch {
	case !s.last.hasValue():
		e.KeyRemains, e.KeyUntil = true, earliest(e.afterMarkers(written, e.policy.Tombstone()), until)
		if isOld { // in its headers
			e.add(1, e.KeyUntil, e.explainPolicy())
		}
	case !s.hasValues: // the converter has encoded a null value, which Kafka does not treat as a tombstone
		e.KeyRemains, e.KeyUntil = true, until
	case !isOld:
	case s.last.kind == compare.Live && e.rowExists:
		e.add(1, until, "compaction keeps the key's last record; to replace it, take a snapshot of the row")
	case s.last.kind == compare.Live, s.last.kind == compare.Unreadable:
		e.add(1, until, "compaction keeps the key's last record until a delete and its tombstone are published")
	default:
		e.add(1, until, "compaction keeps the delete, because no tombstone follows it; check tombstones.on.delete and the transforms")
	}
}

func (e *residue) add(records int64, until time.Time, whyNever string) {
	e.Records, e.limits = e.Records+records, append(e.limits, until)
	if until.IsZero() && !slices.Contains(e.Notes, whyNever) {
		e.Notes = append(e.Notes, whyNever)
	}
}

// explainPolicy returns the reason why replaced records have no deadline.
func (e *residue) explainPolicy() string {
	switch {
	case len(e.policy) == 0:
		return "the topic's settings are unknown; grant the ACL DescribeConfigs"
	case !e.policy.Compacts():
		return "the topic is not compacted, and has no retention.ms"
	case e.policy.Compaction() == erasure.Never:
		return "the topic has no max.compaction.lag.ms"
	}
	return "Kafka compacts the partition only after its next write, because " + e.noMarkers
}

func (e *residue) conclude() OldValues {
	if len(e.limits) > 0 && !slices.Contains(e.limits, time.Time{}) {
		e.Until = slices.MaxFunc(e.limits, time.Time.Compare)
		if e.now.After(e.Until) {
			e.Notes = append(e.Notes, "the brokers can need a few more minutes; after that, check their log cleaner and the connector's log")
		}
	}
	if delay := e.policy.FileDelay(); delay < erasure.Never {
		e.FileDelay = delay.Seconds()
	}
	switch {
	case e.Records > 0, e.Objects != nil:
		e.State = Remaining
	case e.isDoubtful:
		e.State = Uncertain
	default:
		e.State = Gone
	}
	return e.OldValues
}
