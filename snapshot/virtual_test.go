package snapshot

import (
	"slices"
	"testing"

	"cdcd/schema"
)

// Reading the table in place of another statement's result would reveal masked values.
func TestParsePlainSelect(t *testing.T) {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
	for query, want := range map[string][]int{
		"SELECT * FROM `d`.`t` WHERE a IN (SELECT a FROM d.u)":                    {},
		"select a,null as B, c\nfrom d.t order by a":                              {1},
		"SELECT `a`, `b`, NULL AS `c` FROM (SELECT a, b FROM d.t WHERE a) AS `t`": {2},
		"SELECT a, 0 AS b, c FROM d.t":                                            nil,
		"SELECT a, NULL b, c FROM d.t":                                            nil,
		"SELECT * FROM d.masked":                                                  nil,
		"SELECT a, b, c FROM d.t, d.u WHERE a":                                    nil,
		"SELECT * FROM d.t WHERE a UNION SELECT * FROM d.u":                       nil,
		"SELECT `a`, `b`, NULL AS `c` FROM (SELECT a, c AS b FROM d.t) AS `t`":    nil,
		"SELECT * FROM (SELECT a FROM d.t WHERE a) x, (SELECT 0 b, 0 c) AS t":     nil,
	} {
		if got, ok := parsePlainSelect(query, table); ok != (want != nil) || (ok && !slices.Equal(got, want)) {
			t.Errorf("%s: got %v, %t", query, got, ok)
		}
	}
}
