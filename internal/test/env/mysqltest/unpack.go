package mysqltest

import (
	"os"
	"path/filepath"
	"strings"

	"cdcd/internal/test/env/fetch"
)

// unpacker extracts the server files from an archive into dir/server.
type unpacker func(archive, dir string) error

// unpackArchives unpacks and then deletes the archives in dir.
func unpackArchives(dir string, unpack unpacker) error {
	archives, err := filepath.Glob(filepath.Join(dir, "*.[jz][ai][rp]"))
	if err != nil {
		return err
	}
	for _, a := range archives {
		if err := unpack(a, dir); err != nil {
			return err
		}
		if err := os.Remove(a); err != nil {
			return err
		}
	}
	return nil
}

// zipUnpacker returns an unpacker for a zip archive that contains the server under prefix.
func zipUnpacker(prefix string) unpacker {
	return func(archive, dir string) error {
		return fetch.Unzip(archive, dir, func(name string) string {
			rest, ok := strings.CutPrefix(name, prefix)
			if ok && isServerFile(rest) {
				return "server/" + rest
			}
			return ""
		})
	}
}

// unpackNestedTar extracts a server from a tar archive inside a zip archive.
func unpackNestedTar(archive, dir string) error {
	const inner = "mysql-Linux-amd64.tar.gz"
	err := fetch.Unzip(archive, dir, func(name string) string {
		if name == inner {
			return name
		}
		return ""
	})
	if err != nil {
		return err
	}
	path := filepath.Join(dir, inner)
	err = fetch.Untar(path, dir, func(name string) string {
		if isServerFile(name) || strings.HasPrefix(name, "lib/") {
			return "server/" + name
		}
		return ""
	})
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func isServerFile(name string) bool {
	return name == "bin/mysqld" || name == "bin/mariadbd" || strings.HasPrefix(name, "share/")
}
