package humanize

import "testing"

func TestProblem(t *testing.T) {
	for message, want := range map[string]string{
		"bad.json:\n\tunknown property":          "bad.json: unknown property",
		"table d.t has no key: add one":          "table d.t has no key: add one",
		"connect to db:3306 as u: login refused": "login refused (connect to db:3306 as u)",

		"binlog b.01:4, GTID a-b:43, table d.t, row with key (a, b): too large": "too large (binlog b.01:4, GTID a-b:43, table d.t, row with key (a, b))",
		"source: open binlog of db:3306 at b.01:4 (a-b:1-47): connection lost":  "connection lost (source: open binlog of db:3306 at b.01:4 (a-b:1-47))",

		"a contract does not fit its table after the statement at b.01:4, GTID a-b:43: contract o, field v: table d.t has no column v": "contract o, field v: " +
			"table d.t has no column v (a contract does not fit its table after the statement at b.01:4, GTID a-b:43)",
	} {
		if got := Problem(message); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
