package newfile

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
	"testing"
)

func TestCreate_DaemonCanReadRootsFiles(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Chdir(t.TempDir())
	prepared := errors.Join(Create("cdcd.yaml", "", 0o640, nil), os.Chown("cdcd.yaml", 0, 1234))
	config, err := os.Stat("cdcd.yaml")
	if err := errors.Join(prepared, err, MkdirAll("a/b", 0o700, config), Create("a/b/c", "secret", 0o600, config)); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]fs.FileMode{"a": 0o755, "a/b": 0o750, "a/b/c": 0o640} {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != want || info.Sys().(*syscall.Stat_t).Gid != 1234 {
			t.Errorf("%s: got %+v, %v; want %s and the group of cdcd.yaml", path, info, err, want)
		}
	}
}
