package spill

import (
	"encoding/binary"
	"fmt"
	"os"
	"slices"

	"cdcd/internal/problem"
)

// blockHeader is the size of the length that precedes each encrypted block.
const blockHeader = 4

// part holds the spilled entries whose first byte is in one range. Its file is a sequence of sorted runs,
// which consist of blocks.
type part struct {
	Ends  []int64 // the end of each run
	Count int64   // the number of entries
	// Alternate selects one of two file names, because a checkpoint needs the old file during a compaction.
	Alternate bool

	index int
	file  *os.File // nil until the first run
}

// partCount limits the extra space of a compaction, which rewrites one part at a time.
const partCount = 8

func partOf(prefix uint64) int { return int(prefix >> 61) }

func (p *part) size() int64 {
	if len(p.Ends) == 0 {
		return 0
	}
	return p.Ends[len(p.Ends)-1]
}

// source returns the next entry, which is valid until the next call, or false at the end.
type source func() ([]byte, bool, error)

// appendRun writes sorted entries, except those that are superseded. After an error, p is unchanged.
func (s *Sorter) appendRun(p *part, entries source) error {
	var b block
	end, count := p.size(), p.Count
	for {
		entry, ok, err := entries()
		if err != nil {
			return err
		}
		if n := len(b.ends); ok && n > 0 && s.Supersedes != nil && s.Supersedes(entry, b.entry(n-1)) {
			b.removeLast()
		}
		if len(b.ends) > 0 && (!ok || len(b.data)+len(entry) > blockSize) {
			n, err := s.writeBlock(p, &b, end)
			if err != nil {
				return s.writeError(err)
			}
			end, count = end+n, count+int64(len(b.ends))
			b.reset()
		}
		if !ok {
			p.Ends, p.Count = append(p.Ends, end), count
			return nil
		}
		b.add(entry)
	}
}

func (s *Sorter) writeBlock(p *part, b *block, offset int64) (int64, error) {
	if err := s.openFile(p); err != nil {
		return 0, err
	}
	encoded := s.codec.encode(b)
	s.sealed = s.seal(binary.BigEndian.AppendUint32(s.sealed[:0], uint32(len(encoded)+s.aead.Overhead())), encoded)
	n := int64(len(s.sealed))
	if err := s.Share.reserve(n); err != nil {
		return 0, err
	}
	if s.path == "" {
		s.unnamed += n
		s.Share.addUnnamed(n)
	}
	_, err := p.file.WriteAt(s.sealed, offset)
	return n, err
}

// readRuns returns a source for each run of p.
func (s *Sorter) readRuns(p *part) (sources []source) {
	var start int64
	for _, end := range p.Ends {
		sources, start = append(sources, s.readRun(p.file, start, end)), end
	}
	return sources
}

func (s *Sorter) readRun(file *os.File, start, end int64) source {
	var b block
	var next int
	return func() ([]byte, bool, error) {
		if next == len(b.ends) {
			if start == end {
				b, next = block{}, 0 // a merge keeps its sources until it ends
				return nil, false, nil
			}
			encoded, err := s.readBlock(file, &start, end)
			if err == nil {
				err = s.codec.decode(&b, encoded)
			}
			if err != nil {
				return nil, false, problem.Kind{Advice: problem.Advise("run the command again")}.Errorf("cannot read %s: %w", file.Name(), err)
			}
			next = 0
		}
		next++
		return b.entry(next - 1), true, nil
	}
}

// readBlock decrypts the block at an offset, and advances the offset. The result is valid until the next call.
func (s *Sorter) readBlock(file *os.File, offset *int64, end int64) ([]byte, error) {
	var header [blockHeader]byte
	if _, err := file.ReadAt(header[:], *offset); err != nil {
		return nil, err
	}
	size := int64(binary.BigEndian.Uint32(header[:]))
	if size == 0 || size > end-*offset-blockHeader {
		return nil, fmt.Errorf("the temporary file is corrupt: invalid block length at byte %d", *offset)
	}
	s.sealed = slices.Grow(s.sealed[:0], int(size))[:size]
	if _, err := file.ReadAt(s.sealed, *offset+blockHeader); err != nil {
		return nil, err
	}
	encoded, err := s.unseal(s.sealed)
	if err != nil {
		return nil, fmt.Errorf("checksum mismatch at byte %d", *offset)
	}
	*offset += blockHeader + size
	return encoded, nil
}
