package connector

import (
	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector/config"
	"cdcd/internal/health/activity"
	"cdcd/snapshot"
)

// snapshotMetrics reports snapshot progress once the connector has started. It uses the names
// that the JMX exporter gives to Debezium's MBean
// debezium.mysql:type=connector-metrics,context=snapshot.
//
// ChunkId, ChunkFrom, ChunkTo, TableFrom and TableTo are omitted, because they contain row
// keys. The JMX exporter omits such string attributes too.
// Source: io.debezium.pipeline.metrics.traits.SnapshotMetricsMXBean.
type snapshotMetrics struct {
	status func() snapshot.Status
	gauges []snapshotGauge
	tables []tableGauge
}

type snapshotGauge struct {
	desc  *prometheus.Desc
	value func(snapshot.Status) float64
}

// tableGauge is a gauge with one value for each table that the snapshot has started to read.
type tableGauge struct {
	desc  *prometheus.Desc
	value func(snapshot.TableStatus) float64
}

// noSnapshotStatus returns the status for a connector that takes no snapshot.
func noSnapshotStatus() snapshot.Status { return snapshot.Status{} }

// newSnapshotMetrics returns metrics with the JMX exporter's labels and the connector's tags.
// locked indicates that the server stays locked until the snapshot ends.
func newSnapshotMetrics(cfg config.Config, status func() snapshot.Status, locked bool) *snapshotMetrics {
	labels := debeziumLabels(cfg, "snapshot")
	desc := func(name, help string, more ...string) *prometheus.Desc {
		return prometheus.NewDesc("debezium_metrics_"+name, help, more, omitLabels(labels, more...))
	}
	m := &snapshotMetrics{status: status}
	add := func(name, help string, value func(snapshot.Status) float64) {
		m.gauges = append(m.gauges, snapshotGauge{desc(name, help), value})
	}
	tables := func(s snapshot.Status) float64 { return float64(s.Tables) }
	never := func(snapshot.Status) float64 { return 0 }
	add("CapturedTables", "Number of tables captured by the snapshot.", tables)
	add("TotalTableCount", "Total number of tables in the snapshot.", tables)
	add("RemainingTableCount", "Number of tables that the snapshot has not finished.", func(s snapshot.Status) float64 { return float64(s.Remaining) })
	add("SnapshotRunning", "1 while a snapshot is running.", func(s snapshot.Status) float64 { return boolToFloat(isSnapshotRunning(s)) })
	add("SnapshotPaused", "Always 0, because an initial snapshot cannot be paused.", never)
	add("SnapshotCompleted", "1 if the snapshot has completed.", func(s snapshot.Status) float64 { return boolToFloat(s.Complete) })
	add("SnapshotAborted", "1 if the snapshot was interrupted. It resumes at the next start.", func(s snapshot.Status) float64 { return boolToFloat(!s.Ended.IsZero() && !s.Complete) })
	add("SnapshotSkipped", "1 if the connector started without a snapshot.", func(s snapshot.Status) float64 { return boolToFloat(s.Began.IsZero()) })
	add("SnapshotDurationInSeconds", "Duration of the snapshot in seconds.", func(s snapshot.Status) float64 { return s.Took().Seconds() })
	add("SnapshotPausedDurationInSeconds", "Always 0, because an initial snapshot cannot be paused.", never)
	add("HoldingGlobalLock", "1 while the server is locked for the snapshot.", func(s snapshot.Status) float64 { return boolToFloat(locked && isSnapshotRunning(s)) })
	m.tables = []tableGauge{
		{desc("RowsScanned", "Rows read by the snapshot. Table names with control characters or a leading quote are quoted and escaped.", "table"), func(t snapshot.TableStatus) float64 { return float64(t.Rows) }},
		{desc("TableChunkCounts", "Number of key ranges into which a table is split.", "table"), func(t snapshot.TableStatus) float64 { return float64(t.Parts) }},
		{desc("TableChunksCompletedCounts", "Number of a table's key ranges that have been read completely.", "table"), func(t snapshot.TableStatus) float64 { return float64(t.Read) }},
	}
	return m
}

func isSnapshotRunning(s snapshot.Status) bool { return !s.Began.IsZero() && s.Ended.IsZero() }

func boolToFloat(set bool) float64 {
	if set {
		return 1
	}
	return 0
}

// Collect sends the current values, as a [prometheus.Collector] does.
func (m *snapshotMetrics) Collect(to chan<- prometheus.Metric) {
	s := m.status()
	for _, g := range m.gauges {
		to <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, g.value(s))
	}
	for _, t := range s.Of {
		for _, g := range m.tables {
			if !t.Began.IsZero() {
				to <- prometheus.MustNewConstMetric(g.desc, prometheus.GaugeValue, g.value(t), activity.TableLabel(t.ID))
			}
		}
	}
}
