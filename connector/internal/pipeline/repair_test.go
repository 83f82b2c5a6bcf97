package pipeline

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// runRepair repairs the rows 1 to 4. Row 2 cannot be encoded, and row 3 has changed.
func runRepair(ctx context.Context, sink target.Sink) (*Repair, error) {
	r := &Repair{Topic: "t", RowPlan: func() (format.Plan, error) { return torn{pipelinetest.Numbered{Fail: 2}}, nil }}
	for i := range uint64(4) {
		r.Add(RepairKey{Rows: []*event.Rows{{Meta: event.Meta{Pos: i + 1}}}})
		r.chunk.batch.Records[i].Topic = &format.Topic{Name: r.Topic}
	}
	r.Response.Retry = []int{2}
	source := &pipelinetest.Scripted{Items: []event.Item{&Barrier{Repair: r, Done: make(chan struct{})}}}
	return r, runToEnd(ctx, testConfig(source, sink, pipelinetest.Numbered{}, 1<<20))
}

func TestRepair_OmitsFailedAndChangedKeys(t *testing.T) {
	sink := &pipelinetest.Recorder{}
	r, err := runRepair(t.Context(), sink)
	if !errors.Is(err, io.EOF) || !slices.Equal(sink.Seen, []uint64{1, 4}) || r.Response.Published != 2 || r.Response.Failed != 1 {
		t.Errorf("got rows %v, %+v, %v", sink.Seen, r.Response, err)
	}
}

// leaderlessSink cannot describe any topic.
type leaderlessSink struct{ pipelinetest.Recorder }

func (*leaderlessSink) Measure(ctx context.Context, _ *format.Batch, _ int) (target.Measurement, error) {
	<-ctx.Done()
	return target.Measurement{}, ctx.Err()
}

func TestRepair_UnavailableTopicDoesNotStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if r, err := runRepair(t.Context(), &leaderlessSink{}); !errors.Is(err, io.EOF) || r.Response.Failed != 3 {
			t.Errorf("without metadata: got %+v, %v", r.Response, err)
		}
		_, err := runRepair(t.Context(), &pipelinetest.Recorder{Full: make(chan struct{})})
		var retryable bool
		if classified, ok := errors.AsType[target.Error](err); ok {
			_, retryable = classified.Retry()
		}
		if !retryable {
			t.Errorf("with a blocked write: got %v, want a retryable error", err)
		}
	})
}
