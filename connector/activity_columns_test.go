package connector

import (
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// Guests may read the schema changes, so these must not name what the connector does not publish.
func TestActivity_OmitsUnpublishedColumns(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "CREATE TABLE "+db+".u (code INT PRIMARY KEY, v INT NOT NULL, f FLOAT NOT NULL)")
	cfg := liveConfig(t, server, db+`\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false",
		"column.exclude.list", db+`\.t\.salary`, "cdcd.contracts", foldContract("v1", db+".u", "backfill: false"),
		"transforms", "u,r", "transforms.u.type", "ExtractNewRecordState", "transforms.r.type", "ReplaceField$Value", "transforms.r.exclude", "bonus")
	l := newLive()
	l.metrics = NewMetrics("c", nil)
	l.run(t, cfg, 0, "", nil)
	server.Exec(t, "ALTER TABLE "+db+".t ADD salary INT, ADD bonus INT, ADD note INT, ADD INDEX (salary), ADD INDEX (bonus)", "ALTER TABLE "+db+".u ADD salary INT", "INSERT INTO "+db+".t (id) VALUES (1)")
	l.run(t, cfg, 1, "", nil)
	if got := l.metrics.Activity().SchemaChanges; len(got) != 2 || got[0].Change != "altered table" || got[1].Change != "added column note" {
		t.Errorf("got %v, want only the column note", got)
	}
}
