package schema

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/fuzztest"
)

// runAll runs statements that are separated by "|". It returns the columns of table t, followed by
// the unusual outcomes.
func runAll(script string) string {
	tracker := New()
	s := NewSession(tracker, "d")
	var columns, events []string
	for statement := range strings.SplitSeq("CREATE TABLE t (id INT, a INT)|"+script, "|") {
		for out, err := range s.RunAll(statement) {
			switch {
			case err != nil:
				events = append(events, "error")
			case out.Hidden != "":
				events = append(events, "hidden")
			case strings.Contains(out.Assumption, "not to run"):
				events = append(events, "skipped")
			case out.Assumption != "":
				events = append(events, "assumed")
			case len(out.Written) > 0:
				events = append(events, "written")
			}
		}
	}
	if t := tracker.Table(ID{"d", "t"}); t != nil {
		for _, c := range t.Columns {
			columns = append(columns, c.Name)
		}
	}
	return strings.Join(append([]string{strings.Join(columns, ",")}, events...), " ")
}

const (
	executeText = "|PREPARE p FROM @s|EXECUTE p"
	addIfAbsent = `CREATE PROCEDURE add_column(IN tb VARCHAR(64), col VARCHAR(64)) COMMENT 'x' MODIFIES SQL DATA main: BEGIN
		DECLARE n INT DEFAULT 0; DECLARE kind TEXT DEFAULT ' INT';
		SELECT COUNT(*) INTO n FROM information_schema.COLUMNS WHERE TABLE_NAME = tb AND COLUMN_NAME = col;
		IF n = 0 THEN SET @s = CONCAT('ALTER TABLE ', DATABASE(), '.', tb, ' ADD ', col, kind); PREPARE p FROM @s; EXECUTE p; DEALLOCATE PREPARE p; END IF;
	END main|`
	continueAfterError = "BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1060 BEGIN END; ALTER TABLE t ADD a INT; ALTER TABLE t ADD b INT; END"
	caseText           = "SET @s = CASE WHEN @n THEN 'DO 0' WHEN @m THEN 'ALTER TABLE t DROP a' ELSE 'DO 1' END" + executeText
)

func TestSession_RunAll(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{"EXECUTE IMMEDIATE 'ALTER TABLE t ADD b INT COMMENT ''x'''", "id,a,b"},
		{"PREPARE p FROM 'ALTER TABLE t ' 'ADD a INT'|EXECUTE p", "id,a error"},
		{"PREPARE p FROM 'DELETE FROM t WHERE id = ?'|EXECUTE p USING @id", "id,a written"},
		{"SET @s := IF(@n > 0, 'ALTER TABLE t DROP a', 'SELECT ''no''')" + executeText, "id assumed"},
		{"SET @s = IF(@n, 'ALTER TABLE t DROP b', 'DO 0')" + executeText, "id,a skipped"},
		{"SET @s = IF(@n, 'ALTER TABLE t ADD b INTT', 'DO 0')" + executeText, "id,a assumed error"},
		{"SET @s = IF(@n, 'ALTER TABLE t ADD a INT', 'ALTER TABLE t CHANGE a b INT')" + executeText, "id,b assumed"},
		{"SET @s = IF(@n, 'ALTER TABLE t ADD b INT', 'ALTER TABLE t ADD c INT')" + executeText, "id,a hidden"},
		{"SET @s = IF(@n, 'ALTER TABLE t DROP b', 'ALTER TABLE t DROP c')" + executeText, "id,a error"},
		{"SET @s = IF(@n, @unknown, 'DO 0')" + executeText, "id,a hidden"},
		{caseText, "id assumed"},
		{`SET @c = "b"|SET @n = 1, @s = (SELECT IF((SELECT 1) > 0, "DO 0", CONCAT("ALTER TABLE t ADD ", @c, 7, " INT")))` + executeText, "id,a,b7 assumed"},
		{"SELECT IF(COUNT(*), 'ALTER TABLE t DROP a', 'DO 0') INTO @s FROM x" + executeText, "id assumed"},
		{"SET @s = 'DO 0'|SELECT 'ALTER TABLE t DROP a' FROM x WHERE y INTO @s" + executeText, "id assumed"},

		// A value that a later statement replaces is unknown.
		{"SET @s = 'DO 0'|SELECT CONCAT('DROP TABLE ', name) INTO @s FROM x" + executeText, "id,a hidden"},
		{"SET @s = 'DO 0'|SELECT @s := name FROM x" + executeText, "id,a hidden"},
		{"SET @s = 'DO 0'|SET @n = (@s := f())" + executeText, "id,a hidden"},
		{"SET @s = 'DO 0'|CREATE PROCEDURE q() SET @s = f()|CALL q()" + executeText, "id,a hidden"},
		{"SET @s = 'DO 0'|CREATE PROCEDURE q(OUT s TEXT) TRUNCATE TABLE t|CALL q(@s)" + executeText, "id,a hidden"},
		{"SET @s = 'x'" + strings.Repeat("|SET @s = CONCAT(@s, @s)", 40) + executeText, "id,a hidden"},
		{"SET @s = 'ALTER TABLE t DROP a'|SET @s = 'DO 0', @q = @s|EXECUTE IMMEDIATE @q", "id,a hidden"},
		{"PREPARE p FROM 'DROP TABLE IF EXISTS t'|CREATE DATABASE e|USE e|EXECUTE p", "id,a hidden"},
		{"BEGIN NOT ATOMIC DECLARE s TEXT DEFAULT 'DROP TABLE t'; BEGIN DECLARE s TEXT DEFAULT 'DO 0'; END; EXECUTE IMMEDIATE s; END", "id,a hidden"},
		{"BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR 1054 SET @s = 'DROP TABLE t'; SET @s = 'DO 0'; SELECT b FROM t; EXECUTE IMMEDIATE @s; END", "id,a hidden"},
		{"SET STATEMENT sql_log_bin = 0 FOR EXECUTE IMMEDIATE 'ALTER TABLE t DROP a'", "id,a hidden"},

		{addIfAbsent + "CALL add_column('t', 'b')|CALL add_column('t', 'a')|CALL add_column('t', 'c')", "id,a,b,c assumed skipped assumed"},
		{addIfAbsent + "CALL add_column('t', @unknown)", "id,a assumed hidden"},
		{"CREATE PROCEDURE p() ALTER TABLE t DROP a|CREATE DATABASE e|USE e|CALL d.p|DROP TABLE t", "id error"},
		{"CREATE PROCEDURE p() BEGIN CALL p(); TRUNCATE t; END|CALL p()", "id,a hidden"},
		{"CREATE PROCEDURE p() BEGIN WHILE @n DO ALTER TABLE t DROP a; END WHILE; END|CALL p()", "id,a hidden"},

		{"IF @n THEN ALTER TABLE t ADD a INT; ALTER TABLE t DROP id; END IF", "id,a skipped"},
		{"IF @n THEN ALTER TABLE t ADD b INT; UPDATE t SET b = a; ALTER TABLE t DROP a; END IF", "id,b assumed written"},
		{"IF @n THEN DO 0; ELSEIF @m THEN DROP TABLE u; ELSE IF @k THEN ALTER TABLE t DROP a; END IF; END IF", "id assumed assumed"},
		{"IF @n THEN SET @s = 'ALTER TABLE t DROP a'; ELSE SET @s = 'DO 0'; END IF" + executeText, "id assumed"},
		{"IF @n THEN SET @s = 'DO 0'; END IF" + executeText, "id,a hidden"},
		{"IF @n THEN ALTER TABLE t ADD b INT; ELSE DELETE FROM t; END IF", "id,a,b assumed written"},
		{"IF @n THEN ALTER TABLE t ADD b INT; SET @s = 'DO 0'; ELSE SET @s = 'ALTER TABLE t DROP a'; END IF" + executeText, "id,b assumed assumed"},
		{"IF @n THEN SET sql_log_bin = 0; ELSE SET sql_log_bin = 1; END IF", "id,a hidden"},
		{"IF @n THEN SET @on = 0; ELSE SET @on = 1; END IF|SET sql_log_bin = @on", "id,a error"},
		{"IF @n THEN SET sql_log_bin = OFF; ALTER TABLE t ADD b INT; SET sql_log_bin = ON; END IF", "id,a,b assumed"},
		{continueAfterError, "id,a,b skipped"},
		{strings.Replace(continueAfterError, "BEGIN END", "SET @failed = TRUE", 1), "id,a,b skipped"},
		{strings.Replace(continueAfterError, "CONTINUE", "EXIT", 1), "id,a skipped"},
		{"BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1060 ALTER TABLE t DROP a; DO 0; END", "id,a hidden"},
		{strings.Repeat("IF @n THEN ", 30) + "DO 0;" + strings.Repeat("END IF;", 30), "id,a hidden"},
	} {
		if got := runAll(c.script); got != c.want {
			t.Errorf("%s\ngot  %s\nwant %s", c.script, got, c.want)
		}
	}
}

// The server may accept these statements, so the check must not assume that they are skipped.
func TestSession_RunAll_UnresolvedName(t *testing.T) {
	for _, statement := range []string{"ALTER TABLE t DROP a", "DELETE FROM t", "ALTER TABLE d.T DROP a"} {
		tracker := New()
		if _, err := NewSession(tracker, "d").Run("CREATE TABLE t (id INT, a INT)"); err != nil {
			t.Fatal(err)
		}
		failed := false
		for _, err := range NewSession(tracker, "").RunAll("EXECUTE IMMEDIATE IF(@n, '" + statement + "', 'DO 0')") {
			failed = failed || err != nil
		}
		if !failed {
			t.Errorf("%s: got no error", statement)
		}
	}
}

func FuzzSession_RunAll(f *testing.F) {
	fuzztest.Run(f, func(_ *testing.T, script string) { runAll(script) }, addIfAbsent+"CALL add_column('t', 'b')", continueAfterError, caseText)
}
