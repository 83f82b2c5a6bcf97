package binlog

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"cdcd/internal/problem"
)

// ErrSpill means that the rows of an unresolved XA branch could not be buffered on disk.
var ErrSpill = problem.Kind{Code: "binlog.spill", Retry: problem.Never}.
	New("cannot buffer the rows of an uncommitted XA transaction on disk; free space in the data directory (node.data)")

// spillFile is a temporary file for the rows of XA branches that do not fit in memory. It is
// created on first use and is readable only by its owner. If the operating system allows, the
// file is unlinked immediately, so that it does not outlive the process. It need not be
// durable: after a crash, the branches are reread from the binlog.
type spillFile struct {
	dir           string
	file          *os.File
	removeOnClose bool // the file could not be unlinked while open
	extents       []*extent
}

// extent is the byte range of the spill file that holds one XA branch.
type extent struct{ start, length int64 }

func (e *extent) end() int64 { return e.start + e.length }

// newExtent adds an empty extent at the end of the file. Only the last extent may grow.
func (s *spillFile) newExtent() (*extent, error) {
	if s.file == nil {
		if err := s.create(); err != nil {
			return nil, err
		}
	}
	e := &extent{start: s.end()}
	s.extents = append(s.extents, e)
	return e, nil
}

func (s *spillFile) end() int64 {
	if len(s.extents) == 0 {
		return 0
	}
	return s.extents[len(s.extents)-1].end()
}

func (s *spillFile) create() error {
	f, err := os.CreateTemp(s.dir, "cdcd-held-*")
	if err != nil {
		return s.wrapError(err)
	}
	s.file, s.removeOnClose = f, os.Remove(f.Name()) != nil
	return nil
}

// wrapError returns an ErrSpill with the text of err. It keeps err out of the error chain,
// because [Retryable] would mistake some file errors for a lost connection.
func (s *spillFile) wrapError(err error) error {
	return fmt.Errorf("directory %s: %w (%w)", cmp.Or(s.dir, os.TempDir()), ErrSpill, problem.Quote(err)) // an I/O error must not pass for a network error
}

func (s *spillFile) append(e *extent, parts ...[]byte) error {
	for _, p := range parts {
		if _, err := s.file.WriteAt(p, e.end()); err != nil {
			return s.wrapError(err)
		}
		e.length += int64(len(p))
	}
	return nil
}

const spillReadAhead = 256 << 10

func (s *spillFile) openExtent(e *extent) io.Reader {
	return bufio.NewReaderSize(io.NewSectionReader(s.file, e.start, e.length), spillReadAhead)
}

// minCompact is the minimum number of unused bytes before the file is compacted.
const minCompact = 64 << 20

// freeExtent releases an XA branch's range of the spill file, and shrinks the file by
// truncating or compacting it. Errors are ignored, because the next call shrinks the file
// again.
func (s *spillFile) freeExtent(e *extent) {
	if e == nil {
		return
	}
	s.extents = slices.DeleteFunc(s.extents, func(x *extent) bool { return x == e })
	used := int64(0)
	for _, x := range s.extents {
		used += x.length
	}
	if s.end() > 2*used+minCompact {
		_ = s.compact()
		return
	}
	_ = s.file.Truncate(s.end())
}

// compact copies the extents to a new file. If that fails, the old file stays in use.
func (s *spillFile) compact() error {
	packed := spillFile{dir: s.dir}
	for _, e := range s.extents {
		if err := packed.copyExtent(s, e); err != nil {
			return errors.Join(err, packed.close())
		}
	}
	err := s.close()
	for i, e := range s.extents {
		*e = *packed.extents[i]
	}
	packed.extents = s.extents
	*s = packed
	return err
}

func (s *spillFile) copyExtent(from *spillFile, e *extent) error {
	to, err := s.newExtent()
	if err != nil {
		return err
	}
	to.length, err = io.Copy(io.NewOffsetWriter(s.file, to.start), io.NewSectionReader(from.file, e.start, e.length))
	return err
}

// close removes the file.
func (s *spillFile) close() error {
	f := s.file
	if f == nil {
		return nil
	}
	s.file = nil
	err := f.Close()
	if s.removeOnClose {
		err = errors.Join(err, os.Remove(f.Name()))
	}
	return err
}
