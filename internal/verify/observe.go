package verify

import (
	"bytes"
	"context"
	"slices"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/topic"
)

// observation is a candidate whose records and row have been read again.
type observation struct {
	before     candidate
	live       []*record // the candidate's live records that still exist
	lookup     rows.Key  // nil if the row could not be read by key
	row        *row      // nil if absent
	scanValues [2]uint64 // its values as the scan has them
	rowKey     string
	result     compare.Result // set if there is a row and exactly one record that holds one
	hidden     compare.Result // the hidden values in the live records; set for a finding without a row

	truncated bool // a truncate follows that record
	filtered  bool // row is nil, but the table has a row that a filter drops
	formerKey bool // the live records' key has other fields; set for a finding without a row
	hasValues bool // result contains the values of its columns
}

// rowRecords returns o.live without the deletes that contain hidden values.
func (o *observation) rowRecords() []*record {
	lacksRow := func(r *record) bool { return !holdsRow(r.recordDigest) }
	if !slices.ContainsFunc(o.live, lacksRow) {
		return o.live
	}
	return slices.DeleteFunc(slices.Clone(o.live), lacksRow)
}

// repairTargets returns the records that a repair replaces. It repeats no delete of a row that exists,
// because a consumer could apply that delete last.
func (o *observation) repairTargets() []*record {
	if o.row == nil {
		return o.live
	}
	return o.rowRecords()
}

// observe rereads the records of a batch, and then its rows.
func (c *comparison) observe(ctx context.Context, batch []*observation) error {
	if err := c.rereadRecords(ctx, batch); err != nil {
		return err
	}
	var keys []rows.Key
	byKey := make(map[keyHash]*observation, len(batch))
	for _, o := range batch {
		if o.before.hasRow {
			o.lookup = o.before.row.lookup
		}
		for i := 0; o.lookup == nil && i < len(o.live); i++ {
			o.lookup = c.table.lookupKey(ctx, o.live[i])
		}
		if o.lookup != nil {
			keys, byKey[o.before.key] = append(keys, o.lookup), o
		}
	}
	if len(keys) == 0 {
		return nil
	}
	err := c.table.readKeys(ctx, keys, func(r *row) error {
		if r.rejection != nil {
			return nil
		}
		if o := byKey[r.snapshotKey]; o != nil && r.hasAlias() && !o.before.hasRow {
			if err := c.observeRow(ctx, o, r); err != nil {
				return err
			}
		}
		if o := byKey[r.key]; o != nil {
			return c.observeRow(ctx, o, r)
		}
		return nil
	})
	if err != nil || c.findExisting == nil {
		return err
	}
	return c.observeFiltered(ctx, batch)
}

// observeFiltered distinguishes the rows that a filter drops from those that do not exist.
func (c *comparison) observeFiltered(ctx context.Context, batch []*observation) error {
	var keys []rows.Key
	var unpublished []*observation
	for _, o := range batch {
		if o.row != nil || len(o.live) == 0 {
			continue
		}
		if key := c.table.lookupKey(ctx, o.live[0]); key != nil {
			keys, unpublished = append(keys, key), append(unpublished, o)
		}
	}
	if len(keys) == 0 {
		return nil
	}
	exists, err := c.findExisting(ctx, keys)
	for i := range exists {
		unpublished[i].filtered = exists[i]
	}
	return wrapTableError(err)
}

func (c *comparison) observeRow(ctx context.Context, o *observation, r *row) (err error) {
	o.row = &row{key: r.key, snapshotKey: r.snapshotKey, rowDigest: rowDigest{values: r.values, lookup: bytes.Clone(r.lookup)}}
	o.scanValues = r.values
	if !o.confirmed() { // it joins the round
		o.row.values = c.table.decodeValues(r)
	}
	var with *record
	if len(o.rowRecords()) == 1 && len(o.live) == o.before.countLive() {
		with, o.truncated = o.live[0], o.live[0].precedes(c.scanned.Truncated)
	}
	o.rowKey, o.result, err = c.table.compareRow(ctx, r, with)
	c.limitValues(o)
	return err
}

// limitValues drops the column values unless the report can list them. They would otherwise be
// unbounded, because a batch is limited by the size of its records, and its rows can be far larger.
func (c *comparison) limitValues(o *observation) {
	if kept := &c.keptValues[o.result.Outcome]; !o.hasValues && len(o.result.Columns) > 0 && o.confirmed() && *kept < c.maxValues {
		o.hasValues = true
		*kept++
	}
	if !o.hasValues {
		for i, d := range o.result.Columns {
			o.result.Columns[i] = compare.Difference{Column: d.Column}
		}
	}
}

// rereadRecords rereads each candidate's first live record. See rereadDuplicates for the others.
func (c *comparison) rereadRecords(ctx context.Context, batch []*observation) error {
	wanted := make(map[Location]*observation, len(batch))
	for _, o := range batch {
		if first, ok := o.before.firstLive(); ok {
			wanted[first] = o
		}
	}
	return readLocations(ctx, c.topic, wanted, func(o *observation, r *record) error {
		o.live = slices.Insert(o.live, 0, &record{recordDigest: r.recordDigest, key: r.key, raw: cloneRecord(r.raw)})
		return nil
	})
}

// readLocations calls visit for each wanted record that still exists.
func readLocations[T any](ctx context.Context, t topicReader, wanted map[Location]T, visit func(T, *record) error) error {
	offsets := map[int32][]int64{}
	for l := range wanted {
		offsets[l.Partition] = append(offsets[l.Partition], l.Offset)
	}
	for partition, list := range offsets {
		slices.Sort(list)
		if err := t.readAt(ctx, partition, list, func(r *record) error { return visit(wanted[r.Location], r) }); err != nil {
			return err
		}
	}
	return nil
}

// cloneRecord allocates all bytes at once.
func cloneRecord(r *topic.Record) *topic.Record {
	data := make([]byte, 0, r.Size())
	copyBytes := func(b []byte) []byte {
		if b == nil {
			return nil
		}
		data = append(data, b...)
		return slices.Clip(data[len(data)-len(b):])
	}
	clone := *r
	clone.Key, clone.Value, clone.Headers = copyBytes(r.Key), copyBytes(r.Value), slices.Clone(r.Headers)
	for i, h := range r.Headers {
		clone.Headers[i].Value = copyBytes(h.Value)
	}
	return &clone
}
