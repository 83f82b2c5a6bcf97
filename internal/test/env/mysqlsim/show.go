package mysqlsim

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

func (s *Session) show(n *syntax.Show) result {
	rejected := catalog.Choose(s.server.dialect,
		[]string{"MASTER STATUS", "SLAVE HOSTS", "SLAVE STATUS", "ALL SLAVES STATUS"}, []string{"BINARY LOG STATUS", "REPLICAS"})
	if slices.Contains(rejected, n.Subject) {
		raiseSyntaxError()
	}
	r, where := s.listSubject(n), n.Where
	if n.Like != nil {
		where = syntax.NewCall("LIKE", &syntax.Expr{Kind: syntax.Column, Name: r.columns[0]}, n.Like)
	}
	matches := scope{session: s, columns: r.columns}.compileCondition(where)
	r.rows = applyLimit(slices.DeleteFunc(r.rows, func(row catalog.Row) bool { return !matches(row) }), n.Filter)
	return r
}

func (s *Session) listSubject(n *syntax.Show) (r result) {
	server, d := s.server, s.server.dialect
	switch n.Subject {
	case "VARIABLES":
		return newResult("Variable_name Value", s.listVariables(n.Global, n.Where)...)
	case "STATUS":
		return s.listStatus(n.Where)
	case "CREATE TABLE":
		r.columns = []string{"Table", "Create Table"}
		r.add(n.Table.Table, d.ShowCreate(s.qualify(n.Table), s.openTable(n.Table, lockDefinition, forStatement).Table))
	case "COLUMNS FROM":
		return newResult("Field Type Null Key Default Extra", d.ShowColumns(s.openTable(n.Table, lockDefinition, forStatement).Table)...)
	case "TABLES":
		database := s.qualify(n.Table).Database
		server.requireDatabase(database)
		r.columns = []string{"Tables_in_" + database}
		for _, name := range server.tableNames(database) {
			r.add(name.Table)
		}
	case "DATABASES":
		r = newResult("Database")
		for _, name := range server.databaseNames() {
			r.add(name)
		}
	case "GRANTS":
		r.columns = []string{"Grants for root@%"}
		r.add("GRANT ALL PRIVILEGES ON *.* TO `root`@`%` WITH GRANT OPTION")
	case "WARNINGS":
		return newResult("Level Code Message")
	case "PROCESSLIST":
		return server.listProcesses(100)
	case "FULL PROCESSLIST":
		return server.listProcesses(math.MaxInt)
	case "BINARY LOGS":
		r = newResult("Log_name File_size" + catalog.Choose(d, " Encrypted", ""))
		for _, f := range server.log.Files {
			r.add(f.Name, f.Size(), "No")
		}
	case "BINARY LOG STATUS", "MASTER STATUS":
		r = newResult("File Position Binlog_Do_DB Binlog_Ignore_DB" + catalog.Choose(d, " Executed_Gtid_Set", ""))
		r.add(server.log.End().File, server.log.End().Offset, "", "", server.executedGTIDs().String())
	case "BINLOG EVENTS":
		return server.listEvents(n)
	case "REPLICAS", "SLAVE HOSTS":
		return server.listReplicas()
	case "REPLICA STATUS", "SLAVE STATUS", "ALL SLAVES STATUS":
		return server.replicaStatus(n.Subject == "ALL SLAVES STATUS")
	default:
		panic(sqlerr.Unsupported("SHOW %s", n.Subject))
	}
	return r
}

func (s *Session) listStatus(where *syntax.Expr) result {
	position := s.server.visibleEnd()
	if s.txn != nil {
		position = cmp.Or(s.txn.position, position)
	}
	running, heartbeat := false, "0.000"
	if replica := s.server.replica; replica != nil {
		running, heartbeat = replica.isApplying(), "30.000"
	}
	r := newResult("Variable_name Value")
	r.add("Binlog_snapshot_file", position.File)
	r.add("Binlog_snapshot_position", position.Offset)
	r.add("Slave_heartbeat_period", heartbeat)
	r.add("Slaves_running", catalog.Bool(running))
	for _, name := range requestedVariables(where) {
		if !slices.ContainsFunc(r.rows, func(row catalog.Row) bool { return strings.EqualFold(row[0].String(), name) }) {
			panic(sqlerr.Unsupported("status variable %s", name))
		}
	}
	r.rows = catalog.Choose(s.server.dialect, nil, r.rows)
	return r
}

func (s *Server) listProcesses(maxInfo int) result {
	r := newResult("Id User Host db Command Time State Info" + catalog.Choose(s.dialect, "", " Progress"))
	for _, id := range slices.Sorted(maps.Keys(s.sessions)) {
		session := s.sessions[id]
		command, state, info := "Sleep", "", catalog.Value{}
		if session.dump != nil {
			command = "Binlog Dump"
		} else if text := session.statement; text != "" {
			command, state, info = "Query", "executing", catalog.Text(text[:min(len(text), maxInfo)])
		}
		if session.waiting != nil {
			state = session.waiting.state
		}
		r.add(id, "root", "localhost", nil, command, secondsSince(session.started), state, info, "0.000")
	}
	return r
}

func secondsSince(t time.Time) int { return int(time.Now().Unix() - t.Unix()) }

func (s *Server) listEvents(n *syntax.Show) result {
	f := s.log.File(n.File)
	if f == nil {
		sqlerr.Raise(mysql.ER_ERROR_WHEN_EXECUTING_COMMAND, "SHOW BINLOG EVENTS", "Could not find target log")
	}
	i, ok := f.Find(n.Position)
	if !ok && s.dialect.MariaDB { // MySQL starts at the next event
		sqlerr.Raise(mysql.ER_ERROR_WHEN_EXECUTING_COMMAND, "SHOW BINLOG EVENTS", "Wrong offset or I/O error")
	}
	r := newResult("Log_name Pos Event_type Server_id End_log_pos Info")
	for _, e := range f.Events[i:] {
		if len(r.rows)-n.Offset == n.Limit {
			break
		}
		r.add(f.Name, e.Start(), e.Name, e.Server, e.End, e.Info)
	}
	return r
}
