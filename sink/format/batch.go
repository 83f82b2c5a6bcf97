package format

import (
	"encoding/binary"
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
	// Block is where the transaction metadata must be inserted, in bytes before the end of the
	// value, or 0 for nowhere.
	//
	// Deprecated: A [Plan] tracks this position internally, even if transforms move the
	// metadata. [Batch.Take] reads Block only in records that no Plan produced.
	Block int32
	// Headers are the record's headers as a v2 record batch holds them: varint
	// count, then per header varint length, name, varint length (-1 for null),
	// value. Shared between records; never written to.
	Headers []byte
	// Hash is toPositive(murmur2(key)). For a null key it hashes the topic name, so that a
	// table without a key stays in order. If Pinned is set, it encodes the partition instead;
	// use [Record.Partition].
	Hash uint32
	// Row is the index of the record's row in its rows event.
	Row int32
	// Timestamp is the record's time in milliseconds. If it is 0, the send time is used.
	Timestamp int64
	// Pinned is true if the record goes to the partition PinnedTo, whatever its key.
	Pinned    bool
	sharesKey bool // true for a tombstone that reuses the previous record's key bytes
	PinnedTo  int32

	// late describes how [Batch.Take] adds transaction metadata to the record. It is nil if
	// none is needed.
	late *lateRecord
}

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
	// Dropped is the number of consecutive changes that transforms dropped at the end of the
	// last [Plan.Append] call. They still count in the transaction metadata, so the caller must
	// pass this number to [Counts.Add]; [Batch.Take] counts only dropped changes that precede a
	// record. It is 0 unless [Config.Counted] is set.
	Dropped int
	// BeforeCompile, if not nil, is called before compiling a record whose structure depends on
	// the row, as it may after transforms. Compiling registers schemas. A caller that fills
	// batches concurrently waits here for the earlier batches, so that the registry receives
	// schema versions in order.
	BeforeCompile func()

	late    []lateRecord
	scratch scratch
}

// scratch holds the buffers that are reused while rows are encoded into a batch.
type scratch struct {
	before, after []event.Value
	event         shape.Event
	clock         clock
	row           shape.Row
	room          shape.Arena // memory for the values of the current row

	// feedRoom is the arena for encoding records that belong to no table, such as transaction
	// boundaries. It is separate because their input key and value may be allocated in the room
	// field.
	feedRoom shape.Arena
	feedMeta event.Meta // empty binlog metadata, for records that belong to no table

	states     [feedRecord + 1][]formState // cached per-event output, indexed by recordKind
	statesUsed [feedRecord + 1]int32       // number of entries of states in use for the current event

	// lastHeaders caches the encoding of lastList, so that records of the same event can share
	// it.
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
	GTID  string // the source transaction's GTID or file:pos; "" omits cdcd.gtid and cdcd.seq
	Seq   int64  // number of rows in the transaction before this event
	Split int    // part number if the transaction spans Kafka transactions, or 0

	Stream   string // value of cdcd.stream; "" omits that header and cdcd.revision
	Revision int64  // cdcd.revision header of the first record
	Copied   bool   // true for snapshot rows, which all have the same revision
}

// Identify prepends the headers for id to b.Records[from:to]. Records of one row share
// cdcd.gtid and cdcd.seq. A tombstone shares cdcd.revision with its delete. The delete and
// create of a key change do not, because a transform may give both the same key.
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

// slice returns nil only for null. An empty key or value is not null, even if Data is still nil.
func (b *Batch) slice(start, length int32) []byte {
	switch {
	case length < 0:
		return nil
	case length == 0:
		return []byte{}
	}
	return b.Data[start : start+length]
}
