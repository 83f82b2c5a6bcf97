package spill

import (
	"bytes"
	"cmp"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"os"
	"slices"
	"sort"
	"strconv"

	"cdcd/internal/problem"
)

// Sorter collects entries. It is not safe for concurrent use.
type Sorter struct {
	Share *Share // may be nil
	// Supersedes, unless nil, reports whether an entry makes the one that directly precedes it unnecessary.
	// The sorter may then drop that one.
	Supersedes func(entry, previous []byte) bool

	unnamed int64 // the bytes that Share counts for a temporary sorter
	dir     string
	path    string // empty for a temporary sorter
	aead    cipher.AEAD
	limit   int
	data    []byte
	index   []item

	parts     [partCount]part
	sampled   int64   // the entries of the first part after its last compaction
	oversized []*part // the parts that await a compaction
	codec     blockCodec
	sealed    []byte
}

// item locates a buffered entry. The prefix decides most comparisons without a cache miss.
type item struct {
	prefix     uint64
	start, end uint32
}

const itemSize = 16

// New returns a temporary sorter that buffers limit bytes. Its files in dir have no name, so a
// killed process leaves nothing behind.
func New(dir string, limit int) *Sorter {
	return newSorter(dir, "", rand.Text(), limit)
}

func newSorter(dir, path, secret string, limit int) *Sorter {
	s := &Sorter{dir: dir, path: path, aead: newCipher(secret), limit: limit}
	for i := range s.parts {
		s.parts[i].index = i
	}
	return s
}

// Len returns the number of entries.
func (s *Sorter) Len() int64 { return s.countSpilled() + int64(len(s.index)) }

func (s *Sorter) countSpilled() (n int64) {
	for i := range s.parts {
		n += s.parts[i].Count
	}
	return n
}

// Add copies an entry into the sorter.
func (s *Sorter) Add(entry []byte) error {
	if len(s.data)+len(entry)+len(s.index)*itemSize > s.limit {
		if err := s.flush(); err != nil {
			return err
		}
	}
	start := len(s.data)
	s.data = append(s.data, entry...)
	s.index = append(s.index, item{prefixOf(entry), uint32(start), uint32(len(s.data))})
	return nil
}

// Close releases the buffer and the files. Entries after the last checkpoint are lost.
func (s *Sorter) Close() {
	for i, p := range s.parts {
		if p.file != nil {
			_ = p.file.Close() // Open detects a failed write.
		}
		s.parts[i] = part{index: i}
	}
	s.Share.addUnnamed(-s.unnamed)
	s.data, s.index, s.unnamed, s.sampled, s.oversized, s.codec, s.sealed = nil, nil, 0, 0, nil, blockCodec{}, nil
}

func prefixOf(entry []byte) uint64 {
	if len(entry) >= 8 {
		return binary.BigEndian.Uint64(entry)
	}
	var b [8]byte
	copy(b[:], entry)
	return binary.BigEndian.Uint64(b[:])
}

// sortBuffer sorts the buffered entries, and returns those of each part.
func (s *Sorter) sortBuffer() (parts [partCount][]item) {
	s.sortItems(s.index, 56)
	rest := s.index
	for i := range parts {
		n := sort.Search(len(rest), func(n int) bool { return partOf(rest[n].prefix) > i })
		parts[i], rest = rest[:n], rest[n:]
	}
	return parts
}

func (s *Sorter) readItems(items []item) source {
	return func() ([]byte, bool, error) {
		if len(items) == 0 {
			return nil, false, nil
		}
		it := items[0]
		items = items[1:]
		return s.data[it.start:it.end], true, nil
	}
}

// sortItems is an in-place radix sort that starts at the prefix's byte with the given shift.
func (s *Sorter) sortItems(items []item, shift int) {
	if len(items) < 64 || shift < 0 {
		slices.SortFunc(items, func(a, b item) int {
			if a.prefix != b.prefix {
				return cmp.Compare(a.prefix, b.prefix)
			}
			return bytes.Compare(s.data[a.start:a.end], s.data[b.start:b.end])
		})
		return
	}
	var next, end [256]int
	for _, it := range items {
		end[byte(it.prefix>>shift)]++
	}
	if end[byte(items[0].prefix>>shift)] == len(items) {
		s.sortItems(items, shift-8)
		return
	}
	for b := 1; b < len(end); b++ {
		next[b] = end[b-1]
		end[b] += end[b-1]
	}
	start := 0
	for b := range end {
		for next[b] < end[b] {
			to := byte(items[next[b]].prefix >> shift)
			items[next[b]], items[next[to]] = items[next[to]], items[next[b]]
			next[to]++
		}
		s.sortItems(items[start:end[b]], shift-8)
		start = end[b]
	}
}

// flush spills the buffer. After an error, the buffer has only the entries that are not spilled.
func (s *Sorter) flush() error {
	spilled := 0
	for i, items := range s.sortBuffer() {
		if len(items) == 0 {
			continue
		}
		if err := s.appendRun(&s.parts[i], s.readItems(items)); err != nil {
			s.index = s.index[spilled:]
			return err
		}
		spilled += len(items)
	}
	s.data, s.index = s.data[:0], s.index[:0]
	return nil
}

func (s *Sorter) fileName(p *part) string {
	name := s.path + "." + strconv.Itoa(p.index)
	if p.Alternate {
		name += "a"
	}
	return name + runsSuffix
}

func (s *Sorter) openFile(p *part) (err error) {
	if p.file != nil {
		return nil
	}
	if s.path != "" {
		p.file, err = os.OpenFile(s.fileName(p), os.O_RDWR|os.O_CREATE, 0o600)
		return err
	}
	if p.file, err = os.CreateTemp(s.dir, "*"+runsSuffix); err != nil {
		return err
	}
	return os.Remove(p.file.Name())
}

func (s *Sorter) writeError(err error) error {
	return problem.Kind{Advice: problem.Advise("Then run the command again, or set --work-dir")}.
		Errorf("cannot write to the work directory %s: %w; free some space", s.dir, err)
}
