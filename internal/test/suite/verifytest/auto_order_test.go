package verifytest

import (
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify/repair"
)

const rowLimitProperty = "cdcd.snapshot.max.rows.per.second"

func (f *fixture) countSentRows() (n int64) {
	f.t.Helper()
	check(f.t, f.server.DB(f.t).QueryRowContext(f.t.Context(), "SHOW GLOBAL STATUS LIKE 'Rows_sent'").Scan(new(string), &n))
	return n
}

// Two throttled scans occupy the node. They are interrupted by small repairs, an edit and a restart.
func TestAuto_LongScansYieldAndResume(t *testing.T) {
	t.Parallel()
	const rows = 20_000
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011)})
	f.createItems(rows)
	f.createCounted(3, "small")
	props := map[string]map[string]string{}
	for suffix, tables := range map[string]string{"a": "(items|small)", "b": "items", "c": "small"} {
		name := f.addConnector(suffix, nil)
		props[name] = f.properties(name, map[string]string{"cdcd.repair.mode": "auto", "table.include.list": f.db + "." + tables})
	}
	startWithLimit := func(limit string) {
		for name, p := range props {
			p[rowLimitProperty] = limit
			f.Connector(name, p)
		}
		f.start()
	}
	a, b, c := f.db+"-a", f.db+"-b", f.db+"-c"
	startWithLimit("0")
	f.Stop()
	startWithLimit("200")

	f.execUnlogged("UPDATE items SET n = -1 WHERE id IN (1, 19000)")
	f.exec("ALTER TABLE items MODIFY name CHAR(64)")
	started, sent := time.Now(), f.countSentRows()
	f.Until(time.Minute, "both scans run", func() bool {
		first, _ := f.Verifications(a)
		second, _ := f.Verifications(b)
		return first.Running != nil && second.Running != nil
	})
	f.exec("ALTER TABLE small ADD n INT NOT NULL DEFAULT 7")
	marked := time.Now()
	for _, name := range []string{a, c} {
		f.Until(time.Minute, "the small table is repaired", func() bool {
			list, _ := f.Verifications(name)
			if len(list.Outputs) == 0 {
				return false
			}
			small := list.Outputs[len(list.Outputs)-1]
			if small.Repaired == 3 {
				t.Logf("%s repaired the small table %s after its cause", name, small.Time.Sub(marked))
			}
			return small.Repaired == 3
		})
	}
	f.Until(time.Minute, "the scans have read a third", func() bool { return f.countSentRows()-sent > 2*rows/3 })
	if age := f.Metric("cdcd_mark_age_seconds"); age < 30 { // the first sample is that of connector a
		t.Errorf("the mark has an age of %.0f s", age)
	}

	f.Stop()
	startWithLimit("5000")
	for _, name := range []string{a, b} {
		wantVerdict(t, f.awaitIdle(name, started, "items")["items"], repair.Repaired, 2)
		f.AwaitMarks(name)
	}
	read := (f.countSentRows() - sent) / 2
	t.Logf("the server sent %d rows for each scan of %d", read, rows)
	if read > rows*11/10 {
		t.Error("a scan has not resumed")
	}
}
