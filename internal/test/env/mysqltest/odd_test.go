package mysqltest

import "testing"

// The connections of tests to an odd server are as on any other.
func TestOdd(t *testing.T) {
	for _, v := range []Version{MySQL97, MariaDB1011} {
		s := Start(t, v, Own())
		s.MakeOdd(t)
		s.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT)", "INSERT INTO d.t VALUES (1), (2)")
		rows, err := Query(t.Context(), s.DB(t), "SELECT id FROM d.t")
		if err != nil || len(rows) != 2 {
			t.Errorf("%s: %v, %v", v, rows, err)
		}
	}
}
