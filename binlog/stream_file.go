package binlog

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"cdcd/binlog/internal/fields"
)

// fileStream is a [Stream] that reads a sequence of binlog files from disk.
type fileStream struct {
	paths []string
	file  *os.File
	batch [1][]byte // backing array for the slice that Next returns
	seek  int64     // the offset to seek to after the first event, or 0
}

var errEncrypted = errors.New("the file is encrypted: only its server can read it")

var magic = []byte{0xfe, 'b', 'i', 'n'}

// openFiles returns a stream of the given files. In the first file it reads the format
// description and then seeks to offset.
func openFiles(offset int64, paths ...string) (*fileStream, error) {
	s := &fileStream{paths: paths}
	if offset > int64(len(magic)) {
		s.seek = offset
	}
	return s, s.openNext()
}

// openNext opens the next file, or returns io.EOF if there is none.
func (s *fileStream) openNext() error {
	if len(s.paths) == 0 {
		return io.EOF
	}
	path := s.paths[0]
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	var head [4]byte
	if _, err := io.ReadFull(f, head[:]); err != nil || !bytes.Equal(head[:], magic) {
		return errors.Join(fmt.Errorf("%s is not a binlog file", path), f.Close())
	}
	s.paths = s.paths[1:]
	s.file = f
	return nil
}

// Next returns the next event. Like a server, it inserts a rotate event between files, because
// a file that was not closed cleanly does not name its successor.
func (s *fileStream) Next(ctx context.Context) ([][]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if s.file == nil {
		return nil, io.EOF
	}
	raw, err := s.readEvent()
	if err == nil {
		return append(s.batch[:0], raw), nil
	}
	if !errors.Is(err, io.EOF) {
		return nil, err
	}
	if err := s.Close(); err != nil {
		return nil, err
	}
	if err := s.openNext(); err != nil {
		return nil, err
	}
	return append(s.batch[:0], artificialRotate(filepath.Base(s.file.Name()))), nil
}

func (s *fileStream) Pending() bool { return s.file != nil }

// SetDeadline has no effect, because Next never waits for a file to grow.
func (s *fileStream) SetDeadline(time.Time) {}

func (s *fileStream) Verified() bool { return false }

// artificialRotate returns a rotate event for file. The trailing zeros serve as the checksum if
// checksums are on, and otherwise terminate the name.
func artificialRotate(file string) []byte {
	raw := make([]byte, headerSize, headerSize+8+len(file)+4)
	raw[4] = byte(typeRotate)
	binary.LittleEndian.PutUint16(raw[17:], flagArtificial)
	raw = binary.LittleEndian.AppendUint64(raw, uint64(len(magic)))
	raw = append(append(raw, file...), 0, 0, 0, 0)
	binary.LittleEndian.PutUint32(raw[9:], uint32(len(raw)))
	return raw
}

// readEvent reads one event, or returns io.EOF at the end of the file.
func (s *fileStream) readEvent() ([]byte, error) {
	var head [headerSize]byte
	if _, err := io.ReadFull(s.file, head[:]); err == io.EOF {
		return nil, io.EOF
	} else if err != nil {
		return nil, s.wrapReadError(err)
	}
	size := binary.LittleEndian.Uint32(head[9:])
	if size < headerSize || size > maxInnerEvent {
		return nil, fmt.Errorf("%s contains an event with invalid size %d bytes; the file is corrupt", s.file.Name(), size)
	}
	raw, err := readSized(s.file, head[:], int(size))
	if err != nil {
		return nil, s.wrapReadError(err)
	}
	if eventType(raw[4]) == typeMariaStartEncryption {
		return nil, fmt.Errorf("%s: %w", s.file.Name(), errEncrypted)
	}
	if s.seek > 0 {
		_, err = s.file.Seek(s.seek, io.SeekStart)
		s.seek = 0
	}
	return raw, err
}

// wrapReadError adds the file name to err. It replaces EOF errors, which would otherwise be
// retried like a lost connection.
func (s *fileStream) wrapReadError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = fields.ErrTruncated
	}
	return fmt.Errorf("%s: %w", s.file.Name(), err)
}

func (s *fileStream) Close() error {
	f := s.file
	s.file = nil
	if f == nil {
		return nil
	}
	return f.Close()
}
