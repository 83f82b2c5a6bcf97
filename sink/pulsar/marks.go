package pulsar

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"iter"
	"maps"
	"slices"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
)

const (
	marksVersion = 1
	maxMarks     = 128
	markInterval = 200 * time.Millisecond // the shortest time between two encodings
	maxClockSkew = time.Minute            // among nodes and brokers
)

// entryID locates a batch in a partition.
type entryID struct{ ledger, entry int64 }

func entryOf(id pulsar.MessageID) entryID { return entryID{id.LedgerID(), id.EntryID()} }

func (e entryID) before(other entryID) bool {
	return e.ledger < other.ledger || e.ledger == other.ledger && e.entry < other.entry
}

// partitionID is a hash of a partition's full name.
type partitionID int64

func hashPartition(name string) partitionID {
	sum := sha256.Sum256([]byte(name))
	return partitionID(binary.BigEndian.Uint64(sum[:]))
}

// mark is the entry at which a partition's read-back starts.
type mark struct {
	entryID
	moved    int64 // Unix time in seconds
	messages int64 // how many messages it has passed
}

// marks locates the messages that follow a position. All of them were published after since,
// and are at or after their partition's mark. Marks stay valid for later positions, and removing
// a partition's mark only makes its read-back longer.
type marks struct {
	since      time.Time
	partitions map[partitionID]mark

	encoded   string
	encodedAt time.Time
}

func (m *marks) advance(id partitionID, to entryID, now time.Time) {
	m.partitions[id] = mark{to, now.Unix(), m.partitions[id].messages + 1}
}

// checkpoint returns the stored form for a commit. uncommitted yields the acknowledged messages
// after the commit, which key-based batching may have stored before committed ones.
func (m *marks) checkpoint(now, since time.Time, uncommitted iter.Seq2[partitionID, entryID]) string {
	if now.Sub(m.encodedAt) < markInterval {
		return m.encoded
	}
	for id, entry := range uncommitted {
		if k, ok := m.partitions[id]; ok && entry.before(k.entryID) {
			k.entryID = entry
			m.partitions[id] = k
		}
	}
	expired := since.Add(-maxClockSkew).Unix()
	maps.DeleteFunc(m.partitions, func(_ partitionID, k mark) bool { return k.moved < expired })
	m.since = since
	m.encoded, m.encodedAt = m.encode(), now
	return m.encoded
}

// encode keeps the marks that save the most reading.
func (m *marks) encode() string {
	ids := slices.SortedFunc(maps.Keys(m.partitions), func(a, b partitionID) int {
		return cmp.Or(cmp.Compare(m.partitions[b].messages, m.partitions[a].messages), cmp.Compare(a, b))
	})
	data := binary.AppendVarint([]byte{marksVersion}, m.since.Unix())
	for _, id := range ids[:min(len(ids), maxMarks)] {
		k := m.partitions[id]
		for _, n := range [...]int64{int64(id), k.ledger, k.entry, k.moved - m.since.Unix(), k.messages} {
			data = binary.AppendVarint(data, n)
		}
	}
	return base64.RawStdEncoding.EncodeToString(data)
}

func parseMarks(text string) (m marks, ok bool) {
	const fields = 5
	data, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil || len(data) == 0 || data[0] != marksVersion {
		return m, false
	}
	var numbers []int64
	for data = data[1:]; len(data) > 0; {
		n, size := binary.Varint(data)
		if size <= 0 {
			return m, false
		}
		numbers, data = append(numbers, n), data[size:]
	}
	if len(numbers)%fields != 1 {
		return m, false
	}
	m = marks{since: time.Unix(numbers[0], 0), partitions: map[partitionID]mark{}}
	for f := range slices.Chunk(numbers[1:], fields) {
		m.partitions[partitionID(f[0])] = mark{entryID{f[1], f[2]}, numbers[0] + f[3], f[4]}
	}
	return m, true
}
