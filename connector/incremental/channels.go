package incremental

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem/stall"
	"cdcd/retry"
	"cdcd/sink/kafka"
)

// Differences from Debezium:
//   - A file's signals are blanked after they run, and the signal topic's offset is part of the
//     state, so that a crash loses none. Debezium discards or commits them first.

// TopicOpener opens a signal topic.
type TopicOpener func(t config.SignalTopic, log *zap.Logger) (*kafka.Reader, error)

// Channels reads signals from a Kafka topic and from a file, and passes them to the stream
// through an [Inbox].
type Channels struct {
	Config    config.SignalConfig
	Inbox     *Inbox
	OpenTopic TopicOpener // opens the Kafka signal topic; may be nil
	Logger    *zap.Logger
}

// Start opens the Inbox, and forwards signals from the topic and the file to it until the returned
// function is called. It logs and retries read errors. The signal topic is read from
// initial.Offset, or from the beginning if initial is nil.
func (c *Channels) Start(ctx context.Context, initial *event.Signals) (end func()) {
	c.Inbox.open.Store(true)
	var channels []func(context.Context)
	if path := c.Config.File; path != "" {
		f := &fileChannel{path: path, send: c.Inbox.Send, healthLogger: newHealthLogger(ctx, c.Logger.With(zap.String("file", path)))}
		channels = append(channels, func(ctx context.Context) { c.pollLoop(ctx, f.poll) })
	}
	if t := c.Config.Kafka; t.Name != "" && c.OpenTopic != nil {
		channels = append(channels, func(ctx context.Context) { c.consumeTopic(ctx, t, cmp.Or(initial, &event.Signals{}).Offset) })
	}
	stop := panics.Go(ctx, channels...)
	return func() {
		stop()
		c.Inbox.open.Store(false)
	}
}

// pollLoop calls poll at every poll interval until ctx ends.
func (c *Channels) pollLoop(ctx context.Context, poll func(context.Context)) {
	for ctx.Err() == nil {
		poll(ctx)
		_ = retry.Sleep(ctx, c.Config.Poll)
	}
}

// withID assigns an ID to a signal that has none, by hashing origin: its line in the file, or
// its topic and offset. The ID is the same each time the signal is read, so it can be used for
// deduplication.
func withID(s signal.Signal, origin string) signal.Signal {
	if s.ID == "" {
		s.ID = uuid.NewSHA1(uuid.NameSpaceOID, []byte("cdcd signal "+origin)).String()
	}
	return s
}

// healthLogger logs a channel's error once, and logs when the channel recovers.
type healthLogger struct {
	log       *zap.Logger
	task      *stall.Task
	lastError string
}

func newHealthLogger(ctx context.Context, log *zap.Logger) healthLogger {
	return healthLogger{log: log, task: stall.New(ctx, stall.Signals, "")}
}

// reportHealth records the result of a poll. A nil err means that the channel is healthy.
func (h *healthLogger) reportHealth(err error) {
	if errors.Is(err, kafka.ErrMissingTopic) || errors.Is(err, fs.ErrNotExist) { // the first signal may create it
		h.task.Done()
	} else {
		h.task.Report(err)
	}
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text == h.lastError {
		return
	}
	h.lastError = text
	if err == nil {
		h.log.Info("the signal channel has recovered")
	} else {
		h.log.Warn("cannot read the signal channel", zap.Error(err))
	}
}
