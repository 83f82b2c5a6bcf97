package mysqlsim

import (
	"maps"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

func (s *Server) lookupVariable(name string) variable {
	v, ok := s.variables[name]
	if !ok {
		panic(sqlerr.Unsupported("variable %s", name))
	}
	return v
}

func (s *Server) requireVariable(name string) variable {
	if strings.HasPrefix(name, "@") {
		return variable{settable: true}
	}
	v := s.lookupVariable(name)
	if v.absent {
		sqlerr.Raise(mysql.ER_UNKNOWN_SYSTEM_VARIABLE, name)
	}
	return v
}

// setting returns the session's value of a system or user variable.
func (s *Session) setting(name string) catalog.Value { return s.readVariable(name, false) }

func (s *Session) readVariable(name string, global bool) catalog.Value {
	if v, ok := s.settings[name]; ok && !global {
		return v
	}
	return s.server.requireVariable(name).get()
}

func (s *Session) set(assignments syntax.Set) {
	for _, a := range assignments {
		v := s.server.requireVariable(a.Name)
		value := v.value
		if a.Expr != nil {
			value = s.checkSetting(a, v, s.evaluate(a.Expr))
		}
		switch {
		case a.Global && slices.Contains([]string{"read_only", "binlog_format", "binlog_expire_logs_seconds"}, a.Name):
			v.value = value // root may write despite read_only
			s.server.variables[a.Name] = v
		case !a.Global && v.settable:
			s.settings[a.Name] = value
		case value != v.value:
			panic(sqlerr.Unsupported("setting %s to %s", a.Name, value))
		}
	}
}

// checkSetting validates an assignment and returns its value in canonical form.
func (s *Session) checkSetting(a syntax.Assignment, v variable, value catalog.Value) catalog.Value {
	switch {
	case a.Name == "sql_log_bin" && s.txn != nil:
		sqlerr.Raise(mysql.ER_INSIDE_TRANSACTION_PREVENTS_SWITCH_SQL_LOG_BIN)
	case a.Name == "binlog_format":
		if s.txn != nil && !a.Global {
			sqlerr.Raise(mysql.ER_INSIDE_TRANSACTION_PREVENTS_SWITCH_BINLOG_FORMAT)
		}
		format := strings.ToUpper(value.String())
		if format != "ROW" && format != "STATEMENT" {
			panic(sqlerr.Unsupported("binlog_format %s", format))
		}
		return catalog.Text(format)
	case v.boolean:
		return catalog.Bool(value.IsTrue() || strings.EqualFold(value.String(), "ON"))
	}
	return value
}

// listVariables returns the variables that may match a condition. If the condition names them, all
// must be known, so that a variable that is not simulated does not appear to be absent.
func (s *Session) listVariables(global bool, where *syntax.Expr) (rows []catalog.Row) {
	names := requestedVariables(where)
	if names == nil {
		names = slices.Collect(maps.Keys(s.server.variables))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		v := s.server.lookupVariable(name)
		if v.absent {
			continue
		}
		value := s.readVariable(name, global)
		if v.boolean {
			value = catalog.Text(formatSwitch(value.IsTrue()))
		}
		rows = append(rows, catalog.Row{catalog.Text(name), value})
	}
	return rows
}

// requestedVariables returns the names in a condition such as Variable_name IN (...), or nil.
func requestedVariables(where *syntax.Expr) (names []string) {
	if where == nil || (where.Name != "IN" && where.Name != "=") || !strings.EqualFold(where.Args[0].Name, "Variable_name") {
		return nil
	}
	for _, arg := range where.Args[1:] {
		names = append(names, strings.ToLower(arg.Value.String()))
	}
	return names
}
