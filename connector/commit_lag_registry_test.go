package connector

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/connector/internal/pipeline"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
	"cdcd/sink/format"
)

// failingEncoder compiles no plan, like an encoder whose schema registry is unavailable.
type failingEncoder struct{}

func (failingEncoder) Plan(*schema.Table) (format.Plan, error) { return nil, pipelinetest.ErrEncode }

func TestCommitLag_RegistryUnavailable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		items, sink := changed(2*time.Second), &stuck{metrics: NewMetrics("c", nil)}
		session := func(e pipeline.Encoder) error {
			sink.metrics.commits.BeginSession()
			p := testConfig(&pipelinetest.Scripted{Items: items}, sink, e, 1<<20)
			p.Metrics = pipelineMetrics{sink.metrics}
			return runToEnd(t.Context(), p)
		}
		if err := session(failingEncoder{}); !errors.Is(err, pipelinetest.ErrEncode) {
			t.Fatal(err)
		}
		virtual.Sleep(time.Minute)
		if got := sink.metrics.commits.Seconds(); got != 62 {
			t.Errorf("%v s while the registry is unavailable, want 62", got)
		}
		_ = session(pipelinetest.Numbered{})
		sink.catchUp(len(sink.Commits))
		if got := sink.metrics.commits.Seconds(); got != 0 {
			t.Errorf("%v s after the commit, want 0", got)
		}
	})
}
