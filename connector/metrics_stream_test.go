package connector

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/test/env/virtual"
)

// readStreaming returns the values of Debezium's attributes outside the snapshot context.
func readStreaming(t *testing.T, m *Metrics, attributes ...string) (values []float64) {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(prometheus.CollectorFunc(func(to chan<- prometheus.Metric) { m.CollectStreaming(config.Config{}, to) }))
	families, err := registry.Gather()
	if err != nil {
		t.Error(err)
	}
	byName := map[string][]float64{}
	for _, f := range families {
		for _, s := range f.GetMetric() {
			if s.GetLabel()[0].GetValue() != "snapshot" {
				byName[strings.TrimPrefix(f.GetName(), "debezium_metrics_")] = []float64{s.GetGauge().GetValue()}
			}
		}
	}
	for _, name := range attributes {
		values = append(values, byName[name]...)
	}
	return values
}

func TestStreamingMetrics_Lifecycle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMetrics("c", nil)
		board, stream := statusBoard{metrics: m}, streamPipelineMetrics{pipelineMetrics{m}}
		afterSecond := func(step string, want ...float64) {
			t.Helper()
			virtual.Sleep(time.Second)
			names := []string{"Connected", "MilliSecondsBehindSource", "MilliSecondsSinceLastEvent", "NumberOfDisconnects"}
			if got := readStreaming(t, m, names...); !slices.Equal(got, want) {
				t.Errorf("%s: %s are %v, want %v", step, names, got, want)
			}
		}
		readSnapshotRow := func() {
			stream.WatchQueue(func() int64 { return 0 })
			snapshotPipelineMetrics(stream).Accepted(&pipeline.Tally{Events: 1, Newest: time.Now().UnixMicro()}, time.Now())
		}
		board.setSinkHealth(io.EOF)
		afterSecond("start without Kafka", 1, 1000, 0, 0)
		board.setSinkHealth(io.EOF)
		afterSecond("retry without Kafka", 1, 2000, 0, 0)
		board.setSinkHealth(nil)
		readSnapshotRow()
		afterSecond("initial snapshot", 0, -1, 0, 0)
		m.stream.recordOpen(true)
		afterSecond("dump", 1, 0, 1000, 0)
		stream.Idle()
		afterSecond("server heartbeat", 1, 0, 1000, 0)
		stream.Accepted(&pipeline.Tally{Transactions: 1}, time.Now())
		afterSecond("change of another table", 1, 0, 1000, 0)
		readSnapshotRow()
		afterSecond("blocking snapshot", 1, 0, 1000, 0)
		m.endSession()
		m.recordError("sink", io.EOF)
		afterSecond("Kafka ends the session", 1, 2000, 2000, 0)
		m.recordError("source", io.EOF)
		m.recordError("login", io.EOF)
		afterSecond("retries without the database", 0, 0, 3000, 1)
		m.stream.resetTimes()
		afterSecond("return to this node", 0, -1, 0, 1)
		m.recordError("source", io.EOF)
		afterSecond("start without the database", 0, -1, 1000, 1)
		readSnapshotRow()
		afterSecond("snapshot after a retry", 0, -1, 0, 1)
	})
}

func TestStreamingMetrics_Counts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, other := NewMetrics("c", nil), event.Commit{Position: event.Position{File: "b.1", Offset: 77}}
		items := slices.Concat(changed(5*time.Second), changed(time.Second), []event.Item{other})
		p := testConfig(&pipelinetest.Scripted{Items: items}, &stuck{}, pipelinetest.Numbered{}, 1<<20)
		p.OnRead, p.OnDDL = func(string, uint64, uint64) {}, func(*event.DDL) {}
		m.watchStream(&p)
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		p.OnDDL(nil)
		m.countSkipped("damaged")
		m.countDeadLetter("size")
		m.recordError("rollback", io.EOF)
		virtual.Sleep(time.Second)
		for name, want := range map[string]float64{
			"TotalNumberOfEventsSeen": 7, "NumberOfCommittedTransactions": 3, "NumberOfEventsFiltered": 1, "BinlogPosition": 77,
			"NumberOfSkippedEvents": 1, "NumberOfErroneousEvents": 2, "NumberOfRolledBackTransactions": 1, "QueueRemainingCapacity": 8 << 20,
			"MilliSecondsBehindSource": 6000, "ChangesApplied": 1, "MilliSecondsSinceLastAppliedChange": 1000,
		} {
			if got := readStreaming(t, m, name); !slices.Equal(got, []float64{want}) {
				t.Errorf("%s is %v, want %v", name, got, want)
			}
		}
	})
}

func TestStreamingMetrics_UncapturedBacklog(t *testing.T) {
	m, now := NewMetrics("c", nil), time.Now()
	stream := streamPipelineMetrics{pipelineMetrics{m}}
	stream.Accepted(&pipeline.Tally{Transactions: 1, LastCommit: now.Add(-time.Minute).UnixMicro()}, now)
	stream.Accepted(&pipeline.Tally{Transactions: 1}, now) // a commit without a time
	if _, lag := m.streamHealth(); lag != 60000 || m.lagSeconds() != 0 {
		t.Errorf("the lag is %v ms and cdcd_lag_seconds is %v, want 60000 and 0", lag, m.lagSeconds())
	}
	stream.Idle()
	stream.Accepted(&pipeline.Tally{Transactions: 1, LastCommit: now.Add(-time.Minute).UnixMicro()}, now) // repeated for a signal
	if _, lag := m.streamHealth(); lag != 0 {
		t.Errorf("the idle lag is %v ms", lag)
	}
}

func TestStreamingMetrics_TargetRetryLoop(t *testing.T) {
	for class, recovery := range map[string]func(streamPipelineMetrics){
		"sink":     streamPipelineMetrics.Idle,
		"takeover": func(m streamPipelineMetrics) { m.stream.resetTimes() },
		"registry": func(m streamPipelineMetrics) { m.recordCommit(event.State{Boundary: 1}) },
		"store":    func(m streamPipelineMetrics) { m.Accepted(&pipeline.Tally{Transactions: 1}, time.Now()) },
	} {
		synctest.Test(t, func(t *testing.T) {
			m, want := streamPipelineMetrics{pipelineMetrics{NewMetrics("c", nil)}}, 0.0
			read := func() []float64 {
				return readStreaming(t, m.Metrics, "MilliSecondsBehindSource", "MilliSecondsSinceLastEvent")
			}
			if class == "sink" {
				m.stream.setSinkHealth(io.EOF)
				virtual.Sleep(time.Second)
				want = 1000
			}
			for range 3 {
				m.endSession()
				m.recordError(problem.Class(class), io.EOF)
				virtual.Sleep(time.Second)
				m.stream.setSinkHealth(nil)
				m.recordCommit(event.State{})
				m.WatchQueue(func() int64 { return 0 })
				if want += 1000; !slices.Equal(read(), []float64{want, want}) {
					t.Errorf("%s: got %v, want %v", class, read(), want)
				}
			}
			recovery(m)
			if slices.Max(read()) > 0 {
				t.Errorf("%s: got %v after the recovery", class, read())
			}
		})
	}
}

func TestStreamingMetrics_SteadySnapshotEndsTargetFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := snapshotPipelineMetrics{pipelineMetrics{NewMetrics("c", nil)}}
		m.recordError("sink", io.EOF)
		m.WatchQueue(func() int64 { return 0 })
		for _, want := range []float64{5000, -1} {
			virtual.Sleep(5 * time.Second)
			m.Accepted(&pipeline.Tally{Events: 1}, time.Now())
			if got := readStreaming(t, m.Metrics, "MilliSecondsBehindSource")[0]; got != want {
				t.Errorf("got a lag of %v, want %v", got, want)
			}
		}
	})
}
