package machine

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// OpenFileBytes returns the size of the files below dir that a process has open, including deleted
// ones. It requires Linux.
func OpenFileBytes(pid int, dir string) (bytes int64, err error) {
	fds := fmt.Sprintf("/proc/%d/fd", pid)
	entries, err := os.ReadDir(fds)
	for _, e := range entries {
		fd := filepath.Join(fds, e.Name())
		if target, _ := os.Readlink(fd); !strings.HasPrefix(target, dir+"/") { // the file may have been closed
			continue
		}
		if info, err := os.Stat(fd); err == nil && info.Mode().IsRegular() {
			bytes += info.Size()
		}
	}
	return bytes, err
}
