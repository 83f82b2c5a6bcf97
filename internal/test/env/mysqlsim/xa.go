package mysqlsim

import (
	"cmp"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

type xaState string

const (
	xaNone     xaState = ""
	xaActive   xaState = "ACTIVE"
	xaIdle     xaState = "IDLE"
	xaPrepared xaState = "PREPARED"
)

// requireXA raises an error unless t, which may be nil, is in the given state.
func (t *transaction) requireXA(want xaState) {
	state := xaNone
	if t != nil {
		state = t.xa
	}
	if state != want {
		sqlerr.Raise(mysql.ER_XAER_RMFAIL, cmp.Or(state, "NON-EXISTING"))
	}
}

func (s *Server) findBranch(xid syntax.XID) *transaction {
	for _, t := range s.branches {
		if t.xid == xid {
			return t
		}
	}
	return nil
}

func (s *Session) executeXA(n syntax.XA) {
	switch {
	case n.Verb == "START":
		s.startBranch(n.XID)
	case n.Verb == "END":
		s.requireBranch(n.XID, xaActive)
		s.txn.xa = xaIdle
	case n.Verb == "PREPARE":
		s.requireBranch(n.XID, xaIdle)
		s.prepareBranch()
	case n.OnePhase:
		s.requireBranch(n.XID, xaIdle)
		s.commit(catalog.Choose(s.server.dialect, eventlog.XAOnePhase, eventlog.Transaction))
	case n.Verb == "COMMIT":
		s.resolveBranch(n.XID, eventlog.XACommit)
	case s.txn != nil && s.txn.xid == n.XID && s.txn.xa == xaIdle:
		s.rollback()
	default:
		s.resolveBranch(n.XID, eventlog.XARollback)
	}
}

func (s *Session) requireBranch(xid syntax.XID, state xaState) {
	s.txn.requireXA(state)
	if s.txn.xid != xid {
		sqlerr.Raise(mysql.ER_XAER_NOTA)
	}
}

func (s *Session) startBranch(xid syntax.XID) {
	s.txn.requireXA(xaNone)
	if s.txn != nil {
		sqlerr.Raise(mysql.ER_XAER_OUTSIDE)
	}
	if s.server.findBranch(xid) != nil {
		sqlerr.Raise(mysql.ER_XAER_DUPID)
	}
	t := s.transaction()
	t.explicit, t.xa, t.xid = true, xaActive, xid
	s.server.branches = append(s.server.branches, t)
}

func (s *Session) prepareBranch() {
	t, mariaDB := s.txn, s.server.dialect.MariaDB
	if s.replaying != nil || len(t.statements) > 0 {
		group := &eventlog.Group{Kind: eventlog.XAPrepare, XID: t.xid, Statements: t.statements}
		t.explicit = false // a failed prepare rolls back
		s.logGroup(group)
		t.explicit, t.prepared = true, group
	}
	t.xa = xaPrepared
	if !mariaDB || s.replaying != nil { // MariaDB detaches the branch when its session ends
		s.detachBranch()
	}
}

// detachBranch lets any session resolve the prepared branch, which keeps its locks.
func (s *Session) detachBranch() {
	for _, l := range s.server.locks {
		if l.txn == s.txn {
			l.owner = nil
		}
	}
	s.txn.session, s.txn = nil, nil
}

func (s *Session) resolveBranch(xid syntax.XID, kind eventlog.GroupKind) {
	s.acquire(lockRequest{scope: commitScope, mode: lockWrite})
	t := s.server.findBranch(xid)
	if s.txn != nil {
		s.requireBranch(xid, xaPrepared)
	} else if t == nil || t.session != nil {
		sqlerr.Raise(mysql.ER_XAER_NOTA)
	}
	owner := t.session
	t.session = s // excludes other sessions during the commit delay
	defer func() { t.session = owner }()
	if t.prepared != nil {
		s.logGroup(&eventlog.Group{Kind: kind, XID: xid})
	}
	if kind == eventlog.XARollback {
		t.revert(savepoint{})
	}
	s.server.endTransaction(t)
	if owner == nil && t.prepared == nil && s.server.dialect.MariaDB { // MariaDB has rolled back the read-only branch
		sqlerr.Raise(mysql.ER_XA_RBROLLBACK)
	}
}

func (s *Server) listPrepared() result {
	r := newResult("formatID gtrid_length bqual_length data")
	for _, t := range s.branches {
		x := t.xid
		if t.xa == xaPrepared {
			r.add(x.Format, len(x.Global), len(x.Branch), x.Global+x.Branch)
		}
	}
	return r
}
