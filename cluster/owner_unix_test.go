//go:build unix

package cluster

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestRecover_AsRootKeepsOwner(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const uid, gid = 1234, 5678
	survivor, _ := lost(t)
	if err := filepath.WalkDir(survivor.DataDir, func(path string, _ fs.DirEntry, _ error) error { return os.Chown(path, uid, gid) }); err != nil {
		t.Fatal(err)
	}
	recovered(t, survivor)
	if err := filepath.WalkDir(survivor.DataDir, func(path string, _ fs.DirEntry, _ error) error {
		var file syscall.Stat_t
		err := syscall.Lstat(path, &file)
		if file.Uid != uid || file.Gid != gid {
			t.Errorf("%s belongs to %d:%d, want %d:%d", path, file.Uid, file.Gid, uid, gid)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}
