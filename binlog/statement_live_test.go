package binlog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
)

// named returns the inserted rows up to the server's present end, each value with the
// name of its column.
func (s *tail) named(t testing.TB) []string {
	t.Helper()
	var out []string
	for end := s.live.position(t); ; {
		item, err := s.any(t)
		if err != nil {
			t.Fatal(err)
		}
		switch i := item.(type) {
		case *event.Rows:
			out = append(out, columns(t, i)...)
		case event.Commit:
			s.last = i.Position
		case event.Heartbeat:
			s.last = i.Position
		}
		if (s.last.File == end.File && s.last.Offset >= end.Offset) || s.last.File > end.File {
			return out
		}
	}
}

func columns(t testing.TB, rows *event.Rows) (out []string) {
	t.Helper()
	before, after := make([]event.Value, len(rows.Table.Columns)), make([]event.Value, len(rows.Table.Columns))
	for {
		more, err := rows.Next(before, after)
		if err != nil {
			t.Fatal(err)
		}
		if !more {
			return out
		}
		line := rows.Table.ID.Name
		for i, c := range rows.Table.Columns {
			line += fmt.Sprintf(" %s=%d", c.Name, after[i].Num)
		}
		out = append(out, line)
	}
}

// TestLive_AlterInTwoPhases: with binlog_alter_two_phase a server logs an ALTER when it
// starts and when it ends, also one that fails. The row metadata tell no names here.
func TestLive_AlterInTwoPhases(t *testing.T) {
	for _, v := range []mysqltest.Version{mysqltest.MariaDB1011, mysqltest.MariaDB118} {
		t.Run(string(v), func(t *testing.T) { alterInTwoPhases(t, onShared(t, v)) })
	}
}

// TestLive_ClientCharset: DDL from a client in latin1, on a server that logs the
// collations of character sets with it.
func TestLive_ClientCharset(t *testing.T) {
	l := onShared(t, mysqltest.MariaDB118)
	s := l.tail(t)
	l.session(t, "SET NAMES latin1", "CREATE TABLE n (id INT, gr\xf6\xdfe ENUM('\xe9') CHARACTER SET utf8mb4)")
	_ = s.named(t)
	if c := s.cfg.Tables.Table(schema.ID{Database: l.name, Name: "n"}).Columns[1]; c.Name != "größe" || c.Members[0] != "é" {
		t.Errorf("column %q, labels %q", c.Name, c.Members)
	}
}

func alterInTwoPhases(t *testing.T, l *live) {
	t.Helper()
	l.session(t, "CREATE TABLE swapped (id INT PRIMARY KEY, x INT, y INT)", "CREATE TABLE refused (id INT PRIMARY KEY, x INT, y INT, dup INT)",
		"CREATE TABLE twice (id INT PRIMARY KEY)", "INSERT INTO refused VALUES (1, 0, 0, 7), (2, 0, 0, 7)")
	s := l.tail(t)
	l.session(t, "SET SESSION binlog_alter_two_phase=ON",
		"ALTER TABLE swapped RENAME COLUMN x TO y, RENAME COLUMN y TO x", "INSERT INTO swapped (id, x, y) VALUES (1, 10, 20)",
		"BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1062 BEGIN END; ALTER TABLE refused MODIFY y INT AFTER id, ADD UNIQUE (dup), ALGORITHM=COPY; END",
		"INSERT INTO refused (id, x, y, dup) VALUES (3, 10, 20, 9)",
		"ALTER TABLE twice ADD COLUMN v INT", "INSERT INTO twice VALUES (1, 1)", "ALTER TABLE twice ADD COLUMN w INT", "INSERT INTO twice VALUES (2, 2, 3)")
	same(t, "rows", s.named(t), "swapped id=1 y=20 x=10", "refused id=3 x=10 y=20 dup=9", "twice id=1 v=1", "twice id=2 v=2 w=3")
	if text := strings.Join(l.phases(t), " "); !strings.Contains(text, "ROLLBACK ALTER") {
		t.Errorf("the server logged no ALTER that failed: %s", text)
	}
}

// phases are the groups of ALTERs in two phases in the server's present file.
func (l *live) phases(t testing.TB) (out []string) {
	t.Helper()
	for _, e := range l.rows(t, fmt.Sprintf("SHOW BINLOG EVENTS IN '%s'", l.position(t).File)) {
		if strings.Contains(e["Info"], " ALTER") && e["Event_type"] == "Gtid" {
			out = append(out, e["Info"])
		}
	}
	return out
}

// TestLive_Temporary: what a session does to its temporary table leaves the captured one
// of that name alone, also where reading begins after CREATE TEMPORARY TABLE.
func TestLive_Temporary(t *testing.T) {
	for _, v := range lanes {
		t.Run(string(v), func(t *testing.T) {
			l := onShared(t, v)
			format, rename := "STATEMENT", "ALTER TABLE b RENAME TO c" // MySQL has no other way
			if v == mysqltest.MariaDB1011 {
				format, rename = "MIXED", "RENAME TABLE b TO c"
			}
			l.session(t, "CREATE TABLE a (id INT PRIMARY KEY, v INT, w INT)", "CREATE TABLE b LIKE a")
			s := l.tail(t)
			conn, err := l.db.Conn(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			run := func(statements ...string) {
				t.Helper()
				for _, q := range statements {
					if _, err := conn.ExecContext(t.Context(), q); err != nil {
						t.Fatalf("%s: %v", q, err)
					}
				}
			}
			run("USE "+l.name, "SET SESSION binlog_format="+format, "CREATE TEMPORARY TABLE a (id INT PRIMARY KEY, v INT, w INT)",
				"CREATE TEMPORARY TABLE b (id INT PRIMARY KEY, v INT, w INT)", "INSERT INTO a VALUES (1, 1, 1)", "ALTER TABLE a MODIFY v INT AFTER w",
				"CREATE INDEX i ON a (v)", "TRUNCATE TABLE a", rename)
			l.session(t, "INSERT INTO a VALUES (2, 200, 3)", "INSERT INTO b VALUES (2, 200, 3)")
			same(t, "rows", s.named(t), "a id=2 v=200 w=3", "b id=2 v=200 w=3")

			s = l.tail(t)
			run("ALTER TABLE a MODIFY v INT AFTER id", "DROP TABLE a", "DROP TABLE c", "SET SESSION binlog_format=ROW")
			_ = s.named(t)
			if tb := s.cfg.Tables.Table(schema.ID{Database: l.name, Name: "a"}); tb != nil {
				t.Errorf("table a is taken for certain after a statement that may be about it: %v", tb.Columns)
			}
			s = l.tail(t)
			run("ALTER TABLE a DROP w", "INSERT INTO a VALUES (3, 300)")
			same(t, "rows after the end of the temporary table", s.named(t), "a id=3 v=300")
		})
	}
}

// The thread-specific flag does not make a table unknown if it has another reason than a temporary
// table.
func TestLive_ThreadSpecificBaseTables(t *testing.T) {
	for _, v := range lanes {
		t.Run(string(v), func(t *testing.T) {
			l := onShared(t, v)
			l.session(t, "CREATE TABLE a (id INT PRIMARY KEY, price INT)", "CREATE TABLE b (id INT PRIMARY KEY, stock INT)",
				"CREATE PROCEDURE reload() BEGIN DROP TABLE b; CREATE TABLE b LIKE a; ALTER TABLE b ADD n INT; TRUNCATE b; END")
			s := l.tail(t)
			if v == mysqltest.MariaDB1011 {
				l.session(t, "CREATE OR REPLACE TABLE b LIKE a", "INSERT INTO b VALUES (1, 2)")
				same(t, "replaced", s.named(t), "b id=1 price=2")
			}
			l.session(t, "CALL reload()", "INSERT INTO b VALUES (1, 2, 3)")
			same(t, "procedure", s.named(t), "b id=1 price=2 n=3")
			l.session(t, "CREATE PROCEDURE reindex() BEGIN CREATE TEMPORARY TABLE x (n INT); CREATE INDEX i ON a (price); ALTER TABLE a DISABLE KEYS; END",
				"CALL reindex()", "INSERT INTO a VALUES (2, 2)")
			same(t, "index", s.named(t), "a id=2 price=2")
			l.session(t, "ALTER TABLE a ADD c BIGINT DEFAULT (CONNECTION_ID())", "INSERT INTO a VALUES (1, 2, 3)")
			same(t, "CONNECTION_ID", s.named(t), "a id=1 price=2 c=3")
		})
	}
}

// MariaDB logs the text of a statement that adds a history partition and changes no row.
func TestLive_AutomaticPartition(t *testing.T) {
	l := onShared(t, mysqltest.MariaDB1011)
	l.session(t, "CREATE TABLE a (id INT) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME INTERVAL 1 HOUR AUTO", "INSERT INTO a VALUES (0)",
		"CREATE TABLE b (id INT)", "CREATE TABLE c (id INT) ENGINE=Aria", "INSERT INTO c VALUES (0)")
	const later = "SET timestamp = @@timestamp + 3601"
	s := l.tail(t, func(c *Config) {
		c.Named = func(context.Context, schema.ID) (TableLookup, error) { return TableLookup{There: true}, nil }
	})
	l.session(t, later, "UPDATE .a SET id = 5 WHERE id = 99", later, "DELETE FROM a WHERE id = 99", "INSERT INTO b VALUES (1)")
	same(t, "rows", s.named(t), "b id=1")

	// Without a lookup, a trigger may have changed c.
	s = l.tail(t)
	l.session(t, "SET timestamp = @@timestamp + 4 * 3601", "DELETE FROM a WHERE id = 99")
	if _, err := s.read(t, l.position(t)); !errors.Is(err, ErrStatementUnsure) {
		t.Errorf("got %v, want ErrStatementUnsure", err)
	}
	s = l.tail(t, func(c *Config) {
		c.Capture = func(id schema.ID) bool { return id.Database == l.name && id.Name != "c" }
	})
	l.session(t, "SET timestamp = @@timestamp + 6 * 3601", "DELETE FROM a WHERE id = 99", "INSERT INTO b VALUES (2)")
	same(t, "only transactional tables", s.named(t), "b id=2")

	// Neither of these transactions has an XID event either.
	for _, q := range []string{"UPDATE a, c SET a.id = a.id + 1, c.id = c.id + 1", "BEGIN; UPDATE a SET id = 5 WHERE id = 99; UPDATE c SET id = id + 1; COMMIT"} {
		s = l.tail(t)
		l.session(t, "SET SESSION binlog_format=STATEMENT", q)
		if _, err := s.read(t, l.position(t)); !errors.Is(err, ErrStatementDML) {
			t.Errorf("%s: got %v, want ErrStatementDML", q, err)
		}
	}

	// The GTID event of this transaction does not reveal the trigger's change.
	l.session(t, "CREATE TABLE d (id INT) ENGINE=MyISAM", "CREATE TRIGGER tr BEFORE UPDATE ON b FOR EACH ROW INSERT INTO d VALUES (1)")
	s = l.tail(t)
	l.session(t, "SET SESSION binlog_format=STATEMENT, binlog_direct_non_transactional_updates=ON", "UPDATE b SET id = id")
	if _, err := s.read(t, l.position(t)); !errors.Is(err, ErrStatementDML) {
		t.Errorf("trigger: got %v, want ErrStatementDML", err)
	}
}

// MariaDB marks all columns on the optional side of an outer join as nullable. A NULL still
// reveals DDL that is not in the binlog.
func TestLive_OuterJoin(t *testing.T) {
	l := onShared(t, mysqltest.MariaDB1011)
	l.session(t, "CREATE TABLE a (id INT PRIMARY KEY)", "CREATE TABLE b (id INT NOT NULL, v INT NOT NULL)", "INSERT INTO a VALUES (1), (2)", "INSERT INTO b VALUES (1, 1)")
	s := l.tail(t)
	l.session(t, "UPDATE a LEFT JOIN b USING (id) SET b.v = 2")
	same(t, "rows", s.named(t), "b id=1 v=2")

	l.session(t, "SET sql_log_bin = 0", "ALTER TABLE b MODIFY id INT, MODIFY v INT", "SET sql_log_bin = 1", "INSERT INTO b VALUES (2, NULL)")
	for {
		item, err := s.item(t)
		if err != nil {
			t.Fatal(err)
		}
		if rows, ok := item.(*event.Rows); ok {
			_, err := rows.Next(nil, make([]event.Value, 2))
			if _, ok := errors.AsType[*SchemaError](err); !ok || !errors.Is(err, schema.ErrMismatch) {
				t.Errorf("got %v, want a SchemaError with ErrMismatch", err)
			}
			return
		}
	}
}

// TestLive_StatementThrough: changes of a captured table through a view, a trigger and a
// function, and with its name on two lines, are noticed; those of another database are
// passed over where the server names it.
func TestLive_StatementThrough(t *testing.T) {
	for _, v := range lanes {
		t.Run(string(v), func(t *testing.T) {
			l := onShared(t, v)
			other := l.Database(t)
			l.session(t, "CREATE TABLE a (id INT PRIMARY KEY, v INT)", "CREATE TABLE skip LIKE a", "CREATE VIEW va AS SELECT * FROM a",
				"CREATE TABLE "+other+".fires LIKE a", "CREATE TABLE "+other+".quiet LIKE a", "CREATE FUNCTION "+other+".one() RETURNS INT DETERMINISTIC RETURN 1",
				"CREATE TRIGGER "+other+".tr AFTER INSERT ON "+other+".fires FOR EACH ROW INSERT INTO "+l.name+".a VALUES (NEW.id + 100, 1)")
			f := func(statement string, want error) {
				t.Helper()
				s := l.tail(t)
				l.session(t, "SET SESSION binlog_format=STATEMENT", statement)
				if _, err := s.read(t, l.position(t)); !errors.Is(err, want) || (want == nil && err != nil) {
					t.Errorf("%s: %v, want %v", statement, err, want)
				}
			}
			f("INSERT INTO a VALUES (1, 1)", ErrStatementDML)
			f("INSERT INTO "+l.name+"\n.\ta VALUES (2, 1)", ErrStatementDML)
			f("INSERT INTO va VALUES (3, 1)", ErrStatementUnsure)
			f("INSERT INTO "+other+".fires VALUES (4, 1)", ErrStatementUnsure)
			passes := error(nil)
			if v == mysqltest.MariaDB1011 {
				passes = ErrStatementUnsure // nobody is asked here
			}
			f("INSERT INTO "+other+".quiet VALUES (5, "+other+".one())", passes)
			f("CREATE TABLE "+other+".made AS SELECT * FROM a", nil)
		})
	}
}

// MariaDB logs the table map of a failed statement with the next change of a non-transactional table.
func TestLive_StaleTableMap(t *testing.T) {
	l := onShared(t, mysqltest.MariaDB1011)
	l.session(t, "CREATE TABLE a (id INT PRIMARY KEY)", "CREATE TABLE b (id INT, v INT) ENGINE=MyISAM", "INSERT INTO a VALUES (1), (2)", "INSERT INTO b VALUES (9, 9)")
	s := l.tail(t)
	conn, err := l.db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	const failing = "UPDATE a LEFT JOIN b USING (id) SET a.id = 5, b.v = 1"
	for _, q := range []string{"USE " + l.name, failing, "ALTER TABLE b ADD n INT", "INSERT INTO b VALUES (1, 2, 3)"} {
		if _, err := conn.ExecContext(t.Context(), q); (err != nil) != (q == failing) {
			t.Fatalf("%s: %v", q, err)
		}
	}
	same(t, "rows", s.named(t), "b id=1 v=2 n=3")
}
