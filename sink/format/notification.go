package format

import (
	"maps"
	"slices"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Notifications writes the records of a notification topic. It is immutable.
// Source: SinkNotificationChannel.
type Notifications struct {
	*feed

	name string // the value of connector_name
}

// Notifications returns the writer of a notification topic.
func (enc *Encoder) Notifications(topic string) *Notifications {
	text := shape.Plain(shape.String)
	id := shape.Field{Name: "id", Schema: text}
	return &Notifications{name: enc.cfg.TopicPrefix, feed: enc.newFeed(topic,
		enc.commonSchema("NotificationKey", id),
		enc.commonSchema("Notification", id,
			shape.Field{Name: "type", Schema: text},
			shape.Field{Name: "aggregate_type", Schema: text},
			shape.Field{Name: "additional_data", Schema: &shape.Schema{Kind: shape.Map, Keys: text, Items: text, Optional: true}},
			shape.Field{Name: "timestamp", Schema: shape.Plain(shape.Int64)}), false)}
}

// Append appends a notification with the timestamp ms. n.ID must be set.
func (p *Notifications) Append(b *Batch, n event.Notification, ms int64) error {
	id := shape.Text(n.ID)
	value := shape.Fields(id, shape.Text(n.Type), shape.Text(n.Aggregate), p.additionalData(n.Data), shape.Integer(shape.Int64, ms))
	return p.appendRecord(b, new(shape.Fields(id)), &value, 0)
}

// additionalData returns the additional_data map, which contains data and connector_name.
func (p *Notifications) additionalData(data map[string]string) shape.Value {
	entries := shape.Value{Kind: shape.Map}
	for _, name := range dataOrder(data) {
		value, ok := data[name]
		if !ok {
			value = p.name
		}
		entries.Items = append(entries.Items, shape.Text(name), shape.Text(value))
	}
	return entries
}

// connectorName is the key of additional_data that every notification contains.
const connectorName = "connector_name"

// dataOrder returns the keys of additional_data in Debezium's order. Debezium copies a
// Map.of(...) into a java.util.HashMap and then adds connector_name. Keys whose hashes collide
// change order with each JVM start; for those, dataOrder follows the golden files.
// Source: InitialSnapshotNotificationService.buildNotificationWith.
func dataOrder(data map[string]string) []string {
	names := slices.Sorted(maps.Keys(data))
	slices.Reverse(names)
	size := 0
	if len(names) > 0 {
		size = java.MapCapacity(len(names))
	}
	return java.SetOrder(append(names, connectorName), size)
}
