package fetch

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// Unzip writes the files of a zip archive (a jar is one) for which place names
// a path inside dir, and leaves out those for which it returns "".
func Unzip(archive, dir string, place func(name string) string) error {
	z, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer func() { _ = z.Close() }()
	for _, f := range z.File {
		path := place(f.Name)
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

// writeFile writes one file below dir, executable: archives made elsewhere do not
// say which are programs.
func writeFile(dir, path string, r io.Reader) (err error) {
	if !filepath.IsLocal(path) {
		return errors.New("it leads out of the folder")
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
