package snapshot

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/problem"
)

// maxQueryKeys keeps a query within the default of range_optimizer_max_mem_size, beyond which MySQL scans the table.
const maxQueryKeys = 1000

// ErrTooManyRows means that the rows of a [KeySet] exceed the caller's limits.
var ErrTooManyRows = errors.New("the rows of the keys exceed the memory limit")

// KeyedRows holds the rows of a [KeySet], by their [KeySet.Index].
type KeyedRows struct {
	lookup  *ChunkReader
	packets [][]byte // the length-prefixed row packets of each key
}

// ReadKeyed reads all rows of a reader from [NewLookup]. If several rows exceed a limit, it returns
// ErrTooManyRows, and the session is no longer usable.
func (i *ChunkReader) ReadKeyed(ctx context.Context, s Session, maxRows, maxBytes int) (*KeyedRows, error) {
	k := &KeyedRows{lookup: i, packets: make([][]byte, len(i.keys.keys))}
	values, spare, rows, size := make([]event.Value, len(i.table.Columns)), []byte(nil), 0, 0
	for from := 0; from < len(k.packets); from += maxQueryKeys {
		part, to := *i, min(from+maxQueryKeys, len(k.packets))
		part.filter = i.keyCondition(i.keys.keys[from:to])
		query, err := part.selectRange(nil, nil, math.MaxInt32)
		if err != nil {
			return nil, err
		}
		// The query cache ignores the isolation level, so it could return uncommitted rows.
		query = strings.Replace(query, "SELECT", "SELECT SQL_NO_CACHE", 1)
		err = i.stream(ctx, s, query, func(packet []byte) error {
			if rows, size = rows+1, size+len(packet); rows > maxRows || (rows > 1 && size > maxBytes) {
				return ErrTooManyRows
			}
			if err := i.decoder.decodeRowAs(packet, &spare, values, true); err != nil {
				return problem.Locatef("table %s: %w", i.table.ID, err)
			}
			if n := i.keys.Index(values); from <= n && n < to { // a collation can select the row of another query's key
				k.packets[n] = appendPacket(k.packets[n], packet)
			}
			return nil
		})
		if err != nil {
			return k, redactError(err)
		}
	}
	return k, nil
}

// Equal reports whether two reads returned the same rows for a key.
func (k *KeyedRows) Equal(other *KeyedRows, key int) bool {
	return slices.Equal(k.packets[key], other.packets[key])
}

// EqualIn is like Equal, but compares only the given columns.
func (k *KeyedRows) EqualIn(other *KeyedRows, key int, columns []int) bool {
	if k.Equal(other, key) {
		return true
	}
	n := len(k.lookup.table.Columns)
	a, rowA := newPacketReader(k.lookup.decoder, k.packets[key]), make([]event.Value, n)
	b, rowB := newPacketReader(other.lookup.decoder, other.packets[key]), make([]event.Value, n)
	a.exact, b.exact = true, true
	for {
		moreA, errA := a.Next(nil, rowA)
		moreB, errB := b.Next(nil, rowB)
		if !moreA || !moreB {
			return moreA == moreB && errA == nil && errB == nil
		}
		if differIn(columns, rowA, rowB) {
			return false
		}
	}
}

// Rows returns the rows of some keys for one [event.Rows.Output], or nil if there are none.
func (k *KeyedRows) Rows(keys []int, output string, meta event.Meta) (out []*event.Rows) {
	for _, key := range keys {
		if packets := k.packets[key]; packets != nil {
			reader := newPacketReader(k.lookup.decoder, packets)
			reader.exact = output != event.ChangeTopicOnly
			out = append(out, &event.Rows{Table: k.lookup.table, Op: event.Read, Meta: meta, Size: len(packets), Reader: reader, Output: output})
		}
	}
	return out
}
