package snapshot

import (
	"testing"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
)

// MariaDB skips rows of some equivalent range conditions if an inner column of the index is constant.
func TestRange_ConstantIndexColumn(t *testing.T) {
	q, database := openSession(t, mysqltest.Shared(t, mysqltest.MariaDB1011))
	for name, c := range map[string]struct{ key, filter string }{
		"filtered":  {"PRIMARY KEY (id, e, s))", "e = '2024-01-01'"},
		"versioned": {"PERIOD FOR p (s, e), PRIMARY KEY (id, p WITHOUT OVERLAPS)) WITH SYSTEM VERSIONING", ""},
	} {
		q.run(t, "USE "+database, "CREATE TABLE "+name+" (id INT, s DATE, e DATE, n INT, "+c.key,
			"INSERT INTO "+name+" SELECT a.seq, MAKEDATE(b.seq, 1), MAKEDATE(b.seq + 1, 1), 0 FROM seq_1_to_8 a, seq_2022_to_2024 b", "ANALYZE TABLE "+name)
		r, err := NewIncrement(q.define(t, schema.ID{Database: database, Name: name}), "", c.filter)
		if err != nil {
			t.Fatal(err)
		}
		keys := q.query(t, r.addWhere(r.order.selectKeys(nil, nil), nil, nil)+" "+r.order.orderBy())
		const limit = 7
		last := len(keys) - 1
		for i := range last {
			query, err := r.selectRange(r.order.keyFromResult(keys[i]), r.order.keyFromResult(keys[last]), limit)
			if err != nil {
				t.Fatal(err)
			}
			if got, want := len(q.query(t, query)), min(last-i, limit); got != want {
				t.Errorf("%s: got %d rows after row %d, want %d", name, got, i, want)
			}
		}
	}
}
