package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/verify/spill"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

const (
	tmpfsMagic      = 0x1021994 // the file system type on Linux
	estimateTimeout = 10 * time.Second
)

// tableSize is the server's estimate of a table's rows.
type tableSize struct {
	id   schema.ID
	rows int64
}

// estimateLargestTable returns the captured table with the most rows. It ignores errors, because the
// estimate is optional, and the server's own check reports a failed login.
func estimateLargestTable(ctx context.Context, cfg config.Config) (largest tableSize) {
	ctx, cancel := context.WithTimeout(ctx, estimateTimeout)
	defer cancel()
	srv, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return largest
	}
	defer func() { _ = srv.Close() }()
	databases, _ := srv.Query(ctx, "SHOW DATABASES")
	isCaptured := cfg.Filter.CapturedDatabases()
	for _, db := range databases {
		if !isCaptured(db[0].String) {
			continue // the server opens every table that the query matches
		}
		tables, _ := srv.Query(ctx, "SELECT TABLE_NAME, TABLE_ROWS FROM information_schema.TABLES WHERE TABLE_SCHEMA = "+schema.QuoteText(db[0].String))
		for _, table := range tables {
			id := schema.ID{Database: db[0].String, Name: table[0].String}
			if rows, err := strconv.ParseInt(table[1].String, 10, 64); err == nil && rows > largest.rows && cfg.Filter.Table(id) {
				largest = tableSize{id, rows}
			}
		}
	}
	return largest
}

// examineWorkDir checks the work directory or, if that is missing, its closest parent. It creates no
// directory, which would belong to the user who runs the check.
func (c Config) examineWorkDir(largest tableSize) target.Report {
	path, maxBytes := c.workDir()
	dir := path
	for dir != filepath.Dir(dir) {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		dir = filepath.Dir(dir)
	}
	var disk syscall.Statfs_t
	err := writeTestFile(dir)
	if err == nil {
		err = syscall.Statfs(dir, &disk)
	}
	// The daemon's user owns node.data, if that exists.
	var data, work syscall.Stat_t
	isUserKnown := syscall.Stat(c.Node.Data, &data) == nil
	isDaemonUser := isUserKnown && int(data.Uid) == os.Geteuid()
	if errors.Is(err, fs.ErrPermission) && !isDaemonUser {
		return target.Report{Found: []event.Finding{{Text: fmt.Sprintf("cannot check %s: %v; run the check as the daemon's user", path, err)}}}
	} else if err != nil {
		return target.Report{Found: []event.Finding{{Fatal: true, Text: fmt.Sprintf("cannot write to %s: %v; fix that, or set verify.directory", path, err)}}}
	}
	free := max(int64(disk.Bavail), 0) * int64(uint64(disk.Bsize))
	r := target.Report{Found: reviewWorkSpace(path, free, maxBytes, disk.Type == tmpfsMagic, largest)}
	if isUserKnown && !isDaemonUser && data.Uid != 0 && syscall.Stat(dir, &work) == nil && work.Uid != data.Uid && work.Mode&0o022 == 0 {
		r.Found = append(r.Found, event.Finding{
			Text: fmt.Sprintf("user %d, who owns node.data, may be unable to write to %s", data.Uid, path),
			Fix:  fmt.Sprintf("install -d -m 700 -o %d -g %d %s", data.Uid, data.Gid, message.ShellWord(path)),
		})
	}
	if len(r.Found) == 0 {
		r.Facts = []string{fmt.Sprintf("%s is writable, and has %d MB free", path, free/1e6)}
	}
	return r
}

func writeTestFile(dir string) error {
	f, err := os.CreateTemp(dir, probePrefix)
	if err != nil {
		return err
	}
	_, err = f.WriteString("test")
	return errors.Join(err, f.Close(), os.Remove(f.Name()))
}

// reviewWorkSpace returns the findings about the size and the medium of a work directory.
func reviewWorkSpace(path string, free, maxBytes int64, inMemory bool, largest tableSize) (found []event.Finding) {
	add := func(fatal bool, format string, args ...any) {
		found = append(found, event.Finding{Fatal: fatal, Text: fmt.Sprintf(format, args...)})
	}
	needed := spill.OtherKeyBytes * largest.rows
	megabytes := spill.Megabytes(needed)
	if free <= spill.MinFreeBytes {
		add(true, "%s has %d MB free, but needs more than 256 MB; free some space, or set verify.directory", path, free/1e6)
	} else if needed > free-spill.MinFreeBytes {
		add(false, "verifying table %s needs about %d MB, but only %d MB are usable in %s; free some space, or set verify.directory", largest.id, megabytes, (free-spill.MinFreeBytes)/1e6, path)
	}
	if needed > maxBytes {
		add(false, "verifying table %s needs about %d MB, but verify.megabytes is %d; raise it", largest.id, megabytes, maxBytes/1e6)
	}
	if inMemory {
		add(false, "%s is on a tmpfs, so its files use memory; set verify.directory to a directory on a disk", path)
	}
	return found
}
