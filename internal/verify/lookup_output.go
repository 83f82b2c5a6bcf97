package verify

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/topic"
	"cdcd/retry"
)

// keyRun looks up the key in one output.
type keyRun struct {
	*outputRun

	lookup  *lookup
	isFirst bool            // no earlier output has read the table
	target  *compare.Target // nil if the output cannot be searched
	history keyHistory
	row     rowState
	settled bool    // a barrier lies between two equal reads of the row and the records
	letter  *Letter // the newest one, or nil
	found   KeyResult
}

// rowState is the result of reading the row and comparing it with the key's last record.
type rowState struct {
	exists, published bool
	rejection         string
	key               keyHash
	values            [2]uint64
	result            compare.Result
	fields            []compare.Field
}

// keyHistory summarizes the records of a key.
type keyHistory struct {
	position topic.Offsets
	slots    []*keySlot
	aborted  map[Location]time.Time // the times of the key's aborted records
	// unidentified counts the records that may belong to the key, in an earlier format.
	unidentified int64
	// hasForeignHeaders is set if a tombstone of an unknown table holds values.
	hasForeignHeaders bool
	referenced        map[string]bool // the addresses of the stored values that the partitions refer to
}

// keySlot holds the records of a key that have the same bytes and partition, and so replace each other.
type keySlot struct {
	last        *record
	hasValues   bool  // last contains more of the row than its key
	earlier     int64 // the number of earlier records with a value
	earlierTime time.Time
}

// listLive returns the last records that are not deletes.
func (h *keyHistory) listLive() (live []*record) {
	for _, s := range h.slots {
		if s.last.kind == compare.Live || s.last.kind == compare.Unreadable {
			live = append(live, s.last)
		}
	}
	return live
}

// inspect reads the row and its records until they match, or the connector has passed their difference.
func (r *keyRun) inspect(ctx context.Context) error {
	o := r.output
	r.found = KeyResult{Topic: o.Topic, Ignored: o.Eventful}
	if !o.HasKeys() || (o.Refusal != "" && !o.CanDelete) {
		r.found.Reason = "cannot look up a row: " + o.Refusal
		return nil
	}
	if err := r.open(ctx); err != nil {
		return err
	}
	r.applyEditTime()
	if err := r.locate(ctx); err != nil || r.target == nil {
		return err
	}
	for n := 1; n <= maxRounds; n++ {
		previous, total := r.row, r.found.Total
		if err := r.readAfterBarrier(ctx); err != nil {
			return err
		}
		r.settled = n > minRounds && r.found.Total == total && r.row.exists == previous.exists && r.row.values == previous.values
		if r.compare() == Equal || r.settled || r.lookup.behind != "" || r.target == nil {
			break
		}
		if err := retry.Sleep(ctx, retryDelay); err != nil { // the server can stream a transaction before queries see it
			return err
		}
	}
	return nil
}

// readAfterBarrier waits for the connector, and then reads the records and the row.
func (r *keyRun) readAfterBarrier(ctx context.Context) error {
	if err := r.lookup.sendBarrier(ctx, true); err != nil {
		return err
	}
	if err := r.readRecords(ctx); err != nil {
		return err
	}
	return r.readRow(ctx)
}

// visitRow calls visit if the row exists.
func (r *keyRun) visitRow(ctx context.Context, visit func(*rows.Batch) error) error {
	t := r.output.Table
	key := r.lookup.key.Narrow(r.output.KeyColumns()) // the values for other outputs may be former ones
	columns, _ := key.Values()
	if !r.table.CanReadKeys(columns) {
		return fmt.Errorf("table %s has no index for the columns of --key; pass %s", t.ID, rows.FormatKeyFlags(t, r.table.lookupColumns))
	}
	count := 0
	err := r.table.ReadKeys(ctx, []rows.Key{key}, func(b *rows.Batch) error {
		if count += b.Len(); count > 1 {
			return fmt.Errorf("several rows of %s have these values; pass %s", t.ID, rows.FormatKeyFlags(t, r.table.lookupColumns))
		}
		return visit(b)
	})
	if r.isFirst {
		r.lookup.result.RowExists = new(count > 0)
	}
	return err
}

// locate sets r.target, or else the reason in r.found. The row provides the key columns that the query lacks.
func (r *keyRun) locate(ctx context.Context) error {
	o := r.output
	r.target = nil
	locator, err := o.NewLocator(ctx, max(len(r.topic.info.End), 1))
	if err != nil {
		return err
	}
	err = r.visitRow(ctx, func(b *rows.Batch) error {
		images, err := b.Images(o.Name)
		if err == nil {
			r.target, err = r.topic.comparer.NewTarget(ctx, locator, images)
		}
		return err
	})
	if err != nil || r.target != nil {
		return err
	}
	given, _ := r.lookup.key.Values()
	missing := slices.DeleteFunc(o.KeyColumns(), func(i int) bool { return slices.Contains(given, i) })
	if len(missing) > 0 {
		r.found.Reason = "the topic's key has other columns, and no row provides them; add " + rows.FormatKeyFlags(o.Table, missing)
		return nil
	}
	r.target, err = r.topic.comparer.NewTarget(ctx, locator, r.lookup.key.Images(o.Table, o.Name, r.topic.comparer.SampleRow()))
	return err
}

// readRecords continues to the current end of the key's partitions.
func (r *keyRun) readRecords(ctx context.Context) error {
	h, count := &r.history, len(r.topic.info.End)
	end, err := r.topic.endOffsets(ctx)
	if err != nil || len(end) == 0 {
		return err
	}
	if len(end) != count { // the topic was just created, or has grown
		if err := r.topic.refreshInfo(ctx); err != nil {
			return err
		}
		if err := r.locate(ctx); err != nil || r.target == nil {
			return err
		}
		r.found.Records, r.found.Total, *h = nil, 0, keyHistory{}
	}
	if h.referenced == nil {
		h.position, h.referenced, h.aborted = r.topic.info.Start, map[string]bool{}, map[Location]time.Time{}
	}
	match := func(raw *topic.Record) (bool, error) {
		if raw.Object != "" {
			h.referenced[raw.Object] = true
		}
		m, err := r.target.MatchRecord(ctx, raw)
		if m == compare.AnyRow {
			h.unidentified++
		}
		if m == compare.SameRow && raw.Aborted && raw.Value != nil {
			h.aborted[Location{raw.Partition, raw.Offset}] = time.UnixMilli(raw.Timestamp)
		}
		return m == compare.SameRow, err
	}
	r.found.Partitions = r.target.Partitions
	for _, p := range r.target.Partitions {
		visit := r.topic.digestRecords(ctx, func(found *record) error { r.addRecord(ctx, found); return nil })
		if err := r.Topics.ReadMatching(ctx, r.output.Topic, p, h.position.At(p), end.At(p), match, visit); err != nil {
			return err
		}
	}
	h.position = end
	return nil
}

func (r *keyRun) addRecord(ctx context.Context, found *record) {
	raw, h := found.raw, &r.history
	isTombstone := !found.hasValue()
	if !found.hasKey() && !isTombstone { // another table has the same key
		return
	}
	listed := KeyRecord{Location: found.Location, Time: time.UnixMilli(raw.Timestamp).UTC(), Kind: "delete", Object: raw.Object, Error: raw.Unresolved}
	switch {
	case isTombstone:
		listed.Kind = "tombstone"
	case found.kind == compare.Unreadable:
		listed.Kind = "unreadable"
	case found.kind == compare.Live:
		listed.Kind = "row"
		if r.Values {
			listed.Row = r.topic.comparer.RecordFields(ctx, raw)
		}
	}
	r.found.Records, r.found.Total = appendLast(r.found.Records, listed, r.MaxFindings), r.found.Total+1
	r.lookup.noteChange(listed.Time)
	i := slices.IndexFunc(h.slots, func(s *keySlot) bool {
		return s.last.Partition == found.Partition && bytes.Equal(s.last.raw.Key, raw.Key)
	})
	if !found.hasKey() && (i < 0 || h.slots[i].last.kind == compare.Live) { // in a shared topic, only the preceding delete names the table
		h.hasForeignHeaders = h.hasForeignHeaders || r.topic.comparer.HoldsValues(ctx, raw)
		return
	}
	if i < 0 {
		i, h.slots = len(h.slots), append(h.slots, &keySlot{})
	}
	s := h.slots[i]
	if s.hasValues {
		s.earlier, s.earlierTime = s.earlier+1, s.last.time()
	}
	s.last = &record{recordDigest: found.recordDigest, raw: cloneRecord(raw)}
	s.hasValues = (found.hasKey() && found.kind != compare.Deleted) || r.topic.comparer.HoldsValues(ctx, raw)
}

func (r *record) hasValue() bool { return r.raw.Value != nil || r.raw.Unresolved != "" }

func (r *record) time() time.Time { return time.UnixMilli(r.raw.Timestamp) }

// readRow sets r.row.
func (r *keyRun) readRow(ctx context.Context) error {
	r.row = rowState{}
	return r.visitRow(ctx, func(b *rows.Batch) error {
		r.row.exists = true
		return r.table.visitBatch(ctx, b, true, func(found *row) (err error) {
			r.row.published = true
			if found.rejection != nil {
				r.row.rejection = found.rejection.Reason
				return nil
			}
			r.row.key, r.row.values = found.key, found.values
			if r.Values {
				r.row.fields = r.table.comparer.RowFields(found.readings[0])
			}
			if live := r.history.listLive(); len(live) == 1 {
				_, r.row.result, err = r.table.compareRow(ctx, found, live[0])
			}
			return err
		})
	})
}

// compare returns the outcome without regard to its cause.
func (r *keyRun) compare() Outcome {
	switch live := len(r.history.listLive()); {
	case !r.row.published && live == 0:
		return Equal
	case !r.row.published:
		return Extra
	case live == 0:
		return Missing
	case live > 1:
		return Duplicate
	case r.row.rejection != "":
		return Different
	}
	return map[compare.Outcome]Outcome{compare.Equal: Equal, compare.Outdated: Outdated, compare.Unknown: Unknown, compare.Different: Different}[r.row.result.Outcome]
}

// conclude completes r.found.
func (r *keyRun) conclude(ctx context.Context) error {
	f := &r.found
	marks := r.checkpoint.marks[r.id()]
	for _, m := range marks {
		f.Marks = append(f.Marks, string(m.Reason)+": "+m.Cause)
	}
	if r.target == nil || len(r.target.Partitions) == 0 {
		f.Outcome, f.OldValues = Unknown, OldValues{State: Uncertain, Notes: []string{"the topic was not searched"}}
		if r.target != nil {
			f.Cause, f.Reason = Filtered, "the connector drops or rejects the row and its delete, so its record key is unknown"
		}
		return nil
	}
	f.Outcome, f.Reason, f.Row = r.compare(), r.row.result.Reason, r.row.fields
	for _, d := range r.row.result.Columns {
		f.Columns = append(f.Columns, d.Column)
	}
	r.explain(marks)
	return r.findOldValues(ctx, marks)
}

// explain sets the cause of a difference. The outcome becomes unknown unless that proves a fault.
func (r *keyRun) explain(marks []mark.Mark) {
	f, o, live := &r.found, r.output, r.history.listLive()
	unknown := func(cause Cause, reason string) { f.Outcome, f.Cause, f.Reason = Unknown, cause, reason }
	const dropped = "a filter or the contract's condition drops the row"
	isAbsent := f.Outcome == Missing && f.Total == 0
	isLetterNewest := r.letter != nil && !slices.ContainsFunc(live, func(last *record) bool { return last.time().After(r.letter.Time) })
	switch {
	case f.Outcome == Equal && r.row.exists && !r.row.published:
		f.Cause, f.Reason = Filtered, dropped
	case f.Outcome == Equal, f.Outcome == Outdated, f.Outcome == Unknown:
	case r.row.rejection != "":
		f.Cause, f.Reason = Rejected, r.row.rejection
	case r.lookup.behind != "":
		unknown(NotStreamed, r.lookup.behind)
	case r.status.IsSnapshotting(r.id().markOutput()):
		unknown(NotStreamed, "a snapshot of the table is pending or running")
	case !r.settled, r.row.published && !r.target.HasKey(r.row.key):
		unknown("", "the row changed during every read; run the command again")
	case f.Outcome == Duplicate:
		f.Reason = "the key is live in several partitions or encodings"
	case isLetterNewest:
		f.Cause, f.Reason = Rejected, "its change is a dead letter"
	case r.row.exists && !r.row.published:
		unknown(Filtered, dropped+", and the topic keeps an earlier record")
	case o.Refusal != "":
		unknown(Filtered, o.Refusal)
	case f.Outcome == Extra && o.RetainsKeys:
		unknown(Filtered, cmp.Or(o.ExtraUnknown, "cdcd.repair.exclude.list keeps the keys of removed rows"))
	case isAbsent && o.MissingUnknown != "":
		unknown(NotCaptured, o.MissingUnknown)
	case isAbsent && r.mayHaveExpired():
		unknown(Expired, "retention has deleted the partition's oldest records")
	case len(marks) > 0:
		f.Cause, f.Reason = Lost, "the topic is marked, and awaits its repair"
	case r.Config.Sources.Published() != nil:
		unknown(Filtered, "gtid.source.includes or gtid.source.excludes may have omitted the change")
	default:
		f.Cause, f.Reason = Lost, "the connector has caught up without publishing the change, which may have bypassed the binlog or preceded the capture"
	}
}

// mayHaveExpired is like the function for the key's partitions.
func (r *keyRun) mayHaveExpired() bool {
	info := r.topic.info
	info.Start = nil
	for _, p := range r.target.Partitions {
		info.Start = append(info.Start, r.topic.info.Start.At(p))
	}
	return mayHaveExpired(info)
}
