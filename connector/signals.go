package connector

import (
	"context"

	"cdcd/connector/incremental"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/source"
)

// Signal gives the connector a signal, as [incremental.Inbox.Send] does.
func (c *Connector) Signal(ctx context.Context, s signal.Signal) error { return c.inbox.Send(ctx, s) }

// withIncremental is the stream with what signals ask for.
func (s *session) withIncremental(ctx context.Context, stream Source, info source.ServerInfo) *incremental.Stream {
	return incremental.Start(ctx, stream, s.cfg, incremental.Session{
		Server: info, State: s.at.state, Tracker: s.at.tracker, SameTable: sameTable(info), Inbox: s.inbox, Logger: s.deps.Logger,
	})
}

// runChannels feeds the inbox until end is called.
func (c *Connector) runChannels(ctx context.Context, begin *event.Signals) (end func()) {
	channels := incremental.Channels{Config: c.cfg.Signals, Inbox: c.inbox, OpenTopic: c.deps.OpenTopic, Logger: c.deps.Logger}
	return channels.Start(ctx, begin)
}
