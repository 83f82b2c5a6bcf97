package newfile

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Create publishes a complete file, and fails if path exists. config describes cdcd.yaml, or is nil.
func Create(path, text string, mode fs.FileMode, config fs.FileInfo) error {
	temp := filepath.Join(filepath.Dir(path), ".cdcd-"+rand.Text())
	if err := write(temp, text, mode, config); err != nil {
		return err
	}
	err := os.Link(temp, path) // unlike a rename, it replaces nothing
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported) {
		err = write(path, text, mode, config) // the file system has no hard links
	}
	return errors.Join(err, os.Remove(temp))
}

func write(path, text string, mode fs.FileMode, config fs.FileInfo) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	if err := errors.Join(err, setAccess(f, mode, config), f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// MkdirAll is like [Create] for a directory and its parents. It does not change existing ones.
func MkdirAll(path string, mode fs.FileMode, config fs.FileInfo) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := MkdirAll(filepath.Dir(path), 0o755, config); err != nil {
		return err
	}
	if err := os.Mkdir(path, mode); err != nil {
		return err
	}
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	return errors.Join(setAccess(dir, mode|fs.ModeDir, config), dir.Close())
}

func setAccess(f *os.File, mode fs.FileMode, config fs.FileInfo) error {
	if config == nil || os.Geteuid() != 0 {
		return nil
	}
	group := config.Mode() & 0o040
	if group != 0 && mode.IsDir() {
		group |= 0o010
	}
	owner := config.Sys().(*syscall.Stat_t)
	return errors.Join(f.Chown(int(owner.Uid), int(owner.Gid)), f.Chmod(mode|group))
}
