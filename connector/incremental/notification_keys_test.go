package incremental

import (
	"maps"
	"strings"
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
	// outbox selects the events' topics by column v, and restricts one transform to a topic.
	outbox := func(conditional, topic string) property.Map {
		return property.Map{
			"transforms": "o,h", "transforms.o.type": "EventRouter", "transforms.o.route.by.field": "v",
			"transforms.o.table.field.event.key": "v", "transforms.o.table.field.event.payload": "v",
			"transforms.h.type": kafka + "DropHeaders", "transforms.h.headers": map[string]string{"o": "other", "h": "id"}[conditional],
			"predicates": "p", "predicates.p.type": kafka + "predicates.TopicNameMatches", "predicates.p.pattern": topic,
			"transforms." + conditional + ".predicate": "p",
		}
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
		"outbox":                 {props: outbox("o", "p.d.t"), want: "2"},

		"outbox without some ids": {props: outbox("h", "outbox.event.private"), want: hidden},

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
			if name == "masked surrogate" || strings.HasPrefix(name, "outbox") {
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
