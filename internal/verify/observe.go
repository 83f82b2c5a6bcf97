package verify

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/topic"
)

// observation is a candidate whose records and row have been read again.
type observation struct {
	before candidate
	live   []*record // the candidate's live records that still exist
	lookup rows.Key  // nil if the row could not be read by key
	row    *row      // nil if absent
	rowKey string
	result compare.Result // set if there is a row and exactly one live record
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
	return c.table.readKeys(ctx, keys, func(r *row) error {
		if r.keyless {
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
}

func (c *comparison) observeRow(ctx context.Context, o *observation, r *row) (err error) {
	o.row = &row{key: r.key, snapshotKey: r.snapshotKey, rowDigest: rowDigest{values: r.values, lookup: bytes.Clone(r.lookup)}}
	var with *record
	if len(o.live) == 1 {
		with = o.live[0]
	}
	o.rowKey, o.result, err = c.table.compareRow(ctx, r, with)
	return err
}

func (c *comparison) rereadRecords(ctx context.Context, batch []*observation) error {
	offsets := map[int32][]int64{}
	byLocation := make(map[Location]*observation, len(batch))
	for _, o := range batch {
		for _, r := range o.before.last {
			if r.live() {
				offsets[r.Partition], byLocation[r.Location] = append(offsets[r.Partition], r.Offset), o
			}
		}
	}
	for partition, list := range offsets {
		slices.Sort(list)
		err := c.topic.readAt(ctx, partition, list, func(r *record) error {
			o := byLocation[r.Location]
			o.live = append(o.live, &record{recordDigest: r.recordDigest, key: r.key, raw: cloneRecord(r.raw)})
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func cloneRecord(r *topic.Record) *topic.Record {
	clone := *r
	clone.Key, clone.Value, clone.Headers = bytes.Clone(r.Key), bytes.Clone(r.Value), nil
	for _, h := range r.Headers {
		clone.Headers = append(clone.Headers, topic.Header{Key: strings.Clone(h.Key), Value: bytes.Clone(h.Value)})
	}
	return &clone
}
