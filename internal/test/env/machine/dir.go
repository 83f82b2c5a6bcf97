package machine

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// Dir is a temporary directory. The process that created it holds a file lock on it, so that
// other test processes do not remove it as abandoned.
type Dir struct {
	Path string
	lock *os.File
}

// TempDir creates a directory with a short path that contains the process ID. It also removes
// the directories of processes that have exited.
func TempDir() (*Dir, error) { return tempDir(os.TempDir()) }

// DataDir is like TempDir, but for server data. It uses CDCD_TEST_DATA as the parent if that is
// set, so that tests can avoid disk I/O with an in-memory file system.
func DataDir() (*Dir, error) { return tempDir(dataParent()) }

func dataParent() string { return cmp.Or(os.Getenv("CDCD_TEST_DATA"), os.TempDir()) }

// RemoveAbandoned removes the directories that [TempDir] and [DataDir] created for processes that
// have exited.
func RemoveAbandoned() {
	removeAbandoned(os.TempDir())
	removeAbandoned(dataParent())
}

func tempDir(parent string) (*Dir, error) {
	removeAbandoned(parent)
	for {
		path, err := os.MkdirTemp(parent, "cdcd-"+strconv.Itoa(os.Getpid())+"-")
		if err != nil {
			return nil, err
		}
		lock, err := os.Open(path)
		if errors.Is(err, os.ErrNotExist) {
			continue // another process removed the directory before we locked it
		}
		if err != nil {
			return nil, err
		}
		if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), lock.Close())
		}
		if _, err := os.Stat(path); err == nil {
			return &Dir{Path: path, lock: lock}, nil
		}
		_ = lock.Close() // another process removed the directory meanwhile; retry
	}
}

// Remove deletes the directory and its contents.
func (d *Dir) Remove() error {
	return errors.Join(os.RemoveAll(d.Path), d.lock.Close())
}

// removeAbandoned removes the temporary directories of test processes that have exited, which
// are the ones that are no longer locked.
func removeAbandoned(parent string) {
	paths, _ := filepath.Glob(filepath.Join(parent, "cdcd-[0-9]*-*"))
	for _, path := range paths {
		f, err := os.Open(path)
		if err != nil {
			continue
		}
		if syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			_ = os.RemoveAll(path) // best effort: the directory may belong to another user
		}
		_ = f.Close()
	}
}
