package fetch

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// Unzip extracts a zip or jar archive into dir. mapPath returns the relative destination of
// each file, or "" to skip it.
func Unzip(archive, dir string, mapPath func(name string) string) error {
	z, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer func() { _ = z.Close() }()
	for _, f := range z.File {
		path := mapPath(f.Name)
		if path == "" || f.FileInfo().IsDir() {
			continue
		}
		if err := unzipFile(dir, path, f); err != nil {
			return fmt.Errorf("unzip %s: %s: %w", archive, f.Name, err)
		}
	}
	return nil
}

func unzipFile(dir, path string, f *zip.File) error {
	r, err := f.Open()
	if err != nil {
		return err
	}
	defer func() { _ = r.Close() }()
	return writeFile(dir, path, r)
}

// writeFile writes a file under dir. It makes every file executable, because archives from
// other platforms lack file modes.
func writeFile(dir, path string, r io.Reader) (err error) {
	if !filepath.IsLocal(path) {
		return errors.New("the path is outside the destination directory")
	}
	path = filepath.Join(dir, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	w, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	_, err = io.Copy(w, r)
	return err
}
