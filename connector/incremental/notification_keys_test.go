package incremental

import (
	"maps"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
)

func TestNotifications_OnlyPublishedKeys(t *testing.T) {
	const (
		kafka  = "org.apache.kafka.connect.transforms."
		hidden = "[redacted]"
	)
	contract := func(key, rest string) property.Map {
		return property.Map{"table.include.list": "d.other", "cdcd.contracts": "{topic: v1, table: d.t, key: [" + key + "], fields: [{name: v, type: int64}" + rest + "}"}
	}
	for name, tc := range map[string]struct {
		props           property.Map
		surrogate, want string
	}{
		"plain":                  {want: "2"},
		"unwrapped":              {props: property.Map{"transforms": "u", "transforms.u.type": "ExtractNewRecordState"}, want: "2"},
		"in the record key only": {props: property.Map{"column.exclude.list": "d.t.id"}, want: "2"},
		"published surrogate":    {surrogate: "v", want: "1,2"},
		"contract":               {props: contract("id", ", {name: id, type: int64}]"), want: "2"},

		"excluded":            {props: property.Map{"column.exclude.list": "d.t.id", "message.key.columns": "d.t:v"}, want: hidden},
		"excluded surrogate":  {props: property.Map{"column.exclude.list": "d.t.v"}, surrogate: "v", want: hidden},
		"masked surrogate":    {props: property.Map{"column.mask.with.4.chars": "d.t.v"}, surrogate: "v", want: hidden},
		"not in the contract": {props: contract("v", "]"), want: hidden},
		"omitted rows":        {props: contract("id", ", {name: id, type: int64}], where: 'v > 5'"), want: hidden},
		"removed": {want: hidden, props: property.Map{
			"message.key.columns": "d.t:v", "transforms": "u,r", "transforms.u.type": "ExtractNewRecordState",
			"transforms.r.type": kafka + "ReplaceField$Value", "transforms.r.exclude": "id",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			props := property.Map{
				"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "db.invalid", "database.user": "u", "database.server.id": "1",
				"notification.enabled.channels": "sink", "notification.sink.topic.name": "n",
			}
			maps.Copy(props, tc.props)
			cfg, _, err := config.Worker{}.ParseConfig("c", props)
			if err != nil {
				t.Fatal(err)
			}
			tracker, columns := schema.New(), "id INT PRIMARY KEY, v INT NOT NULL"
			if name == "masked surrogate" {
				columns = "id INT PRIMARY KEY, v VARCHAR(4) NOT NULL"
			}
			if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (" + columns + ") CHARSET utf8mb4"}); err != nil {
				t.Fatal(err)
			}
			table := tracker.Tables()[0]
			queued := &event.Incremental{ID: table.ID, Surrogate: tc.surrogate}
			e := Start(t.Context(), &worldSource{}, cfg, Session{
				State: event.State{Signals: &event.Signals{Tables: []*event.Incremental{queued}}}, Tracker: tracker, Inbox: NewInbox(), Logger: zap.NewNop(),
			})
			defer e.Close()
			reader, err := snapshot.NewIncrement(table, tc.surrogate, "")
			if err != nil {
				t.Fatal(err)
			}
			last := snapshot.Key{"2"}
			if tc.surrogate != "" {
				last = snapshot.Key{"1", "2"}
			}
			chunk, err := reader.Chunk(t.Context(), &worldSession{rows: map[int]int{2: 1}, from: 2, last: 2}, nil, last, 7, maxChunkBytes)
			if err != nil {
				t.Fatal(err)
			}
			e.emitChunk(&pendingChunk{table: queued, version: table, result: &chunkResult{chunk: chunk, max: last}}, nil)
			if data := e.ready[0].(event.Notification).Data; data[event.LastProcessedKey] != tc.want || data[event.MaximumKey] != tc.want {
				t.Errorf("got %v, want the keys %s", data, tc.want)
			}
		})
	}
}
