package format

import (
	"bytes"
	"encoding/binary"
	"errors"
	"strconv"

	"cdcd/event"
	"cdcd/sink/shape"
)

// Topic is an interned topic name: equal topics are equal pointers, so that a
// sink finds its partitions without hashing a name per record.
type Topic struct{ Name string }

// Record is one Kafka record of a [Batch]. Its key and value are stored in Batch.Data.
type Record struct {
	Topic *Topic
	// Start is the offset of the key in Batch.Data; the value follows it directly. A length of
	// -1 is a Kafka null.
	Start, KeyLen, ValueLen int32
	// Block is the insertion point of the transaction metadata, counted in bytes back from the
	// end of the value. If it is 0, nothing is inserted.
	//
	// Deprecated: A [Plan] tracks the insertion point internally, even if transforms move the
	// metadata. [Batch.Take] ignores Block in records that a Plan produced.
	Block int32
	// Headers holds the record's headers in the format of a v2 record batch. A varint count
	// comes first. Each header then has a name and a value, both prefixed with a varint length
	// (-1 for null). Records share these bytes, so they must not be modified.
	Headers []byte
	// Hash selects the partition; use [Record.Partition] to read it. It is normally
	// toPositive(murmur2(key)). If the key is null, the topic name is hashed, so that the rows
	// of a keyless table stay in order. If Pinned is set, Hash encodes the pinned partition.
	Hash uint32
	// Row is the index of the record's row in its rows event.
	Row int32
	// Timestamp is the record's time in milliseconds. If it is 0, the send time is used.
	Timestamp int64
	// Pinned is true if the record goes to the partition PinnedTo, whatever its key.
	Pinned    bool
	flags     recordFlags
	Rejection Rejection // set only for a dead letter
	Contract  bool      // true for a record of a contract, or its dead letter
	PinnedTo  int32

	// late describes how [Batch.Take] adds transaction metadata to the record. It is nil if
	// none is needed.
	late *lateRecord
}

// recordFlags share one byte, which keeps a Record at 80 bytes.
type recordFlags uint8

const (
	flagDelete    recordFlags = 1 << iota // a delete before transforms, or its dead letter
	flagTombstone                         // a tombstone before transforms
	flagSharedKey                         // a tombstone that reuses the previous record's key bytes
	flagKeyLabels                         // the headers identify the key's schema
)

// Role distinguishes the records that one row change produces for one output. It returns 'd' for a
// delete, 't' for a tombstone and 'v' for any other record. Transforms do not change it.
func (r *Record) Role() byte {
	switch {
	case r.flags&flagDelete != 0:
		return 'd'
	case r.flags&flagTombstone != 0:
		return 't'
	}
	return 'v'
}

// Size returns the total size of the key, the value and the headers, in bytes.
func (r *Record) Size() int { return int(max(r.KeyLen, 0)+max(r.ValueLen, 0)) + len(r.Headers) }

// Partition returns the record's partition in a topic of count partitions. It returns false if
// the record is pinned to a partition that does not exist.
func (r *Record) Partition(count int) (int, bool) {
	n, pinned := r.legacyPartition()
	if r.Pinned {
		n, pinned = int(r.PinnedTo), true
	}
	if !pinned {
		return int(r.Hash % uint32(count)), true
	}
	return n, n >= 0 && n < count
}

// Batch is the encoded records of one or more row events, in order. The zero
// value is ready to use; Reset keeps the memory.
type Batch struct {
	Data    []byte
	Records []Record
	// Dropped counts the changes that transforms dropped after the final record of the last
	// [Plan.Append] call. It is 0 unless [Config.Counted] is set.
	//
	// Dropped changes still count in the transaction metadata. [Batch.Take] counts only those
	// that precede a record, so the caller must pass Dropped to [Counts.Add].
	Dropped int
	// BeforeCompile, if not nil, is called before a new record template is compiled. That
	// happens if transforms make a record's structure depend on the row.
	//
	// Compiling registers schemas, and the registry must receive their versions in order. A
	// caller that fills batches concurrently uses BeforeCompile to wait for the earlier
	// batches.
	BeforeCompile func()
	// SizeLimit, if not nil, turns changes that are too large into dead letters. It requires
	// [Config.DeadLetterTopic].
	SizeLimit *SizeLimit
	// OnDeadLetter, if not nil, receives the index of each dead letter, and the images of its change.
	// Either may be nil. They are valid only during the call.
	OnDeadLetter func(record int, before, after []event.Value)

	late    []lateRecord
	scratch scratch
}

// scratch holds the buffers that are reused while rows are encoded into a batch.
type scratch struct {
	before, after []event.Value
	event         shape.Event
	clock         clock
	row           shape.Row
	room          shape.Arena     // memory for the values of the current row
	largeEvent    bool            // the current event may contain a large row
	fork          event.RowReader // reads an event a second time, for contracts

	// feedRoom is the arena for encoding records that belong to no table, such as a
	// transaction's BEGIN and END. They cannot use scratch.room, which may still hold their
	// unencoded key and value.
	feedRoom shape.Arena
	feedMeta event.Meta // empty binlog metadata, for records that belong to no table

	states     [allKinds][]formState // cached per-event output, indexed by recordKind
	statesUsed [allKinds]int32       // how many of scratch.states[kind] the current event uses

	// lastList is the most recently encoded header list, and lastHeaders is its encoding.
	// Records of the same event share these bytes.
	lastList    *headerList
	lastHeaders []byte

	tag     shape.Value
	answer  []byte // the encoded row value that selects a [decisionNode] child
	header  []byte // the value of one header
	headers []byte // backing memory for Record.Headers
}

// resize makes room for rows of n columns.
func (s *scratch) resize(n int) {
	if cap(s.before) < n {
		s.before, s.after = make([]event.Value, n), make([]event.Value, n)
	}
	s.before, s.after = s.before[:n], s.after[:n]
}

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() {
	b.Data, b.Records, b.late = b.Data[:0], b.Records[:0], b.late[:0]
	b.Dropped = 0
	b.scratch.headers = b.scratch.headers[:0]
	b.scratch.room.Reset() // releases the values cached for the last row
}

// Identity uniquely identifies the records of one rows event. It stays the same if the event is
// replayed.
type Identity struct {
	// GTID is the source transaction's GTID or file:pos. If it is "", the cdcd.gtid and
	// cdcd.seq headers are omitted.
	GTID string
	Seq  int64 // number of rows in the transaction before this event
	// Split is the part number if the source transaction is split into several Kafka
	// transactions. Otherwise it is 0.
	Split int

	// Stream is the value of the cdcd.stream header. If it is "", the cdcd.stream and
	// cdcd.revision headers are omitted.
	Stream   string
	Revision int64 // cdcd.revision header of the first record
	Copied   bool  // true for snapshot rows, which all have the same revision
}

// Identify prepends the cdcd.* headers for id to b.Records[from:to]. Records of one row share
// cdcd.gtid and cdcd.seq. A tombstone has the same cdcd.revision as its delete record.
//
// A primary key update produces a delete and a create. These get different revisions, because a
// transform may give both the same key.
func (b *Batch) Identify(from, to int, id Identity) {
	s, first := &b.scratch, id.Revision
	for i := from; i < to; i++ {
		r := &b.Records[i]
		if tombstone := r.ValueLen < 0 && i > from && b.Records[i-1].Row == r.Row; !id.Copied && !tombstone {
			id.Revision = first + int64(i-from)
		}
		r.Headers = s.keepHeaders(id.prependHeaders(s.headers, id.Seq+int64(r.Row), r.Headers))
	}
}

func (id *Identity) prependHeaders(dst []byte, seq int64, others []byte) []byte {
	count, n := int64(0), 0
	if len(others) > 0 {
		count, n = binary.Varint(others)
	}
	if id.GTID != "" {
		count += 2
	}
	if id.Split > 0 {
		count++
	}
	if id.Stream != "" {
		count += 2
	}
	dst = binary.AppendVarint(dst, count)
	var number [20]byte
	if id.GTID != "" {
		dst = appendHeader(dst, "cdcd.gtid", id.GTID)
		dst = appendHeader(dst, "cdcd.seq", strconv.AppendInt(number[:0], seq, 10))
	}
	if id.Split > 0 {
		dst = appendHeader(dst, "cdcd.split", strconv.AppendInt(number[:0], int64(id.Split), 10))
	}
	if id.Stream != "" {
		dst = appendHeader(dst, "cdcd.revision", strconv.AppendInt(number[:0], id.Revision, 10))
		dst = appendHeader(dst, "cdcd.stream", id.Stream)
	}
	return append(dst, others[n:]...)
}

// Key returns the key bytes of record i, nil for a null key.
func (b *Batch) Key(i int) []byte {
	r := &b.Records[i]
	return b.slice(r.Start, r.KeyLen)
}

// Value returns the value bytes of record i, nil for a tombstone.
func (b *Batch) Value(i int) []byte {
	r := &b.Records[i]
	return b.slice(r.Start+max(r.KeyLen, 0), r.ValueLen)
}

// ReplaceKey sets the key bytes and the partition of record i. It fails if the new bytes may not match
// the key schema in the record's headers.
func (b *Batch) ReplaceKey(i int, key []byte, partition int32) error {
	r, start := &b.Records[i], len(b.Data)
	if r.flags&flagKeyLabels != 0 && !bytes.Equal(key, b.Key(i)) {
		return errors.New("cannot repair a record whose key has an earlier encoding, because the key converter puts the schema id in a header")
	}
	b.Data = append(append(b.Data, key...), b.Value(i)...)
	r.Start, r.KeyLen, r.Pinned, r.PinnedTo = int32(start), int32(len(key)), true, partition
	r.flags &^= flagSharedKey
	return nil
}

// slice returns a key or value from b.Data. It returns nil for a Kafka null (a negative
// length), and a non-nil slice for an empty key or value.
func (b *Batch) slice(start, length int32) []byte {
	switch {
	case length < 0:
		return nil
	case length == 0:
		return []byte{}
	}
	return b.Data[start : start+length]
}
