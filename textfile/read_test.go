//go:build unix

package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestRead_SizeLimits(t *testing.T) {
	path := filepath.Join(t.TempDir(), "large")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for limit, read := range map[int64]func(string) ([]byte, error){16 << 20: Read, 4 << 20: ReadReferenced} {
		for _, size := range []int64{limit, limit + 1, 3 << 30} {
			if err := os.Truncate(path, size); err != nil {
				t.Fatal(err)
			}
			data, err := read(path)
			if (size == limit && (err != nil || int64(len(data)) != size)) || (size > limit && !errors.Is(err, ErrLimit)) {
				t.Errorf("limit %d, file of %d: read %d bytes, error %v", limit, size, len(data), err)
			}
		}
		if _, err := read("/dev/zero"); !errors.Is(err, ErrLimit) {
			t.Errorf("/dev/zero: %v", err)
		}
		if data, err := read(os.DevNull); err != nil || len(data) > 0 {
			t.Errorf("%s: %q, %v", os.DevNull, data, err)
		}
	}
}

func namedPipe(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestReadReferenced_PipeWithWriter(t *testing.T) {
	path, want := namedPipe(t), strings.Repeat("more than the pipe's buffer", 10_000)
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(path, []byte(want), 0o600) }()
	data, err := readWithin(path, time.Minute)
	if err := errors.Join(err, <-written); err != nil || string(data) != want {
		t.Errorf("read %d of %d bytes, error %v", len(data), len(want), err)
	}
}

func TestReadReferenced_PipeTimesOut(t *testing.T) {
	path := namedPipe(t)
	if _, err := readWithin(path, 20*time.Millisecond); !errors.Is(err, ErrLimit) {
		t.Errorf("without a writer: %v", err)
	}
	writer, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	if _, err := writer.WriteString("a part"); err != nil {
		t.Fatal(err)
	}
	if data, err := readWithin(path, 20*time.Millisecond); !errors.Is(err, ErrLimit) || data != nil {
		t.Errorf("with a writer that does not finish: %q, %v", data, err)
	}
}
