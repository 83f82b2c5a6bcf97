package unlogged

import (
	"strings"
	"testing"

	"cdcd/schema"
)

const harmlessSetup = "CREATE TABLE t (id INT PRIMARY KEY, a INT, n INT NOT NULL, e ENUM('1','2'), ts TIMESTAMP NULL); CREATE TABLE u LIKE t; " +
	"CREATE TABLE g (id INT PRIMARY KEY, s VARCHAR(9), h TEXT AS (HEX(s)) STORED); CREATE TABLE dated (id INT PRIMARY KEY, at DATETIME); " +
	"CREATE TABLE m (id INT PRIMARY KEY, b INT AS (id + 1) STORED) ENGINE=MyISAM; CREATE TABLE k (id TIMESTAMP PRIMARY KEY)"

func TestDetector_Harmless(t *testing.T) {
	for statement := range strings.Lines(`ALTER TABLE t ADD INDEX i (a), ADD KEY (n), ADD FULLTEXT (e), ALGORITHM=COPY
CREATE INDEX i ON t (a) LOCK=NONE; ALTER TABLE t RENAME INDEX i TO j; DROP INDEX j ON t
CREATE UNIQUE INDEX i ON t (a); ALTER TABLE t ADD CONSTRAINT c CHECK (a > 0), ADD FOREIGN KEY (a) REFERENCES u (id)
ALTER TABLE t COMMENT 'x' AUTO_INCREMENT=5 DEFAULT CHARACTER SET = latin1
ALTER TABLE t MODIFY a INT(11) DEFAULT NULL COMMENT 'x' FIRST
ALTER TABLE t ADD x INT, ADD COLUMN y TEXT DEFAULT NULL AFTER id, DROP a
ALTER TABLE t MODIFY e ENUM('1','2','3'), ALTER n SET DEFAULT 1
ALTER TABLE t ADD PARTITION (PARTITION p VALUES LESS THAN (5), PARTITION q VALUES LESS THAN (6))
ALTER TABLE t REORGANIZE PARTITION p, q INTO (PARTITION p VALUES LESS THAN (5), PARTITION z VALUES LESS THAN MAXVALUE)
/*!40000 ALTER TABLE t DISABLE KEYS */; ALTER TABLE t ENGINE=InnoDB; OPTIMIZE TABLE t, dated; ANALYZE TABLE g
ALTER TABLE g ADD INDEX (s); ALTER TABLE g ADD x INT, ALGORITHM=INSTANT; ALTER TABLE dated ADD x INT
RENAME TABLE t TO x, x TO t; CREATE TABLE x LIKE t; CREATE TABLE IF NOT EXISTS t (id INT); ALTER TABLE x MODIFY a BIGINT
ALTER DATABASE d CHARSET latin1`) {
		if got := detectAll(t, schema.FlavorMariaDB, strictMode, harmlessSetup, strings.TrimSpace(statement)); got != "" {
			t.Errorf("%s: got %q", statement, got)
		}
	}
}

func TestDetector_Unverified(t *testing.T) {
	mode := uint64(strictMode)
	f := func(statements, want string, properties ...string) {
		t.Helper()
		if got := detectAll(t, schema.FlavorMariaDB, mode, harmlessSetup, statements, properties...); got != want {
			t.Errorf("%s: got %q, want %q", statements, got, want)
		}
	}
	for _, clause := range []string{
		"MODIFY a BIGINT", "MODIFY n INT", "MODIFY e ENUM('2')", "MODIFY e ENUM('0','1','2')", "MODIFY ts TIMESTAMP(6) NULL", "ALTER a SET DEFAULT 1",
		"CONVERT TO CHARACTER SET latin1", "ENGINE=MyISAM", "COMMENT 'x' KEY_BLOCK_SIZE=8", "ADD INDEX (a) PARTITION BY HASH (id)", "REPAIR PARTITION p",
	} {
		f("ALTER TABLE t "+clause, "t:unverified")
	}
	f("ALTER IGNORE TABLE t ADD x INT", "t:unverified")
	f("REPAIR LOCAL TABLE t, d.u EXTENDED", "t:unverified u:unverified")
	f("ALTER TABLE g ADD x INT; CREATE INDEX i ON g (s) ALGORITHM COPY; OPTIMIZE TABLE g; ALTER TABLE m ADD INDEX (b)", "g:unverified g:unverified g:unverified m:unverified")
	f("CREATE FULLTEXT INDEX i ON g (s)", "g:unverified")
	f("ALTER TABLE g ADD INDEX i ((s + 1)); ALTER TABLE g DROP INDEX i, ADD INDEX i ((s + 2)); DROP INDEX i ON g", "g:unverified g:unverified g:unverified")
	f("ALTER TABLE g ADD UNIQUE (h), ALGORITHM=INPLACE; ALTER TABLE g COMMENT 'x'", "g:unverified")
	f("ALTER TABLE t ADD x INT; ALTER TABLE t DROP a", "t:unverified",
		"transforms", "p", "transforms.p.type", "io.debezium.transforms.partitions.PartitionRouting",
		"transforms.p.partition.payload.fields", "change.a", "transforms.p.partition.topic.num", "3")
	f("ALTER TABLE t ADD x INT; ALTER TABLE t DROP x, DROP n; ALTER TABLE t DROP a", "t:unverified",
		"transforms", "f", "transforms.f.type", "io.debezium.transforms.Filter", "transforms.f.language", "jsr223.groovy", "transforms.f.condition", "value.after?.a == 1")
	f("SET STATEMENT alter_algorithm=COPY FOR ALTER TABLE g ADD INDEX (s)", "g:unverified")
	f("CREATE TABLE _t_gho LIKE t; RENAME TABLE t TO _t_del, _t_gho TO t", "t:unverified")

	// One cause sets one mark, unless a snapshot could clear it and leave stale keys.
	f("TRUNCATE t; DROP TABLE u; ALTER TABLE g DROP PARTITION p; RENAME TABLE m TO x", "t:removed u:removed g:removed m:removed x:incomplete")
	f("ALTER TABLE t ADD x INT DEFAULT 1; ALTER TABLE t DROP a; ALTER TABLE t ADD a INT", "t:values t:values")
	f("ALTER TABLE k MODIFY id TIMESTAMP(6), ADD x INT DEFAULT 1", "k:values k:unverified")
	f("TRUNCATE t", "", "skipped.operations", "none")
	f("TRUNCATE t; ALTER TABLE t MODIFY a BIGINT", "t:unverified", "cdcd.repair.exclude.list", "d.t")
	f("RENAME TABLE t TO backfilled", "t:removed")

	f("ALTER TABLE t MODIFY a BIGINT", "", "column.exclude.list", "d.t.a")
	f("ALTER TABLE k MODIFY id TIMESTAMP(6)", "k:unverified", "column.exclude.list", "d.k.id")
	f("ALTER TABLE t MODIFY a BIGINT", "", "transforms", "o", "transforms.o.type", "io.debezium.transforms.outbox.EventRouter")
	keepNulls := []string{"value.converter", "org.apache.kafka.connect.json.JsonConverter", "value.converter.replace.null.with.default", "false"}
	f("ALTER TABLE t ALTER a SET DEFAULT 1", "", keepNulls...)
	f("ALTER TABLE t ALTER a SET DEFAULT 1", "", "value.converter", "io.confluent.connect.avro.AvroConverter",
		"value.converter.schema.registry.url", "http://127.0.0.1:1", "value.converter.ignore.default.for.nullables", "true")
	f("ALTER TABLE dated ALTER at SET DEFAULT '2020-01-01'", "dated:unverified", keepNulls...)

	contract := []string{"table.include.list", "d.u", "cdcd.contracts", "{topic: c, table: [d.t, d.n], key: [id], fields: [{name: id, type: int64}, {name: a, type: int64, optional: true}]}"}
	f("ALTER TABLE t MODIFY n BIGINT, DROP e", "", contract...)
	f("ALTER TABLE t MODIFY a BIGINT", "c:unverified", contract...)
	f("RENAME TABLE t TO n", "c:moved", contract...)
	f("ALTER TABLE t MODIFY a BIGINT, RENAME n", "c:moved c:unverified", contract...)

	mode = 0
	f("ALTER TABLE t ADD x DATE; ALTER TABLE dated ADD INDEX (at); ALTER TABLE dated ADD x INT, ALGORITHM=INSTANT", "")
	f("ALTER TABLE dated FORCE; ALTER TABLE t MODIFY e ENUM('1','2','3')", "dated:unverified t:unverified")
}
