package binlog

import (
	"errors"
	"slices"
	"testing"

	"cdcd/schema"
)

// says answers as a server does that has the tables d.skip, d.old and other.t, the view
// d.v, and a trigger on d.fires.
func says(id schema.ID) TableLookup {
	switch id.Name {
	case "skip", "old":
		return TableLookup{There: true}
	case "t":
		return TableLookup{There: true}
	case "v":
		return TableLookup{There: true, Doubt: "it is a view"}
	case "fires":
		return TableLookup{There: true, Doubt: "it has triggers"}
	}
	return TableLookup{}
}

// changedDatabases is MySQL's status variable that names them.
func changedDatabases(names ...string) []byte {
	b := []byte{12, byte(len(names))}
	for _, n := range names {
		b = append(append(b, n...), 0)
	}
	return b
}

// TestReader_StatementDML: a change that came as a statement stops the reader when it
// may have changed a captured table, and only then.
func TestReader_StatementDML(t *testing.T) {
	f := func(statement string, want error, vars ...byte) {
		t.Helper()
		p := of(mysqlHistory().gtid(1).begin().query(statement, vars...).xid())
		p.named = says
		got, err := p.run(t)
		if !errors.Is(err, want) || (want == nil && err != nil) {
			t.Errorf("%q: %v, want %v", statement, err, want)
		}
		discreet(t, statement, err)
		if want == nil {
			same(t, statement, got, "begin @1 U:1", "commit @5 U:1")
		}
	}
	ansi := append([]byte{1}, le(8, 4)...)
	for _, s := range []string{
		"INSERT INTO t VALUES (1,'" + secret + "')", "insert into `t` values (1)", "/* x */ UPDATE d.t SET id=2", "UPDATE `d` . `u` SET id=2",
		"DELETE FROM skip USING skip, d.t", "DELETE t FROM skip JOIN t USING (id)", "REPLACE t VALUES (1)", "WITH x AS (SELECT 1) DELETE FROM t",
		"LOAD DATA LOCAL INFILE 'x' INTO TABLE t", "INSERT INTO d\n.t VALUES (1)", "INSERT INTO d.\tt VALUES (1)", "INSERT INTO d /* x */ . /* y */ t VALUES (1)",
		"/*!50000 INSERT INTO t VALUES (1) */", "/*!50000 DELETE FROM */ t", "UPDATE skip, t SET t.id=1", "UPDATE skip JOIN (t) ON skip.id=t.id SET t.id=1", "ANALYZE UPDATE t SET id=2",
		"SET STATEMENT max_statement_time=1 FOR INSERT INTO t VALUES (1)", "DELETE FROM `d`.`t`",
	} {
		f(s, ErrStatementDML)
	}
	f(`INSERT INTO "t" VALUES (1)`, ErrStatementDML, ansi...)
	for _, s := range []string{
		"INSERT INTO skip VALUES (1)", "INSERT INTO other.t VALUES (1)", "INSERT INTO `other` . `t` VALUES (1)", "UPDATE skip AS t SET a=1",
		"INSERT INTO skip SELECT * FROM t", "REPLACE INTO skip SELECT COUNT(*), CRC32(CONCAT_WS('#', id)) FROM t WHERE id > 1", "/*!50000 INSERT INTO skip VALUES (1) */",
		"DELETE FROM skip WHERE id IN (SELECT id FROM t)", "UPDATE mysql.user SET a=1", "INSERT INTO skip VALUES (1, 'f('), (NULL, now())",
	} {
		f(s, nil)
	}
	for _, s := range []string{
		"INSERT INTO v VALUES (1)", "INSERT INTO fires VALUES (1)", "INSERT INTO nowhere VALUES (1)", "INSERT INTO skip VALUES (f(1))", "INSERT INTO skip VALUES (other.f(1))",
		"INSERT INTO skip VALUES (`f`(1))", "SELECT f(7)", "SELECT `d`.`f`(7)", "DO f(1)", "UPDATE skip SET a=f(1)", "DELETE FROM skip WHERE f(1)", "UPDATE 'x' SET a=1",
	} {
		f(s, ErrStatementUnsure)
		f(s, nil, changedDatabases("other")...)
		f(s, nil, changedDatabases("mysql", "other")...)
		f(s, ErrStatementUnsure, changedDatabases("other", "d")...)
		f(s, ErrStatementUnsure, 12, 254)
	}
	stops(t, "compressed", mysqlHistory().gtid(1).begin().queryCompressed("INSERT INTO t VALUES (1)"), ErrStatementDML, "table d.t")
	stops(t, "nobody to ask", mysqlHistory().gtid(1).begin().query("INSERT INTO skip VALUES (1)"), ErrStatementUnsure, "d.skip")
}

func TestReader_StatementLoad(t *testing.T) {
	load := func(statement string) *replay {
		file := join(le(4, 1), le(4, 0), []byte{1}, le(2, 0), le(2, 3), le(4, 1), le(4, 0), le(4, 0), []byte{0}, []byte{7, 0, 0}, []byte("d\x00"))
		p := of(mysqlHistory().gtid(1).begin().add(typeBeginLoadQuery, 0, []byte(secret)).add(typeExecuteLoadQuery, 0, append(file, statement...)).xid())
		p.named = says
		return p
	}
	if _, err := load("LOAD DATA INFILE 'x' INTO TABLE `t` FIELDS TERMINATED BY ',' (id, s)").run(t); !errors.Is(err, ErrStatementDML) {
		t.Error(err)
	}
	yields(t, "load of another", load("LOAD DATA INFILE 'x' INTO TABLE `skip` (id, s)"), "begin @1 U:1", "commit @6 U:1")
}

// TestReader_StatementNames: a name with a quote in it, one from a client in latin1, and
// one at the end of the text.
func TestReader_StatementNames(t *testing.T) {
	f := func(table string, h *history, want string) {
		t.Helper()
		p := of(h)
		p.tables = testTables(t)
		apply(t, p.tables, "CREATE TABLE "+table+" (id INT)")
		got, err := p.run(t)
		if (want == "" && !errors.Is(err, ErrStatementDML)) || (want != "" && (err != nil || got[0] != want)) {
			t.Errorf("%s: %q, %v", table, got, err)
		}
	}
	latin1 := slices.Concat([]byte{4}, le(2, 8), le(2, 8), le(2, 8))
	f("`q``t`", mysqlHistory().gtid(1).begin().query("INSERT INTO `q``t` VALUES (1)"), "")
	f("größe", mysqlHistory().gtid(1).begin().query("INSERT INTO gr\xf6\xdfe VALUES (1)", latin1...), "")
	f("`e`", mysqlHistory().gtid(1).begin().query("DELETE FROM `d`.`e`"), "")
	f("`e`", mysqlHistory().gtid(1).query("TRUNCATE `d`.`e`"), "ddl @2 5:d.e")
}

// TestReader_StatementFilled: CREATE TABLE ... SELECT has no rows in the binlog. Only
// those of a captured table matter.
func TestReader_StatementFilled(t *testing.T) {
	stops(t, "captured", mysqlHistory().gtid(1).query("CREATE TABLE n SELECT * FROM skip"), schema.ErrRows, gtidText(1))
	stops(t, "with a function", mysqlHistory().gtid(1).query("CREATE TABLE skip SELECT f(1)"), ErrStatementUnsure, gtidText(1))
	p := of(mysqlHistory().gtid(1).query("CREATE TABLE skip AS SELECT * FROM t").gtid(2).begin().insert("t", 1).xid())
	yields(t, "another", p, "ddl @2 7:d.skip", "commit @3 U:1", "begin @3 U:2", "c d.t @6 1", "commit @8 U:1-2")
}
