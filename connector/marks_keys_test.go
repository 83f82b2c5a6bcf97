package connector

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/scope"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
)

func TestKeyChecker(t *testing.T) {
	base := []string{"key.converter", "org.apache.kafka.connect.json.JsonConverter", "key.converter.schemas.enable", "false"}
	// f writes a row of d.t after an edit and an optional statement, and returns its note.
	f := func(want bool, statement string, edit ...string) string {
		t.Helper()
		tracker, id := schema.New(), schema.ID{Database: "d", Name: "t"}
		var marks *mark.Recorder
		run := func(statement string, properties ...string) {
			cfg, _, err := config.Parse("shop", configtest.Shop(slices.Concat(base, properties)...))
			if err != nil {
				t.Fatal(err)
			}
			marks = cmp.Or(marks, mark.NewRecorder(mark.Config{Scope: scope.New(&cfg), Logger: zap.NewNop(), Position: func() string { return "" }}))
			c, err := newKeyChecker(t.Context(), cfg.Format, marks)
			if before := tracker.Table(id); err == nil && statement != "" {
				_, err = tracker.Apply(schema.DDL{Database: "d", Statement: statement})
				c.follow(id, before, tracker.Table(id))
			}
			if err != nil {
				t.Fatal(err)
			}
			c.check(tracker.Table(id))
		}
		run("CREATE TABLE t (id INT, at DATETIME(6), v INT NOT NULL UNIQUE, w INT NOT NULL UNIQUE, PRIMARY KEY (id, at))")
		if run(statement, edit...); (marks.Len() > 0) != want {
			t.Errorf("%q %q: got the marks %v", statement, edit, marks.List())
		}
		return marks.Note(keyNote(mark.Output{Table: id}))
	}
	if got := f(false, ""); got != "1608 2a9c" {
		t.Errorf("the stored note has changed to %q, so an upgrade would mark every topic", got)
	}
	f(false, "ALTER TABLE t RENAME COLUMN id TO k")
	f(false, "", "value.converter.schemas.enable", "false", "decimal.handling.mode", "string", "message.key.columns", "d.other:v")
	f(false, "", "transforms", "u", "transforms.u.type", "io.debezium.transforms.ExtractNewRecordState")
	f(false, "", "key.converter.schemas.enable", "true", "topic.prefix", "new")
	f(true, "", "key.converter.schemas.enable", "true")
	f(true, "ALTER TABLE t ADD n INT", "message.key.columns", "d.t:v")
	f(true, "", "time.precision.mode", "connect")
	f(true, "", "transforms", "k", "transforms.k.type", "org.apache.kafka.connect.transforms.ExtractField$Key", "transforms.k.field", "id")
	base = append(base, "transforms", "p", "transforms.p.type", "io.debezium.transforms.partitions.PartitionRouting",
		"transforms.p.partition.payload.fields", "change.id", "transforms.p.partition.topic.num", "3")
	f(false, "ALTER TABLE t ADD n INT FIRST")
	f(true, "", "transforms.p.partition.topic.num", "4")
	f(true, "", "transforms.p.partition.payload.fields", "change.v")
	const contract = "{topic: c, table: d.t, key: [k], fields: [{name: k, type: int64, from: %s}]}"
	base = append(base[:4], "table.include.list", "d.other", "cdcd.contracts", fmt.Sprintf(contract, "v"))
	f(false, "", "cdcd.contracts", fmt.Sprintf(contract, "[v, renamed]"), "time.precision.mode", "connect")
	f(true, "", "cdcd.contracts", fmt.Sprintf(contract, "w"))
	f(true, "", "key.converter.schemas.enable", "true")
}
