package pipeline

import (
	"context"
	"errors"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
)

type skipAdviceError struct{}

func (skipAdviceError) Error() string { return "skip the transaction" }
func (skipAdviceError) Skippable()    {}

// flushRecorder is a sink whose commits are durable only after Flush.
type flushRecorder struct {
	pipelinetest.Recorder
	err     error
	durable int
}

func (f *flushRecorder) Flush(context.Context) error {
	if f.err == nil {
		f.durable = len(f.Seen)
	}
	return f.err
}

func TestPipeline_DeliversEarlierTransactionsBeforeAdvisingSkip(t *testing.T) {
	items, last := transactions(100, 10)
	run := func(sink *flushRecorder, open ...event.Item) error {
		source := &pipelinetest.Scripted{Items: append(items, open...), Err: skipAdviceError{}}
		return runToEnd(t.Context(), testConfig(source, sink, pipelinetest.Numbered{}, 1<<20))
	}
	sink := &flushRecorder{}
	if err := run(sink); !errors.Is(err, skipAdviceError{}) || uint64(sink.durable) != last {
		t.Errorf("got %v with %d durable records, want the advice and %d", err, sink.durable, last)
	}
	if err := run(&flushRecorder{err: pipelinetest.ErrSink}); !errors.Is(err, pipelinetest.ErrSink) {
		t.Errorf("got %v, want the sink's error", err)
	}
	row := &event.Rows{Table: &schema.Table{}, Size: 10, Meta: event.Meta{Pos: last + 1}}
	err := run(&flushRecorder{err: pipelinetest.ErrSink}, event.Begin{Txn: &event.Txn{}}, row)
	if !errors.Is(err, skipAdviceError{}) || !strings.Contains(err.Error(), "also skips earlier transactions") {
		t.Errorf("got %v, want the advice with a warning", err)
	}
}
