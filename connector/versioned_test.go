package connector

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// versionedRecord is what a line of the output says.
type versionedRecord struct {
	Topic string
	Key   json.RawMessage
	Value *struct {
		Op, Status    string
		Before, After map[string]any
		Source        struct{ Table string }
		Collections   []struct {
			Name  string `json:"data_collection"`
			Count int    `json:"event_count"`
		} `json:"data_collections"`
	}
}

func versionedRecords(t *testing.T, l *live) (out []versionedRecord) {
	t.Helper()
	for line := range strings.Lines(l.out.String()) {
		var r versionedRecord
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		out = append(out, r)
	}
	return out
}

// TestVersioned_Live: the changes of MariaDB's system-versioned tables are those that
// SELECT shows, and the transactions count no others.
func TestVersioned_Live(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	server.Exec(t, "DROP DATABASE IF EXISTS versioned", "CREATE DATABASE versioned", "USE versioned",
		"CREATE TABLE price (id INT PRIMARY KEY, amount INT) WITH SYSTEM VERSIONING",
		"CREATE TABLE later (id INT PRIMARY KEY, amount INT)", "INSERT INTO later VALUES (1, 10)", "CREATE TABLE last (id INT PRIMARY KEY)")
	l := newLive()
	cfg := liveConfig(t, server, `versioned\..*`, "snapshot.mode", "no_data", "include.schema.changes", "false",
		"provide.transaction.metadata", "true", "key.converter.schemas.enable", "false", "key.converter", "org.apache.kafka.connect.json.JsonConverter")
	l.start(t, cfg, "", func() bool { return strings.Contains(l.out.String(), `"table":"last"`) }, func() {
		server.Exec(t, "USE versioned", "INSERT INTO price VALUES (1, 10), (2, 20)", "UPDATE price SET amount = 11 WHERE id = 1",
			"DELETE FROM price WHERE id = 2", "ALTER TABLE later ADD SYSTEM VERSIONING", "UPDATE later SET amount = 11 WHERE id = 1",
			"DELETE FROM later WHERE id = 1", "DELETE HISTORY FROM price", "INSERT INTO last VALUES (1)")
	})
	var got []string
	events, counted := 0, 0
	for _, r := range versionedRecords(t, l) {
		switch {
		case r.Value == nil:
			got = append(got, fmt.Sprintf("%s tombstone", r.Key))
		case r.Value.Status != "":
			for _, c := range r.Value.Collections {
				counted += c.Count
			}
		default:
			events++
			got = append(got, fmt.Sprintf("%s %s %s %v %v", r.Value.Source.Table, r.Key, r.Value.Op, r.Value.Before, r.Value.After))
		}
	}
	want := []string{
		`price {"id":1} c map[] map[amount:10 id:1]`, `price {"id":2} c map[] map[amount:20 id:2]`,
		`price {"id":1} u map[amount:10 id:1] map[amount:11 id:1]`,
		`price {"id":2} d map[amount:20 id:2] map[]`, `{"id":2} tombstone`,
		`later {"id":1} u map[amount:10 id:1] map[amount:11 id:1]`,
		`later {"id":1} d map[amount:11 id:1] map[]`, `{"id":1} tombstone`, `last {"id":1} c map[] map[id:1]`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if events != counted {
		t.Errorf("%d events, of which the transactions count %d", events, counted)
	}
}

// versionedTables are the forms of system-versioned tables, each with the columns id, a
// and u.
var versionedTables = map[string]string{
	"short":       "(id INT PRIMARY KEY, a INT, u INT UNIQUE) WITH SYSTEM VERSIONING",
	"one_column":  "(id INT PRIMARY KEY, a INT WITH SYSTEM VERSIONING, u INT UNIQUE)",
	"declared":    "(id INT PRIMARY KEY, a INT, u INT UNIQUE, s TIMESTAMP(6) GENERATED ALWAYS AS ROW START, e TIMESTAMP(6) GENERATED ALWAYS AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING",
	"invisible":   "(e TIMESTAMP(6) GENERATED ALWAYS AS ROW END INVISIBLE, s TIMESTAMP(6) GENERATED ALWAYS AS ROW START INVISIBLE, id INT PRIMARY KEY, a INT, u INT UNIQUE, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING",
	"partitioned": "(id INT PRIMARY KEY, a INT, u INT) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME LIMIT 1000 (PARTITION p0 HISTORY, PARTITION p1 HISTORY, PARTITION pn CURRENT)",
	"keyless":     "(id INT, a INT, u INT) WITH SYSTEM VERSIONING",
}

// versionedChanges leave rows and history behind.
var versionedChanges = []string{
	"INSERT INTO %s (id, a, u) VALUES (1,1,1), (2,2,2), (3,3,3), (4,4,4), (5,5,5)", "UPDATE %s SET a = a + 10",
	"DELETE FROM %s WHERE id IN (2, 3)", "INSERT INTO %s (id, a, u) VALUES (2,8,2)", "UPDATE %s SET a = a",
	"UPDATE %s SET id = id + 100 WHERE id = 4", "BEGIN", "UPDATE %s SET a = 50 WHERE id = 5", "DELETE FROM %s WHERE id = 5",
	"INSERT INTO %s (id, a, u) VALUES (5,51,5)", "COMMIT", "SET system_versioning_insert_history=1",
}

// TestVersioned_Tables_Live: whoever keeps the last record of each key has the table, after a
// copy, its stream, and a second copy beside it.
func TestVersioned_Tables_Live(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	server.Exec(t, "DROP DATABASE IF EXISTS lives", "CREATE DATABASE lives",
		"CREATE TABLE lives.signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data VARCHAR(2048)) WITH SYSTEM VERSIONING")
	change := func(prefix string) {
		for name := range maps.Keys(versionedTables) {
			statements := []string{"USE lives"}
			for _, s := range versionedChanges {
				statements = append(statements, strings.ReplaceAll(s, "%s", prefix+name))
			}
			if name != "keyless" && name != "partitioned" {
				statements = append(statements, "REPLACE INTO "+prefix+name+" (id, a, u) VALUES (1,70,5)",
					"INSERT INTO "+prefix+name+" (id, a, u) VALUES (1,0,0) ON DUPLICATE KEY UPDATE a = 71")
			}
			if name == "short" {
				statements = append(statements, "INSERT INTO "+prefix+name+" (id, a, u, row_start, row_end) VALUES (1,0,5,'2020-01-01','2021-01-01')")
			}
			server.Exec(t, statements...)
		}
	}
	create := func(prefix string) {
		for name, definition := range versionedTables {
			// Without USE, the column name u counts as DDL on the table u of every parallel test.
			server.Exec(t, "USE lives", "CREATE TABLE "+prefix+name+" "+definition)
		}
	}
	create("copied_")
	change("copied_")
	l := newLive()
	cfg := liveConfig(t, server, `lives\..*`, "snapshot.mode", "initial", "signal.data.collection", "lives.signals", "include.schema.changes", "false")
	l.start(t, cfg, "", func() bool { return strings.Contains(l.out.String(), `"id":999`) }, func() {
		create("made_")
		change("made_")
		server.Exec(t, "USE lives", "UPDATE copied_short SET a = a + 1", "DELETE FROM copied_declared WHERE id = 1", "UPDATE copied_invisible SET a = 0",
			"SET system_versioning_alter_history=KEEP", "ALTER TABLE copied_short ADD b INT DEFAULT 5", "UPDATE copied_short SET b = a WHERE id = 2",
			"DELETE HISTORY FROM copied_short", "ALTER TABLE copied_partitioned DROP PARTITION p0",
			`INSERT INTO signals VALUES ('s', 'execute-snapshot', '{"data-collections": ["lives.copied_short", "lives.made_declared", "lives.made_invisible"]}')`,
			"INSERT INTO made_short (id) VALUES (999)")
	})
	copied := func() bool { return l.state().Signals != nil && len(l.state().Signals.Tables) == 0 }
	if !copied() { // the last commit may have completed the snapshot, and an idle connector commits nothing
		l.until(t, cfg, copied)
	}
	reads := strings.Count(l.out.String(), `"op":"r"`)
	server.Exec(t, "USE lives", "UPDATE signals SET id = 'again'", "DELETE FROM signals", "INSERT INTO made_short (id) VALUES (998)")
	l.start(t, cfg, "", func() bool { return strings.Contains(l.out.String(), `"id":998`) && copied() }, nil)
	if n := strings.Count(l.out.String(), `"op":"r"`); n != reads {
		t.Errorf("%d rows were copied again: a signal in the history was followed", n-reads)
	}
	kept := map[string]map[string]map[string]any{}
	for _, r := range versionedRecords(t, l) {
		table := r.Topic[strings.LastIndex(r.Topic, ".")+1:]
		if kept[table] == nil {
			kept[table] = map[string]map[string]any{}
		}
		switch key := string(r.Key); {
		case r.Value == nil:
			delete(kept[table], key)
		case key == "null":
			delete(kept[table], fmt.Sprint(r.Value.Before))
			if r.Value.After != nil {
				kept[table][fmt.Sprint(r.Value.After)] = r.Value.After
			}
		case r.Value.After == nil:
			delete(kept[table], key)
		default:
			kept[table][key] = r.Value.After
		}
	}
	for name := range versionedTables {
		for _, table := range []string{"copied_" + name, "made_" + name} {
			rows, err := mysqltest.Query(t.Context(), server.DB(t), "SELECT id, a, u FROM lives."+table+" ORDER BY id, a")
			if err != nil {
				t.Fatal(err)
			}
			var want, got []string
			for _, row := range rows {
				want = append(want, fmt.Sprintf("%s %s %s", row[0].String, row[1].String, row[2].String))
			}
			for _, row := range kept[table] {
				got = append(got, strings.ReplaceAll(fmt.Sprintf("%v %v %v", row["id"], row["a"], row["u"]), "<nil>", ""))
				if _, ok := row["row_end"]; ok {
					t.Errorf("%s: a column that nobody declared is in %v", table, row)
				}
			}
			slices.Sort(want)
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%s: the records leave\n%q, the table has\n%q", table, got, want)
			}
		}
	}
}
