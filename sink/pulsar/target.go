package pulsar

import (
	"cmp"
	"context"
	"time"

	"go.uber.org/zap"

	"cdcd/sink/target"
)

const (
	defaultBufferBytes = 32 << 20
	defaultTimeout     = 30 * time.Second
)

// Target is a Pulsar namespace, with the settings of one connector.
type Target struct {
	Config             Config
	Connector, Cluster string      // part of the producer name
	Logger             *zap.Logger // may be nil
	Text               bool        // values are text, so topics get the STRING schema
	BinaryKeys         bool        // keys are not text, so all are written in base64
}

// Name returns "pulsar".
func (Target) Name() string { return "pulsar" }

// Examine implements [target.Examiner].
func (t Target) Examine(ctx context.Context, n target.Needs) target.Report {
	return t.Config.examine(ctx, n)
}

// Peek returns no position, because none is stored in Pulsar.
func (Target) Peek(context.Context) (target.Peeked, error) { return target.Peeked{}, nil }

// Open connects to a broker. A topic's producers are opened for its first record.
func (t Target) Open(ctx context.Context, h target.Hooks) (target.Sink, error) {
	t.Logger = cmp.Or(t.Logger, zap.NewNop())
	t.Config.bufferBytes = cmp.Or(t.Config.bufferBytes, defaultBufferBytes)
	t.Config.timeout = cmp.Or(t.Config.timeout, defaultTimeout)
	s := newSink(ctx, t, h)
	c, err := dial(ctx, t.Config, t.Logger, func(err error) { s.fail(s.explainRejection(err)) })
	s.reportHealth(err)
	if err != nil {
		s.fail(err)
		return nil, err
	}
	s.start(c)
	return s, nil
}
