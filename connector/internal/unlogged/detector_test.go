package unlogged

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/scope"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
)

const strictMode = 1 << 21

// detect is like detectAll, but omits the outputs that are only unverified.
func detect(t *testing.T, flavor schema.Flavor, mode uint64, setup, statements string, properties ...string) string {
	t.Helper()
	all := strings.Fields(detectAll(t, flavor, mode, setup, statements, properties...))
	return strings.Join(slices.DeleteFunc(all, func(s string) bool { return strings.HasSuffix(s, ":unverified") }), " ")
}

// detectAll applies setup to a tracker, and describes the causes that the other statements have.
func detectAll(t *testing.T, flavor schema.Flavor, mode uint64, setup, statements string, properties ...string) string {
	t.Helper()
	cfg, _, err := config.Parse("shop", configtest.Shop(properties...))
	if err != nil {
		t.Fatal(err)
	}
	records, err := advice.NewCompatChecker(t.Context(), cfg, nil, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New(schema.WithFlavor(flavor))
	for s := range strings.SplitSeq(setup, "; ") {
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: s}); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	applied := strings.Split(setup, "; ")
	marks := mark.NewRecorder(mark.Config{Scope: scope.New(&cfg), Logger: zap.NewNop()})
	marks.Put(mark.Mark{Key: mark.Key{Output: mark.Output{Table: schema.ID{Database: "d", Name: "t"}, Contract: "c"}, Reason: mark.Skipped}})
	d := NewDetector(Config{
		Rekeys: func(_, _ *schema.Table) bool { return false }, ListReencoded: scope.New(&cfg).ListReencoded,
		Connector: &cfg, Tracker: tracker, Records: records, IsVisible: func(id schema.ID) bool { return id.Name != "invisible" },
		IsBackfilled: func(o mark.Output) bool { return o.Table.Name == "backfilled" }, Marks: marks,
	})
	for s := range strings.SplitSeq(statements, "; ") {
		if table, ok := strings.CutPrefix(s, "INSERT INTO "); ok {
			d.NoteRows(schema.ID{Database: "d", Name: table})
			continue
		}
		if table, ok := strings.CutPrefix(s, "SNAPSHOT "); ok {
			marks.CountRead(schema.ID{Database: "d", Name: table})
			continue
		}
		if table, ok := strings.CutPrefix(s, "CONSTRAINTS "); ok {
			shadow, seen := note.Shadow.Of(schema.ID{Database: "d", Name: table}).Lookup(marks)
			got = append(got, strconv.FormatBool(seen && !shadow.Relaxes))
			continue
		}
		if s == "RESTART" {
			d = NewDetector(d.cfg)
			continue
		}
		if s == "REPLAY" { // the last statement was not committed
			tracker = schema.New(schema.WithFlavor(flavor))
			for _, s := range applied[:len(applied)-1] {
				_, _ = tracker.Apply(schema.DDL{Database: "d", Statement: s})
			}
			d.cfg.Tracker = tracker
			d, s = NewDetector(d.cfg), applied[len(applied)-1]
		}
		applied = append(applied, s)
		_, findings, err := d.Follow(schema.DDL{Database: "d", Statement: s, SQLMode: mode}, tracker.Follow)
		if err != nil {
			t.Fatal(err)
		}
		if marks.List()[0].Output.Table.Name == "n" {
			got = append(got, "c:moved")
		}
		for _, f := range findings {
			for _, c := range f.Causes {
				for _, o := range c.Outputs {
					got = append(got, cmp.Or(o.Contract, o.Table.Name)+":"+string(c.Reason)+map[bool]string{true: "+key"}[c.KeyChanged])
				}
			}
		}
	}
	NewDetector(d.cfg)
	if kept := note.Shadow.Names(marks); len(kept) > 0 {
		t.Errorf("%s: a restart keeps the notes %v", statements, kept)
	}
	return strings.Join(got, " ")
}

func TestDetector_Outputs(t *testing.T) {
	f := func(statements, want string, properties ...string) {
		t.Helper()
		const setup = "CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, s VARCHAR(9) UNIQUE); CREATE TABLE u LIKE t; " +
			"CREATE TABLE g (id DECIMAL(5,1) PRIMARY KEY, a INT, b INT AS (a + 1)); CREATE TABLE _g_gho LIKE g"
		if got := detect(t, schema.FlavorMariaDB, strictMode, setup, statements, properties...); got != want {
			t.Errorf("%s: got %q, want %q", statements, got, want)
		}
	}
	f("TRUNCATE t; DROP TABLE u, _g_gho", "t:removed u:removed")
	f("TRUNCATE t", "", "skipped.operations", "none")
	f("TRUNCATE t", "t:removed", "skipped.operations", "none", "transforms", "u", "transforms.u.type", "io.debezium.transforms.ExtractNewRecordState")
	f("TRUNCATE t; ALTER TABLE t ADD n INT DEFAULT 1", "t:values", "cdcd.repair.exclude.list", "d.t")
	f("TRUNCATE t; ALTER TABLE t ADD n INT DEFAULT 1", "", "transforms", "o", "transforms.o.type", "io.debezium.transforms.outbox.EventRouter")
	f("ALTER TABLE t EXCHANGE PARTITION p WITH TABLE u", "t:removed t:incomplete u:removed u:incomplete")
	f("ALTER IGNORE TABLE t ADD n INT; ALTER TABLE t ADD UNIQUE (a); CREATE INDEX i ON t (b)", "")
	f("ALTER IGNORE TABLE t ADD UNIQUE (a)", "t:removed")
	f("ALTER IGNORE TABLE t MODIFY s VARCHAR(2)", "t:values t:removed")

	f("ALTER TABLE t MODIFY a TINYINT NOT NULL, MODIFY s VARCHAR(2) CHARSET ascii", "")
	f("ALTER TABLE t DROP a; ALTER TABLE t ADD n INT; ALTER TABLE u ADD x INT", "")
	f("ALTER TABLE t DROP a; RESTART; ALTER TABLE t ADD a INT; REPLAY", "t:values t:values")
	f("ALTER TABLE t DROP a; ALTER TABLE t ADD a INT", "", "column.exclude.list", "d.t.a")
	var churn strings.Builder
	for i := range maxFormerColumns + 1 {
		fmt.Fprintf(&churn, "ALTER TABLE t ADD c%d INT; ALTER TABLE t DROP c%[1]d; ", i)
	}
	f(churn.String()+"ALTER TABLE t ADD n INT", "t:values")
	f("ALTER TABLE t RENAME COLUMN a TO A", "t:values")
	const widening = "CREATE TABLE w (id INT PRIMARY KEY, at DATETIME); INSERT INTO w; ALTER TABLE w MODIFY at DATETIME(6)"
	schemaless := []string{"value.converter", "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable", "false"}
	f(widening, "")
	f(widening, "w:values", schemaless...)
	f("ALTER TABLE t MODIFY a BIGINT", "", schemaless...)
	f("ALTER TABLE t MODIFY a TEXT", "", "column.exclude.list", "d.t.a")
	f("ALTER TABLE g MODIFY a BIT", "g:values", "column.exclude.list", "d.g.a")
	f("ALTER TABLE t DROP a, ADD a INT", "t:values+key", "message.key.columns", "d.t:a")
	f("ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (id, a)", "t:values+key")
	f("ALTER TABLE g MODIFY id DECIMAL(9,2)", "g:values+key")
	f("CREATE TABLE b (id BIT(3) PRIMARY KEY); INSERT INTO b; ALTER TABLE b MODIFY id BIT(10)", "b:values+key")
	f("ALTER TABLE t ADD n UNKNOWN_TYPE; ALTER TABLE t ADD INDEX (a); ALTER TABLE t MODIFY a BIT", "t:values+key t:values+key")
	f("CREATE TABLE n LIKE t; ALTER TABLE n ADD x INT NOT NULL; TRUNCATE n; RENAME TABLE n TO m; DROP TABLE m", "")
	f("CREATE TABLE n LIKE t; INSERT INTO n; ALTER TABLE n ADD x INT NOT NULL", "n:values")

	f("RENAME TABLE t TO n", "t:removed n:incomplete")
	f("RENAME TABLE t TO backfilled", "t:removed")
	f("RENAME TABLE t TO n, n TO t, a_view TO m", "")
	f("RENAME TABLE invisible TO n", "n:incomplete", "table.include.list", "d.n")
	f("RENAME TABLE t TO n, u TO t, n TO u", "u:replaced t:replaced")
	f("RENAME TABLE g TO _g_del; RENAME TABLE _g_gho TO g", "g:removed g:incomplete")
	f("RENAME TABLE g TO _g_del, _g_gho TO g", "g:values") // the expression may have changed
	swap := func(clauses string) string {
		return "CREATE TABLE _t_gho LIKE t; INSERT INTO _t_gho; ALTER TABLE _t_gho " + clauses + "; RESTART; RENAME TABLE t TO _t_del, _t_gho TO t; DROP TABLE _t_del"
	}
	f(swap("ADD n INT UNIQUE, ADD UNIQUE (a, id)"), "")
	f(swap("DROP a")+"; "+swap("ADD a INT"), "t:values")
	f("CONSTRAINTS _t_new; CREATE TABLE _t_new (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES u (id)); ALTER TABLE _t_new ADD n INT; CONSTRAINTS _t_new; ALTER TABLE _t_new DROP FOREIGN KEY k; CONSTRAINTS _t_new; DROP TABLE _t_new", "false true false")
	f("CREATE TABLE _t_new LIKE t; CONSTRAINTS _t_new; DROP TABLE _t_new", "false")
	f(swap("MODIFY a TINYINT"), "t:values")
	f(swap("DROP a, ADD a INT"), "t:values")
	f(swap("MODIFY s VARCHAR(9) COLLATE utf8mb4_unicode_ci"), "t:removed")
	f(swap("ADD CHECK (a > 0)"), "t:removed")
	f(swap("DROP INDEX s, ADD UNIQUE s (s(3))"), "t:removed")
	f(swap("PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (5))"), "t:removed")
	f(swap("ADD INDEX (s(3)) PARTITION BY RANGE (id) (PARTITION p VALUES LESS THAN (MAXVALUE))"), "")
	f("DROP TABLE _g_gho; CREATE TABLE _g_gho LIKE g; CREATE INDEX i ON _g_gho (a); RESTART; RENAME TABLE g TO _g_del, _g_gho TO g; REPLAY", "")
	f("ALTER TABLE _g_gho MODIFY b INT; RENAME TABLE g TO _g_del, _g_gho TO g", "g:values")
	long := strings.Repeat("x", 61)
	f("RENAME TABLE t TO _"+long+"xx", "t:removed _"+long+"xx:incomplete")
	for _, names := range [][2]string{{long[:59] + "_gho", long[:59] + "_del"}, {long + "_n", long + "_o"}} {
		f(fmt.Sprintf("CREATE TABLE %s LIKE t; INSERT INTO %[1]s; CREATE TABLE _%s LIKE t; INSERT INTO _%[2]s; RENAME TABLE %[1]s TO _%[3]s, _%[2]s TO %[1]s", long, names[0], names[1]), "")
	}
	f("CREATE TABLE n LIKE t; SNAPSHOT t; TRUNCATE n; SNAPSHOT n; TRUNCATE n", "n:removed")
	f("ALTER TABLE t ADD n INT; ALTER TABLE t DROP a, ADD a INT", "t:values+key", "transforms", "f", "transforms.f.type", "io.debezium.transforms.Filter",
		"transforms.f.language", "jsr223.groovy", "transforms.f.condition", "value.after.a == 1")

	contracts := []string{"table.include.list", "d.u", "skipped.operations", "none", "cdcd.contracts", `
topic: c
table: [d.t, d.n]
key: [id]
fields:
  - {name: id, type: int32}
  - {name: a, type: int32, optional: true, from: [a, renamed]}
`}
	f("ALTER TABLE t DROP a; ALTER TABLE t ADD renamed INT", "c:values", contracts...)
	f("TRUNCATE t", "c:removed", contracts...)
	f("ALTER TABLE t MODIFY b TEXT, ADD x INT NOT NULL, RENAME COLUMN a TO renamed", "", contracts...)
	f(swap("RENAME COLUMN a TO renamed"), "", contracts...)
	f("ALTER TABLE t DROP a, RENAME COLUMN b TO renamed", "c:values", contracts...)
	f("ALTER TABLE t MODIFY id INT AUTO_INCREMENT", "c:values+key", contracts...)
	f("RENAME TABLE t TO n", "c:moved", contracts...)
	f("ALTER TABLE t DROP a, ADD a INT, RENAME n", "c:moved c:values", contracts...)
}
