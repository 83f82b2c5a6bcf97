package mysqlsim

import (
	"slices"
	"strings"

	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// lockRecord locks a record until the transaction ends, and reports whether it had to wait.
func (s *Session) lockRecord(r *record) (waited bool) {
	if waited = r.isLockedAgainst(s.txn); waited {
		s.waitForLock(&lockWait{state: "updating", row: true, blockers: func() []*Session {
			if r.isLockedAgainst(s.txn) {
				return []*Session{r.locker.session}
			}
			return nil
		}})
	}
	r.locker = s.txn
	return waited
}

func (r *record) isLockedAgainst(t *transaction) bool {
	return r.locker != nil && r.locker != t && !r.locker.ended
}

// lockMatching locks the records that a search examines, and returns those that match.
func (s *Session) lockMatching(t *table, sc scope, where *syntax.Expr) (records []*record) {
	matches := sc.compileCondition(where)
	examines := matches
	if len(t.Key) == 0 || !mentionsColumn(where, t.Columns[t.Key[0]].Name) {
		examines = sc.compileCondition(nil)
	}
	for i := 0; i < len(t.records); i++ {
		r := t.records[i]
		examined := examines(r.current()) || (r.isLockedAgainst(s.txn) && examines(r.read(readView{commit: allCommits})))
		switch {
		case !examined:
		case s.lockRecord(r): // the table may have changed during the wait
			i, records = -1, nil
		case matches(r.current()):
			records = append(records, r)
		}
	}
	return records
}

func mentionsColumn(e *syntax.Expr, name string) bool {
	return e != nil && ((e.Kind == syntax.Column && strings.EqualFold(e.Name, name)) ||
		slices.ContainsFunc(e.Args, func(arg *syntax.Expr) bool { return mentionsColumn(arg, name) }))
}
