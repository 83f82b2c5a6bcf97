//go:build unix

package cluster

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// restoreOwner fixes file ownership after "cdcd cluster recover" has run as root. It gives the
// new files to the owner of raft.db, who is the user that runs the node. Links are not
// followed, because that user could point them at any file.
func restoreOwner(dir string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	info, err := root.Lstat("raft.db")
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid == 0 {
		return nil
	}
	chown := func(path string, _ fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		info, statErr := root.Lstat(path)
		if err := errors.Join(err, statErr); err != nil {
			return err
		}
		if file, ok := info.Sys().(*syscall.Stat_t); ok && file.Uid == 0 && (info.IsDir() || file.Nlink == 1) {
			return root.Lchown(path, int(owner.Uid), int(owner.Gid))
		}
		return nil
	}
	for _, name := range []string{"node.json", "node.json.new", "snapshots"} {
		err = errors.Join(err, fs.WalkDir(root.FS(), name, chown))
	}
	return err
}
