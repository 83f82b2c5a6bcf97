package pipelinetest

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// ErrEncode is the error that the [Numbered] encoder returns to simulate a failure.
var ErrEncode = errors.New("cannot encode")

// Numbered is a fake encoder that writes one record per rows event, with the event's binlog
// position as its value. Encoding takes a random time, and fails if the position equals the
// Fail field.
type Numbered struct{ Fail uint64 }

// Plan returns n itself as the encoder for every table.
func (n Numbered) Plan(*schema.Table) (format.Plan, error) { return n, nil }

// Append adds a record whose value is the binlog position of r.
func (n Numbered) Append(b *format.Batch, r *event.Rows) (int, error) {
	for range rand.IntN(50) {
		runtime.Gosched()
	}
	if r.Meta.Pos == n.Fail {
		return 0, ErrEncode
	}
	start := len(b.Data)
	b.Data = binary.BigEndian.AppendUint64(b.Data, r.Meta.Pos)
	b.Records = append(b.Records, format.Record{Start: int32(start), KeyLen: -1, ValueLen: 8})
	return 1, nil
}

// Blocks is a fake encoder whose JSON values contain "transaction":null, for tests of
// transaction metadata. Every third event produces two records, like a primary key change, and
// every fifth also produces a tombstone.
type Blocks struct{}

// Plan returns the same encoder for every table.
func (Blocks) Plan(*schema.Table) (format.Plan, error) { return Blocks{}, nil }

// Append adds the fake records for one rows event to b.
func (Blocks) Append(b *format.Batch, r *event.Rows) (int, error) {
	topic := &format.Topic{Name: r.Table.ID.Name}
	for n := range 1 + max(0, 1-int(r.Meta.Pos%3)) {
		start := len(b.Data)
		value := fmt.Sprintf(`{"event":"%d.%d","transaction":null,"op":"c"}`, r.Meta.Pos, n)
		b.Data = append(append(b.Data, "key"...), value...)
		b.Records = append(b.Records, format.Record{
			Topic: topic, Start: int32(start), KeyLen: 3, ValueLen: int32(len(value)), Block: int32(len(`null,"op":"c"}`)),
		})
	}
	if r.Meta.Pos%5 == 0 {
		tombstone := b.Records[len(b.Records)-1]
		tombstone.ValueLen, tombstone.Block = -1, 0
		b.Records = append(b.Records, tombstone)
	}
	return 1, nil
}
