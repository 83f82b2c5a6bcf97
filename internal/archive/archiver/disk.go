package archiver

import (
	"context"
	"fmt"
	"strings"
	"time"

	"cdcd/internal/archive"
	"cdcd/internal/problem"
)

const diskTimeout = 30 * time.Second

// checkDisk returns errDiskFull if a segment would leave too little space in a directory store.
func (a *Archiver) checkDisk(ctx context.Context, size int64) error {
	dir, ok := strings.CutPrefix(a.cfg.Archive.Store.URL, "file://")
	if !ok {
		return nil
	}
	u := a.readUsage(ctx, dir)
	if u.err != nil {
		return fmt.Errorf("%w: read the free space of %s: %w", archive.ErrUnavailable, dir, u.err)
	}
	if u.total > 0 && u.free < u.total/10+uint64(size) { // some network file systems report no size
		return fmt.Errorf("directory %s: %w", dir, errDiskFull)
	}
	return nil
}

type diskUsage struct {
	free, total uint64
	err         error
}

// readUsage abandons the system call if the filesystem hangs. The next call then waits for the
// same result, so that blocked threads do not accumulate.
func (a *Archiver) readUsage(ctx context.Context, dir string) diskUsage {
	result := a.diskCalls[dir]
	if result == nil {
		result = make(chan diskUsage, 1)
		a.diskCalls[dir] = result
		go func() {
			free, total, err := a.diskSpace(dir)
			result <- diskUsage{free, total, err}
		}()
	}
	select {
	case u := <-result:
		delete(a.diskCalls, dir)
		return u
	case <-ctx.Done():
		return diskUsage{err: ctx.Err()}
	case <-time.After(diskTimeout):
		return diskUsage{err: problem.New("large.store", "the filesystem made no progress; check the mount")}
	}
}
