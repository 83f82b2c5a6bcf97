package mysqlsim

import (
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// lockMode is the mode of a metadata lock, in order of strength.
type lockMode int

const (
	lockDefinition lockMode = iota // SHOW CREATE TABLE, which overtakes waiting requests
	lockRead
	lockWrite
	lockNoWrite
	lockExclusive
)

func (m lockMode) conflicts(other lockMode) bool {
	return max(m, other) == lockExclusive || (min(m, other) == lockWrite && max(m, other) == lockNoWrite)
}

type lockDuration int

const (
	forStatement lockDuration = iota
	forTransaction
	untilUnlock
)

// The scopes of metadata locks, as SHOW PROCESSLIST names them.
const (
	globalScope = "global read"
	commitScope = "commit"
	schemaScope = "schema metadata"
	tableScope  = "table metadata"
)

type lockRequest struct {
	scope    string
	name     catalog.Name
	mode     lockMode
	duration lockDuration
}

type metadataLock struct {
	lockRequest
	owner   *Session     // nil for a detached XA branch
	txn     *transaction // set if the duration is forTransaction
	granted bool
}

// blocks reports whether a request must wait for l. A strong lock blocks weaker requests even
// before it is granted.
func (l *metadataLock) blocks(r lockRequest) bool {
	hasPriority := l.mode > r.mode && r.mode != lockDefinition && (l.mode == lockExclusive || l.scope != tableScope)
	return l.mode.conflicts(r.mode) && (l.granted || hasPriority) && l.scope == r.scope && l.name == r.name
}

// acquire waits for a metadata lock. If it fails, the end of the statement withdraws the request.
func (s *Session) acquire(r lockRequest) {
	covered, contended := false, false
	for _, l := range s.server.locks {
		switch {
		case l.owner != s:
			contended = contended || l.blocks(r)
		case l.lockRequest == r:
			return
		case l.scope == r.scope && l.name == r.name:
			if l.mode == lockNoWrite && l.blocks(r) {
				sqlerr.Raise(mysql.ER_CANT_UPDATE_WITH_READLOCK)
			}
			covered = covered || l.mode >= r.mode
		}
	}
	lock := &metadataLock{lockRequest: r, owner: s}
	if r.duration == forTransaction {
		lock.txn = s.transaction()
	}
	s.server.locks = append(s.server.locks, lock)
	if contended && !covered {
		s.waitForMetadataLock(r)
	}
	lock.granted = true
}

func (s *Session) waitForMetadataLock(r lockRequest) {
	scope := r.scope
	if s.server.dialect.MariaDB && r.name == (catalog.Name{}) {
		scope = "backup"
	}
	s.waitForLock(&lockWait{state: "Waiting for " + scope + " lock", strong: r.mode >= lockNoWrite, blockers: func() (owners []*Session) {
		for _, l := range s.server.locks {
			if l.owner != s && l.blocks(r) {
				owners = append(owners, l.owner)
			}
		}
		return owners
	}})
}

func (s *Server) releaseLocks(match func(*metadataLock) bool) {
	before := len(s.locks)
	if s.locks = slices.DeleteFunc(s.locks, match); len(s.locks) < before {
		s.changed.Broadcast()
	}
}

// openTable locks and returns a table.
func (s *Session) openTable(name catalog.Name, mode lockMode, duration lockDuration) *table {
	name = s.qualify(name)
	s.checkLockedTables(name, mode)
	if mode == lockWrite {
		s.beginWrite()
	}
	s.acquire(lockRequest{tableScope, name, mode, duration})
	if s.server.tables[name] == nil {
		s.server.releaseLocks(func(l *metadataLock) bool { return l.owner == s && l.name == name })
	}
	return s.server.requireTable(name)
}

// beginWrite waits for the release of a global read lock, and blocks a new one during the statement.
func (s *Session) beginWrite() {
	if s.transaction().readOnly {
		sqlerr.Raise(mysql.ER_CANT_EXECUTE_IN_READ_ONLY_TRANSACTION)
	}
	s.acquire(lockRequest{scope: globalScope, mode: lockWrite})
}

// checkLockedTables restricts a session to the tables of its LOCK TABLES, if any.
func (s *Session) checkLockedTables(name catalog.Name, mode lockMode) {
	restricted := false
	for _, l := range s.server.locks {
		if !s.isLockedTable(l) {
			continue
		}
		restricted = true
		if l.name == name {
			if l.mode == lockNoWrite && mode >= lockWrite {
				sqlerr.Raise(mysql.ER_TABLE_NOT_LOCKED_FOR_WRITE, name.Table)
			}
			return
		}
	}
	if restricted {
		sqlerr.Raise(mysql.ER_TABLE_NOT_LOCKED, name.Table)
	}
}

func (s *Session) isLockedTable(l *metadataLock) bool {
	return l.owner == s && l.duration == untilUnlock && l.scope == tableScope
}

func (s *Session) lockTables(n syntax.LockTables) {
	s.commitLocal()
	s.server.releaseLocks(s.isLockedTable)
	for _, name := range n.Write {
		s.beginWrite()
		s.openTable(name, lockExclusive, forStatement)
	}
	for _, name := range n.Read {
		s.openTable(name, lockNoWrite, forStatement)
	}
	s.retainLocks()
}

func (s *Session) lockGlobally() {
	s.commitLocal()
	s.acquire(lockRequest{scope: globalScope, mode: lockNoWrite})
	s.acquire(lockRequest{scope: commitScope, mode: lockNoWrite})
	s.retainLocks()
}

// retainLocks keeps the statement's locks until UNLOCK TABLES.
func (s *Session) retainLocks() {
	for _, l := range s.server.locks {
		if l.owner == s {
			l.duration = untilUnlock
		}
	}
}
