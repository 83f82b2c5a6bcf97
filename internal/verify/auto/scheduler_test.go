package auto

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/base/panics"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/spill"
	"cdcd/schema"
)

type changeTopics struct{ mark.Scope }

func (changeTopics) Outputs(t *schema.Table, _ mark.Reason) []mark.Output {
	return []mark.Output{{Table: t.ID}}
}

func TestScheduler_SurvivesPanics(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		marks := mark.NewRecorder(mark.Config{Scope: changeTopics{}, Logger: zap.NewNop()})
		marks.SetTables([]*schema.Table{{ID: outputNamed("t").Table}}, nil, nil)
		counter := func() *prometheus.CounterVec {
			return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "c"}, []string{"label"})
		}
		s := New(Config{
			Host: Host{Node: NewNode(NodeConfig{WorkDir: t.TempDir()})}, Marks: marks, Logger: zap.NewNop(), Metrics: NewMetrics(counter(), counter()),
			Barrier: func(context.Context, repair.BarrierRequest) (repair.BarrierResponse, error) {
				return repair.BarrierResponse{Streaming: true}, nil
			},
		})
		var runs atomic.Int32
		defer s.Attach(Session{LoadConfig: func() (config.Config, error) {
			runs.Add(1)
			panic("a row value")
		}})(false)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() {
			_ = panics.Supervise(ctx, time.Second, func(ctx context.Context) error { s.Run(ctx); return nil }, func(e *panics.Error) { t.Errorf("the connector failed: %v", e) })
		}()

		if _, err := s.Request(ctx, status.VerifyRequest{Tables: []string{"d.other"}}); !errors.Is(err, repair.ErrRejected) {
			t.Errorf("a request for an unknown table returned %v", err)
		}
		if _, err := s.Request(ctx, status.VerifyRequest{}); err != nil {
			t.Fatal(err)
		}
		virtual.Sleep(24 * time.Hour)
		if got := s.Summary(); runs.Load() != maxAttempts || got.Failing != 1 || got.Queued != 0 || !strings.Contains(got.Problem, "panic") || strings.Contains(got.Problem, "row value") {
			t.Errorf("got %+v after %d runs", got, runs.Load())
		}
	})
}

func TestPacer_WaitsUntilConnectorHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lag float64
		var caughtUp time.Time
		p := newPacer(&Config{
			LagSeconds: func() float64 { return lag },
			Barrier: func(context.Context, repair.BarrierRequest) (repair.BarrierResponse, error) {
				return repair.BarrierResponse{Reached: time.Now().After(caughtUp)}, nil
			},
		})
		for _, c := range []struct {
			lag                float64
			backlog, low, high time.Duration
			want               error
		}{
			{0, time.Hour, 0, 0, nil},
			{3600, -1, 0, 0, nil}, // a delayed replica
			{5, time.Minute, time.Minute, time.Minute + 2*time.Second, nil},
			{5, time.Hour, requestTimeout, requestTimeout, errLagging},
		} {
			virtual.Sleep(paceInterval)
			started := time.Now()
			lag, caughtUp = c.lag, started.Add(c.backlog)
			if err, took := p.wait(t.Context()), virtual.Since(started); !errors.Is(err, c.want) || took < c.low || took > c.high {
				t.Errorf("%+v: got %v after %s", c, err, took)
			}
		}
	})
}

func TestExecute_SkipsUnverifiedOutputThatDoesNotFit(t *testing.T) {
	counter := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "c"}, []string{"label"})
	for by, fails := range map[trigger]bool{byDoubt: false, bySchedule: true, byMark: true} {
		node, o := NewNode(NodeConfig{WorkDir: t.TempDir(), MaxBytes: 1e6}), outputNamed("t")
		s := New(Config{Host: Host{Node: node}, Marks: mark.NewRecorder(mark.Config{Scope: changeTopics{}}), Logger: zap.NewNop(), Metrics: NewMetrics(counter, counter)})
		s.execute(t.Context(), turn{job: job{output: o, trigger: by}}, func(context.Context, *run) error { return node.quota.Open(spill.Job{Dir: node.WorkDir}).Claim(2e6) })
		r := s.load(o)
		if (r.Error != "") != fails || !strings.Contains(r.Error+r.Last.Reason, "verify.megabytes") || r.Retry.IsZero() || !r.Time.IsZero() {
			t.Errorf("trigger %d: got %+v", by, r)
		}
	}
}
