//go:build linux || darwin || freebsd

package archiver

import "syscall"

// diskSpace returns the bytes that an unprivileged process can still use, and the disk's size.
func diskSpace(dir string) (free, total uint64, err error) {
	var fs syscall.Statfs_t
	err = syscall.Statfs(dir, &fs)
	return uint64(max(int64(fs.Bavail), 0)) * uint64(fs.Bsize), fs.Blocks * uint64(fs.Bsize), err
}
