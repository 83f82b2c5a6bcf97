package connector

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// advise logs what the owner of the server should know, each thing once. What keeps
// changes of captured tables out of the binlog is part of the status, too.
func (c *Connector) advise(info source.ServerInfo, tracker *schema.Tracker) {
	for _, f := range source.Findings(info, c.cfg.Source()) {
		c.holds(f)
	}
	c.gaps = nil
	if c.cfg.Snapshot.Streams() {
		for _, g := range gaps(info, c.cfg.Filter, tracker.Tables()) {
			if c.holds(g.Finding) && !g.meant {
				c.gaps = append(c.gaps, g)
			}
		}
	}
	c.showGaps()
}

// holds logs a finding that is new, and tells whether no change has disproved it.
func (c *Connector) holds(f event.Finding) bool {
	disproved, known := c.advised[f]
	if !known {
		c.advised[f] = false
		c.deps.Logger.Warn(f.Text, zap.String("fix", f.Fix))
	}
	return !disproved
}

func (c *Connector) showGaps() {
	var errs []error
	for _, g := range c.gaps {
		errs = append(errs, errors.New(g.String()))
	}
	c.update(func(s *Status) { s.Unlogged = errors.Join(errs...) })
}

// gapWatcher is the stream of a server with gaps. A change that comes may show that
// there is none: a replica can be written to directly.
type gapWatcher struct {
	Source
	c *Connector
}

// watchGaps adds nothing to the stream of any other server.
func (c *Connector) watchGaps(stream Source) Source {
	if len(c.gaps) == 0 {
		return stream
	}
	return gapWatcher{stream, c}
}

// Next returns the next item of the stream.
func (l gapWatcher) Next(ctx context.Context) (event.Item, error) {
	item, err := l.Source.Next(ctx)
	l.see(item)
	return item, err
}

// Poll implements [event.Poller].
func (l gapWatcher) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	item, more, err := event.Poll(ctx, l.Source, deadline)
	l.see(item)
	return item, more, err
}

func (l gapWatcher) see(item event.Item) {
	switch i := item.(type) {
	case *event.Transaction:
		for _, rows := range i.Rows {
			l.see(rows)
		}
	case *event.Rows:
		if !l.c.cfg.Filter.Signals(i.Table.ID) {
			l.c.disprove(i.Table.ID.Database)
		}
	}
}

func (c *Connector) disprove(database string) {
	if !slices.ContainsFunc(c.gaps, func(g gap) bool { return g.disproved(database) }) {
		return
	}
	c.gaps = slices.DeleteFunc(c.gaps, func(g gap) bool {
		c.advised[g.Finding] = g.disproved(database)
		return c.advised[g.Finding]
	})
	c.showGaps()
}
