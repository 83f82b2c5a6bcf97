package schema

import (
	"strings"
	"testing"
)

// runScript runs statements that are separated by "|", and returns the result of the last.
func runScript(t *testing.T, script string, opts ...Option) (tracker *Tracker, out Outcome, err error) {
	t.Helper()
	tracker = New(opts...)
	s := NewSession(tracker, "d")
	for statement := range strings.SplitSeq("CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, a VARCHAR(9), b BOOL)|"+script, "|") {
		if err != nil {
			t.Errorf("%s: %v", script, err)
		}
		out, err = s.Run(statement)
	}
	return tracker, out, err
}

func TestSession_RejectsWhatTheServerRejects(t *testing.T) {
	for script := range strings.Lines(`ALTR TABLE t DROP a
ALTER TABEL t DROP a
ALTER TABEL user DROP a
ALTER TABLE u DROP a
ALTER TABLE t DROP c
ALTER TABLE t ADD a INT
ALTER TABLE t ADD c INTT DEFAULT 'secret'
ALTER TABLE t ADD c INT NOT NUL
ALTER TABLE t ADD c INT,
ALTER TABLE t ADD PRIMARY KEY (a)
ALTER TABLE t ADD INDEX (a) DROP b
ALTER TABLE t ADD INDEX (a) MODIFY b INT
ALTER TABLE t ADD INDEX (a) ALTER TABLE t DROP b
ALTER TABLE t DROP id, DROP a, DROP b
ALTER TABLE t ADD FOREIGN KEY (id) REFERENCES u (id)
CREATE INDEX i ON t (a) DROP TABLE t
CREATE INDEX i ON u (a)
CREATE TABLE t (id INT)
CREATE TABLE u (id INT, ID INT)
CREATE TABLE u LIKE v
CREATE TABLE order (id INT)
RENAME TABLE t TO group
ALTER TABLE t RENAME TO group
CREATE TABLE e.u (id INT)
CREATE TABLE u SELECT c FROM t
CREATE TABLE u (id INT)|RENAME TABLE t TO u
CREATE TABLE u (id INT)|ALTER TABLE t RENAME u
RENAME TABLE t TO u, t TO v
DROP TABLE t, u
DROP DATABASE e
TRUNCATE u
USE e
USE d DROP TABLE t
BEGIN ALTER TABLE t DROP a
COMMIT TRUNCATE t
SET @a = 'secret' ALTER TABLE t DROP a
SET sql_log_bin = @unknown
SET sql_mode = sys.list_add(@@sql_mode, 'ANSI_QUOTES')
SET sql_mode = ANSI|SET sql_mode = @unknown
USE 'secret'
GRANT CREATE, DROP ON d.* TO u DROP TABLE t
CREATE VIEW v AS SELECT 1 RENAME TABLE t TO u
CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.a = 1 ALTER TABLE t DROP a
CREATE TRIGGER g BEFORE INSERT ON u FOR EACH ROW SET NEW.a = 1
CREATE PROCEDURE p() BEGIN SELECT 1; END DROP TABLE t
UPDATE t SET a = 'secret' DROP INDEX i ON t
UPDATE t SET c = 'secret'
UPDATE t SET a = 'secret' WERE id = 1
INSERT INTO u VALUES ('secret')
INSERT INTO t (c) VALUES ('secret')
CHANGE a c INT
END`) {
		if _, _, err := runScript(t, script); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%sgot error %v", script, err)
		}
	}
}

func TestSession_ValidStatementsKeepTheTable(t *testing.T) {
	for script := range strings.Lines(`START TRANSACTION|SAVEPOINT s|COMMIT|LOCK TABLES t WRITE|UNLOCK TABLES|ANALYZE TABLE t|SHOW CREATE TABLE t
INSERT INTO t (a) VALUES ('DROP TABLE t;') AS n ON DUPLICATE KEY UPDATE a = n.a
UPDATE t x JOIN t y USING (id) SET x.a = y.a->>'$.a' WHERE x.id <= TRUNCATE(1.5, 0)
WITH c AS (SELECT 1 id) DELETE FROM t WHERE id IN (SELECT id FROM c)
DELETE FROM t RETURNING id|SELECT COUNT(*) INTO @n FROM t|SELECT * FROM t FOR UPDATE
UPDATE t JOIN e.u USING (id) SET a = 1 WHERE a LIKE 'a\_' ESCAPE '\\'|CREATE TABLE u (p INT REFERENCES e.u (id))|GET DIAGNOSTICS @n = NUMBER
SET foreign_key_checks = IF(@old IS NULL, 1, @old), sql_mode = sys.list_drop(@@sql_mode, 'NO_ZERO_DATE')
SET sql_mode = ORACLE|CREATE TABLE u (vector RAW(1), clustering VARCHAR2(9))
CREATE TABLE u (tables INT)|ALTER TABLE u ALTER tables SET DEFAULT 1
SET NAMES utf8mb4|SET @n := (SELECT MAX(id) FROM t)|SET GLOBAL sql_mode = @n
CREATE OR REPLACE DEFINER=u@localhost SQL SECURITY INVOKER VIEW v AS SELECT * FROM t|RENAME TABLE v TO w|DELETE FROM w|DROP VIEW w
CREATE TRIGGER g AFTER UPDATE ON t FOR EACH ROW BEGIN DELETE FROM u; END|DROP TRIGGER g
CREATE PROCEDURE p() BEGIN CREATE TEMPORARY TABLE x (i INT); UPDATE t SET a = 1; CALL p(); END|CALL P()
CREATE PROCEDURE p() BEGIN ALTER TABLE t DROP a; END
CREATE USER u IDENTIFIED BY 'x'|GRANT ALTER, INDEX, CREATE TEMPORARY TABLES ON d.* TO u
CREATE TEMPORARY TABLE t (c INT)|ALTER TABLE t ADD e INT|INSERT INTO t (e) VALUES (1)|TRUNCATE t|DROP TABLE t
CREATE TABLE IF NOT EXISTS t (c INT)|DROP TABLE IF EXISTS u|ALTER TABLE IF EXISTS u DROP a
CREATE TABLE u AS SELECT COUNT(*) n FROM t|ALTER TABLE u ADD c INT|RENAME TABLE u TO v|DROP TABLE v|CREATE TABLE u (c INT)
CREATE DATABASE e|USE e|CREATE TABLE t (id INT, p INT, FOREIGN KEY (p) REFERENCES t (id) ON UPDATE SET NULL)|DROP TABLE t
SET foreign_key_checks = 0|CREATE TABLE u (p INT REFERENCES v (id))
SET @m = @@sql_mode, sql_mode = CONCAT(@@SESSION.sql_mode, ',ANSI')|CREATE TABLE "u" ("c" INT)|SET sql_mode = @m|ALTER TABLE u COMMENT "x"
/*!90100 DROP TABLE t */|/*M!999999\- enable the sandbox mode */`) {
		tracker, out, err := runScript(t, script, WithRelease(8, 0, 40))
		if table := tracker.Table(ID{"d", "t"}); err != nil || out.Hidden != "" || table == nil || table.Version != 1 {
			t.Errorf("%sgot error %v, outcome %+v, table %v", script, err, out, table)
		}
	}
}

func TestSession_HiddenDDL(t *testing.T) {
	for script := range strings.Lines(`PREPARE s FROM @text|EXECUTE s
EXECUTE IMMEDIATE 'DROP TABLE t'
CALL unknown()
CREATE PROCEDURE p() BEGIN TRUNCATE t; END|CREATE PROCEDURE q() CALL p()|CALL q()
CREATE EVENT e ON SCHEDULE EVERY 1 DAY DO ALTER TABLE t DROP PARTITION p
BEGIN NOT ATOMIC ALTER TABLE t DROP a; END
SOURCE other.sql
\. other.sql`) {
		if _, out, err := runScript(t, script); err != nil || out.Hidden == "" {
			t.Errorf("%sgot error %v, outcome %+v", script, err, out)
		}
	}
}

func TestSession_CreateFromQuery(t *testing.T) {
	for query, plain := range map[string]string{
		"(c BIT NOT NULL, e BIT DEFAULT 1 COMMENT 'x')|RENAME TABLE u TO v|CREATE TABLE u SELECT * FROM v": "(c BIT NOT NULL DEFAULT b'0', e BIT DEFAULT NULL)",
		"AS SELECT * FROM t": "(id INT NOT NULL DEFAULT 0, a VARCHAR(9), b TINYINT(1))",
		"(n BIGINT, x INT, PRIMARY KEY (c)) ENGINE=InnoDB (SELECT a c, id + 1 n FROM t)": "(x INT, c VARCHAR(9) PRIMARY KEY, n BIGINT)",
	} {
		got, _, err := runScript(t, "CREATE TABLE u "+query)
		want, _, _ := runScript(t, "CREATE TABLE u "+plain)
		if id := (ID{"d", "u"}); err != nil || got.Table(id) == nil || got.Table(id).SQL() != want.Table(id).SQL() {
			t.Errorf("%s: got %+v, error %v", query, got.Table(id), err)
		}
	}
}

func TestSession_UnknownDefinitionIsNotGuessed(t *testing.T) {
	for _, script := range []string{
		"CREATE TEMPORARY TABLE t (c INT)|CREATE TABLE u LIKE t", "CREATE TABLE u SELECT 1 + 1|CREATE TABLE IF NOT EXISTS u (c INT)",
	} {
		if tracker, _, err := runScript(t, script); err != nil || tracker.Unread()[ID{"d", "u"}] == "" {
			t.Errorf("%s: got the table %v, error %v", script, tracker.Table(ID{"d", "u"}), err)
		}
	}
}

func FuzzSession(f *testing.F) {
	for _, seed := range []string{
		"CREATE TABLE u (c INT, KEY (a)) AS SELECT a, 1 c FROM t", "SET @a = CONCAT_WS(',', @@sql_mode, (SELECT 'a')), SESSION sql_mode = @a",
		"SET STATEMENT sql_log_bin=0 FOR ALTER TABLE t /*!50100 ADD c INT */, RENAME u", "CREATE PROCEDURE p() BEGIN CALL q; END",
		"RENAME TABLE t TO u, u TO t", "WITH c AS (SELECT 1) UPDATE t, c SET a = 1", "CREATE UNIQUE INDEX i ON t (a)", "DROP TEMPORARY TABLE t",
		"INSERT INTO t (a) SELECT LOWER(x.a), t.* FROM t JOIN t x", "CREATE EVENT e DO BEGIN UPDATE t x SET a = 1; END", "DROP VIEW v, w",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, statement string) {
		if tracker, _, err := runScript(t, strings.ReplaceAll(statement, "|", "")); err != nil && tracker.Version() != 1 {
			t.Errorf("the tracker changed despite the error %v", err)
		}
	})
}

func TestSession_AcceptsKeywordsAsNames(t *testing.T) {
	if _, _, err := runScript(t, "CREATE TABLE `order` (id INT)|RENAME TABLE d.order TO d.group|CREATE TABLE rank (id INT)"); err != nil {
		t.Error(err)
	}
}
