package fetch

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
)

// Untar is like Unzip, but for a gzip-compressed tar archive. It skips links.
func Untar(archive, dir string, mapPath func(name string) string) error {
	file, err := os.Open(archive)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	plain, err := gzip.NewReader(file)
	if err != nil {
		return fmt.Errorf("untar %s: %w", archive, err)
	}
	for r := tar.NewReader(plain); ; {
		f, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("untar %s: %w", archive, err)
		}
		path := mapPath(f.Name)
		if path == "" || f.Typeflag != tar.TypeReg {
			continue
		}
		if err := writeFile(dir, path, r); err != nil {
			return fmt.Errorf("untar %s: %s: %w", archive, f.Name, err)
		}
	}
}
