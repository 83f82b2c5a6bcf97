package verifytest

import (
	"bytes"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/released"
)

// Release 0.3 published "?" for a four-byte character in a key's label.
func TestRepair_KeysWithPrintedLabels(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{})
	for name, column := range map[string]string{"t": "ENUM('😀','😎')", "d": "ENUM('😀','😎') DEFAULT '😀'", "s": "SET('😀','😎')"} {
		f.exec("CREATE TABLE "+name+" (e "+column+", id INT, PRIMARY KEY (e, id)) COLLATE utf8mb4_bin", "INSERT INTO "+name+" VALUES (1, 1), (2, 1), (2, 2)")
	}
	f.addConnector("c", nil)
	f.Use(daemontest.Released(t, released.V03))
	f.start()
	f.Stop()
	f.Use("")
	f.start()
	f.verify("--repair", "--yes").want(0)
	f.verify("--restart").want(0)
}

// Release 0.3 streams the corrected labels after a rollback, but cannot snapshot their table.
func TestRollback_CorrectedLabels(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (e ENUM('😀','😎') PRIMARY KEY) COLLATE utf8mb4_bin")
	c, old := f.addRepairClient("c", nil), daemontest.Released(t, released.V03)
	for _, binary := range []string{old, ""} {
		f.Use(binary)
		f.start()
		f.Stop()
	}
	f.Use(old)
	f.start()
	f.exec("INSERT INTO t VALUES (1), (2)")
	if records := c.readRecords(); len(records) != 2 || bytes.Equal(records[0].Key, records[1].Key) {
		t.Fatalf("got %v", records)
	}
	f.Post("/connectors/"+c.name+"/signals", `{"type":"execute-snapshot","data":{"type":"blocking","data-collections":["`+f.db+`.t"]}}`)
	f.Logs("a table was altered")
	f.Stop()
	f.Use("")
	f.start()
	f.Until(time.Minute, "the snapshot is published", func() bool { return len(c.readRecords()) >= 4 })
	f.verify().want(0)
}
