package mysqlsim

import (
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// result is a statement's result. Its columns are nil if there is no result set.
type result struct {
	columns  []string
	rows     []catalog.Row
	affected int
}

// newResult returns a result set whose column names are separated by spaces.
func newResult(columns string, rows ...catalog.Row) result {
	return result{columns: strings.Fields(columns), rows: rows}
}

// add appends a row. It omits trailing values for columns that only the other flavor has.
func (r *result) add(values ...any) {
	r.rows = append(r.rows, catalog.NewRow(values[:len(r.columns)]...))
}

func raiseSyntaxError() { sqlerr.Raisef(mysql.ER_PARSE_ERROR, "You have an error in your SQL syntax") }

func (s *Session) execute(statement syntax.Statement) (r result) {
	s.statement = statement.Text
	s.atomically(func() { r = s.dispatch(statement.Node) })
	return r
}

// atomically runs f as one statement: it commits in autocommit mode, and reverts f after an error.
func (s *Session) atomically(f func()) {
	defer s.server.releaseLocks(func(l *metadataLock) bool { return l.owner == s && (l.duration == forStatement || !l.granted) })
	txn, start := s.txn, s.txn.mark()
	err := sqlerr.Catch(func() {
		f()
		if s.txn != nil && !s.txn.explicit {
			s.commitLocal()
		}
	})
	if err == nil {
		return
	}
	if txn != nil && txn == s.txn && txn.explicit && sqlerr.Code(err) != mysql.ER_LOCK_DEADLOCK {
		txn.revert(start)
	} else {
		s.rollback()
	}
	panic(err)
}

func (s *Session) dispatch(node any) result {
	switch n := node.(type) {
	case syntax.Query:
		return s.query(n, false)
	case syntax.Explain:
		return s.explain(n.Query)
	case syntax.Labels:
		return s.listLabels(n)
	case *syntax.Show:
		return s.show(n)
	case *syntax.Insert:
		return s.insert(n)
	case *syntax.Update:
		return s.update(n)
	case syntax.Command:
		return s.executeCommand(n)
	case syntax.Set:
		s.set(n)
	case syntax.SetTransaction:
		s.setTransaction(n)
	case syntax.Begin:
		s.begin(n)
	case syntax.XA:
		s.executeXA(n)
	case syntax.LockTables:
		s.lockTables(n)
	default:
		s.executeDDL(node)
	}
	return result{}
}

func (s *Session) executeCommand(n syntax.Command) result {
	switch n.Keywords {
	case "USE":
		s.use(n.Argument)
	case "COMMIT":
		s.commitLocal()
	case "ROLLBACK":
		s.txn.requireXA(xaNone)
		s.rollback()
	case "SAVEPOINT":
		s.setSavepoint(n.Argument)
	case "ROLLBACK TO SAVEPOINT", "ROLLBACK TO":
		s.rollbackToSavepoint(n.Argument)
	case "RELEASE SAVEPOINT":
		t := s.transaction()
		t.savepoints = t.savepoints[:t.findSavepoint(n.Argument)]
	case "XA RECOVER":
		return s.server.listPrepared()
	case "KILL", "KILL CONNECTION", "KILL QUERY":
		s.killOther(n.Argument, n.Keywords == "KILL QUERY")
	case "FLUSH BINARY LOGS", "FLUSH LOGS":
		s.commitLocal()
		s.server.drainCommits()
		s.server.log.Rotate(time.Now())
		s.server.appended.Broadcast()
	case "PURGE BINARY LOGS TO":
		s.server.log.Purge(n.Argument)
	case "FLUSH TABLES WITH READ LOCK":
		s.lockGlobally()
	case "UNLOCK TABLES":
		s.server.releaseLocks(func(l *metadataLock) bool { return l.owner == s && l.duration == untilUnlock })
	case "LOCK TABLES FOR BACKUP": // only Percona Server has it
		raiseSyntaxError()
	default:
		panic(sqlerr.Unsupported("%s", n.Keywords))
	}
	return result{}
}

func (s *Session) use(database string) {
	s.server.requireDatabase(database)
	s.database = database
}
