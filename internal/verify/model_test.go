package verify

import (
	"context"
	"crypto/md5"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/topic"
	"cdcd/snapshot"
)

const (
	modelKeys       = 48
	modelPartitions = 3
)

var errInterrupted = errors.New("interrupted")

// model is a table, a connector that lags, and a compacted topic. Before every read, random rows
// change, the connector publishes some changes, and compaction may run.
type model struct {
	mu     sync.Mutex
	random *rand.Rand

	table   [modelKeys]uint64 // 0 for an absent row
	aliased [modelKeys]bool   // the snapshot's key differs from the stream's
	version uint64
	commit  func() // makes the last change visible, which the connector may already have published
	binlog  []record
	log     [modelPartitions][]record
	end     [modelPartitions]int64

	hot        []int // the keys that change
	changes    int   // the maximum before each read
	compacts   bool
	unmappable bool
	failAfter  int // the number of reads until one is interrupted
	rowsRead   int
}

func modelKey(id int, alias bool) keyHash { return md5.Sum([]byte{byte(id), boolByte(alias)}) }

func modelRecord(id int, value uint64) record {
	r := record{key: modelKey(id, false), raw: &topic.Record{Key: []byte{byte(id)}}}
	r.Partition, r.value, r.kind = int32(id%modelPartitions), value, compare.Live
	if value == 0 {
		r.kind = compare.Deleted
	}
	return r
}

func (m *model) newValue() uint64 {
	m.version++
	return m.version
}

func (m *model) produce(records ...record) {
	for _, r := range records {
		r.Offset = m.end[r.Partition]
		m.log[r.Partition] = append(m.log[r.Partition], r)
		m.end[r.Partition] += 1 + m.random.Int64N(2) // a transaction marker may follow
	}
}

func (m *model) publish(n int) {
	m.produce(m.binlog[:n]...)
	m.binlog = m.binlog[n:]
}

// compact removes the superseded records and the tombstones among a partition's first n records.
func (m *model) compact(partition, n int) {
	var kept []record
	log := m.log[partition]
	for i, r := range log[:n] {
		if r.live() && !slices.ContainsFunc(log[i+1:n], func(l record) bool { return l.key == r.key && l.encoding == r.encoding }) {
			kept = append(kept, r)
		}
	}
	m.log[partition] = append(kept, log[n:]...)
}

// step advances the model, and then calls read.
func (m *model) step(read func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.commit()
	for range m.random.IntN(m.changes + 1) {
		m.commit()
		id, value := m.hot[m.random.IntN(len(m.hot))], m.newValue()
		if m.table[id] != 0 && m.random.IntN(3) == 0 {
			value = 0
		}
		m.binlog, m.commit = append(m.binlog, modelRecord(id, value)), func() { m.table[id] = value }
	}
	if m.random.IntN(3) == 0 {
		m.publish(m.random.IntN(len(m.binlog) + 1))
	}
	p := m.random.IntN(modelPartitions)
	if m.compacts {
		m.compact(p, max(0, len(m.log[p])-m.random.IntN(3)))
	}
	if m.failAfter--; m.failAfter == 0 {
		return errInterrupted
	}
	return read()
}

func (m *model) barrier(context.Context) error {
	return m.step(func() error {
		m.publish(len(m.binlog))
		return nil
	})
}

func (m *model) estimateRows(context.Context) (int64, error) { return modelKeys, nil }

func (m *model) readRange(ctx context.Context, after snapshot.Key, _ bool, visit func(*row) error) (snapshot.Key, error) {
	var id int
	if after != nil {
		id, _ = strconv.Atoi(after[0])
	}
	for end := id + 8; id < end; id += 2 {
		if err := m.readKeys(ctx, []rows.Key{{byte(id)}, {byte(id + 1)}}, visit); err != nil {
			return nil, err
		}
	}
	if id == modelKeys {
		return nil, nil
	}
	return snapshot.Key{fmt.Sprint(id)}, nil
}

func (m *model) readKeys(_ context.Context, keys []rows.Key, visit func(*row) error) error {
	return m.step(func() (err error) {
		for _, key := range slices.Backward(keys) { // the server chooses the order
			if id := int(key[0]); m.table[id] != 0 && err == nil {
				m.rowsRead++
				digest := rowDigest{values: [2]uint64{^m.table[id], m.table[id]}, lookup: key}
				err = visit(&row{rowDigest: digest, key: modelKey(id, false), snapshotKey: modelKey(id, m.aliased[id])})
			}
		}
		return err
	})
}

func (*model) decodeValues(r *row) [2]uint64 { return r.values }

func (m *model) lookupKey(_ context.Context, r *record) rows.Key {
	if m.unmappable {
		return nil
	}
	return r.raw.Key
}

func (m *model) compareRow(_ context.Context, r *row, with *record) (string, compare.Result, error) {
	if with != nil && slices.Contains(r.values[:], with.value) {
		return "", compare.Result{Outcome: compare.Equal}, nil
	}
	return "", compare.Result{Outcome: compare.Different, Columns: []compare.Difference{{Column: "v", Table: "value"}}}, nil
}

func (*model) decode(context.Context, *record) error { return nil }

func (m *model) startOffsets() topic.Offsets { return nil }

func (*model) offsetsAt(context.Context, int64) (topic.Offsets, error) {
	panic("the model writes no truncates")
}

func (m *model) endOffsets(context.Context) (end topic.Offsets, err error) {
	err = m.step(func() error {
		end = slices.Clone(m.end[:])
		return nil
	})
	return end, err
}

func (m *model) read(_ context.Context, from, to topic.Offsets, visit func(*record) error) (err error) {
	for p := int32(0); p < modelPartitions && err == nil; p++ {
		err = m.fetch(p, func(offset int64) bool { return offset >= from.At(p) && offset < to[p] }, visit)
	}
	return err
}

func (m *model) readAt(_ context.Context, partition int32, offsets []int64, visit func(*record) error) error {
	return m.fetch(partition, func(offset int64) bool { return slices.Contains(offsets, offset) }, visit)
}

func (m *model) fetch(partition int32, wanted func(int64) bool, visit func(*record) error) error {
	return m.step(func() (err error) {
		for _, r := range m.log[partition] {
			if wanted(r.Offset) && err == nil {
				err = visit(&r)
			}
		}
		return err
	})
}
