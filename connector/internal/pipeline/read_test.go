package pipeline

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
)

func TestRead_NoReadAheadOfLargeEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		items := pipelinetest.TwoTables(3, 1)
		items[1].(*event.Rows).Size = 2 * maxLargeBacklog
		source := &pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: items}}
		sink := &pipelinetest.Recorder{Full: make(chan struct{})}
		done := make(chan error)
		go func() { done <- runToEnd(t.Context(), testConfig(source, sink, pipelinetest.Numbered{}, 1<<30)) }()
		synctest.Wait()
		if read := len(items) - len(source.Items); read != 2 {
			t.Errorf("read %d items while the sink was blocked, want 2", read)
		}
		close(sink.Full)
		if err := <-done; !errors.Is(err, io.EOF) || len(sink.Seen) != 4 {
			t.Errorf("delivered %d of 4 events: %v", len(sink.Seen), err)
		}
	})
}
