package objectstore_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/cloud/objectstore"
)

func openDirectory(t *testing.T) (objectstore.Store, string) {
	t.Helper()
	root := t.TempDir()
	return open(t, objectstore.Config{URL: "file://" + root}), root
}

func TestDirectory_MissingRoot(t *testing.T) {
	s, root := openDirectory(t)
	must(t, os.Remove(root))
	for _, err := range tryAll(t.Context(), s) {
		wantError(t, err, "create or mount it")
		if errors.Is(err, fs.ErrNotExist) {
			t.Error("a missing root is reported as a missing object")
		}
	}
}

func TestDirectory_SymlinkOutsideRoot(t *testing.T) {
	s, root := openDirectory(t)
	must(t, os.Symlink(t.TempDir(), root+"/private"))
	wantError(t, s.Put(t.Context(), privateKey, strings.NewReader("x")), "escapes")
}

func TestDirectory_Modes(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	s, root := openDirectory(t)
	put := func(key string, modes map[string]fs.FileMode) {
		t.Helper()
		must(t, s.Put(t.Context(), key, strings.NewReader("x")))
		for name, want := range modes {
			info, err := os.Stat(root + name)
			must(t, err)
			if got := info.Mode() &^ fs.ModeDir; got != want {
				t.Errorf("mode of %s = %v, want %v", name, got, want)
			}
		}
	}
	put("a/b", map[string]fs.FileMode{"/a": 0o750, "/a/b": 0o640})
	syscall.Umask(0o077)
	must(t, os.Chmod(root, 0o777))
	put("g/h", map[string]fs.FileMode{"/g": 0o700, "/g/h": 0o600})
	// The group shares the root. Existing directories are repaired.
	must(t, os.Chmod(root, fs.ModeSetgid|0o775))
	put("a/c/d", map[string]fs.FileMode{"/a": 0o770, "/a/c": 0o770, "/a/c/d": 0o640})
	if runtime.GOOS == "linux" { // other systems do not pass the setgid bit on
		put("e/f", map[string]fs.FileMode{"/e": fs.ModeSetgid | 0o770, "/e/f": 0o640})
	}
}

func TestDirectory_UnfinishedUpload(t *testing.T) {
	s, _ := openDirectory(t)
	r, w := io.Pipe()
	done := make(chan error)
	go func() { done <- s.Put(t.Context(), privateKey, r) }()
	_, _ = w.Write(make([]byte, 1<<20))
	keys, err := list(t.Context(), s, "")
	if len(keys) != 1 || !strings.HasPrefix(keys[0], privateKey+".tmp-") {
		t.Errorf("List = %q, %v; want the temporary file", keys, err)
	}
	must(t, s.Delete(t.Context(), keys...))
	must(t, w.Close())
	wantError(t, <-done, "cannot write to")
}

func TestDirectory_DeleteDuringPut(t *testing.T) {
	s, root := openDirectory(t)
	var writers sync.WaitGroup
	for _, key := range []string{"a/b/c/1", "a/b/c/2", "a/d/3"} {
		writers.Go(func() {
			for range 100 {
				_, err := list(t.Context(), s, "")
				if err := errors.Join(err, s.Put(t.Context(), key, strings.NewReader("x")), s.Delete(t.Context(), key)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	if entries, err := os.ReadDir(root); err != nil || len(entries) > 0 {
		t.Errorf("the root contains %v, %v", entries, err)
	}
}

// Reading an empty FIFO blocks like a hung filesystem.
func TestDirectory_CancelBlockedRead(t *testing.T) {
	s, root := openDirectory(t)
	must(t, syscall.Mkfifo(root+"/a", 0o600))
	fifo, err := os.OpenFile(root+"/a", os.O_RDWR, 0)
	must(t, err)
	defer fifo.Close()
	ctx, cancel := context.WithCancel(t.Context())
	r, err := s.Get(ctx, "a")
	cancel()
	must(t, err)
	_, err = io.ReadAll(r)
	wantError(t, err, "context canceled")
}

func TestDirectory_HungFileIsNamed(t *testing.T) {
	s, root := openDirectory(t)
	must(t, syscall.Mkfifo(root+"/private", 0o600))
	fifo, err := os.OpenFile(root+"/private", os.O_RDWR, 0)
	must(t, err)
	defer fifo.Close()
	objectstore.SetStallTimeout(s, 10*time.Millisecond)
	r, err := s.Get(t.Context(), "private")
	if err == nil {
		_, err = io.ReadAll(r)
	}
	wantError(t, err, "no progress")
	if err := objectstore.NameHungFile(s, err); !strings.HasSuffix(err.Error(), root+"/private") {
		t.Errorf("got %v", err)
	}
}

// Opening a FIFO as the root blocks like a hung filesystem.
func TestDirectory_HungFilesystem(t *testing.T) {
	root := t.TempDir() + "/root"
	must(t, syscall.Mkfifo(root, 0o600))
	c, before := objectstore.Config{URL: "file://" + root}, runtime.NumGoroutine()
	for range 2 * objectstore.MaxCalls {
		s := open(t, c) // Each session of a connector opens the store again.
		objectstore.SetStallTimeout(s, time.Millisecond)
		wantError(t, s.Put(t.Context(), privateKey, strings.NewReader("x")), "no progress")
		wantError(t, s.Delete(t.Context(), privateKey), "no progress")
		_, err := list(t.Context(), s, "")
		wantError(t, err, "no progress")
	}
	if blocked := runtime.NumGoroutine() - before; blocked >= 2*objectstore.MaxCalls {
		t.Errorf("%d goroutines are blocked", blocked)
	}
	fifo, err := os.OpenFile(root, os.O_RDWR, 0)
	must(t, err)
	defer fifo.Close()
	must(t, errors.Join(os.Remove(root), os.Mkdir(root, 0o700)))
	must(t, open(t, c).Put(t.Context(), "a", strings.NewReader("x")))
}
