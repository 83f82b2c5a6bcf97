package verifytest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify/repair"
)

// MyISAM hides a concurrent insert from every isolation level until its statement ends.
func TestRepairAPI_InvisibleMyISAMInsert(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())})
	f.exec("INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'")
	c := f.addRepairClient("c", nil)
	f.start()
	f.exec("SET default_storage_engine = MyISAM", repairTable, "INSERT INTO t (id, n) VALUES ('idle', 1)") // the binlog omits the engine
	f.exec("SET GLOBAL rpl_semi_sync_source_timeout = 600000", "SET GLOBAL rpl_semi_sync_source_enabled = ON")
	var insert errgroup.Group
	db := f.server.DB(t)
	insert.Go(func() error {
		_, err := mysqltest.Ask(t.Context(), db, "INSERT INTO "+f.db+".t (id, n) VALUES ('inserted', 1)")
		return err
	})
	f.Until(time.Minute, "the insert is published", func() bool { return len(c.readRecords()) == 2 })
	code, body := c.send("repair", c.newRequest("inserted"))
	f.exec("SET GLOBAL rpl_semi_sync_source_enabled = OFF")
	check(t, insert.Wait())
	if code != http.StatusBadRequest || !strings.Contains(body, "InnoDB") {
		t.Errorf("got %d %s", code, body)
	}
	c.wantRows("TRUE")
}

func TestRepair_KeepsLiveKeys(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--query-cache-type=ON"))})
	// cp932 has two codes for U+7E8A, and the server converts it to the other one.
	f.exec("CREATE TABLE t (id VARCHAR(9) CHARSET cp932 NOT NULL UNIQUE, n INT, pk INT PRIMARY KEY)", "INSERT INTO t VALUES (x'ED40', 1, 1), ('a', 1, 2)",
		"CREATE TABLE versioned (id INT PRIMARY KEY, n INT) WITH SYSTEM VERSIONING", "INSERT INTO versioned VALUES (1, 1), (2, 1)")
	c := f.addRepairClient("c", map[string]string{"message.key.columns": f.db + ".t:id"})
	f.start()

	countCached := func() string {
		rows, err := mysqltest.Query(t.Context(), f.server.DB(t), "SHOW GLOBAL STATUS LIKE 'Qcache_hits'")
		check(t, err)
		return rows[0][1].String
	}
	before := countCached()
	c.wantRepair(c.newRequest("a"), repair.Response{Published: 1})
	if countCached() != before {
		t.Error("a read of the repair came from the query cache")
	}

	f.exec("ALTER TABLE t ADD INDEX (n)")
	f.execUnlogged("UPDATE t SET n = 2", "UPDATE versioned SET n = 2", "DELETE FROM versioned WHERE id = 2", "INSERT INTO versioned VALUES (3, 1)")
	f.verify("--repair", "--yes").want(0)
	c.wantRows("TRUE")
}
