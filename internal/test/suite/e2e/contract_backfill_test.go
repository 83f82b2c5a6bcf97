package e2e

import (
	"encoding/json"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

// A contract is added while an unpublished column changes, and the node is killed right after the
// change and during the backfill. Each row must be published once, and only to that contract.
func TestContractBackfill_Killed(t *testing.T) {
	t.Parallel()
	const rows = 300
	r := newBackfillRig(t, mysqltest.Start(t, mysqltest.MariaDB1011), 7830)
	r.create(rows, "$d.a")
	r.include("a")
	r.set(newTables, "false", "incremental.snapshot.chunk.size", "20", "cdcd.snapshot.max.rows.per.second", "20")
	r.startFromFile()
	r.set("cdcd.contracts", "{topic: a.v1, table: $d.a, key: [id], fields: [{name: id, type: int32}]}")
	r.send()
	tail, seen := r.kafka.Tail("a.v1"), map[int]bool{}
	consume := func() int {
		r.exec("UPDATE $d.a SET v = v + 1")
		records, _ := tail.Next(t.Context()) // fails until the topic exists
		for _, record := range records {
			var value struct {
				Type string
				Data struct{ ID int }
			}
			if err := json.Unmarshal(record.Value, &value); err != nil || value.Type != "Snapshot" || seen[value.Data.ID] {
				t.Fatalf("unexpected or repeated record %s (%v)", record.Value, err)
			}
			seen[value.Data.ID] = true
		}
		return len(seen)
	}
	r.Kill()
	r.Start()
	r.Until(time.Minute, "the first rows and their status", func() bool { return consume() > 0 && r.statusContains(`"a.v1"`) })
	r.Kill()
	r.awaitLog(`"streaming"`, r.Start)
	r.set("cdcd.snapshot.max.rows.per.second", "")
	r.send()
	r.Until(time.Minute, "all rows", func() bool { return consume() == rows })
	r.expect(0)
	consume()
}
