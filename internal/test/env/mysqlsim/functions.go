package mysqlsim

import (
	"fmt"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// lookupFunction returns a function as an evaluator of its arguments, none of which is NULL.
func (s *Session) lookupFunction(name string) evaluator {
	switch name {
	case "+", "-", "*", "%", "MOD", "DIV":
		return func(a catalog.Row) catalog.Value { return calculate(name, a[0].Int(), a[1].Int()) }
	case "NOT":
		return func(a catalog.Row) catalog.Value { return catalog.Bool(!a[0].IsTrue()) }
	case "LIKE":
		return func(a catalog.Row) catalog.Value {
			return catalog.Bool(matchLike([]rune(a[0].String()), []rune(a[1].String())))
		}
	case "CONCAT", "CONVERT": // values are always in UTF-8
		return concat
	case "REPEAT":
		return func(a catalog.Row) catalog.Value {
			return catalog.Text(strings.Repeat(a[0].String(), int(max(a[1].Int(), 0))))
		}
	case "CAST":
		return func(a catalog.Row) catalog.Value { return catalog.Int(a[0].Int()) }
	case "HEX":
		return formatHex
	case "CURRENT_USER":
		return constant(catalog.Text("root@%"))
	case "CURRENT_ROLE":
		return constant(catalog.Choose(s.server.dialect, catalog.Text("NONE"), catalog.Value{}))
	case "CONNECTION_ID":
		return constant(catalog.Int(s.id))
	case "VERSION":
		return constant(s.setting("version"))
	case "UNIX_TIMESTAMP":
		return constant(catalog.Int(s.now().Unix()))
	case "UTC_TIMESTAMP":
		return constant(catalog.Text(s.now().UTC().Format(time.DateTime + ".000000")))
	case "TIMESTAMPDIFF":
		return func(a catalog.Row) catalog.Value {
			return catalog.Int(parseTime(a[1]).Sub(parseTime(a[0])).Microseconds())
		}
	case "BINLOG_GTID_POS":
		s.requireFunction(name, s.server.dialect.MariaDB)
		return s.server.gtidAtOffset
	case "GTID_SUBTRACT", "GTID_SUBSET", "WAIT_FOR_EXECUTED_GTID_SET":
		s.requireFunction(name, !s.server.dialect.MariaDB)
		return func(a catalog.Row) catalog.Value { return s.callGTIDFunction(name, a) }
	}
	panic(sqlerr.Unsupported("function %s", name))
}

// requireFunction rejects a function of the other flavor, which the server takes for a stored one.
func (s *Session) requireFunction(name string, exists bool) {
	if exists {
		return
	}
	if s.database == "" && !s.server.dialect.MariaDB {
		sqlerr.Raise(mysql.ER_NO_DB_ERROR)
	}
	sqlerr.Raise(mysql.ER_SP_DOES_NOT_EXIST, "FUNCTION", name)
}

func (s *Session) now() time.Time {
	if s.server.now != nil {
		return s.server.now()
	}
	return s.started
}

func concat(args catalog.Row) catalog.Value {
	var b strings.Builder
	for _, v := range args {
		b.WriteString(v.String())
	}
	return catalog.Text(b.String())
}

func formatHex(args catalog.Row) catalog.Value {
	if args[0].IsInt() {
		return catalog.Text(fmt.Sprintf("%X", uint64(args[0].Int())))
	}
	return catalog.Text(fmt.Sprintf("%X", args[0].String()))
}

func parseTime(v catalog.Value) time.Time {
	for _, layout := range []string{time.DateOnly, time.DateTime} {
		if t, err := time.Parse(layout, v.String()); err == nil {
			return t
		}
	}
	panic(sqlerr.Unsupported("time %q", v))
}

func (s *Server) gtidAtOffset(args catalog.Row) catalog.Value {
	if f := s.log.File(args[0].String()); f != nil {
		if i, ok := f.Find(int(args[1].Int())); ok {
			return catalog.Text(f.GTIDBefore(i).String())
		}
	}
	return catalog.Value{}
}

func (s *Session) callGTIDFunction(name string, args catalog.Row) catalog.Value {
	const codeGTIDModeOff = 3062
	set := eventlog.ParseSet(args[0].String())
	switch name {
	case "GTID_SUBTRACT":
		return catalog.Text(set.Subtract(eventlog.ParseSet(args[1].String())).String())
	case "GTID_SUBSET":
		return catalog.Bool(eventlog.ParseSet(args[1].String()).Contains(set))
	}
	if !s.server.config.GTIDs {
		sqlerr.Raisef(codeGTIDModeOff, "Cannot use %s when GTID_MODE = OFF.", name)
	}
	timeout := noTimeout
	if len(args) > 1 && args[1].IsTrue() {
		timeout = time.Duration(args[1].Int()) * time.Second
	}
	return catalog.Bool(!s.wait(&s.server.changed, timeout, func() bool { return s.server.executedGTIDs().Contains(set) }))
}
