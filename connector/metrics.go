package connector

import (
	"cmp"
	"maps"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/progress"
	"cdcd/event"
	"cdcd/internal/health/activity"
	"cdcd/internal/health/status"
	"cdcd/internal/large"
	"cdcd/internal/problem"
	"cdcd/internal/verify/auto"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Metrics holds the metrics of one connector. It is an unchecked [prometheus.Collector],
// because custom.metric.tags gives connectors different labels. The methods are safe for
// concurrent use.
type Metrics struct {
	tags       map[string]string
	collectors []prometheus.Collector

	rows, records, recordBytes, transactions prometheus.Counter
	failovers, replayed, throttled           prometheus.Counter
	errors, skipped, deadLetters             *prometheus.CounterVec
	unloggedChanges                          *prometheus.CounterVec
	large                                    large.Metrics
	verifications                            auto.Metrics
	cascadingKeys, hiddenByOrigin            prometheus.Gauge

	activity               *activity.Recorder
	onRows                 atomic.Pointer[func(schema.ID)] // receives the table of each delivered batch
	latency                progress.Latency
	tableDesc, latencyDesc *prometheus.Desc
	lastEvent              prometheus.Gauge

	sourceBytes atomic.Uint64 // the total size of the row events read
	lagMicros   atomic.Int64  // the age of the last event when it was read
	commits     progress.CommitLag
	offset      atomic.Uint64 // the binlog offset of the last stored position
	queueBytes  atomic.Pointer[func() int64]
	snapshot    atomic.Pointer[snapshotMetrics]
	stream      streamStats
}

var _ prometheus.Collector = (*Metrics)(nil)

// NewMetrics returns the metrics of a connector, labelled with its name and tags.
func NewMetrics(connector string, tags map[string]string) *Metrics {
	m := &Metrics{tags: tags, activity: activity.NewRecorder(time.Now())}
	labels := prometheus.Labels{"connector": connector}
	maps.Copy(labels, tags)
	opts := func(name, help string) prometheus.Opts {
		return prometheus.Opts{Namespace: "cdcd", Name: name, Help: help, ConstLabels: labels}
	}
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts(opts(name, help)))
	}
	vector := func(label, name, help string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts(opts(name, help)), []string{label})
	}
	gauge := func(name, help string, f func() float64) prometheus.GaugeFunc {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts(opts(name, help)), f)
	}
	desc := func(name, help string, fixed prometheus.Labels, variable ...string) *prometheus.Desc {
		return prometheus.NewDesc("cdcd_"+name, help, variable, fixed)
	}
	m.rows = counter("row_events_total", "Row events of captured tables read from the binlog. One event can contain many rows.")
	m.records = counter("records_total", "Records passed to the producer, tombstones included.")
	m.recordBytes = counter("record_bytes_total", "Bytes of keys and values passed to the producer, before compression.")
	m.transactions = counter("transactions_total", "Transactions read from the binlog, including those that change no captured table.")
	m.failovers = counter("server_failovers_total", "Times that the running connector moved to another server in database.hostname.")
	m.replayed = counter("records_deduplicated_total", "Replayed records that were skipped because their Pulsar topic already contains them. Always 0 with Kafka.")
	m.throttled = counter("kafka_throttled_seconds_total", "Time for which a quota of any Kafka broker has paused the connector. A pause is counted when it begins.")
	m.errors = vector("class", "errors_total", "Errors that stopped or restarted the connector. The class is source, sink, registry or store for a failed request; login for an account, TLS or a reference; takeover for a Kafka commit with an unknown outcome, which cdcd resolves; cluster for no leader or an unfinalized upgrade; owner for a move; schema, snapshot, signal or rollback for a planned restart; and panic or fatal if the connector has failed.")
	m.skipped = vector("reason", "row_events_left_out_total",
		"Row events skipped under inconsistent.schema.handling.mode (reason unknown_table) or event.processing.failure.handling.mode (reason damaged).")
	m.deadLetters = vector("reason", "dead_letters_total", "Dead letters passed to the producer. The reason is transform, converter or size.")
	for _, cause := range []string{"transform", "converter", "size"} {
		m.deadLetters.WithLabelValues(cause)
	}
	m.large = large.Metrics{
		Values:        counter("large_values_total", "Values passed to the producer as a reference or in parts."),
		Bytes:         counter("large_value_bytes_total", "Bytes of the values that were stored or split."),
		Parts:         counter("large_value_parts_total", "Parts of large values passed to the producer."),
		UploadSeconds: counter("large_value_upload_seconds_total", "Time spent uploading large values, including failed uploads. At a rate near 1, the store limits the throughput."),
	}
	m.verifications = auto.NewMetrics(
		prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "cdcd", ConstLabels: omitLabels(labels, "outcome"),
			Name: "verifications_total", Help: "Verifications of a topic in the daemon. The outcome is equal, repaired, different, outdated, unknown, skipped or failed.",
		}, []string{"outcome"}),
		prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "cdcd", ConstLabels: omitLabels(labels, "action"),
			Name: "repaired_keys_total", Help: "Keys that the daemon has repaired. The action is published or deleted.",
		}, []string{"action"}))
	m.unloggedChanges = vector("reason", "unlogged_changes_total", "Times that DDL changed the rows of a captured table without row events. The reason is the operation, such as drop_partition.")
	for _, reason := range unloggedReasons {
		m.unloggedChanges.WithLabelValues(reason)
	}
	m.hiddenByOrigin = prometheus.NewGauge(prometheus.GaugeOpts(opts("hidden_by_origin", "Columns of captured tables that a rule hides only because they were renamed or copied; 0 once the connector stops.")))
	m.cascadingKeys = prometheus.NewGauge(prometheus.GaugeOpts(opts("cascading_foreign_keys", "Foreign keys of captured tables whose cascaded changes may not be logged, unless cdcd.repair.cascades=lookup finds them; 0 once the connector stops.")))
	m.lastEvent = prometheus.NewGauge(prometheus.GaugeOpts(opts("last_event_timestamp_seconds", "Unix time at which this node last read a captured row, 0 before the first.")))
	m.tableDesc = desc("table_changes_total", "Rows by binlog operation: create, update, delete, truncate, or read for snapshots. A row counts once, even if it is dropped or goes to several topics. Tables beyond 100 are summed as (other), or replace those that were idle for 15 minutes, so a connector has at most 505 series. A series appears with its first row, which rate() misses.", omitLabels(labels, "table", "operation"), "table", "operation")
	m.latencyDesc = desc("end_to_end_latency_seconds", "Time from the database's commit of a captured transaction to the target's commit or acknowledgement. It includes replication lag and clock skew. Except on MySQL 8.0 or later with GTIDs, it is too high by up to a second plus the committing statement's duration. A stalled connector observes nothing, so alert on cdcd_commit_lag_seconds. It replaces the quantiles of Debezium's MilliSecondsBehindSource.", omitLabels(labels, "le"))
	m.collectors = []prometheus.Collector{
		m.rows, m.records, m.recordBytes, m.transactions, m.failovers, m.replayed, m.throttled, m.errors, m.skipped, m.deadLetters, m.unloggedChanges, m.cascadingKeys, m.hiddenByOrigin,
		m.large.Values, m.large.Bytes, m.large.Parts, m.large.UploadSeconds, m.lastEvent, m.verifications.Runs, m.verifications.Keys,
		prometheus.NewCounterFunc(prometheus.CounterOpts(opts("source_bytes_total", "Bytes of row events of captured tables read from the binlog.")),
			func() float64 { return float64(m.sourceBytes.Load()) }),
		gauge("lag_seconds", "Age of the last change read from the binlog. It is 0 for snapshot rows and while the server is idle, which includes a replica whose replication has stopped.", m.lagSeconds),
		gauge("commit_lag_seconds", "Age of the oldest change that was read but not committed to Kafka or Pulsar; a snapshot row's age starts when it is read. It is 0 if there is none, as after a stop or restart, or on a replica whose replication has stopped.", m.commits.Seconds),
		gauge("position_offset", "Offset in the binlog file of the last stored position.", func() float64 { return float64(m.offset.Load()) }),
		gauge("queue_bytes", "Bytes of binlog read and not yet passed to the producer. A full queue means that the sink or the CPU is the bottleneck.", m.queuedBytes),
	}
	return m
}

// omitLabels returns a copy of labels without the given names. A metric's own label, such as
// "table", overrides a custom.metric.tags entry of the same name.
func omitLabels(labels prometheus.Labels, names ...string) prometheus.Labels {
	labels = maps.Clone(labels)
	for _, name := range names {
		delete(labels, name)
	}
	return labels
}

// Activity returns the connector's counts by table, and its recent schema changes and errors.
func (m *Metrics) Activity() status.Activity { return m.activity.Activity(time.Now()) }

// Tagged reports whether the metrics were created with exactly these tags.
func (m *Metrics) Tagged(tags map[string]string) bool { return maps.Equal(m.tags, tags) }

// Describe implements [prometheus.Collector].
func (m *Metrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (m *Metrics) Collect(to chan<- prometheus.Metric) {
	for _, c := range m.collectors {
		c.Collect(to)
	}
	if c := m.snapshot.Load(); c != nil {
		c.Collect(to)
	}
	count, seconds, buckets := m.latency.Histogram()
	to <- prometheus.MustNewConstHistogram(m.latencyDesc, count, seconds, buckets)
	m.collectTables(to)
}

// otherTables labels the sum of the tables beyond the limit. A table's label always contains a dot.
const otherTables = "(other)"

func (m *Metrics) collectTables(to chan<- prometheus.Metric) {
	for _, t := range m.activity.Tables() {
		for operation, n := range map[string]uint64{"create": t.Creates, "update": t.Updates, "delete": t.Deletes, "read": t.Reads, "truncate": t.Truncates} {
			if n > 0 {
				to <- prometheus.MustNewConstMetric(m.tableDesc, prometheus.CounterValue, float64(n), cmp.Or(t.Table, otherTables), operation)
			}
		}
	}
}

// endSession discards the measurements of a session whose sink is closed.
func (m *Metrics) endSession() {
	m.latency.DiscardPending()
	m.queueBytes.Store(nil)
	m.stream.endSinkStall()
	m.activity.SetStall(activity.Source, nil, time.Now())
	m.activity.SetStall(activity.Sink, nil, time.Now())
}

func (m *Metrics) lagSeconds() float64 { return float64(m.lagMicros.Load()) / 1e6 }

// recordCommit updates the metrics after the source position in s has been stored durably.
func (m *Metrics) recordCommit(s event.State) {
	m.offset.Store(s.Position.Offset)
	if s.Boundary != 0 { // a session's initial state is no progress
		m.stream.targetFailure.unset()
	}
	m.commits.RecordCommit(s)
	m.latency.RecordCommit(s.Boundary, time.Now())
}

// recordError records the error that ended a session.
func (m *Metrics) recordError(class problem.Class, err error) {
	m.errors.WithLabelValues(string(class)).Inc()
	m.stream.recordSessionEnd(class)
	if !class.IsPlanned() {
		m.activity.RecordError(err, time.Now())
	}
}

func (m *Metrics) countDeadLetter(cause string) {
	m.deadLetters.WithLabelValues(cause).Inc()
	m.stream.deadLetters.Add(1)
}

func (m *Metrics) countSkipped(reason string) {
	m.skipped.WithLabelValues(reason).Inc()
	m.stream.skipped.Add(1)
}

func (m *Metrics) countReplayed(records int) { m.replayed.Add(float64(records)) }

func (m *Metrics) queuedBytes() float64 {
	if q := m.queueBytes.Load(); q != nil {
		return float64((*q)())
	}
	return 0
}

// pipelineMetrics implements [pipeline.Metrics]. It is a separate type to keep those methods
// out of the public API of Metrics.
type pipelineMetrics struct{ *Metrics }

func (m pipelineMetrics) Accepted(t *pipeline.Tally, now time.Time) (boundary uint64) {
	m.transactions.Add(float64(t.Transactions))
	if t.Events > 0 {
		m.rows.Add(float64(t.Events))
		m.sourceBytes.Add(uint64(t.Bytes))
		m.lagMicros.Store(max(0, now.UnixMicro()-t.Newest))
		m.lastEvent.Set(float64(now.UnixMilli()) / 1e3)
	} else if age := max(0, now.UnixMicro()-t.LastCommit); t.LastCommit > 0 && age < m.lagMicros.Load() {
		// A server that writes only to other tables sends no heartbeat to reset the lag.
		m.lagMicros.Store(age)
	}
	if t.Before.Known {
		m.commits.RecordChange(t.Before.Micros)
	}
	if t.Bounded {
		boundary = m.commits.NextBoundary()
		m.latency.RecordRead(boundary, t.Commits)
	}
	if t.After.Known {
		m.commits.RecordChange(t.After.Micros)
	}
	return boundary
}

func (m pipelineMetrics) Idle() {
	m.lagMicros.Store(0)
	m.commits.RecordIdle()
}

func (m pipelineMetrics) Encoded(b *format.Batch) {
	m.records.Add(float64(len(b.Records)))
	m.recordBytes.Add(float64(len(b.Data)))
}

func (m pipelineMetrics) Delivered(rows []activity.Rows) {
	m.activity.CountRows(rows, time.Now())
	if onRows := m.onRows.Load(); onRows != nil {
		for _, r := range rows {
			(*onRows)(r.Table.ID)
		}
	}
}

func (m pipelineMetrics) WatchQueue(bytes func() int64) {
	m.queueBytes.Store(&bytes)
	m.stream.firstFailure.unset()
	m.stream.pipelineStart.set(time.Now())
}
