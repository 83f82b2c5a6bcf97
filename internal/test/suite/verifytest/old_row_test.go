package verifytest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// wantOldRows requires that each delete in a topic repeats the values of its key's last record. It skips
// the snapshot rows of a change topic unless exact is set, because the stream encodes some values differently.
func (f *fixture) wantOldRows(topic string, table typedTable, exact bool) {
	f.t.Helper()
	type image map[string]json.RawMessage
	type change struct {
		Op                            string
		Before, After, Previous, Data image
		Payload                       *change
	}
	last, deletes := map[string]change{}, 0
	for _, r := range f.kafka.Consume(f.t, topic) {
		var c change
		if r.Value == nil {
			continue
		}
		check(f.t, json.Unmarshal(r.Value, &c))
		if c.Payload != nil {
			c = *c.Payload
		}
		if c.Op == "" {
			c.Before, c.After = c.Previous, c.Data
		}
		old := last[string(r.Key)]
		last[string(r.Key)] = c
		if c.Before == nil || c.After != nil || (old.Op == "r" && !exact) {
			continue
		}
		deletes++
		for i, column := range table.columns {
			name := fmt.Sprint("c", i)
			if !bytes.Equal(c.Before[name], old.After[name]) && !slices.Contains([]string{"POINT", "GEOMETRY", "VECTOR"}, column.typeName()) {
				f.t.Errorf("%s, %s: the delete has %.80s, want %.80s", topic, column.definition, c.Before[name], old.After[name])
			}
		}
	}
	if deletes == 0 {
		f.t.Errorf("%s has no deletes", topic)
	}
}

func TestHidden_DeleteCopiesOnlyVisibleValues(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	public := r.db + ".public"
	r.props = map[string]string{
		"tombstones.on.delete": "false", "topic.creation.default.partitions": "1",
		"transforms": "u", "transforms.u.type": "io.debezium.transforms.ExtractNewRecordState", "transforms.u.delete.tombstone.handling.mode": "rewrite",
		"cdcd.contracts": "{topic: " + public + ", table: " + r.db + ".masked, key: [id], fields: [{name: id, type: int64}, {name: note, type: string, optional: true}, {name: qty, type: int32}]}",
	}
	tables, topics := []string{"masked", "truncated", "excluded", "reused"}, []string{public}
	for _, table := range tables {
		r.exec("CREATE TABLE "+table+" (id INT PRIMARY KEY, note VARCHAR(20), qty INT NOT NULL)", "INSERT INTO "+table+" VALUES (1, 'confidential', 47), (2, 'confidential', 2)")
	}
	r.name = r.addConnector("a", r.props)
	r.start()
	r.exec("ALTER TABLE reused RENAME COLUMN note TO remark", "ALTER TABLE reused ADD note VARCHAR(20)")
	r.awaitCommit(r.name)
	r.Kill()
	r.reconfigure(map[string]string{"column.exclude.list": ".*excluded.note,.*remark", "column.mask.with.3.chars": ".*masked.note", "column.truncate.to.3.chars": ".*truncated.note"})
	r.start()
	for _, table := range tables {
		r.execUnlogged("DELETE FROM " + table + " WHERE id = 1")
		topics = append(topics, r.topic(r.name, table))
	}
	r.mustRun("cdcd verify " + r.name + " --marked --repair")
	r.verify().want(0)
	r.wantRevealing(0, topics...)
	for _, topic := range topics[:4] { // the records of the last one do not show which field held the hidden column
		var last string
		for _, record := range r.kafka.Consume(t, topic) {
			if string(record.Key) == `{"id":1}` && record.Value != nil {
				last = string(record.Value)
			}
		}
		if !strings.Contains(last, `"qty":47`) {
			t.Errorf("%s: the delete is %s", topic, last)
		}
	}
}
