package spill

import (
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
)

const (
	// MinFreeBytes protects the other users of the file system, such as the raft log.
	MinFreeBytes = 256e6
	// checkBytes is the amount that the sorters of a share may write between two checks.
	checkBytes = 512 << 10
)

// The typical size of a comparison's files for each key.
const (
	IntegerKeyBytes = 30
	OtherKeyBytes   = 60
)

// Megabytes rounds a size up.
func Megabytes(bytes int64) int64 { return (bytes + 1e6 - 1) / 1e6 }

// SpaceError means that files do not fit a [Quota], or its volume.
type SpaceError struct {
	// Crowded means that [Share.Claim] has refused a size that would fit without the other jobs.
	Crowded bool

	text string
}

func (e *SpaceError) Error() string { return e.text }

// Quota limits the files of all sorters below a directory. It is safe for concurrent use.
type Quota struct {
	Dir      string
	MaxBytes int64

	mu        sync.Mutex // guards the fields below, and Share.claimed
	shares    map[*Share]bool
	overflows map[string]overflow // by Job.Name
}

// overflow describes a job that has outgrown its estimate, and failed.
type overflow struct {
	version          string
	estimate, needed int64
}

// Job identifies the user of a [Share].
type Job struct {
	Dir  string // has only this job's files, and is below Quota.Dir
	Name string
	// Version must change if an earlier overflow no longer predicts the job's size.
	Version string
}

// Share is the part of a quota that one job uses. It is safe for concurrent use. A nil Share is unlimited.
type Share struct {
	quota *Quota
	job   Job

	estimate, claimed int64
	unnamed           atomic.Int64 // the size of the temporary sorters' files
	unchecked         atomic.Int64
}

// Open returns an empty share.
func (q *Quota) Open(job Job) *Share {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.shares == nil {
		q.shares, q.overflows = map[*Share]bool{}, map[string]overflow{}
	}
	s := &Share{quota: q, job: job}
	q.shares[s] = true
	return s
}

// Close releases the claim. Files that remain still count toward the quota.
func (s *Share) Close() {
	s.quota.mu.Lock()
	defer s.quota.mu.Unlock()
	delete(s.quota.shares, s)
}

// Claim keeps other jobs from using the estimated bytes, or returns a [SpaceError]. If the job has overflowed
// before, it claims the size that it had reached, unless the estimate has halved since.
func (s *Share) Claim(estimate int64) error {
	q := s.quota
	q.mu.Lock()
	defer q.mu.Unlock()
	needed := estimate
	if o := q.overflows[s.job.Name]; o.version == s.job.Version && 2*estimate >= o.estimate {
		needed = max(needed, o.needed)
	}
	if needed >= checkBytes {
		if err := s.checkFit(needed, true); err != nil {
			return err
		}
	}
	s.estimate, s.claimed = estimate, needed
	return nil
}

// reserve returns an error if n more bytes do not fit.
func (s *Share) reserve(n int64) error {
	if s == nil || s.unchecked.Add(n) < checkBytes {
		return nil
	}
	s.unchecked.Store(0)
	q := s.quota
	q.mu.Lock()
	defer q.mu.Unlock()
	needed := s.measure() + n
	if needed <= s.claimed { // another job may exceed its share until its next check
		return s.checkVolume(needed, n)
	}
	err := s.checkFit(needed, false)
	if err != nil {
		q.overflows[s.job.Name] = overflow{s.job.Version, s.estimate, needed}
	}
	return err
}

// checkFit returns an error unless the share can grow to a size. The caller holds the quota's mutex.
func (s *Share) checkFit(needed int64, isClaim bool) error {
	q, own := s.quota, measureFiles(s.job.Dir)
	others := measureFiles(q.Dir) - own
	for other := range q.shares {
		if other != s {
			others += max(other.unnamed.Load(), other.claimed-measureFiles(other.job.Dir))
		}
	}
	const fix = "increase verify.megabytes in cdcd.yaml"
	switch {
	case needed > q.MaxBytes:
		return &SpaceError{text: fmt.Sprintf("its files need at least %d MB, but the limit is %d MB; %s", Megabytes(needed), q.MaxBytes/1e6, fix)}
	case needed+others > q.MaxBytes:
		return &SpaceError{Crowded: isClaim, text: fmt.Sprintf("its files need at least %d MB, but other verifications use %d of %d MB; wait for them, or %s", Megabytes(needed), Megabytes(others), q.MaxBytes/1e6, fix)}
	}
	return s.checkVolume(needed, needed-own-s.unnamed.Load())
}

// checkVolume returns an error unless the file system has room for the unwritten part of a size.
func (s *Share) checkVolume(needed, unwritten int64) error {
	var volume syscall.Statfs_t
	if err := syscall.Statfs(s.quota.Dir, &volume); err != nil {
		return err
	}
	if float64(volume.Bavail)*float64(volume.Bsize)-float64(max(0, unwritten)) < MinFreeBytes {
		return &SpaceError{text: fmt.Sprintf("its files need at least %d MB, so less than %.0f MB would be free; enlarge the volume, or set verify.directory in cdcd.yaml", Megabytes(needed), MinFreeBytes/1e6)}
	}
	return nil
}

func (s *Share) measure() int64 { return measureFiles(s.job.Dir) + s.unnamed.Load() }

func measureFiles(dir string) (bytes int64) {
	_ = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error { // files may disappear meanwhile
		if err == nil && entry.Type().IsRegular() {
			if info, err := entry.Info(); err == nil {
				bytes += info.Size()
			}
		}
		return nil
	})
	return bytes
}

func (s *Share) addUnnamed(n int64) {
	if s != nil {
		s.unnamed.Add(n)
	}
}
