package rows

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/base/throttle"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/snapshot"
	"cdcd/source"
)

// setDefaults selects MySQL's default for zero dates, and a time zone in which 01:00 repeats at 1730613600.
func (f *fixture) setDefaults() {
	f.exec("INSERT IGNORE INTO mysql.time_zone VALUES (9999, 'N')", "INSERT IGNORE INTO mysql.time_zone_name VALUES ('Test/DST', 9999)",
		"INSERT IGNORE INTO mysql.time_zone_transition_type VALUES (9999, 0, -18000, 0, 'S'), (9999, 1, -14400, 1, 'D')",
		"INSERT IGNORE INTO mysql.time_zone_transition VALUES (9999, 1710054000, 1), (9999, 1730613600, 0)",
		"SET GLOBAL time_zone = 'Test/DST', GLOBAL sql_mode = 'STRICT_TRANS_TABLES,NO_ZERO_DATE,NO_ZERO_IN_DATE,ANSI_QUOTES'")
}

// formatRows appends each row's first column, its TIMESTAMP in microseconds, and its virtual column.
func formatRows(lines *[]string, r event.RowReader) error {
	for row := make([]event.Value, 4); ; {
		if more, err := r.Next(nil, row); !more {
			return err
		}
		*lines = append(*lines, fmt.Sprintf("%d %d %s", row[0].Num, row[2].Num, row[3].Bytes))
	}
}

// Every read returns the virtual values of a default session, and selects the same rows as in UTC.
func TestVirtualColumns_ServerDefaults(t *testing.T) {
	instants := []string{"0"}
	for _, seconds := range []int{1, 1710053999, 1710054000, 1730609999, 1730610000, 1730611800, 1730613599, 1730613600, 1730615400, 1730617200, 2147483646} {
		instants = append(instants, fmt.Sprintf("FROM_UNIXTIME(%d)", seconds), fmt.Sprintf("FROM_UNIXTIME(%d.25)", seconds))
	}
	dates := strings.Fields("0 '0000-01-01' '2024-00-00' '2024-02-00' '2024-02-29' '2024-02-31' '2024-03-01'")
	for _, version := range []mysqltest.Version{mysqltest.MySQL80, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			f := newFixtureOn(t, mysqltest.Start(t, version), throttle.Limits{})
			f.setDefaults()
			for _, c := range []struct {
				column, key string
				values      []string
			}{{"TIMESTAMP(2) DEFAULT 0", "k", instants}, {"TIMESTAMP(2) DEFAULT 0", "k, n", instants}, {"DATE", "k", dates}, {"DATETIME(1)", "k, n", dates}} {
				var rows []string
				for n, value := range c.values {
					rows = append(rows, fmt.Sprintf("(%d, %s, %s)", n, value, instants[n]))
				}
				table := f.createTable("(n INT NOT NULL, k "+c.column+" NOT NULL, ts TIMESTAMP(2) NULL, v VARCHAR(99) AS (CONCAT_WS('/', ts, DATE(k))) VIRTUAL, PRIMARY KEY ("+c.key+"))",
					"INSERT INTO t (n, k, ts) VALUES "+strings.Join(rows, ","))
				f.t.Run(c.column+" "+c.key, func(t *testing.T) { checkVirtualReads(t, f, table) })
			}
		})
	}
}

func checkVirtualReads(t *testing.T, f *fixture, table *Table) {
	t.Helper()
	selected, err := mysqltest.Query(t.Context(), f.server.DB(t), "SELECT CONCAT_WS(' ', n, IFNULL(ROUND(UNIX_TIMESTAMP(ts) * 1000000), 0), v) FROM "+f.database+".t ORDER BY n")
	check(t, err)
	var want, got []string
	for _, row := range selected {
		want = append(want, row[0].String)
	}
	compare := func(read string, want []string) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("%s: got\n%s\nwant\n%s", read, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		got = nil
	}
	visit := func(b *Batch) error { return formatRows(&got, b.Snapshot().Reader) }
	var keys []Key
	f.readAll(table, func(b *Batch) error { check(t, collectKeys(&keys, 1)(b)); return visit(b) })
	compare("scan", want)
	for _, key := range keys {
		check(t, table.ReadKeys(t.Context(), []Key{key}, visit))
	}
	compare("lookup", want)

	s := source.SnapshotSession{Server: f.db.conn}
	for filter, skipped := range map[string]int{"": 0, "ts > '1970-01-01 00:00:01' AND n <> \"0\"": 2} {
		reader, err := snapshot.NewIncrement(table.def, "", filter)
		check(t, err)
		last, err := reader.LastKey(t.Context(), s)
		check(t, err)
		for after := snapshot.Key(nil); len(got) <= len(want); {
			chunk, err := reader.WithDefinition(table.create).Chunk(t.Context(), s, after, last, 1, 1<<20)
			check(t, err)
			if chunk.Read() == 0 {
				break
			}
			check(t, formatRows(&got, chunk.Rows(event.Meta{})[0].Reader))
			after = chunk.Last()
		}
		compare("chunks "+filter, want[skipped:])
	}
}
