package format

import "cdcd/sink/shape"

// Heartbeats writes the records of a heartbeat topic. It is immutable.
// Source: HeartbeatImpl.
type Heartbeats struct {
	*feed

	server shape.Value
}

// Heartbeats returns the writer of a heartbeat topic.
func (enc *Encoder) Heartbeats(topic string) *Heartbeats {
	return &Heartbeats{server: shape.Fields(shape.Text(enc.cfg.TopicPrefix)), feed: enc.newFeed(topic,
		enc.commonSchema("ServerNameKey", shape.Field{Name: "serverName", Schema: shape.Plain(shape.String)}),
		enc.commonSchema("Heartbeat", shape.Field{Name: "ts_ms", Schema: shape.Plain(shape.Int64)}), true)}
}

// Append appends a heartbeat record for partition 0, with the given time in milliseconds.
func (h *Heartbeats) Append(b *Batch, ms int64) error {
	return h.appendRecord(b, &h.server, new(shape.Fields(shape.Integer(shape.Int64, ms))), 0)
}
