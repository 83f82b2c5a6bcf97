package config

import "time"

// HeartbeatConfig configures a connector's heartbeat records.
type HeartbeatConfig struct {
	Interval time.Duration // 0 disables heartbeats
	Topic    string
	Query    string // SQL to run with each heartbeat; may be sensitive, so it is never logged
}

// ServerPeriod returns how often MySQL should send replication heartbeats, or 0 for the default
// period. They keep the connector's heartbeat records on time while the binlog is idle.
func (cfg HeartbeatConfig) ServerPeriod() time.Duration {
	const defaultPeriod, minPeriod = 5 * time.Second, 100 * time.Millisecond
	if cfg.Interval == 0 || cfg.Interval >= 2*defaultPeriod {
		return 0
	}
	return max(cfg.Interval/2, minPeriod)
}

func (p *parser) parseHeartbeat() HeartbeatConfig {
	h := HeartbeatConfig{
		Interval: p.v.Duration("heartbeat.interval.ms"),
		Topic:    p.v.Text("topic.heartbeat.name"),
		Query:    p.v.Text("heartbeat.action.query"),
	}
	if h.Topic == "" {
		h.Topic = p.v.Text("topic.heartbeat.prefix") + p.v.Text("topic.delimiter") + p.v.Text("topic.prefix")
	}
	if h.Query != "" && h.Interval == 0 {
		p.warn("heartbeat.action.query", "has no effect without heartbeat.interval.ms, as in Debezium")
	}
	return h
}
