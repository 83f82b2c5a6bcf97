package connector

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/internal/advice"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
	"cdcd/sink/format"
)

const keysAsStreamed = "cdcd.snapshot.keys.as.streamed"

// keyFrom returns the properties of a chain that builds the key from a column.
func keyFrom(column string) []string {
	return []string{
		"transforms", "unwrap,key", "transforms.unwrap.type", "io.debezium.transforms.ExtractNewRecordState",
		"transforms.key.type", "org.apache.kafka.connect.transforms.ValueToKey", "transforms.key.fields", column,
	}
}

// applyDDL applies a statement in the database d.
func applyDDL(t *testing.T, tracker *schema.Tracker, statement string) []schema.Change {
	t.Helper()
	tracker.SetDatabase("d", "utf8mb4", "utf8mb4_bin")
	changes, err := tracker.Apply(schema.DDL{Database: "d", Statement: statement})
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

// singleRow is a reader of one inserted row.
type singleRow struct{ values []event.Value }

func (r *singleRow) Next(_, after []event.Value) (bool, error) {
	n := copy(after, r.values)
	r.values = nil
	return n > 0, nil
}

func (r *singleRow) Again() event.RowReader { again := *r; return &again }

// Columns that are in no key keep Debezium's snapshot format.
func TestKeysAsStreamed_Values(t *testing.T) {
	table := applyDDL(t, schema.New(), "CREATE TABLE t (k TIMESTAMP(3) PRIMARY KEY, v TIMESTAMP(3))")[0].Table
	f := func(wantKey, wantRow string, props ...string) {
		t.Helper()
		encoder, err := format.NewEncoder(parsed(t, props...).Format)
		if err != nil {
			t.Fatal(err)
		}
		plan, err := encoder.Plan(table)
		if err != nil {
			t.Fatal(err)
		}
		at := event.Value{Kind: event.Timestamp, Num: 1_120_000}
		var b format.Batch
		if _, err := plan.Append(&b, &event.Rows{Table: table, Op: event.Read, Reader: &singleRow{[]event.Value{at, at}}}); err != nil {
			t.Fatal(err)
		}
		short := strings.NewReplacer("1970-01-01T00:00:01", "").Replace
		if key, value := short(string(b.Key(0))), short(string(b.Value(0))); !strings.Contains(key, wantKey) || !strings.Contains(value, wantRow) {
			t.Errorf("%q: key %s, value %s; want %s and %s", props, key, value, wantKey, wantRow)
		}
	}
	f(`{"k":".12Z"}`, `{"k":".12Z","v":".12Z"}`)
	f(`{"k":".120Z"}`, `{"k":".120Z","v":".12Z"}`, keysAsStreamed, "true")
	f(`{"v":".120Z"}`, `{"k":".12Z","v":".120Z"}`, keysAsStreamed, "true", "message.key.columns", "d.t:v")
	f(`{"v":".12Z"}`, `{"k":".12Z","v":".12Z"}`, keyFrom("v")...)
	f(`{"v":".120Z"}`, `{"k":".120Z","v":".120Z"}`, append(keyFrom("v"), keysAsStreamed, "true")...)
}

func TestKeyWarnings_AfterDDL(t *testing.T) {
	const differs, always, merges = keysAsStreamed + "=true", "message.key.columns", "enable.time.adjuster=false"
	f := func(columns string, want []string, props ...string) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		checker, err := advice.NewCompatChecker(t.Context(), parsed(t, props...), nil, zap.New(core))
		if err != nil {
			t.Fatal(err)
		}
		tracker := schema.New()
		checker.CheckChanges(applyDDL(t, tracker, "CREATE TABLE t ("+columns+")"))
		checker.CheckChanges(applyDDL(t, tracker, "ALTER TABLE t ADD other TIMESTAMP(3)")) // repeats no warning
		if !slices.EqualFunc(logs.All(), want, func(e observer.LoggedEntry, fix string) bool {
			return strings.Contains(e.Message, "d.t.k") && strings.Contains(fmt.Sprint(e.ContextMap()["fix"]), fix)
		}) {
			t.Errorf("%s with %q: logged %v, want the fixes %q", columns, props, logs.All(), want)
		}
	}
	f("k INT PRIMARY KEY, v YEAR", nil)
	f("k TIMESTAMP PRIMARY KEY", nil)
	f("k TIMESTAMP(3) PRIMARY KEY", []string{differs})
	f("k TIMESTAMP(3) PRIMARY KEY", nil, keysAsStreamed, "true")
	f("k TIMESTAMP(3) PRIMARY KEY", []string{differs}, "cdcd.revision.headers", "true")
	f("k TIMESTAMP(3) PRIMARY KEY", nil, "table.include.list", "d.u")
	f("k YEAR PRIMARY KEY", []string{differs})
	f("k DATE PRIMARY KEY", []string{merges})
	f("k DATE PRIMARY KEY", nil, "enable.time.adjuster", "false")
	f("k DATETIME PRIMARY KEY", []string{differs, merges})
	f("k DATETIME PRIMARY KEY", []string{merges}, keysAsStreamed, "true")
	f("k DATE PRIMARY KEY", []string{differs, merges}, "time.precision.mode", "structured", "debezium.version", "3.7")
	f("k TINYINT(1) UNSIGNED PRIMARY KEY", nil)
	f("k TINYINT(1) UNSIGNED PRIMARY KEY", []string{differs},
		"converters", "b", "b.type", "io.debezium.connector.binlog.converters.TinyIntOneToBooleanConverter", "b.length.checker", "false")
	dates := func(zone, timestamp string) []string {
		return []string{
			"converters", "d", "d.type", "io.debezium.connector.mysql.converters.MysqlDebeziumTimeConverter",
			"d.format.time", "HH:mm:ss", "d.format.date", "yy-MM-dd", "d.format.timezone", zone, "d.format.timestamp", timestamp,
		}
	}
	for _, typ := range []string{"DATE", "TIME(1)", "DATETIME(3)", "TIMESTAMP"} {
		f("k "+typ+" PRIMARY KEY", []string{"use a pattern"}, dates("Europe/Berlin", "")...)
	}
	f("k DATETIME PRIMARY KEY", nil, dates("Europe/Berlin", "")...)
	f("k DATETIME DEFAULT '2020-01-01' PRIMARY KEY", []string{"can hold zero dates"}, dates("UTC", "")...)
	f("k DATETIME DEFAULT '2020-01-01' PRIMARY KEY", nil, append(dates("UTC", ""), "cdcd.exact.values", "true")...)
	f("k TIMESTAMP PRIMARY KEY", nil, dates("UTC+8", "")...)
	f("k TIMESTAMP(3) PRIMARY KEY", nil, dates("Europe/Berlin", "yyyy-MM-dd HH:mm:ss.SSSXXX")...)
	f("k FLOAT PRIMARY KEY", nil)
	f("k ENUM('a','b') PRIMARY KEY, v SET('','a')", nil)
	for _, typ := range []string{"ENUM('','a')", "SET('a','')", "ENUM('a','b','a ')"} {
		f("k "+typ+" PRIMARY KEY", []string{"give each label"})
	}
	f("k ENUM('','a') PRIMARY KEY", []string{"give each label"}, "cdcd.exact.values", "true")
	for typ, fix := range map[string]string{"TIMESTAMP(6)": differs, "FLOAT": differs, "JSON": always, "DOUBLE(8,2)": always} {
		f("id INT PRIMARY KEY, k "+typ, []string{fix}, "message.key.columns", "d.t:k")
		f("id INT PRIMARY KEY, k "+typ, []string{fix}, keyFrom("k")...)
	}
}

// Each kind of snapshot writes the key of the stream, for each type that Debezium writes in
// two ways.
func TestKeysAsStreamed_Live(t *testing.T) {
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		server := mysqltest.Shared(t, version)
		db := server.Database(t)
		uuid := "CHAR(36)"
		if server.Flavor == mysqltest.MariaDB {
			uuid = "UUID"
		}
		server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, v INT, k1 TIMESTAMP(3) NULL, k2 YEAR, k3 DATETIME, k4 FLOAT, k5 "+uuid+")",
			"CREATE TABLE "+db+".signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data VARCHAR(2048))",
			"INSERT INTO "+db+".t VALUES (1, 0, '2026-01-01 10:00:00.120', 0, '1582-10-10 00:00:00', 495433020000, '123e4567-e89b-12d3-a456-426614174000')")
		props := []string{"snapshot.mode", "initial", "signal.data.collection", db + ".signals", "message.key.columns", db + ".t:k[1-5]", "key.converter", "org.apache.kafka.connect.json.JsonConverter", "key.converter.schemas.enable", "false"}
		cfg := liveConfig(t, server, db+".t", props...)
		report, _ := examineServer(t.Context(), cfg)
		if found := fmt.Sprint(report.Found); !strings.Contains(found, db+".t.k1") || strings.Contains(found, db+".t.k5") != (uuid == "UUID") {
			t.Errorf("%s: the check found %s", version, found)
		}
		l := newLive()
		l.run(t, cfg, 1, "", nil)
		if l.logs.FilterMessageSnippet(db+".t.k1").Len() != 1 {
			t.Errorf("%s: no warning at the start in %v", version, l.logs.All())
		}

		l, cfg = newLive(), liveConfig(t, server, db+".t", append(props, keysAsStreamed, "true")...)
		keys := func() (keys []string) {
			for line := range strings.Lines(l.out.String()) {
				var r struct {
					Topic string
					Key   json.RawMessage
				}
				if json.Unmarshal([]byte(line), &r) == nil && strings.HasSuffix(r.Topic, ".t") {
					keys = append(keys, string(r.Key))
				}
			}
			return keys
		}
		signal := func(kind string) string {
			return fmt.Sprintf(`INSERT INTO %s.signals VALUES ('%s', 'execute-snapshot', '{"data-collections":["%[1]s.t"],"type":"%[2]s"}')`, db, kind)
		}
		for i, statement := range []string{"DO 0", "UPDATE " + db + ".t SET v = 1", signal("incremental"), signal("blocking")} {
			server.Exec(t, statement)
			l.until(t, cfg, func() bool { return len(keys()) > i })
		}
		if got := keys(); len(slices.Compact(slices.Clone(got))) != 1 {
			t.Errorf("%s: keys of the initial snapshot, the stream, the incremental and the blocking snapshot:\n%s", version, strings.Join(got, "\n"))
		}
	}
}
