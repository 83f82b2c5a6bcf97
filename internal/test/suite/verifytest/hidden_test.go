package verifytest

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify/repair"
)

// countRevealing returns the number of keys whose last record has a value of createCounted.
func (f *fixture) countRevealing(topics ...string) (n int) {
	f.t.Helper()
	last := map[string]string{}
	for _, r := range f.kafka.Consume(f.t, topics...) {
		last[fmt.Sprint(r.Topic, r.Partition, string(r.Key))] = fmt.Sprintf("%s %s", r.Value, r.Headers)
	}
	for _, record := range last {
		if strings.Contains(record, "confidential") {
			n++
		}
	}
	return n
}

func (f *fixture) wantRevealing(want int, topics ...string) {
	f.t.Helper()
	if got := f.countRevealing(topics...); got != want {
		f.t.Fatalf("%v: %d keys reveal the value, want %d", topics, got, want)
	}
}

func TestHidden_EditReplacesLastRecords(t *testing.T) {
	t.Parallel()
	for name, version := range map[string]mysqltest.Version{"JSON": mysqltest.MySQL80, "Avro": mysqltest.MariaDB1011} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := &recovery{fixture: newFixture(t, setup{version: version})}
			public := r.db + ".public"
			r.props = map[string]string{
				"tombstones.on.delete": "false", "topic.creation.default.partitions": "1",
				"cdcd.contracts": "{topic: " + public + ", table: " + r.db + ".hashed, key: [id], fields: [{name: id, type: int64}, {name: note, type: string, optional: true}]}",
			}
			if name == "Avro" {
				registry := httptest.NewServer(&echoRegistry{})
				t.Cleanup(registry.Close)
				r.props["value.converter"], r.props["value.converter.schema.registry.url"] = "io.confluent.connect.avro.AvroConverter", registry.URL
			}
			tables, topics := []string{"excluded", "masked", "hashed", "truncated"}, []string{public}
			r.createCounted(3, append(tables, "other")...)
			r.name = r.addConnector("a", r.props)
			r.start()
			for _, table := range tables {
				r.exec("UPDATE "+table+" SET note = NULL WHERE id = 2", "DELETE FROM "+table+" WHERE id = 3")
				topics = append(topics, r.topic(r.name, table))
			}
			r.exec("ALTER TABLE excluded RENAME COLUMN note TO remark")
			r.AwaitMarks(r.name, "excluded values")
			r.awaitCommit(r.name)
			r.wantRevealing(14, topics...)

			rules := map[string]string{
				"column.exclude.list": ".*remark", "column.mask.with.3.chars": ".*masked.note",
				"column.mask.hash.SHA-256.with.salt.pepper": ".*hashed.note", "column.truncate.to.3.chars": ".*truncated.note",
			}
			edit := func() {
				r.Kill()
				r.reconfigure(rules)
				r.start()
				r.AwaitMarks(r.name, "excluded values", "masked values", "hashed values", "truncated values", public+" values")
			}
			edit()
			r.execUnlogged("DELETE FROM masked WHERE id = 1")
			found := r.verify(r.name, "--values").wantCode(1)
			if len(found.findings()) != 14 || strings.Contains(found.output(), "confidential") {
				t.Errorf("want 14 findings without hidden values: %s", found.output())
			}
			r.mustRun("cdcd verify " + r.name + " --marked --repair")
			r.AwaitMarks(r.name)
			r.wantRevealing(0, topics...)
			for _, record := range r.kafka.Consume(t, r.stateTopic()) {
				if strings.Contains(string(record.Value), "pepper") {
					t.Error("the state topic contains the salt")
				}
			}

			r.Kill()
			r.start()
			r.AwaitMarks(r.name)
			for name := range rules {
				rules[name] = ""
			}
			edit()
			r.mustRun("cdcd verify " + r.name + " --marked --repair")
			r.wantRevealing(4, topics...)
		})
	}
}

func TestHidden_AutomaticRepairAfterReset(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.props = map[string]string{
		"cdcd.repair.mode": "auto", "cdcd.repair.max.deletes": "0", "cdcd.repair.exclude.list": r.db + ".retained", "table.exclude.list": r.db + ".added",
		"transforms": "u", "transforms.u.type": "io.debezium.transforms.ExtractNewRecordState", "transforms.u.add.headers": "before.note:was",
		"transforms.u.delete.tombstone.handling.mode": "tombstone",
	}
	r.createCounted(3, "people", "retained", "added")
	r.name = r.addConnector("a", r.props)
	r.start()
	r.exec("DELETE FROM people WHERE id = 3")
	r.execUnlogged("DELETE FROM retained WHERE id = 3")
	r.awaitCommit(r.name)
	r.wantRevealing(3, r.topic(r.name, "people"))

	r.Kill()
	r.resetOffsets("now")
	r.reconfigure(map[string]string{
		"transforms": "u,m", "transforms.m.type": "org.apache.kafka.connect.transforms.MaskField$Value", "transforms.m.fields": "note",
		"transforms.u.add.headers": "", "table.exclude.list": "", "snapshot.mode": "always",
	})
	r.start()
	r.AwaitMarksExcept(r.name, []string{"people skipped", "retained skipped", "added skipped"}, "people values", "retained values")
	r.Until(time.Minute, "the snapshot has replaced all but the tombstone", func() bool { return r.countRevealing(r.topic(r.name, "people")) == 1 })

	results := r.post(r.name, "", `{"repair":true}`)
	wantVerdict(t, results["people"], repair.Repaired, 1)
	r.wantRevealing(0, r.topic(r.name, "people"))
	r.AwaitMarks(r.name, "retained values")
	if reason := results["retained"].Reason; !strings.Contains(reason, "1 removed row whose records may contain hidden values") {
		t.Errorf("the mark stays because of %q", reason)
	}
}

func TestHidden_RemovedRuleOfFormerName(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.props = map[string]string{"column.exclude.list": ".*note"}
	r.createCounted(3, "revealed", "kept")
	r.name = r.addConnector("a", r.props)
	r.start()
	r.exec("ALTER TABLE revealed RENAME COLUMN note TO remark", "ALTER TABLE kept RENAME COLUMN note TO remark")
	r.awaitCommit(r.name)
	r.AwaitMarks(r.name)

	r.Kill()
	r.reconfigure(map[string]string{"column.exclude.list": ".*kept.remark"})
	r.start()
	r.mustRun(r.AwaitMarks(r.name, "revealed values").Marks[0].Fix)
	r.wantRevealing(3, r.topic(r.name, "revealed"))
	r.wantRevealing(0, r.topic(r.name, "kept"))
}

func TestHidden_EditDuringSnapshot(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.props = map[string]string{"cdcd.snapshot.max.rows.per.second": "500"}
	r.createCounted(30_000, "t")
	r.name = r.addConnector("a", r.props)
	r.Start()
	r.Until(time.Minute, "the snapshot has begun", func() bool {
		records, _ := r.kafka.Read(t.Context(), r.topic(r.name, "t"))
		return len(records) > 0
	})
	r.Kill()
	r.reconfigure(map[string]string{"column.exclude.list": ".*note", "cdcd.snapshot.max.rows.per.second": ""})
	r.start()
	r.mustRun(r.AwaitMarks(r.name, "t values").Marks[0].Fix)
	r.wantRevealing(0, r.topic(r.name, "t"))
}

func TestHidden_RuleForDroppedColumn(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.props = map[string]string{}
	r.createCounted(3, "t")
	r.name = r.addConnector("a", r.props)
	r.start()
	r.exec("ALTER TABLE t DROP note")
	r.awaitCommit(r.name)
	r.AwaitMarks(r.name)

	r.Kill()
	r.reconfigure(map[string]string{"column.exclude.list": ".*note"})
	r.start()
	r.mustRun(r.AwaitMarks(r.name, "t values").Marks[0].Fix)
	r.wantRevealing(0, r.topic(r.name, "t"))
}
