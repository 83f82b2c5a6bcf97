package verifytest

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify/repair"
)

func TestRepairAPI_Records(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec(repairTable, "INSERT INTO t (id, n) VALUES ('a', 1), ('changed', 1), ('hidden', 1)")
	exact, exactContract := f.addContractClients("exact", map[string]string{"provide.transaction.metadata": "true"})
	once, onceContract := f.addContractClients("once", map[string]string{"exactly.once.support": "disabled"})
	unwrapped := f.addRepairClient("unwrapped", map[string]string{
		"transforms": "u", "transforms.u.type": "io.debezium.transforms.ExtractNewRecordState", "transforms.u.delete.tombstone.handling.mode": "rewrite-with-tombstone",
		"topic.creation.default.partitions": "2", "cdcd.large.values": "chunk",
	})
	unwrapped.partitions = 2
	f.start()
	f.execUnlogged("UPDATE t SET id = 'A' WHERE id = 'a'", "UPDATE t SET n = 2 WHERE id = 'changed'", "UPDATE t SET n = 0 WHERE id = 'hidden'")

	for changes, contract := range map[repairClient]repairClient{exact: exactContract, once: onceContract} {
		r := changes.newRequest("a", "A", "changed", "hidden", "never")
		r.Keys[1].Record, r.Keys[4].Record = nil, nil
		changes.wantRepair(r, repair.Response{Published: 3, Deleted: 1, Absent: 1})
		r.Topic = contract.output
		contract.wantRepair(r, repair.Response{Published: 2, Deleted: 2, Absent: 1})
		changes.wantRows("TRUE")
		contract.wantRows("n > 0")
		records, events := changes.readRecords(), contract.readRecords()
		if len(records) != 8 || len(events) != 9 {
			t.Fatalf("got %d changes and %d contract records, want 8 and 9", len(records), len(events))
		}
		wantValueParts(t, records[3].Value, `"before":{"id":"a","n":0,`, `"op":"d"`, `"transaction":null`)
		wantValueParts(t, records[5].Value, `"op":"r"`, `"snapshot":"incremental"`)
		wantValueParts(t, events[3].Value, `"type":"Removed"`, `"previous":{"id":"a","n":0,"amount":"AA==","day":0,"size":"","raw":"","body":null}`)
	}
	testRepairOldKeys(t, unwrapped)
	testRepairLargeRows(t, exact, unwrapped)
	if log := f.Log.String(); strings.Contains(log, "write a repair") {
		t.Errorf("a repair restarted a connector:\n%s", log)
	}
}

func wantValueParts(t *testing.T, value []byte, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(string(value), part) {
			t.Errorf("%s lacks %s", value, part)
		}
	}
}

func testRepairOldKeys(t *testing.T, c repairClient) {
	t.Helper()
	r := c.newRequest("a", "a", "changed", "a")
	for i, partition := range []int32{0, 1, 1, 2} {
		r.Keys[i].Record = &repair.Record{Key: []byte("old"), Partition: partition}
	}
	c.wantRepair(r, repair.Response{Published: 1, Deleted: 2, Failed: 1, Reason: "topic " + c.output + " has no partition 2"})
	var values [2][][]byte
	for _, record := range c.readRecords() {
		if string(record.Key) == "old" {
			values[record.Partition] = append(values[record.Partition], record.Value)
		}
	}
	if len(values[0]) != 2 || len(values[1]) != 3 || values[0][1] != nil || values[1][1] != nil {
		t.Fatalf("the partitions have %q", values)
	}
	wantValueParts(t, values[0][0], `"id":"a"`, `"__deleted":"true"`)
	wantValueParts(t, values[1][2], `"id":"changed","n":2`)
}

func testRepairLargeRows(t *testing.T, plain, chunked repairClient) {
	t.Helper()
	plain.execUnlogged("UPDATE t SET body = REPEAT('x', 2 << 20) WHERE id = 'A'", "UPDATE t SET body = REPEAT('x', 15 << 20) WHERE id = 'hidden'")
	if got := plain.sendRepair(plain.newRequest("A", "changed")); got.Failed != 1 || got.Published != 1 {
		t.Errorf("with an oversized row: %+v", got)
	}
	chunked.wantRepair(chunked.newRequest("A", "hidden"), repair.Response{Published: 1, Retry: []int{1}})
}

func TestRepairAPI_BadRequests(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec(repairTable, "CREATE TABLE filtered LIKE t", "INSERT INTO t (id, n) VALUES ('confidential', 1)")
	c := f.addRepairClient("c", map[string]string{
		"skipped.operations": "d", "snapshot.select.statement.overrides": f.db + ".filtered",
		"snapshot.select.statement.overrides." + f.db + ".filtered": "SELECT * FROM " + f.db + ".filtered WHERE n > 0",
	})
	other := f.addRepairClient("other", nil)
	f.start()
	f.Until(time.Minute, "the other connector lists its topic", func() bool {
		_, body := f.Get("/connectors/" + other.name + "/topics")
		return strings.Contains(body, other.output)
	})
	for want, damage := range map[string]func(*repair.Request){
		"not captured":        func(r *repair.Request) { r.Table.Name = "unknown" },
		"statement.overrides": func(r *repair.Request) { r.Table.Name = "filtered" },
		"also writes":         func(r *repair.Request) { r.Topic = other.output },
		"has changed":         func(r *repair.Request) { r.Version = 1 << 40 },
		"key column":          func(r *repair.Request) { r.Columns[0] = "unknown" },
		"does not fit":        func(r *repair.Request) { r.Columns[0] = "n" },
		"0 values":            func(r *repair.Request) { r.Keys[0].Tuples = [][]event.Value{nil} },
		"no tuples":           func(r *repair.Request) { r.Keys[0].Tuples = nil },
		"negative":            func(r *repair.Request) { r.Keys[0].Record.Partition = -1 },
		"8001 keys":           func(r *repair.Request) { r.Keys = slices.Repeat(r.Keys, repair.MaxKeys+1) },
	} {
		r := c.newRequest("confidential")
		damage(&r)
		if code, body := c.send("repair", r); code != http.StatusBadRequest || !strings.Contains(body, want) || strings.Contains(body, "confidential") {
			t.Errorf("got %d %s, want %q", code, body, want)
		}
	}
	r := c.newRequest("confidential")
	r.Topic = "other"
	c.wantRepair(r, repair.Response{Failed: 1, Reason: "the connector does not write the record to topic other"})
	c.wantRepair(c.newRequest("o'brien"), repair.Response{Failed: 1, Reason: "skipped.operations or the connector's transforms drop the delete"})
	if n, log := len(c.readRecords()), f.Log.String(); n != 1 || strings.Contains(log, "confidential") || strings.Contains(log, "write a repair") {
		t.Errorf("the topic has %d records, and the log is:\n%s", n, log)
	}
}

func TestRepairAPI_DeleteOnly(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec(repairTable, "INSERT INTO t (id, n) VALUES ('gone', 1), ('stale', 1)")
	wantRecords := map[repairClient]int{
		f.addRepairClient("override", map[string]string{
			"snapshot.select.statement.overrides": f.db + ".t", "snapshot.select.statement.overrides." + f.db + ".t": "SELECT * FROM " + f.db + ".t",
		}): 2,
		f.addRepairClient("skipped", map[string]string{"skipped.operations": "d"}): 1,
		f.addRepairClient("filtered", map[string]string{
			"transforms": "f", "transforms.f.type": "io.debezium.transforms.Filter", "transforms.f.language": "jsr223.groovy",
			"transforms.f.condition": "value.after != null", "transforms.f.null.handling.mode": "drop",
		}): 1,
		f.addRepairClient("rejected", map[string]string{
			"transforms": "f", "transforms.f.type": "io.debezium.transforms.Filter", "transforms.f.language": "jsr223.groovy", "transforms.f.condition": "value.after.n > 0",
		}): 1,
	}
	f.start()
	f.execUnlogged("DELETE FROM t WHERE id = 'gone'", "UPDATE t SET n = 2")
	for c, want := range wantRecords {
		r := c.newRequest("gone", "stale")
		r.DeleteOnly = true
		c.wantRepair(r, repair.Response{Deleted: 1, Failed: 1, Reason: "the row exists, and the request only deletes keys"})
		added := c.readRecords()[2:]
		if len(added) != want {
			t.Fatalf("%s has %d new records, want %d", c.name, len(added), want)
		}
		if last := added[want-1]; string(last.Key) != `{"id":"gone"}` || last.Value != nil || last.Header("cdcd.revision") == "" {
			t.Errorf("%s ends with %+v, want a tombstone with a revision", c.name, last)
		}
		r.Topic = "other"
		if code, body := c.send("repair", r); code != http.StatusBadRequest || !strings.Contains(body, "topic other") {
			t.Errorf("%s, another topic: got %d %s", c.name, code, body)
		}
	}
}

func TestRepairAPI_ReadOnlyReplica(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	primary, replica := mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own()), mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own(), mysqltest.Flags("--server-id=2"))
	replica.Follow(t, primary)
	f := newFixture(t, setup{server: primary})
	f.exec(repairTable, "INSERT INTO t (id, n) VALUES ('a', 1)")
	replica.CatchUp(t, primary)
	replica.Exec(t, "SET GLOBAL super_read_only = ON")
	f.server = replica
	c := f.addRepairClient("c", map[string]string{"snapshot.mode": "no_data"})
	f.start()
	replica.Exec(t, "FLUSH LOCAL BINARY LOGS") // only a heartbeat reports the new file
	c.wantRepair(c.newRequest("a", "b"), repair.Response{Published: 1, Deleted: 1})
	c.wantRows("TRUE")
}
