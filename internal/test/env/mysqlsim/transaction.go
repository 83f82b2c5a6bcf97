package mysqlsim

import (
	"cmp"
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

type transaction struct {
	session   *Session // nil for a detached XA branch
	explicit  bool     // it outlasts the statement
	readOnly  bool
	isolation string // empty for the default
	view      *readView
	position  eventlog.Position // set by WITH CONSISTENT SNAPSHOT
	commit    int
	ended     bool

	undo       []*record // one entry per written version
	statements []eventlog.Statement
	savepoints []savepoint

	xa       xaState
	xid      syntax.XID
	prepared *eventlog.Group // nil if XA PREPARE was not logged
}

type savepoint struct {
	name             string
	undo, statements int
	locks            []*metadataLock
}

// transaction returns the open transaction, or starts one for the statement.
func (s *Session) transaction() *transaction {
	if s.txn == nil {
		s.txn = &transaction{
			session: s, commit: uncommitted,
			isolation: cmp.Or(s.next.Isolation, s.defaults.Isolation),
			readOnly:  cmp.Or(s.next.Access, s.defaults.Access) == "READ ONLY",
		}
		s.next = syntax.SetTransaction{}
	}
	if s.txn.xa != xaNone {
		s.txn.requireXA(xaActive)
	}
	return s.txn
}

func (s *Session) setTransaction(n syntax.SetTransaction) {
	target := &s.next
	if n.Session {
		target = &s.defaults
	} else if s.txn != nil {
		sqlerr.Raise(mysql.ER_CANT_CHANGE_TX_CHARACTERISTICS)
	}
	target.Isolation, target.Access = cmp.Or(n.Isolation, target.Isolation), cmp.Or(n.Access, target.Access)
}

func (s *Session) begin(n syntax.Begin) {
	if s.txn != nil && !s.server.dialect.MariaDB { // this implicit commit keeps the isolation level
		s.next.Isolation = s.txn.isolation
	}
	s.commitLocal()
	s.server.releaseLocks(s.isLockedTable)
	s.next.Access = cmp.Or(n.Access, s.next.Access)
	s.transaction().explicit = true
	if n.Snapshot {
		s.readView()
		s.txn.position = s.server.visibleEnd()
	}
}

// readView returns the view for a nonlocking read, and opens it if necessary.
func (s *Session) readView() readView {
	t := s.transaction()
	if t.isolation == "READ UNCOMMITTED" {
		return readView{commit: uncommitted}
	}
	if t.view == nil || t.isolation == "READ COMMITTED" {
		t.view = &readView{s.server.lastCommit, t}
	}
	return *t.view
}

func (t *transaction) write(r *record, row catalog.Row) {
	r.latest = &version{row, t, r.latest}
	t.undo = append(t.undo, r)
}

// mark returns the state to which revert returns. It accepts a nil transaction.
func (t *transaction) mark() savepoint {
	if t == nil {
		return savepoint{}
	}
	return savepoint{undo: len(t.undo), statements: len(t.statements)}
}

func (t *transaction) revert(to savepoint) {
	for _, r := range t.undo[to.undo:] {
		r.latest = r.latest.previous
		if r.read(readView{commit: allCommits}) == nil && r.current() == nil {
			r.locker = nil // the lock of an insert disappears with its row
		}
	}
	t.undo, t.statements = t.undo[:to.undo], t.statements[:to.statements]
}

func (s *Session) rollback() {
	if s.txn != nil {
		s.txn.revert(savepoint{})
		s.server.endTransaction(s.txn)
	}
}

// endTransaction makes the remaining changes of t visible and releases its locks.
func (s *Server) endTransaction(t *transaction) {
	s.lastCommit++
	t.commit, t.ended, t.undo = s.lastCommit, true, nil
	if t.session != nil {
		t.session.txn = nil
	}
	s.branches = slices.DeleteFunc(s.branches, func(b *transaction) bool { return b == t })
	s.releaseLocks(func(l *metadataLock) bool { return l.txn == t })
}

func (s *Session) setSavepoint(name string) {
	t := s.transaction()
	// On MariaDB, a consistent snapshot also registers the binlog with the transaction.
	if len(t.statements) > 0 || (s.server.dialect.MariaDB && t.position.File != "") {
		t.statements = append(t.statements, eventlog.Statement{Text: "SAVEPOINT " + catalog.Quote(name), Started: s.started, SuppressUse: true})
	}
	point := t.mark()
	point.name, point.locks = name, slices.Clone(s.server.locks)
	t.savepoints = append(slices.DeleteFunc(t.savepoints, func(p savepoint) bool { return p.name == name }), point)
}

func (t *transaction) findSavepoint(name string) int {
	i := slices.IndexFunc(t.savepoints, func(p savepoint) bool { return p.name == name })
	if i < 0 {
		sqlerr.Raise(mysql.ER_SP_DOES_NOT_EXIST, "SAVEPOINT", name)
	}
	return i
}

func (s *Session) rollbackToSavepoint(name string) {
	t := s.transaction()
	i := t.findSavepoint(name)
	point := t.savepoints[i]
	t.savepoints = t.savepoints[:i+1]
	t.revert(point)
	// Only MySQL releases metadata locks, and only if the transaction has no row locks.
	if !s.server.dialect.MariaDB && !slices.ContainsFunc(s.server.locks, func(l *metadataLock) bool { return l.txn == t && l.mode == lockWrite }) {
		s.server.releaseLocks(func(l *metadataLock) bool { return l.txn == t && !slices.Contains(point.locks, l) })
	}
	s.server.changed.Broadcast()
}
