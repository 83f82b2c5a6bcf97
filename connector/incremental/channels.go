package incremental

import (
	"context"
	"sync"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/sink/kafka"
)

// TopicOpener opens a topic of signals.
type TopicOpener func(t config.SignalTopic, log *zap.Logger) (*kafka.Reader, error)

// Channels reads signals from a Kafka topic and from a file into an inbox.
type Channels struct {
	Config    config.SignalConfig
	Inbox     *Inbox
	OpenTopic TopicOpener // nil where no signals come from Kafka
	Logger    *zap.Logger
}

// Start reads the channels until the function that it returns is called.
func (c *Channels) Start(ctx context.Context, begin *event.Signals) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	done.Go(func() {
		defer panics.Recover(ctx, nil)
		c.run(ctx, begin)
	})
	return func() { cancel(); done.Wait() }
}

// run hands signals of the channels beside the binlog to the stream, and keeps
// the inbox open, until ctx ends, which it does with the stream. What a channel
// meets is logged, and tried again. begin is what the stream begins with, nil for nothing.
func (c *Channels) run(ctx context.Context, begin *event.Signals) {
	c.Inbox.open.Store(true)
	defer c.Inbox.open.Store(false)
	var channels sync.WaitGroup
	defer channels.Wait()
	log := c.Logger
	if path := c.Config.File; path != "" {
		f := &fileChannel{path: path, send: c.Inbox.Send, health: health{log: log.With(zap.String("file", path))}}
		channels.Go(func() {
			defer panics.Recover(ctx, nil)
			c.pollEach(ctx, f.poll)
		})
	}
	if t := c.Config.Kafka; t.Name != "" && c.OpenTopic != nil {
		from := int64(0)
		if begin != nil {
			from = begin.Offset
		}
		channels.Go(func() {
			defer panics.Recover(ctx, nil)
			c.followTopic(ctx, t, from)
		})
	}
	<-ctx.Done()
}

// pollEach calls poll each interval, until ctx ends.
func (c *Channels) pollEach(ctx context.Context, poll func(context.Context)) {
	for ctx.Err() == nil {
		poll(ctx)
		_ = retry.Sleep(ctx, c.Config.Poll)
	}
}

// withID is the id of a signal that has none: the same one whenever it is read. What
// must not be done twice is told by it.
func withID(s signal.Signal, from string) signal.Signal {
	if s.ID == "" {
		s.ID = uuid.NewSHA1(uuid.NameSpaceOID, []byte("cdcd signal "+from)).String()
	}
	return s
}

// health tells once what keeps a channel, and when that has passed.
type health struct {
	log  *zap.Logger
	said string
}

// tell takes nil when the channel gets on.
func (h *health) tell(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text == h.said {
		return
	}
	h.said = text
	if err == nil {
		h.log.Info("signals can be read again")
	} else {
		h.log.Warn("signals cannot be read now", zap.Error(err))
	}
}
