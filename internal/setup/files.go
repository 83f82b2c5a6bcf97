package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

type file struct {
	path, text string
	secret     bool
	variable   string // the environment variable that contains the text in a pod
}

func refuseExisting(files []file) error {
	for _, f := range files {
		if _, err := os.Lstat(f.path); err == nil {
			return fmt.Errorf("%s already exists, and is never overwritten; remove it, or choose another --dir", f.path)
		}
	}
	return nil
}

// writeFiles creates the files in order, and removes them if one fails. If config is not nil, it
// describes the existing cdcd.yaml.
func writeFiles(files []file, config fs.FileInfo) (paths []string, _ error) {
	for _, f := range files {
		if err := f.create(config); err != nil {
			for _, path := range paths {
				err = errors.Join(err, os.Remove(path))
			}
			return nil, err
		}
		paths = append(paths, f.path)
	}
	return paths, nil
}

func (f file) create(config fs.FileInfo) error {
	if config == nil { // an existing node has its directories, with the right owner
		if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
			return err
		}
	}
	mode := fs.FileMode(0o644)
	if f.secret {
		mode = 0o600
	}
	out, err := os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	if config != nil && os.Geteuid() == 0 {
		// The daemon is not root. With a package, it reads its files through their group.
		owner := config.Sys().(*syscall.Stat_t)
		err = errors.Join(out.Chown(int(owner.Uid), int(owner.Gid)), out.Chmod(mode|config.Mode()&0o040))
	}
	if err == nil {
		_, err = out.WriteString(f.text)
	}
	if err := errors.Join(err, out.Close()); err != nil {
		return errors.Join(err, os.Remove(f.path))
	}
	return nil
}
