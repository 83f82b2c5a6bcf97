package spill

import (
	"context"
	"os"
)

// The first part is a sample of the others, because callers begin their entries with a hash. It is compacted
// whenever it has grown by a quarter, and each other part if it is an eighth larger than that result. Entries
// that supersede nothing are therefore rarely rewritten.
const (
	sampleGrowth = 4
	partExcess   = 8
	// minExcess is the number of entries that are never worth a compaction.
	minExcess = 1000
)

// NeedsCompaction reports whether [Sorter.Compact] has work.
func (s *Sorter) NeedsCompaction() bool {
	return s.Supersedes != nil && (len(s.oversized) > 0 || s.parts[0].Count > s.sampled+s.sampled/sampleGrowth+minExcess)
}

// Compact is like [Sorter.Checkpoint], and also removes the superseded entries from one part of the files.
func (s *Sorter) Compact(ctx context.Context, state any) error {
	if err := s.flush(); err != nil {
		return err
	}
	p := &s.parts[0]
	if len(s.oversized) > 0 {
		p, s.oversized = s.oversized[0], s.oversized[1:]
	}
	old, compacted := *p, part{Alternate: !p.Alternate, index: p.index}
	err := s.mergeAll(ctx, s.readRuns(p), func(entries source) error { return s.appendRun(&compacted, entries) })
	if err == nil {
		*p = compacted
		if p.index == 0 {
			s.sampled = p.Count
		}
		err = s.Checkpoint(state)
	}
	if err != nil {
		*p = old
		s.removeFile(&compacted)
		return err
	}
	s.removeFile(&old)
	if p.index == 0 {
		s.findOversized()
	}
	return nil
}

func (s *Sorter) findOversized() {
	sample := s.parts[0].Count
	for i := range s.parts {
		if s.parts[i].Count > sample+sample/partExcess+minExcess {
			s.oversized = append(s.oversized, &s.parts[i])
		}
	}
}

// removeFile deletes a file that no checkpoint lists. After a failure, it is overwritten or expires.
func (s *Sorter) removeFile(p *part) {
	if p.file != nil {
		_ = p.file.Close()
	}
	_ = os.Remove(s.fileName(p))
}
