package format

import (
	"maps"
	"slices"

	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// Notifications writes the records of a notification topic. It is immutable.
// Source: SinkNotificationChannel.
type Notifications struct {
	*feed

	name string // of the connector, as notifications have it
}

// Notifications returns the writer of a notification topic.
func (j *JSON) Notifications(topic string) *Notifications {
	text := shape.Plain(shape.String)
	id := shape.Field{Name: "id", Schema: text}
	return &Notifications{name: j.cfg.TopicPrefix, feed: j.feed(topic,
		j.common("NotificationKey", id),
		j.common("Notification", id,
			shape.Field{Name: "type", Schema: text},
			shape.Field{Name: "aggregate_type", Schema: text},
			shape.Field{Name: "additional_data", Schema: &shape.Schema{Kind: shape.Map, Keys: text, Items: text, Optional: true}},
			shape.Field{Name: "timestamp", Schema: shape.Plain(shape.Int64)}), false)}
}

// Append appends a notification, which has an id, of the given time.
func (p *Notifications) Append(b *Batch, n event.Notification, ms int64) error {
	id := shape.Text(n.ID)
	value := shape.Fields(id, shape.Text(n.Type), shape.Text(n.Aggregate), p.facts(n.Data), shape.Integer(shape.Int64, ms))
	return p.add(b, new(shape.Fields(id)), &value, 0)
}

// facts are the data, and the connector's name among them.
func (p *Notifications) facts(data map[string]string) shape.Value {
	facts := shape.Value{Kind: shape.Map}
	for _, name := range dataOrder(data) {
		value, ok := data[name]
		if !ok {
			value = p.name
		}
		facts.Items = append(facts.Items, shape.Text(name), shape.Text(value))
	}
	return facts
}

// connectorName is the fact that every notification has.
const connectorName = "connector_name"

// dataOrder is the order of a java.util.HashMap that was made of Map.of(data), and to
// which connector_name was added. In which order a Map.of has names that fall
// together there each start of a JVM draws anew; this is that of the golden cases.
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
