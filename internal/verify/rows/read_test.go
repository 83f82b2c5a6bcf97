package rows

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/base/redact"
	"cdcd/internal/base/throttle"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

type fixture struct {
	t        *testing.T
	server   *mysqltest.Server
	database string
	db       *DB
}

func newFixture(t *testing.T, version mysqltest.Version, limits throttle.Limits) *fixture {
	t.Helper()
	return newFixtureOn(t, mysqltest.Shared(t, version), limits)
}

func newFixtureOn(t *testing.T, s *mysqltest.Server, limits throttle.Limits) *fixture {
	t.Helper()
	f := &fixture{t: t, server: s, database: s.Database(t)}
	cfg := source.Config{Host: s.Host, Port: uint16(s.Port), User: s.User, Password: redact.NewSecret(s.Password), KeyInClear: true}
	conn, err := source.Dial(t.Context(), cfg)
	check(t, err)
	info, err := conn.Inspect(t.Context())
	check(t, errors.Join(err, conn.Quit()))
	f.db, err = Open(t.Context(), cfg, info, throttle.New(limits))
	check(t, err)
	t.Cleanup(func() { _ = f.db.Close() })
	return f
}

func forEachFlavor(t *testing.T, test func(*fixture)) {
	t.Helper()
	for _, version := range []mysqltest.Version{mysqltest.MySQL80, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) { test(newFixture(t, version, throttle.Limits{})) })
	}
}

func (f *fixture) exec(statements ...string) {
	f.server.Exec(f.t, append([]string{"USE " + f.database, "SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00', sql_log_bin = 0"}, statements...)...)
}

// createTable replaces the table t, and runs further statements.
func (f *fixture) createTable(definition string, statements ...string) *Table {
	create := "CREATE TABLE t " + definition
	f.exec(append([]string{"DROP TABLE IF EXISTS t", create}, statements...)...)
	def, err := schema.New(schema.WithFlavor(f.db.info.Flavor.Dialect())).Define(schema.ID{Database: f.database, Name: "t"}, create)
	check(f.t, err)
	table, err := f.db.Table(def, false)
	check(f.t, err)
	return table
}

// collectKeys returns a visitor that appends the given columns of each row to keys.
func collectKeys(keys *[]Key, columns ...int) func(*Batch) error {
	return func(b *Batch) error {
		batch, err := b.Keys(columns)
		for _, key := range batch {
			*keys = append(*keys, slices.Clone(key))
		}
		return err
	}
}

func (f *fixture) readAll(table *Table, visit func(*Batch) error) (queries int) {
	for after := snapshot.Key(nil); after != nil || queries == 0; queries++ {
		var err error
		after, err = table.ReadRange(f.t.Context(), after, visit)
		check(f.t, err)
	}
	return queries
}

func wantSequence(t *testing.T, keys []Key, n int) {
	t.Helper()
	for i, key := range keys {
		if _, tuples := key.Values(); tuples[0][0].Num != uint64(i+1) {
			t.Fatalf("row %d has the key %v", i+1, tuples)
		}
	}
	if len(keys) != n {
		t.Fatalf("got %d rows, want %d", len(keys), n)
	}
}

func TestRead_EachRowOnce(t *testing.T) {
	for _, c := range []struct {
		name, key            string
		rows, bytes, queries int
		limits               throttle.Limits
	}{
		{"small rows", "PRIMARY KEY", 2500, 100, 2, throttle.Limits{}},
		{"no key", "", 2500, 100, 1, throttle.Limits{}},
		{"large rows", "PRIMARY KEY", 6, 15 << 20, 2, throttle.Limits{}},
		{"throttled", "PRIMARY KEY", 2, 100, 2, throttle.Limits{Bytes: 1 << 20}},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, mysqltest.MariaDB1011, c.limits)
			table := f.createTable(fmt.Sprintf("(id INT %s, v LONGBLOB AS (REPEAT('x', %d)))", c.key, c.bytes), fmt.Sprint("INSERT INTO t (id) SELECT seq FROM seq_1_to_", c.rows))
			var keys, again []Key
			queries := f.readAll(table, func(b *Batch) error {
				if (b.Len()-1)*c.bytes > 64<<10 {
					t.Errorf("a batch has %d rows", b.Len())
				}
				return collectKeys(&keys, 0)(b)
			})
			wantSequence(t, keys, c.rows)
			if queries != c.queries {
				t.Errorf("got %d queries, want %d", queries, c.queries)
			}
			check(t, table.ReadKeys(t.Context(), keys, collectKeys(&again, 0)))
			wantSequence(t, again, c.rows)
		})
	}
}

func TestRead_Reconnects(t *testing.T) {
	f := newFixture(t, mysqltest.MariaDB1011, throttle.Limits{})
	table := f.createTable("(id INT PRIMARY KEY, v BLOB AS (REPEAT('x', 30000)))", "INSERT INTO t (id) SELECT seq FROM seq_1_to_1000")
	link := proxy.Start(t, f.server.Addr())
	address := netip.MustParseAddrPort(link.Addr())
	f.db.cfg.Host, f.db.cfg.Port = address.Addr().String(), address.Port()
	disconnect := func() {
		link.Cut()
		link.Heal()
	}
	var keys []Key
	f.readAll(table, func(b *Batch) error {
		if keys == nil {
			disconnect()
		}
		return collectKeys(&keys, 0)(b)
	})
	wantSequence(t, keys, 1000)
	disconnect()
	_, err := table.Estimate(t.Context())
	check(t, err)
}

func TestRead_DefinitionChanges(t *testing.T) {
	forEachFlavor(t, func(f *fixture) {
		for _, ddl := range []string{"ALTER TABLE t ADD v INT", "ALTER TABLE t MODIFY id CHAR(1) COLLATE utf8mb4_bin", "DROP TABLE t"} {
			table := f.createTable("(id CHAR(1) PRIMARY KEY)")
			check(f.t, table.CheckDefinition(f.t.Context()))
			f.exec(ddl)
			_, err := table.ReadRange(f.t.Context(), nil, nil)
			if _, ok := errors.AsType[*DefinitionError](err); !ok {
				f.t.Errorf("%s: got %v", ddl, err)
			}
		}
	})
}

func TestReadKeys_IgnoresCollation(t *testing.T) {
	forEachFlavor(t, func(f *fixture) {
		table := f.createTable("(id INT PRIMARY KEY, s VARCHAR(9) COLLATE latin1_german1_ci, KEY (s))",
			"INSERT INTO t VALUES (1, 'a'), (2, 'é'), (3, NULL), (4, 'A'), (5, 'a '), (6, '?'), (7, 'e')")
		keys := []Key{appendKeyValue(nil, 1, &event.Value{Kind: event.Null})}
		for _, s := range []string{"a", "é", "😀"} {
			keys = append(keys, appendKeyValue(nil, 1, &event.Value{Kind: event.String, Bytes: []byte(s)}))
		}
		var found []Key
		check(f.t, table.ReadKeys(f.t.Context(), keys, collectKeys(&found, 0)))
		wantSequence(f.t, found, 3)
	})
}

func TestExtraKeyCauses(t *testing.T) {
	forEachFlavor(t, func(f *fixture) {
		for definition, want := range map[string]string{
			"(id INT PRIMARY KEY) COMMENT ' PARTITION BY '":                                    "",
			"(id INT PRIMARY KEY) PARTITION BY HASH (id)":                                      "partition",
			"(id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES t (id) ON DELETE CASCADE)": "t_ibfk_1",
		} {
			causes, err := f.createTable(definition).ExtraKeyCauses(f.t.Context())
			if got := strings.Join(causes, ""); err != nil || !strings.Contains(got, want) || (want == "" && got != "") {
				f.t.Errorf("%s: got %q, %v", definition, causes, err)
			}
		}
	})
}

// The server silently changes these definitions. The connector's are still valid, until other DDL follows.
func TestRead_SilentlyChangedDefinition(t *testing.T) {
	const convert = "ALTER TABLE t CONVERT TO CHARACTER SET "
	forEachFlavor(t, func(f *fixture) {
		for _, c := range []struct{ column, alter, unlogged string }{
			{"ENUM('a','🙂') CHARSET utf8mb4", "", "ENUM('🙂','a') CHARSET utf8mb4"},
			{"SET('a','x🙂') CHARSET utf8mb3", "", "SET('a','y🙂') CHARSET utf8mb3"},
			{"ENUM('a','é日本') CHARSET latin1", "", "ENUM('a','èx') CHARSET latin1"},
			{"ENUM('a','é') CHARSET sjis", "", "ENUM('a','日') CHARSET sjis"},
			{"ENUM('a','🙂') CHARSET ucs2", "", "ENUM('a','b') CHARSET ucs2"},
			{"ENUM('a','née','ü') CHARSET latin1", convert + "utf8mb4", "ENUM('a','ü','née') CHARSET utf8mb4"},
			{"ENUM('a','да') CHARSET cp1251", convert + "utf8mb4", "ENUM('a','нет') CHARSET utf8mb4"},
			{"SET('a','née','日本') CHARSET utf8mb4", convert + "latin1", "SET('a','nèe','日本') CHARSET latin1"},
			{"ENUM('a','🙂') CHARSET binary", "", "ENUM('🙂','a') CHARSET binary"},
			{"ENUM('a','🙂') CHARSET utf8mb4", convert + "utf8mb3", "ENUM('a','é') CHARSET utf8mb3"},
			{"VARCHAR(20000) CHARSET utf8mb3", convert + "utf8mb4", "MEDIUMBLOB"},
			{"VARCHAR(65535) CHARSET utf8mb4", "", "VARCHAR(10)"},
			{"VARCHAR(70000) CHARSET latin1", "", "JSON, ADD w INT"},
			{"VARBINARY(70000)", "", "MEDIUMTEXT"},
			{"REAL", "", "DECIMAL"},
			{"JSON NOT NULL", "", "BLOB"},
		} {
			tracker, id := schema.New(schema.WithFlavor(f.db.info.Flavor.Dialect())), schema.ID{Database: f.database, Name: "t"}
			for _, statement := range []string{"DROP TABLE IF EXISTS t", "CREATE TABLE t (id INT PRIMARY KEY)", "ALTER TABLE t ADD v " + c.column, c.alter} {
				if statement != "" {
					f.exec("SET sql_mode = 'REAL_AS_FLOAT'", statement)
					_, err := tracker.Apply(schema.DDL{Database: f.database, Statement: statement})
					check(f.t, err)
				}
				if strings.HasPrefix(statement, "CREATE") {
					f.exec("INSERT INTO t VALUES (1)")
				}
			}
			table, err := f.db.Table(tracker.Table(id), false)
			check(f.t, err)
			var keys []Key
			if _, err := table.ReadRange(f.t.Context(), nil, collectKeys(&keys, 0)); err != nil || len(keys) != 1 {
				f.t.Errorf("%s: got %d rows and %v", c.column, len(keys), err)
			}
			f.exec("TRUNCATE t", "ALTER TABLE t MODIFY v "+c.unlogged)
			if err := table.CheckDefinition(f.t.Context()); err == nil || !strings.Contains(err.Error(), "column ") {
				f.t.Errorf("%s, modified to %s: got %v", c.column, c.unlogged, err)
			}
		}
	})
}
