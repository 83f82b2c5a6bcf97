package schema

import "testing"

func parseColumns(t *testing.T, columns string) *Table {
	t.Helper()
	table, err := New().Define(ID{Database: "d", Name: "t"}, "CREATE TABLE t ("+columns+") CHARSET utf8mb4")
	if err != nil {
		t.Fatal(err)
	}
	return table
}

func TestTable_ReadsAs(t *testing.T) {
	f := func(want bool, a, b string) {
		t.Helper()
		if got := parseColumns(t, a).ReadsAs(parseColumns(t, b)); got != want {
			t.Errorf("%s and %s: %v", a, b, got)
		}
	}
	f(true, "id INT PRIMARY KEY, b BOOL DEFAULT TRUE", "`id` int(11) NOT NULL, `b` tinyint(1) DEFAULT '1', PRIMARY KEY (`id`)")
	f(true, "d DECIMAL, r REAL, t TIMESTAMP", "d decimal(10,0), r double, t timestamp NULL")
	f(true, "a INT(5), b YEAR, c FLOAT(20), d FLOAT(30), e TEXT(30)", "a int, b year(4), c float, d double, e tinytext")
	f(true, "a DATETIME, b TIMESTAMP(0), c TIME, d BIT, e CHAR, f BINARY", "a datetime(0), b timestamp, c time(0), d bit(1), e char(1), f binary(1)")
	f(true, "a ENUM('x ')", "a enum('x')")
	f(false, "a DATETIME", "a DATETIME(6)")
	f(false, "a TIMESTAMP", "a TIMESTAMP(3)")
	f(false, "a TIME(6)", "a TIME")
	f(false, "a DECIMAL", "a DECIMAL(10,2)")
	f(false, "a DECIMAL(12)", "a DECIMAL")
	f(false, "a BIT", "a BIT(8)")
	f(false, "a CHAR", "a CHAR(8)")
	f(false, "a FLOAT(7,3)", "a FLOAT")
	f(false, "a INT, b INT", "b INT, a INT")
	f(false, "a INT", "a INT UNSIGNED")
	f(false, "a INT", "a BIGINT")
	f(false, "a DATETIME(3)", "a DATETIME(6)")
	f(false, "a ENUM('x','y')", "a ENUM('y','x')")
	f(false, "a INT PRIMARY KEY, b INT", "a INT, b INT PRIMARY KEY")
	f(false, "a INT", "a INT, b INT")
	f(false, "a ENUM('caf')", "a ENUM('café')")
	f(false, "a MEDIUMTEXT", "a VARCHAR(70000)")
}

// Package internal/verify/rows checks the silent changes of real servers. These look similar, but need DDL.
func TestTable_Difference(t *testing.T) {
	f := func(server, tracked, want string) {
		t.Helper()
		if got := parseColumns(t, server).Difference(parseColumns(t, tracked)); got != want {
			t.Errorf("%s and %s: got %q, want %q", server, tracked, got, want)
		}
	}
	f("a INT, c INT", "a INT, b INT", "the name of column 2 is c on the server but b in the connector")
	f("a INT, b INT", "a INT", "column b exists only on the server")
	f("a INT", "a INT, b INT", "column b exists only in the connector")
	f("a INT PRIMARY KEY", "a INT", "the key is [a] on the server but [] in the connector")
	f("a INT UNSIGNED", "a INT", "column a is INT UNSIGNED on the server but INT in the connector")
	f("a TEXT", "a VARCHAR(16000)", "column a is TEXT on the server but VARCHAR(16000) in the connector")
	f("a BLOB", "a VARBINARY(60000)", "column a is BLOB on the server but VARBINARY(60000) in the connector")
	f("a FLOAT", "a DOUBLE", "column a is FLOAT on the server but DOUBLE in the connector")
	f("a SET('x')", "a SET('x','y')", "the label count of column a is 1 on the server but 2 in the connector")
	for _, charset := range []string{"utf8mb4", "utf8mb3", "latin1", "sjis", "binary"} {
		for server, tracked := range map[string]string{"?": "x", "": "x", "è": "é", "中国": "日本", "nee": "née", "now?": "née", "m?e": "née", "é": "🙂"} {
			f("a ENUM('a','"+server+"') CHARSET "+charset, "a ENUM('a','"+tracked+"') CHARSET "+charset, "label 2 of column a differs")
		}
	}
}

// The server prints an index on a prefix after the other unique indexes.
func TestDifference_ReorderedUniqueKeys(t *testing.T) {
	define := func(keys string) *Table {
		tb, err := New().Define(ID{Database: "d", Name: "t"}, "CREATE TABLE t (a CHAR(9) NOT NULL, b INT NOT NULL, "+keys+")")
		if err != nil {
			t.Fatal(err)
		}
		return tb
	}
	tracked := define("UNIQUE (a(3)), UNIQUE (b)")
	for keys, same := range map[string]bool{"UNIQUE (b), UNIQUE (a(3))": true, "UNIQUE (b), KEY (a)": false, "PRIMARY KEY (b), UNIQUE (a)": false} {
		server := define(keys)
		if got := server.Difference(tracked); (got == "") != same || server.ReadsAs(tracked) {
			t.Errorf("%s: got the difference %q, and ReadsAs %t", keys, got, server.ReadsAs(tracked))
		}
	}
}
