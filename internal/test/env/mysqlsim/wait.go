package mysqlsim

import (
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

const noTimeout time.Duration = -1

// await waits on cond, whose mutex is held, until ready returns true. It returns false at the timeout.
func await(cond *sync.Cond, timeout time.Duration, ready func() bool) bool {
	if ready() {
		return true
	}
	expired := timeout == 0
	if timeout > 0 {
		timer := time.AfterFunc(timeout, func() {
			cond.L.Lock()
			defer cond.L.Unlock()
			expired = true
			cond.Broadcast()
		})
		defer timer.Stop()
	}
	for !expired {
		cond.Wait()
		if ready() {
			return true
		}
	}
	return false
}

// wait is like await, but KILL aborts the statement.
func (s *Session) wait(cond *sync.Cond, timeout time.Duration, ready func() bool) bool {
	return await(cond, timeout, func() bool {
		if s.interrupted {
			sqlerr.Raise(mysql.ER_QUERY_INTERRUPTED)
		}
		return ready()
	})
}

// lockWait describes a wait for a row or metadata lock.
type lockWait struct {
	state  string // in SHOW PROCESSLIST
	row    bool
	strong bool // a deadlock aborts another session
	// blockers returns the holders of conflicting locks, with nil for a detached XA branch.
	blockers func() []*Session
}

// waitForLock returns when w has no blockers, or raises a timeout or deadlock error.
func (s *Session) waitForLock(w *lockWait) {
	if len(w.blockers()) == 0 {
		return
	}
	s.waiting = w
	defer func() { s.waiting = nil }()
	s.server.changed.Broadcast() // the other waiters check for a deadlock
	granted := s.wait(&s.server.changed, s.lockTimeout(w.row), func() bool {
		if s.disconnected && s.server.dialect.MariaDB && !w.row { // MySQL does not notice
			sqlerr.Raise(mysql.ER_QUERY_INTERRUPTED)
		}
		if !w.strong && s.isDeadlocked() {
			sqlerr.Raise(mysql.ER_LOCK_DEADLOCK)
		}
		return len(w.blockers()) == 0
	})
	if !granted {
		sqlerr.Raise(mysql.ER_LOCK_WAIT_TIMEOUT)
	}
}

func (s *Session) lockTimeout(row bool) time.Duration {
	name := "lock_wait_timeout"
	if row {
		name = "innodb_lock_wait_timeout"
	}
	return time.Duration(max(s.setting(name).Int(), catalog.Choose[int64](s.server.dialect, 1, 0))) * time.Second
}

// isDeadlocked reports whether s waits for itself. Like a real server, it misses a cycle that has
// both row and metadata locks.
func (s *Session) isDeadlocked() bool {
	visited := map[*Session]bool{}
	for queue := s.waiting.blockers(); len(queue) > 0; queue = queue[1:] {
		if other := queue[0]; other != nil && !visited[other] && other.waiting != nil && other.waiting.row == s.waiting.row {
			visited[other] = true
			queue = append(queue, other.waiting.blockers()...)
		}
	}
	return visited[s]
}
