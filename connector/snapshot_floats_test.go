package connector

import (
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// With snapshot.fetch.size copied rows have all digits of a FLOAT, as Debezium's have
// that read through a cursor then; without it the six that the server prints. The driver
// for MariaDB has no cursor.
func TestCopy_Floats(t *testing.T) {
	t.Parallel()
	const six, all = `{"id":1,"f":4.95433E11}`, `{"id":1,"f":4.9543302E11}`
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		server := mysqltest.Shared(t, v)
		db := server.Database(t)
		server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, f FLOAT)", "INSERT INTO "+db+".t VALUES (1, 495433020000)",
			"CREATE TABLE "+db+".signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data VARCHAR(2048))")
		for size, want := range map[string]string{"0": six, "7": all} {
			if server.Flavor == mysqltest.MariaDB {
				want = six
			}
			l := newLive()
			l.run(t, liveConfig(t, server, db+".t", "snapshot.mode", "initial", "snapshot.fetch.size", size), 1, "", nil)
			l.wrote(t, want)
		}
	}
}
