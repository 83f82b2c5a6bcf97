package setup

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"cdcd/internal/base/newfile"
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
	return newfile.Create(f.path, f.text, mode, config)
}
