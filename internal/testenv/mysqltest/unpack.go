package mysqltest

import (
	"os"
	"path/filepath"
	"strings"

	"cdcd/internal/testenv/fetch"
)

// unpacker writes what is needed of an archive into the folder "server" of dir.
type unpacker func(archive, dir string) error

// replace replaces the archives in dir by what unpack takes out of them.
func replace(dir string, unpack unpacker) error {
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

// unzip takes a server that the archive holds below folder.
func unzip(folder string) unpacker {
	return func(archive, dir string) error {
		return fetch.Unzip(archive, dir, func(name string) string {
			rest, ok := strings.CutPrefix(name, folder)
			if ok && needed(rest) {
				return "server/" + rest
			}
			return ""
		})
	}
}

// untar takes a server that the archive holds in another one.
func untar(archive, dir string) error {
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
		if needed(name) || strings.HasPrefix(name, "lib/") {
			return "server/" + name
		}
		return ""
	})
	if err != nil {
		return err
	}
	return os.Remove(path)
}

func needed(name string) bool {
	return name == "bin/mysqld" || name == "bin/mariadbd" || strings.HasPrefix(name, "share/")
}
