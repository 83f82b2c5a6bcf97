package connector

import (
	"cmp"
	"maps"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/problem"
)

// streamStats holds the values that only Debezium's metrics need. None is updated per row.
type streamStats struct {
	connected, hasGTIDs                 atomic.Bool
	lastEvent, lastSnapshotRow, lastDDL timestamp
	sinkStall                           timestamp // unset while the sink is healthy
	firstFailure                        timestamp // the first error since a pipeline started
	targetFailure                       timestamp // the start of the target's errors; it outlasts sessions without progress
	pipelineStart                       timestamp
	lagMicros                           atomic.Int64 // the age of the last event, captured or not, when it was read
	lastCommitMicros                    atomic.Int64
	offset                              atomic.Uint64

	events, transactions, filtered, statements   atomic.Int64
	disconnects, rollbacks, skipped, deadLetters atomic.Int64
}

// timestamp is an optional time that is safe for concurrent use.
type timestamp struct{ millis atomic.Int64 }

func (t *timestamp) set(now time.Time) { t.millis.Store(now.UnixMilli()) }

func (t *timestamp) setOnce(now time.Time) { t.millis.CompareAndSwap(0, now.UnixMilli()) }

func (t *timestamp) unset() { t.millis.Store(0) }

// ageMillis returns -1 if the time is unset, as Debezium does.
func (t *timestamp) ageMillis() float64 {
	if at := t.millis.Load(); at != 0 {
		return float64(max(0, time.Now().UnixMilli()-at))
	}
	return -1
}

// recordOpen records a new dump. Only the first counts as an event, so that a connector that keeps
// restarting without reading anything does not look active.
func (s *streamStats) recordOpen(hasGTIDs bool) {
	s.lastEvent.setOnce(time.Now())
	s.lastCommitMicros.Store(0)
	s.hasGTIDs.Store(hasGTIDs)
	s.setConnected(true)
}

func (s *streamStats) setConnected(connected bool) {
	if s.connected.Swap(connected) && !connected {
		s.disconnects.Add(1)
	}
}

func (s *streamStats) setSinkHealth(err error) {
	if err == nil {
		s.sinkStall.unset()
	} else {
		s.sinkStall.setOnce(time.Now())
	}
}

// endSinkStall continues the stall of a closed sink as a failure of the target.
func (s *streamStats) endSinkStall() {
	s.targetFailure.millis.CompareAndSwap(0, s.sinkStall.millis.Swap(0))
}

// recordEvent records progress of the stream. From then on, the commit lag shows a failing target.
func (s *streamStats) recordEvent(now time.Time, count int) {
	s.lastEvent.set(now)
	s.events.Add(int64(count))
	s.targetFailure.unset()
}

// recordSessionEnd records the error class of a session. A planned restart or an unavailable target
// is no disconnect, because Debezium would keep its binlog connection.
func (s *streamStats) recordSessionEnd(class problem.Class) {
	if class == problem.Rollback {
		s.rollbacks.Add(1)
	}
	if class.IsDelivery() {
		s.targetFailure.setOnce(time.Now())
	} else if !class.IsPlanned() {
		s.targetFailure.unset()
		s.setConnected(false)
		s.firstFailure.setOnce(time.Now()) // after a move, there is no last event to count from
	}
}

// resetTimes prevents false alerts if the connector runs on this node again later.
func (s *streamStats) resetTimes() {
	s.lastEvent.unset()
	s.lastSnapshotRow.unset()
	s.firstFailure.unset()
	s.targetFailure.unset()
	s.lagMicros.Store(0)
}

// watchStream makes the pipeline of a binlog stream update m. p.OnRead and p.OnDDL must be set.
func (m *Metrics) watchStream(p *pipeline.Config) {
	onRead, onDDL := p.OnRead, p.OnDDL
	p.Metrics = streamPipelineMetrics{pipelineMetrics{m}}
	p.OnRead = func(file string, offset, boundary uint64) {
		if file != "" {
			m.stream.offset.Store(offset)
		}
		onRead(file, offset, boundary)
	}
	p.OnDDL = func(d *event.DDL) {
		m.stream.statements.Add(1)
		m.stream.lastDDL.set(time.Now())
		onDDL(d)
	}
}

type streamPipelineMetrics struct{ pipelineMetrics }

func (m streamPipelineMetrics) Accepted(t *pipeline.Tally, now time.Time) (boundary uint64) {
	if events := t.Events + t.Transactions; events > 0 {
		m.stream.recordEvent(now, events)
		newest := t.Newest
		// An incremental snapshot repeats the last commit, which may be old, to store its progress.
		if t.LastCommit > 0 && m.stream.lastCommitMicros.Swap(t.LastCommit) != t.LastCommit {
			newest = max(newest, t.LastCommit)
		}
		if newest > 0 {
			m.stream.lagMicros.Store(max(0, now.UnixMicro()-newest))
		}
		m.stream.transactions.Add(int64(t.Transactions))
		m.stream.filtered.Add(int64(t.Transactions - len(t.Commits)))
	}
	return m.pipelineMetrics.Accepted(t, now)
}

func (m streamPipelineMetrics) Idle() {
	m.stream.recordEvent(time.Now(), 1)
	m.stream.lagMicros.Store(0)
	m.pipelineMetrics.Idle()
}

type snapshotPipelineMetrics struct{ pipelineMetrics }

func (m snapshotPipelineMetrics) Accepted(t *pipeline.Tally, now time.Time) (boundary uint64) {
	if t.Events > 0 {
		m.stream.lastSnapshotRow.set(now)
		// A table without a key commits only at its end. A failing target would have filled the queue.
		const steadyMillis = 10_000
		if m.stream.pipelineStart.ageMillis() >= steadyMillis && m.stream.sinkStall.ageMillis() < 0 {
			m.stream.targetFailure.unset()
		}
		if m.stream.connected.Load() { // a blocking snapshot has paused the stream
			m.stream.lagMicros.Store(0)
			m.stream.lastEvent.set(now)
		}
	}
	return m.pipelineMetrics.Accepted(t, now)
}

// streamHealth returns the values of Connected and MilliSecondsBehindSource.
func (m *Metrics) streamHealth() (connected bool, lagMillis float64) {
	connected, lagMillis = m.stream.connected.Load(), m.stream.targetFailure.ageMillis()
	silence, stall := m.stream.lastEvent.ageMillis(), m.stream.sinkStall.ageMillis()
	if silence >= 0 {
		lagMillis = max(lagMillis, float64(m.stream.lagMicros.Load())/1000, 1000*m.lagSeconds(), 1000*m.commits.Seconds())
	}
	// Unlike Debezium, a session reads nothing until it has reached its target. That wait counts as
	// lag, and not as a disconnect.
	if hasPipeline := m.queueBytes.Load() != nil; !hasPipeline && (connected || stall >= 0) {
		return true, max(lagMillis, silence, stall)
	}
	return connected, lagMillis
}

// debeziumLabels returns the labels of Debezium's example JMX exporter, and the connector's tags.
func debeziumLabels(cfg config.Config, context string) prometheus.Labels {
	labels := prometheus.Labels{"context": context, "plugin": cfg.Format.Connector, "name": cfg.Format.TopicPrefix}
	maps.Copy(labels, cfg.MetricTags)
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" }) // Prometheus ignores them
	return labels
}

// CollectStreaming sends Debezium's streaming metrics, and the related ones of its other MBeans.
// [Metrics.Collect] omits them, because only the connector's owner may report them. cfg needs only
// the fields that [config.ParseForMetrics] sets.
//
// docs/reference/metrics.md lists the omitted attributes. LastEvent and the chunk bounds would
// expose row keys.
//
// Source: io.debezium.connector.binlog.metrics.BinlogStreamingChangeEventSourceMetrics.
func (m *Metrics) CollectStreaming(cfg config.Config, to chan<- prometheus.Metric) {
	type sender func(name, help string, value float64)
	inContext := func(context string) sender {
		labels := debeziumLabels(cfg, context)
		labels["context"] = context // a tag of this name would make the series collide
		return func(name, help string, value float64) {
			to <- prometheus.MustNewConstMetric(prometheus.NewDesc("debezium_metrics_"+name, help, nil, labels), prometheus.GaugeValue, value)
		}
	}
	s, rows := &m.stream, m.activity.Totals()
	connected, lag := m.streamHealth()
	send := inContext("streaming")
	send("Connected", "1 while the connector streams, takes a blocking snapshot, reads the archive, or waits only for its target. It is 0 during the initial snapshot, if the database is down, and if the connector has failed or cannot start. All streaming metrics are absent while it is paused or stopped.", boolToFloat(connected))
	send("MilliSecondsBehindSource", "Age of the last event when it was read, or the commit lag if larger; -1 before streaming starts. It grows while the target fails, but during a database outage only if changes are uncommitted. A cluster moves a stalled connector every 15 minutes, which resets it, so alert well below that, with max by (name).", lag)
	send("TotalNumberOfCreateEventsSeen", "Inserted rows of captured tables.", float64(rows.Creates))
	send("TotalNumberOfUpdateEventsSeen", "Updated rows of captured tables.", float64(rows.Updates))
	send("TotalNumberOfDeleteEventsSeen", "Deleted rows of captured tables.", float64(rows.Deletes))
	send("NumberOfEventsFiltered", "Transactions that changed no captured row. Debezium counts events.", float64(s.filtered.Load()))
	send("NumberOfSkippedEvents", "Unreadable row events that were skipped as configured.", float64(s.skipped.Load()))
	send("NumberOfErroneousEvents", "Skipped row events and dead letters.", float64(s.skipped.Load()+s.deadLetters.Load()))
	send("NumberOfCommittedTransactions", "Transactions read, captured or not, including DDL and the commits of incremental snapshots.", float64(s.transactions.Load()))
	send("NumberOfRolledBackTransactions", "Rollbacks in the binlog that restarted the session.", float64(s.rollbacks.Load()))
	send("NumberOfNotWellFormedTransactions", "Always 0, because cdcd has no look-ahead buffer.", 0)
	send("NumberOfLargeTransactions", "Always 0, because cdcd has no look-ahead buffer.", 0)
	send("NumberOfDisconnects", "Times that an error ended the binlog connection, except for an unavailable target.", float64(s.disconnects.Load()))
	send("BinlogPosition", "Offset in the binlog file after the last transaction read.", float64(s.offset.Load()))
	send("IsGtidModeEnabled", "1 if the server uses GTIDs.", boolToFloat(s.hasGTIDs.Load()))

	capacity, queued := float64(cmp.Or(cfg.QueueBytes, defaultQueueBytes)), m.queuedBytes()
	sendCommon := func(send sender, events, silence float64) {
		send("TotalNumberOfEventsSeen", "Captured row events, transactions and server heartbeats; Debezium counts every binlog event. In the snapshot context, the rows of all snapshots.", events)
		send("MilliSecondsSinceLastEvent", "Time since the last event was read; an idle server sends one at least every 5 seconds. It is 0 before streaming, and restarts when the connector moves. In the snapshot context, it starts at -1 and keeps growing after the snapshot, so alert only on the streaming context.", silence)
		send("QueueTotalCapacity", "Capacity of the queue in bytes; Debezium counts records. The snapshot context also has the four queue metrics.", capacity)
		send("QueueRemainingCapacity", "Free capacity of the queue in bytes. Alert on its ratio to the total.", max(0, capacity-queued))
		send("MaxQueueSizeInBytes", "The value of max.queue.size.in.bytes, or its default.", capacity)
		send("CurrentQueueSizeInBytes", "Bytes in the queue.", queued)
	}
	sendCommon(send, float64(s.events.Load()), max(0, s.lastEvent.ageMillis(), s.firstFailure.ageMillis(), s.targetFailure.ageMillis()))
	sendCommon(inContext("snapshot"), float64(rows.Reads), s.lastSnapshotRow.ageMillis())

	send = inContext("schema-history")
	send("ChangesApplied", "DDL statements applied from the binlog. The context is schema-history.", float64(s.statements.Load()))
	send("MilliSecondsSinceLastAppliedChange", "Time since the last DDL statement was applied, -1 before the first. The context is schema-history.", s.lastDDL.ageMillis())
}
