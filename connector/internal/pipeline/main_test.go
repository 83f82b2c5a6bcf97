package pipeline

import (
	"context"
	"testing"
	"time"

	"go.uber.org/goleak"

	"cdcd/internal/health/activity"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func testConfig(src Source, sink target.Sink, enc Encoder, queueBytes int64) Config {
	return Config{
		Source: src, Sink: sink, Encoder: enc, Workers: 4, QueueBytes: queueBytes, Metrics: noMetrics{},
		StoreTables: func(context.Context, []*schema.Table) error { return nil },
		Version:     func() schema.Version { return 7 },
		Capture:     func(schema.ID) bool { return true },
	}
}

// runToEnd returns only the pipeline's error.
func runToEnd(ctx context.Context, c Config) error {
	_, err := Run(ctx, c)
	return err
}

type noMetrics struct{}

func (noMetrics) Delivered([]activity.Rows)         {}
func (noMetrics) Accepted(*Tally, time.Time) uint64 { return 0 }
func (noMetrics) Idle()                             {}
func (noMetrics) Encoded(*format.Batch)             {}
func (noMetrics) WatchQueue(func() int64)           {}

func TestFakesKnowTheChunkSize(t *testing.T) {
	if pipelinetest.ChunkBytes != chunkBytes {
		t.Errorf("set pipelinetest.ChunkBytes to %d", chunkBytes)
	}
}
