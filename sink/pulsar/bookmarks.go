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
)

const (
	bookmarksVersion = 1
	maxBookmarks     = 128
	bookmarkInterval = 200 * time.Millisecond // the usual time between two encodings
	clockMargin      = 10 * time.Second       // how far a node's clock may be set back
)

// partitionID is a hash of a partition's full name.
type partitionID int64

func hashName(name string) int64 {
	sum := sha256.Sum256([]byte(name))
	return int64(binary.BigEndian.Uint64(sum[:]))
}

// bookmark is the entry at which a partition's read-back starts.
type bookmark struct {
	entryID
	moved int64 // the value of bookmarks.moves at its last move
}

// timeBookmark is a reading of the clock of a session's node.
type timeBookmark struct {
	session uint64
	time    time.Time
}

// bookmarks locates the messages that follow a position. All of them were published after since,
// and are at or after their partition's bookmark. Bookmarks stay valid for later positions, and removing
// a partition's bookmark only makes its read-back longer.
type bookmarks struct {
	destination int64  // a hash of the service URL and the namespace
	endedBy     uint64 // a session that ended without messages after the position, or 0
	since       timeBookmark
	partitions  map[partitionID]bookmark
	moves       int64

	encoded   string
	encodedAt time.Time
}

func (m *bookmarks) advance(id partitionID, to entryID) {
	count := len(m.partitions)
	m.moves++
	m.partitions[id] = bookmark{to, m.moves}
	if count < min(len(m.partitions), maxBookmarks) {
		m.encodedAt = time.Time{} // without its first bookmark, a deleted partition would seem new
	}
}

// checkpoint returns the stored form for a commit. uncommitted yields the acknowledged messages
// after the commit, which key-based batching may have stored before committed ones.
func (m *bookmarks) checkpoint(now time.Time, since timeBookmark, uncommitted iter.Seq2[partitionID, entryID]) string {
	if now.Sub(m.encodedAt) < bookmarkInterval {
		return m.encoded
	}
	for id, entry := range uncommitted {
		if k, ok := m.partitions[id]; ok && entry.before(k.entryID) {
			k.entryID = entry
			m.partitions[id] = k
		}
	}
	m.since = since
	m.encoded, m.encodedAt = m.encode(), now
	return m.encoded
}

// encode keeps the bookmarks that moved last.
func (m *bookmarks) encode() string {
	data := []byte{bookmarksVersion}
	add := func(numbers ...int64) {
		for _, n := range numbers {
			data = binary.AppendVarint(data, n)
		}
	}
	add(m.destination, int64(m.endedBy), int64(m.since.session), m.since.time.Unix())
	ids := slices.SortedFunc(maps.Keys(m.partitions), func(a, b partitionID) int {
		return cmp.Compare(m.partitions[b].moved, m.partitions[a].moved)
	})
	for _, id := range ids[:min(len(ids), maxBookmarks)] {
		add(int64(id), m.partitions[id].ledger, m.partitions[id].entry)
	}
	return base64.RawStdEncoding.EncodeToString(data)
}

func parseBookmarks(text string) (m bookmarks, ok bool) {
	const header, fields = 4, 3
	data, err := base64.RawStdEncoding.DecodeString(text)
	if err != nil || len(data) == 0 || data[0] != bookmarksVersion {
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
	if len(numbers) < header || (len(numbers)-header)%fields != 0 {
		return m, false
	}
	m = bookmarks{
		destination: numbers[0], endedBy: uint64(numbers[1]),
		since: timeBookmark{uint64(numbers[2]), time.Unix(numbers[3], 0)}, partitions: map[partitionID]bookmark{},
	}
	for f := range slices.Chunk(numbers[header:], fields) {
		m.partitions[partitionID(f[0])] = bookmark{entryID{f[1], f[2]}, -int64(len(m.partitions))}
	}
	return m, true
}
