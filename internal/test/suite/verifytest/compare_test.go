package verifytest

import (
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
)

// parseProperties parses name=value pairs that are separated by semicolons. DB is the database.
func (f *fixture) parseProperties(text string) map[string]string {
	props := map[string]string{"topic.creation.default.partitions": "1"}
	for _, pair := range strings.FieldsFunc(strings.ReplaceAll(text, "DB", f.db), func(r rune) bool { return r == ';' }) {
		name, value, _ := strings.Cut(pair, "=")
		props[name] = value
	}
	return props
}

// subtest runs test with a fixture that shares f's daemon.
func (f *fixture) subtest(name string, test func(f *fixture)) {
	f.t.Run(name, func(t *testing.T) {
		sub := *f
		sub.t = t
		test(&sub)
	})
}

// recordShape is a configuration with the findings for one changed, deleted and inserted row.
type recordShape struct {
	name, properties string
	findings         []string
	afterRepair      []string
}

func recordShapes() []recordShape {
	const (
		unwrap = "transforms=u;transforms.u.type=ExtractNewRecordState;transforms.u.add.fields=op,table,source.ts_ms;transforms.u.delete.tombstone.handling.mode="
		entity = "table.exclude.list=.*;cdcd.contracts={topic: DB.public, table: DB.t, key: [k], where: qty < 100, fields: [{name: k, type: int64, from: id}, " +
			"{name: name, type: string, optional: true}, {name: qty, type: int32, hidden: true}, {name: doc, type: json, optional: true}]}"
		different, extra, missing = "t different id=1", "t extra id=2", "t missing id=9"
	)
	all := []string{different, extra, missing}
	return []recordShape{
		{"converted", unwrap + "rewrite;transforms=u,c,r,k;transforms.c.type=Cast$Value;transforms.c.spec=qty:string,__deleted:boolean;" +
			"transforms.r.type=ReplaceField$Value;transforms.r.renames=name:title;transforms.k.type=ExtractField$Key;transforms.k.field=id", all, nil},
		{"contract", entity, all, nil},
		{"tombstone", unwrap + "tombstone", all, nil},
		{"to-tombstone", unwrap + "delete-to-tombstone", all, nil},
		{"rewrite", unwrap + "rewrite-with-tombstone", all, nil},
		{
			"drop", unwrap + "drop",
			[]string{different, missing, "t unknown id=2", "t unknown id=3", "t unknown id=5"},
			[]string{"t unknown id=2", "t unknown id=3", "t unknown id=5"},
		},
		{"flattened", "tombstones.on.delete=false;transforms=f;transforms.f.type=Flatten$Value", all, nil},
		{"hashed", "column.mask.hash.SHA-256.with.salt.x=DB.t.name;column.truncate.to.9.chars=DB.t.doc;provide.transaction.metadata=true", all, nil},
		{"masked", "column.mask.with.3.chars=DB.t.name", all[1:], nil},
		{"cloudevents", "tombstones.on.delete=false;value.converter=io.debezium.converters.CloudEventsConverter;value.converter.schemas.enable=", all, nil},
		{"partitioned", "topic.creation.default.partitions=3;transforms=p;transforms.p.type=PartitionRouting;" +
			"transforms.p.partition.payload.fields=change.id;transforms.p.partition.topic.num=3", all, nil},
		{
			"filtered", "transforms=f;transforms.f.type=io.debezium.transforms.Filter;transforms.f.language=jsr223.groovy;transforms.f.condition=value.op == 'd' || value.after.qty < 100",
			[]string{different, missing, "t unknown id=2", "t unknown id=4"},
			[]string{"t unknown id=2", "t unknown id=4"},
		},
	}
}

func TestCompare_RecordShapes(t *testing.T) {
	t.Parallel()
	shapes, versions := recordShapes(), []mysqltest.Version{mysqltest.MySQL80, mysqltest.MariaDB1011}
	if os.Getenv("CDCD_TEST_ALL") == "" {
		shapes, versions = shapes[:2], versions[:1]
	}
	for _, version := range versions {
		t.Run(string(version), func(t *testing.T) { checkRecordShapes(newFixture(t, setup{version: version}), shapes) })
	}
}

func checkRecordShapes(f *fixture, shapes []recordShape) {
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(40), qty INT NOT NULL DEFAULT 1, doc JSON, ratio FLOAT DEFAULT 1.2345678, at TIMESTAMP(3) NULL, place POINT)",
		"INSERT INTO t (id, name) VALUES (1, 'a'), (2, 'b'), (3, 'c'), (4, 'd'), (5, NULL), (6, 'f')",
		`UPDATE t SET doc = '{"a": [1, 2.50, 3]}', at = '2020-01-01 00:00:00.5', place = POINT(1, 2) WHERE id > 3`)
	for _, s := range shapes {
		f.addConnector(s.name, f.parseProperties(s.properties))
	}
	f.start()
	f.exec("DELETE FROM t WHERE id = 3", "UPDATE t SET qty = 100 WHERE id = 4", "UPDATE t SET id = 7 WHERE id = 5", "INSERT INTO t (id, qty) VALUES (8, 100)")
	f.execUnlogged("UPDATE t SET name = 'x' WHERE id = 1", "DELETE FROM t WHERE id = 2", "INSERT INTO t (id) VALUES (9)")
	for i, s := range shapes {
		f.subtest(s.name, func(f *fixture) {
			f.verify(f.names[i]).want(verify.ExitDifferent, s.findings...)
			code := verify.ExitEqual
			if s.afterRepair != nil {
				code = verify.ExitUnknown
			}
			f.verify(f.names[i], "--repair", "--yes").want(code, s.afterRepair...)
		})
	}
}

func TestCompare_Alter(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	for _, table := range []string{"added", "modified", "rekeyed", "widened", "former"} {
		f.exec("CREATE TABLE "+table+" (id INT PRIMARY KEY, price DECIMAL(9,2) DEFAULT 1.25, at DATETIME DEFAULT '2020-01-01', n INT)",
			"INSERT INTO "+table+" (id) VALUES (1), (2), (3)")
	}
	plain, typed := f.addConnector("plain", f.parseProperties("")), ""
	if os.Getenv("CDCD_TEST_ALL") != "" {
		typed = f.addConnector("typed", f.parseProperties("key.converter.schemas.enable=true;value.converter.schemas.enable=true"))
	}
	f.start()
	f.exec("ALTER TABLE added ADD c INT DEFAULT 5", "UPDATE added SET n = 1 WHERE id = 3",
		"ALTER TABLE modified MODIFY price DECIMAL(9,1), MODIFY at DATETIME(6)", "UPDATE modified SET n = 1 WHERE id = 3",
		"ALTER TABLE rekeyed RENAME COLUMN id TO k", "DELETE FROM rekeyed WHERE k = 2", "UPDATE rekeyed SET n = 1 WHERE k = 3",
		"ALTER TABLE widened MODIFY id BIGINT", "UPDATE widened SET n = 1 WHERE id = 3",
		"RENAME TABLE former TO renamed", "UPDATE renamed SET n = 1 WHERE id > 1")
	f.execUnlogged("UPDATE added SET n = 2 WHERE id = 2", "UPDATE modified SET price = 9 WHERE id > 1")
	findings := []string{
		"added outdated id=1", "added different id=2",
		"modified different id=2", "modified different id=3",
		"rekeyed outdated k=1", "rekeyed extra k=2", "rekeyed duplicate k=3",
		"renamed missing id=1",
	}
	f.verify(plain).want(verify.ExitDifferent, append(slices.Clip(findings), "modified different id=1")...).wantOutput("another unit, scale or JSON type")
	if typed == "" {
		return
	}
	f.verify(typed).want(verify.ExitDifferent, append(slices.Clip(findings), "modified outdated id=1", "widened duplicate id=3")...)
	f.verify(typed, f.db+".added", f.db+".modified", "--repair", "--yes").want(verify.ExitEqual)
	f.verify(plain, f.db+".rekeyed", "--repair", "--yes").want(verify.ExitDifferent, findings[4:7]...).wantOutput("the record keys have changed")
}

func TestCompare_Limits(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{})
	for _, table := range []string{"shard1", "shard2", "merged1", "merged2", "emptied", "partial", "overridden"} {
		f.exec("CREATE TABLE "+table+" (id INT PRIMARY KEY, body TEXT, n INT, m INT)", "INSERT INTO "+table+" VALUES (1, 'a', 1, 1), (2, 'b', 2, 2)")
	}
	f.exec("CREATE TABLE keyless (n INT)", "CREATE TABLE outbox (id INT PRIMARY KEY, aggregatetype TEXT, aggregateid TEXT, payload TEXT)")
	name := f.addConnector("limits", f.parseProperties("topic.creation.default.partitions=3;skipped.operations=none;transforms=s,m,o;"+
		"transforms.s.type=ByLogicalTableRouter;transforms.s.topic.regex=(.*shard).;transforms.s.topic.replacement=$1;"+
		"transforms.m.type=RegexRouter;transforms.m.regex=(.*merged).;transforms.m.replacement=$1;"+
		"transforms.o.type=EventRouter;transforms.o.predicate=p;predicates=p;predicates.p.type=TopicNameMatches;predicates.p.pattern=.*outbox;"+
		"snapshot.select.statement.overrides=DB.overridden;snapshot.select.statement.overrides.DB.overridden=SELECT id, NULL AS body, n, m FROM DB.overridden WHERE id = 1"))
	f.start()
	f.exec("DELETE FROM shard2 WHERE id = 1", "DELETE FROM merged2 WHERE id = 1", "TRUNCATE emptied", "INSERT INTO emptied (id) VALUES (2), (3)",
		"SET binlog_row_image = MINIMAL", "UPDATE partial SET n = 5")
	f.execUnlogged("UPDATE shard1 SET n = 9 WHERE id = 2", "DELETE FROM merged1 WHERE id = 2", "UPDATE partial SET n = 9 WHERE id = 2")
	unrepairable := []string{"merged1 extra id=2", "overridden unknown id=1", "overridden unknown id=2"}
	f.verify().want(verify.ExitDifferent, append(slices.Clip(unrepairable), "shard1 different id=2", "emptied extra id=1", "partial different id=1", "partial different id=2")...).
		wantOutput("is an outbox", "have no key", "placeholder", "TRUNCATE")
	f.verify("--repair", "--yes").want(verify.ExitDifferent, unrepairable...).wantOutput("other tables also write")
	f.verify(name, f.db+".outbox").want(verify.ExitFailed)
}

func TestCompare_SkippedDeletesAreUnknown(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createTables("t")
	f.addConnector("a", map[string]string{"skipped.operations": "d"})
	f.start()
	f.verify().want(verify.ExitEqual)
	f.exec("DELETE FROM t WHERE id = 1")
	f.verify().want(verify.ExitUnknown, "t unknown id=1").wantOutput("does not publish deletes")
}

// A consumer that applies a truncate lacks the rows that a restore brings back.
func TestCompare_RestoredAfterTruncate(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1), (2), (3), (4), (5), (6), (7), (8)")
	f.addConnector("restored", f.parseProperties("topic.creation.default.partitions=1;skipped.operations=none"))
	f.start()
	f.verify().want(verify.ExitEqual)
	f.exec("TRUNCATE t", "INSERT INTO t VALUES (6), (7), (8)")
	f.execUnlogged("INSERT INTO t VALUES (1), (2), (3), (4), (5)")
	f.verify().want(verify.ExitDifferent, "t missing id=1", "t missing id=2", "t missing id=3", "t missing id=4", "t missing id=5").wantOutput("a truncate follows")
	f.verify("--repair", "--yes").want(verify.ExitEqual)
	f.verify().want(verify.ExitEqual)
}

func TestCompare_TruncateOfFormerName(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE shard1 (id INT PRIMARY KEY)")
	f.addConnector("former", f.parseProperties("topic.creation.default.partitions=1;skipped.operations=none;transforms=s;"+
		"transforms.s.type=ByLogicalTableRouter;transforms.s.topic.regex=(.*shard).;transforms.s.topic.replacement=$1"))
	f.start()
	f.exec("RENAME TABLE shard1 TO shard2", "INSERT INTO shard2 VALUES (1)", "CREATE TABLE shard1 LIKE shard2", "TRUNCATE shard1")
	f.verify().want(verify.ExitEqual)
	f.exec("TRUNCATE shard2")
	f.execUnlogged("INSERT INTO shard2 VALUES (1)")
	f.verify().want(verify.ExitDifferent, "shard2 missing id=1")
}

// Outside strict mode, MySQL stores no bytes for an omitted JSON column.
func TestCompare_EmptyJSON(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, j JSON NOT NULL)")
	f.addConnector("c", nil)
	f.start()
	f.exec("SET sql_mode = ''", "INSERT INTO t (id) VALUES (1)", "SET sql_mode = DEFAULT", "INSERT INTO t VALUES (2, 'null'), (3, '[]'), (4, 'null'), (5, '{}')")
	f.execUnlogged("UPDATE t SET j = IF(id = 4, '{}', 'null') WHERE id > 2")
	f.verify().want(1, "t different id=3", "t different id=4", "t different id=5")
}

func TestCompare_DamagedLabels(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, e ENUM('a','née')) CHARSET latin1", "INSERT INTO t VALUES (1, 'a')",
		"CREATE TABLE early (id INT PRIMARY KEY, s SET('a','née'), f ENUM('a','né'), intact ENUM('','a,b') CHARSET utf8mb4) CHARSET latin1", "ALTER TABLE early CONVERT TO CHARACTER SET utf8mb4",
		"CREATE TABLE emoji (id INT PRIMARY KEY, swapped ENUM('👍','👎'), intact SET('👍','👎')) COLLATE utf8mb4_bin")
	f.addConnector("c", nil)
	f.start()
	f.exec("ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4", "INSERT INTO t VALUES (2, 2)")
	f.execUnlogged("ALTER TABLE emoji MODIFY swapped ENUM('👎','👍')")
	c := f.verify().wantCode(verify.ExitUnknown).wantOutput("other labels for column e ", "other labels for column s ", "other labels for column f ", "other labels for column swapped ")
	if strings.Contains(c.output(), "intact") {
		t.Errorf("an intact column is reported: %s", c.output())
	}
}

func TestRepair_TransformRejectsPlaceholder(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, amount VARCHAR(9) NOT NULL DEFAULT '', size ENUM('1','2') NOT NULL, day VARCHAR(10))",
		"INSERT INTO t VALUES (1, '5', '1', '2020-01-02'), (2, '6', '2', NULL)")
	props := map[string]string{
		"transforms": "u,c,d", "transforms.u.type": "io.debezium.transforms.ExtractNewRecordState", "transforms.u.delete.tombstone.handling.mode": "rewrite",
		"transforms.c.type": "org.apache.kafka.connect.transforms.Cast$Value", "transforms.c.spec": "amount:int32,size:int8",
		"transforms.d.type": "org.apache.kafka.connect.transforms.TimestampConverter$Value", "transforms.d.field": "day",
		"transforms.d.format": "yyyy-MM-dd", "transforms.d.target.type": "unix",
	}
	f.addConnector("stops", props)
	props["cdcd.dead.letter.topic"] = f.db + "-letters"
	f.addConnector("tolerates", props)
	f.start()
	f.execUnlogged("DELETE FROM t WHERE id = 1")
	f.verify().wantCode(1)
	f.verify("--repair", "--yes").want(0)

	f.execUnlogged("INSERT INTO t VALUES (3, 'secret', '1', NULL), (4, 'secret', '1', NULL)")
	c := f.command(f.names[0], "--max-findings", "1").wait().wantCode(4).wantOutput("2 unknown", "id=3", "cannot encode the row: ", "field amount", "1 not shown")
	if strings.Contains(c.output(), "secret") {
		t.Errorf("the output contains a value: %s", c.output())
	}
}
