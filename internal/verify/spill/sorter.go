package spill

import (
	"bytes"
	"cmp"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"os"
	"slices"

	"cdcd/internal/problem"
)

// Sorter collects entries. It is not safe for concurrent use.
type Sorter struct {
	Share *Share // may be nil

	unnamed int64 // the bytes that Share counts for a temporary sorter
	dir     string
	path    string // empty for a temporary sorter
	aead    cipher.AEAD
	limit   int
	file    *os.File // nil until the first run
	runs    []run
	count   int64
	data    []byte
	index   []item
}

// item locates a buffered entry. The prefix decides most comparisons without a cache miss.
type item struct {
	prefix     uint64
	start, end uint32
}

const itemSize = 16

// New returns a temporary sorter that buffers limit bytes. Its file in dir has no name, so a
// killed process leaves nothing behind.
func New(dir string, limit int) *Sorter {
	return &Sorter{dir: dir, aead: newCipher(rand.Text()), limit: limit}
}

// Len returns the number of entries.
func (s *Sorter) Len() int64 { return s.count }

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
	s.count++
	return nil
}

// Close releases the buffer and the file. Entries after the last checkpoint are lost.
func (s *Sorter) Close() {
	if s.file != nil {
		_ = s.file.Close() // Open detects a failed write.
	}
	s.Share.addUnnamed(-s.unnamed)
	s.file, s.runs, s.count, s.data, s.index, s.unnamed = nil, nil, 0, nil, nil, 0
}

func prefixOf(entry []byte) uint64 {
	var b [8]byte
	copy(b[:], entry)
	return binary.BigEndian.Uint64(b[:])
}

// sortBuffer sorts the buffered entries and returns a source of them.
func (s *Sorter) sortBuffer() source {
	s.sortItems(s.index, 56)
	rest := s.index
	return func() ([]byte, bool, error) {
		if len(rest) == 0 {
			return nil, false, nil
		}
		it := rest[0]
		rest = rest[1:]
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

func (s *Sorter) flush() error {
	if len(s.index) == 0 {
		return nil
	}
	if err := s.appendRun(s.sortBuffer()); err != nil {
		return err
	}
	s.data, s.index = s.data[:0], s.index[:0]
	return nil
}

func (s *Sorter) appendRun(entries source) error {
	if err := s.openFile(); err != nil {
		return s.writeError(err)
	}
	var start int64
	if n := len(s.runs); n > 0 {
		start = s.runs[n-1].Start + s.runs[n-1].Size
	}
	r, err := s.writeRun(start, entries)
	if err != nil {
		return s.writeError(err)
	}
	s.runs = append(s.runs, r)
	return nil
}

func (s *Sorter) writeBlock(block []byte, offset int64) (int, error) {
	n := int64(len(block))
	if err := s.Share.reserve(n); err != nil {
		return 0, err
	}
	if s.path == "" {
		s.unnamed += n
		s.Share.addUnnamed(n)
	}
	return s.file.WriteAt(block, offset)
}

func (s *Sorter) openFile() (err error) {
	if s.file != nil {
		return nil
	}
	if s.path != "" {
		s.file, err = os.OpenFile(s.path+runsSuffix, os.O_RDWR|os.O_CREATE, 0o600)
		return err
	}
	if s.file, err = os.CreateTemp(s.dir, "*"+runsSuffix); err != nil {
		return err
	}
	return os.Remove(s.file.Name())
}

func (s *Sorter) writeError(err error) error {
	return problem.Kind{Advice: problem.Advise("Then run the command again, or set --work-dir")}.
		Errorf("cannot write to the work directory %s: %w; free some space", s.dir, err)
}
