package textfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"
)

// Size and time limits for reading files. docs/reference/limits.md lists them.
const (
	maxFileBytes       = 16 << 20
	maxReferencedBytes = 4 << 20
	pipeTimeout        = 5 * time.Second
)

// ErrLimit means that a file is too large, too complex or too slow to read.
var ErrLimit = errors.New("exceeds the limit")

// Read returns the text of a file of up to 16 MiB, decoded by [Decode]. It can block forever on
// a named pipe, so use it only for paths that the operator passes to the process.
func Read(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := readAll(f, path, maxFileBytes)
	return Decode(text), err
}

// ReadReferenced returns the undecoded contents of a file that a configuration refers to. The
// size limit is 4 MiB. A pipe or device must reach EOF within five seconds.
func ReadReferenced(path string) ([]byte, error) { return readWithin(path, pipeTimeout) }

func readWithin(path string, timeout time.Duration) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // without O_NONBLOCK, opening a named pipe waits for a writer
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	deadline := time.Now().Add(timeout)
	_ = f.SetReadDeadline(deadline) // fails for regular files, which need no deadline
	r := &pipeReader{file: f, deadline: deadline, needsWriter: info.Mode()&fs.ModeNamedPipe != 0}
	data, err := readAll(r, path, maxReferencedBytes)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, fmt.Errorf("read %s: waiting for the pipe or device %w of %v", path, ErrLimit, timeout)
	}
	return data, err
}

// pipeReader reads a file that is open in non-blocking mode, until a deadline.
type pipeReader struct {
	file     *os.File
	deadline time.Time
	// needsWriter is true until a named pipe delivers its first data. Until then Read retries
	// on EOF, because a pipe also returns EOF if no writer has opened it yet.
	needsWriter bool
}

func (r *pipeReader) Read(p []byte) (int, error) {
	const pollInterval = 10 * time.Millisecond
	for {
		n, err := r.file.Read(p)
		r.needsWriter = r.needsWriter && n == 0
		if retry := (r.needsWriter && errors.Is(err, io.EOF)) || errors.Is(err, syscall.EAGAIN); !retry {
			return n, err
		}
		if time.Now().After(r.deadline) {
			return 0, os.ErrDeadlineExceeded
		}
		<-time.After(pollInterval)
	}
}

func readAll(r io.Reader, path string, limit int) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	switch {
	case err != nil:
		return nil, err
	case len(data) > limit:
		return nil, fmt.Errorf("read %s: the file %w of %d MiB", path, ErrLimit, limit>>20)
	}
	return data, nil
}
