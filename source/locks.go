package source

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cdcd/internal/base/panics"
	"cdcd/retry"
)

// The delays before the server is asked why a statement is still running.
const (
	firstLockCheck = 2 * time.Second
	maxLockCheck   = 30 * time.Second
)

// LockWatch detects statements that wait for a table lock. It is safe for concurrent use.
type LockWatch struct {
	// OnWait is called when a wait is detected. table is empty if the statement reads none.
	OnWait func(table, state string)

	mu    sync.Mutex // guards waits
	waits map[*Server]lockWait
}

// lockWait holds a statement's first table and its state in SHOW PROCESSLIST.
type lockWait struct{ table, state string }

type lockWatchKey struct{}

// WithLockWatch returns a context whose statements w watches. It omits those of [Server.Stream], which
// wait for their caller, and follow a statement that has locked the table.
func WithLockWatch(ctx context.Context, w *LockWatch) context.Context {
	return context.WithValue(ctx, lockWatchKey{}, w)
}

// Describe returns a message for the current waits, or "" if there are none.
func (w *LockWatch) Describe() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var waits []string
	for wait := range maps.Values(w.waits) {
		waits = append(waits, strings.TrimPrefix(fmt.Sprintf("%s (%s)", wait.table, wait.state), " "))
	}
	if len(waits) == 0 {
		return ""
	}
	slices.Sort(waits)
	return "a query is blocked by another session's lock: " + strings.Join(slices.Compact(waits), ", ")
}

// setWait records the wait of a connection, or its end if wait is zero.
func (w *LockWatch) setWait(s *Server, wait lockWait) {
	w.mu.Lock()
	previous := w.waits[s]
	delete(w.waits, s)
	if wait != (lockWait{}) {
		if w.waits == nil {
			w.waits = map[*Server]lockWait{}
		}
		w.waits[s] = wait
	}
	w.mu.Unlock()
	if wait != previous && wait != (lockWait{}) {
		w.OnWait(wait.table, wait.state)
	}
}

// watchLocks checks periodically whether s waits for a lock, until the returned function is called.
func (s *Server) watchLocks(ctx context.Context) (stop func()) {
	w, _ := ctx.Value(lockWatchKey{}).(*LockWatch)
	if w == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	id, done := s.conn.GetConnectionID(), make(chan struct{})
	timer := time.AfterFunc(firstLockCheck, func() {
		defer close(done)
		defer panics.Recover(ctx, nil)
		defer w.setWait(s, lockWait{})
		for delay := firstLockCheck; ; delay = min(2*delay, maxLockCheck) {
			// A failed check must not affect the statement, for example at max_user_connections.
			if wait, err := findLockWait(WithLockWatch(ctx, nil), *s.cfg, id); err == nil {
				w.setWait(s, wait)
			}
			if retry.Sleep(ctx, delay) != nil {
				return
			}
		}
	})
	return func() {
		cancel()
		if !timer.Stop() {
			<-done
		}
	}
}

var (
	lockState = regexp.MustCompile(`^Waiting for .*(lock|flush)$`)
	fromTable = regexp.MustCompile("^SELECT [^']*? FROM `((?:[^`]|``)+)`\\.`((?:[^`]|``)+)`")
)

// findLockWait returns the wait of a connection, or zero. An account needs no privilege to list its own.
func findLockWait(ctx context.Context, cfg Config, id uint32) (wait lockWait, err error) {
	s, err := DialUser(ctx, cfg)
	if err != nil {
		return wait, err
	}
	defer func() { _ = s.Quit() }()
	rows, err := s.QueryNamed(ctx, "SHOW FULL PROCESSLIST")
	for _, row := range rows {
		if row["Id"].String != strconv.FormatUint(uint64(id), 10) || !lockState.MatchString(row["State"].String) {
			continue
		}
		wait.state = row["State"].String
		if names := fromTable.FindStringSubmatch(row["Info"].String); names != nil {
			wait.table = strings.ReplaceAll(names[1]+"."+names[2], "``", "`")
		}
	}
	return wait, err
}
