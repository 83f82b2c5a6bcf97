package monitor

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// Collect sends the results of the server check as Prometheus metrics, labelled with the
// connector's name.
func (s *Status) Collect(connector string, to chan<- prometheus.Metric) {
	gauge := func(name, help string, value float64, labels prometheus.Labels) {
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc("cdcd_"+name, help, []string{"connector"}, labels), prometheus.GaugeValue, value, connector)
	}
	for check, ok := range map[string]bool{"replication": s.ReplicationChecked, "retention": s.RetentionChecked} {
		gauge("source_check_success", "1 if the last check (replication or retention) of the database server succeeded.", boolValue(ok), prometheus.Labels{"check": check})
	}
	for _, c := range s.Channels {
		name := strings.ToValidUTF8(c.Name, "?")
		for kind, thread := range map[string]Thread{"io": c.IO, "sql": c.SQL} {
			labels := prometheus.Labels{"channel": name, "thread": kind}
			gauge("replica_running", "1 while the replication thread (io or sql) runs. The default channel has an empty name.", boolValue(thread.Running), labels)
			gauge("replica_error_code", "Code of the replication thread's last error, 0 for none.", float64(thread.ErrorCode), labels)
		}
		labels := prometheus.Labels{"channel": name}
		if c.Lag >= 0 {
			gauge("replica_lag_seconds", "How far the replica is behind its source, including the configured delay; absent if unknown.", c.Lag.Seconds(), labels)
		}
		gauge("replica_configured_delay_seconds", "Configured replication delay of the replica.", c.Delay.Seconds(), labels)
	}
	if len(s.Channels) > 0 && s.ReplicationChecked {
		gauge("replica_filtered_tables", "Captured tables that replication filters exclude.", float64(s.FilteredTables), nil)
	}
	if m := s.Member; m != nil {
		gauge("group_member_healthy", "1 while the server receives the changes of its Group Replication or Galera cluster. Absent if it is in none.", boolValue(m.Fault == ""), nil)
		if m.Queued >= 0 {
			gauge("group_member_queued_transactions", "Transactions of the group that the server has received but not applied.", float64(m.Queued), nil)
		}
	}
	if s.Standbys != nil {
		gauge("failover_candidates", "Other servers in database.hostname that could replace the current one. Absent unless the connector runs.", float64(s.Standbys.Candidates), nil)
	}
	if p := s.Purge; p != nil {
		gauge("binlog_time_until_purge_seconds", "Time until the server may purge binlog that is needed and not archived; +Inf if never, and absent if unknown.", p.Seconds(), nil)
		gauge("binlog_retention_seconds", "How long the server keeps binlog files, 0 if that is not set.", p.Retention.Seconds(), nil)
	}
}

func boolValue(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
