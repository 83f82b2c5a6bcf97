package verify

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/problem"
)

// Older checkpoints are discarded, because their results no longer describe the topic.
const (
	maxIdleTime = 6 * time.Hour  // since the newest file was written
	maxRunTime  = 72 * time.Hour // since the oldest file was written
)

const workDirPrefix = "connector-"

// workDirName matches the results of workDirOf and outputDirOf. Their parent may contain other files of the user.
var workDirName = regexp.MustCompile("^" + workDirPrefix + "[0-9a-f]{24}(-[0-9a-f]{24})?$")

// DefaultWorkDir returns the work directory of cdcd verify for the current user. It avoids the temporary
// directory, which is often in memory.
func DefaultWorkDir(clusterName string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(cache, "cdcd-verify", clusterName), nil
}

func workDirOf(parent, connector string) string {
	return filepath.Join(parent, workDirPrefix+hashStrings(connector))
}

func outputDirOf(parent, connector string, o mark.Output) string {
	return workDirOf(parent, connector) + "-" + hashStrings(o.Table.Database, o.Table.Name, o.Contract)
}

// RemoveCheckpoints deletes a connector's files in Options.WorkDir. It ignores errors, because the files expire.
func RemoveCheckpoints(workDir, connector string) {
	entries, _ := os.ReadDir(workDir)
	for _, e := range entries {
		if path := filepath.Join(workDir, e.Name()); strings.HasPrefix(path, workDirOf(workDir, connector)) {
			_ = os.RemoveAll(path)
		}
	}
}

// RemoveOutputCheckpoints is like [RemoveCheckpoints] for the unattended runs of one output.
func RemoveOutputCheckpoints(workDir, connector string, o mark.Output) {
	_ = os.RemoveAll(outputDirOf(workDir, connector, o))
}

// ExpireCheckpoints deletes the files in Options.WorkDir that no run would resume. It ignores errors,
// which the next run reports.
func ExpireCheckpoints(workDir string) {
	entries, _ := os.ReadDir(workDir)
	for _, e := range entries {
		if info, err := e.Info(); err != nil || !workDirName.MatchString(e.Name()) || time.Since(info.ModTime()) < maxIdleTime {
			continue
		}
		if dir, err := lockDir(filepath.Join(workDir, e.Name()), false); err == nil {
			_ = dir.Close()
		}
	}
}

// lockWorkDir creates and locks the directory of a run. Closing the file releases the lock.
func lockWorkDir(path string, restart bool) (*os.File, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, problem.Kind{Advice: problem.Advise("set --work-dir")}.Errorf("cannot create the work directory: %w", err)
	}
	return lockDir(path, restart)
}

// lockDir also discards the directory's old files.
func lockDir(path string, restart bool) (*os.File, error) {
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return nil, problem.Kind{Advice: problem.Advise("set --work-dir")}.Errorf("cannot open the work directory: %w", err)
	}
	err = syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		err = problem.Kind{Advice: problem.Advise("wait for that command, or set --work-dir")}.New("another cdcd verify is using it")
	}
	if err == nil {
		err = discardOldFiles(dir, restart)
	}
	if err != nil {
		_ = dir.Close()
		return nil, fmt.Errorf("work directory %s: %w", path, err)
	}
	return dir, nil
}

func discardOldFiles(dir *os.File, restart bool) error {
	files, err := dir.Readdir(0)
	if err != nil {
		return err
	}
	idle := true
	for _, f := range files {
		age := time.Since(f.ModTime())
		idle, restart = idle && age > maxIdleTime, restart || age > maxRunTime
	}
	if !idle && !restart {
		return nil
	}
	for _, f := range files {
		if err := os.Remove(filepath.Join(dir.Name(), f.Name())); err != nil {
			return err
		}
	}
	return nil
}

func hashStrings(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:12])
}
