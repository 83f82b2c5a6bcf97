package connector

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
)

func testConfig(src Source, sink Sink, enc pipeline.Encoder, queueBytes int64) pipeline.Config {
	out, atomic := adaptSink(sink)
	return pipeline.Config{
		Source: src, Sink: out, Atomic: atomic, Encoder: enc, Workers: 4, QueueBytes: queueBytes, Metrics: pipelineMetrics{NewMetrics("test", nil)},
		StoreTables: func(context.Context, []*schema.Table) error { return nil },
		Version:     func() schema.Version { return 7 },
		Capture:     func(schema.ID) bool { return true },
	}
}

// runToEnd returns only the pipeline's error.
func runToEnd(ctx context.Context, c pipeline.Config) error {
	_, err := pipeline.Run(ctx, c)
	return err
}

// forgiving is a sink that takes back what was not committed.
type forgiving struct{ pipelinetest.Recorder }

func (f *forgiving) Abort(context.Context) error { return nil }

// A group that is rolled back ends the session: its name is known to the next one,
// unless the server may use it again.
func TestPipeline_RollbackEndsTheSession(t *testing.T) {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}}
	f := func(sink Sink, group string, want error, undone ...string) {
		t.Helper()
		items := []event.Item{
			event.Begin{Txn: &event.Txn{}},
			&event.Rows{Table: table, Size: 1, Meta: event.Meta{Pos: 1}},
			event.Rollback{Group: group},
		}
		p := testConfig(&pipelinetest.Scripted{Items: items}, sink, pipelinetest.Numbered{}, 1<<20)
		err := runToEnd(t.Context(), p)
		if want != nil && !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", group, err, want)
		}
		r := testRunner(config.Config{}, Deps{})
		r.handleFailure(err)
		if got := slices.Sorted(maps.Keys(r.memory.rolledBack)); !slices.Equal(got, undone) {
			t.Errorf("%s: undone is %v", group, got)
		}
		if class, again := problem.ClassOf(err), problem.IsRetryable(err); again != (want == nil) {
			t.Errorf("%s: class %s, again %v", group, class, again)
		}
	}
	f(&pipelinetest.Recorder{}, "g:7", ErrUndecided)
	f(&forgiving{}, "g:7", nil, "g:7")
	f(&forgiving{}, "", nil)
}

func TestRun_RolledBackBehindItsPart(t *testing.T) {
	c := memory{rolledBack: map[string]bool{"g:7": true}}
	if err := c.checkSplitRollback(event.State{Split: &event.Split{Group: "g:7"}}); !errors.Is(err, ErrUndoneSplit) {
		t.Error(err)
	}
	if err := errors.Join(c.checkSplitRollback(event.State{}), c.checkSplitRollback(event.State{Split: &event.Split{Group: "g:8"}})); err != nil {
		t.Error(err)
	}
}
