package format

import (
	"errors"
	"math"
	"slices"

	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// maxData is the size limit of a batch, whose records have int32 offsets.
const maxData = math.MaxInt32

var (
	errTooLarge          = errors.New("the encoded rows of one event exceed 2 GiB; exclude or truncate the largest column")
	errNegativePartition = rowerror.Mark(problem.New("transform.partition", "a transform chose a negative partition; correct the field from which it reads the partition number"))
)

// formState holds a record template and a cache of its encoded output. The cache contains the
// parts that all rows of the current event share.
type formState struct {
	form       *form
	flags      recordFlags
	key, value shape.EventCache
	header     []shape.EventCache // the cached per-event output of each header
	headers    []byte             // the encoded headers, unless they depend on the row
}

func (kind recordKind) flags() recordFlags {
	switch kind { //nolint:exhaustive // the other kinds have no flags
	case deleteRecord, oldKeyDelete, contractKinds + deleteRecord:
		return flagDelete
	case tombstoneRecord, oldKeyTombstone, contractKinds + tombstoneRecord:
		return flagTombstone
	}
	return 0
}

// beginEvent prepares s for a new event. It invalidates the bytes cached for the previous
// event, and returns an empty row.
func (s *scratch) beginEvent(room *shape.Arena) *shape.Row {
	s.statesUsed, s.lastList = [len(s.statesUsed)]int32{}, nil
	gaps := s.row.Gaps[:0]
	s.row = shape.Row{}
	s.row.Event, s.row.Room, s.row.Gaps = &s.event, room, gaps
	return &s.row
}

// selectForm returns the current row's record template and its cached output. It returns nil if
// transforms drop the record.
//
// Each recordKind has a separate cache. The next event therefore usually finds the same
// template, and re-encodes only the values that changed.
func (b *Batch) selectForm(set *formSet, kind recordKind) (_ *formState, err error) {
	s, f := &b.scratch, set.only
	if f == nil {
		if f, err = set.tree.lookup(b); f == nil || err != nil {
			return nil, err
		}
	}
	used := s.states[kind][:s.statesUsed[kind]]
	for i := range used {
		if used[i].form == f {
			return &used[i], nil
		}
	}
	if len(used) == len(s.states[kind]) {
		s.states[kind] = append(s.states[kind], formState{flags: kind.flags()})
	}
	s.statesUsed[kind]++
	state := &s.states[kind][len(used)]
	state.form, state.headers = f, f.headers.constant
	if f.key.program != nil {
		f.key.program.Share(&state.key, &s.event)
	}
	if f.value.program != nil {
		f.value.program.Share(&state.value, &s.event)
	}
	if state.headers == nil {
		err = s.prepareHeaders(state)
	}
	return state, err
}

// appendRecord appends the record of the current row. For a tombstone, keyOf may be the
// preceding delete, whose key bytes are then reused. If counted is true, the record counts as
// an event in the transaction metadata.
func (b *Batch) appendRecord(state *formState, row int, keyOf *Record, counted bool) (err error) {
	s, f := &b.scratch, state.form
	b.Records = slices.Grow(b.Records, 1)
	out := &b.Records[:len(b.Records)+1][len(b.Records)] // filled in place, because a copy is slow
	*out = Record{}
	out.Topic, out.Start, out.Hash, out.Headers, out.Row = f.topic, int32(len(b.Data)), f.topicHash, state.headers, int32(row)
	out.flags = state.flags
	if keyOf != nil {
		out.Start, out.KeyLen, out.Hash, out.flags = keyOf.Start, keyOf.KeyLen, keyOf.Hash, state.flags|flagSharedKey
	} else if out.KeyLen, _, err = b.appendOutput(f.key.program, &state.key); err != nil {
		return err
	} else if out.KeyLen >= 0 {
		out.Hash = keyHash(b.Data[out.Start:])
	}
	s.row.Gaps = s.row.Gaps[:0]
	var blockAt int
	if out.ValueLen, blockAt, err = b.appendOutput(f.value.program, &state.value); err != nil {
		return err
	}
	if len(b.Data) > maxData {
		return errTooLarge
	}
	if blockAt > 0 {
		out.setLegacyBlock(len(b.Data) - blockAt)
	}
	if counted || f.headers.late != nil {
		out.late = b.addLate(f, blockAt, len(b.Data)-int(out.ValueLen), counted)
	}
	if f.headers.perRow {
		if out.Headers, err = s.encodeHeaders(state); err != nil {
			return err
		}
	}
	if f.key.labels != nil || f.value.labels != nil {
		s.appendLabels(out, f.key.labels, f.value.labels)
	}
	if f.partition != nil || f.timestamp != nil {
		if err := f.setPartitionAndTimestamp(out, &s.row); err != nil {
			return err
		}
	}
	b.Records = b.Records[:len(b.Records)+1]
	return nil
}

// appendOutput encodes a key or a value into b.Data. The returned length is -1 for null.
// blockAt is the offset in b.Data at which to insert the transaction metadata, or 0 if none is
// needed.
func (b *Batch) appendOutput(p *shape.Program, shared *shape.EventCache) (length int32, blockAt int, err error) {
	if p == nil {
		return -1, 0, nil
	}
	r, start := &b.scratch.row, len(b.Data)
	r.Null = false
	if b.Data, blockAt, err = p.Append(b.Data, shared, r); err != nil || r.Null {
		b.Data, r.Gaps = b.Data[:start], r.Gaps[:0]
		return -1, 0, err
	}
	return int32(len(b.Data) - start), blockAt, nil
}

func (f *form) setPartitionAndTimestamp(out *Record, r *shape.Row) error {
	if f.partition != nil {
		switch v, err := f.partition.Value(r); {
		case err != nil:
			return err
		case int32(v.Num) < 0:
			return errNegativePartition
		case !v.Null():
			out.Pinned, out.PinnedTo = true, int32(v.Num)
			out.setLegacyPartition()
		}
	}
	if f.timestamp != nil {
		v, err := f.timestamp.Value(r)
		out.Timestamp = v.Int64()
		return err
	}
	return nil
}
