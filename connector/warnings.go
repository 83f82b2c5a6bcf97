package connector

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// advisor logs warnings about a connector's server, tables and target. It outlives sessions, so
// that it logs each finding once.
type advisor struct {
	cfg    *config.Config
	log    *zap.Logger
	update func(func(*Status))

	advised       map[event.Finding]bool // logged findings; true if a change has disproved one
	gaps          []gap                  // not disproved yet
	targetAdvised bool
}

// advise logs what the owner of the server should know, each thing once. What keeps
// changes of captured tables out of the binlog is part of the status, too.
func (a *advisor) advise(ctx context.Context, info source.ServerInfo, tracker *schema.Tracker) {
	a.warnIdle(tracker)
	a.warnUnread(tracker)
	a.warnUnlogged(tracker, info)
	for _, f := range source.Findings(info, a.cfg.Source()) {
		a.holds(f)
	}
	a.gaps = nil
	if a.cfg.Snapshot.Streams() {
		for _, g := range gaps(info, a.cfg.Filter, tracker.Tables()) {
			if a.holds(g.Finding) && !g.meant {
				a.gaps = append(a.gaps, g)
			}
		}
	}
	a.showGaps()
	for _, f := range examineKeys(ctx, *a.cfg, tracker.Tables()) {
		a.holds(f)
	}
}

// holds logs a finding that is new, and tells whether no change has disproved it.
func (a *advisor) holds(f event.Finding) bool {
	disproved, known := a.advised[f]
	if !known {
		a.advised[f] = false
		a.log.Warn(f.Text, zap.String("fix", f.Fix))
	}
	return !disproved
}

func (a *advisor) showGaps() {
	var errs []error
	for _, g := range a.gaps {
		errs = append(errs, errors.New(g.String()))
	}
	a.update(func(s *Status) { s.Unlogged = errors.Join(errs...) })
}

// gapWatcher is the stream of a server with gaps. A change that comes may show that
// there is none: a replica can be written to directly.
type gapWatcher struct {
	Source
	advisor *advisor
}

// watchGaps adds nothing to the stream of any other server.
func (a *advisor) watchGaps(stream Source) Source {
	if len(a.gaps) == 0 {
		return stream
	}
	return gapWatcher{stream, a}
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
		if !l.advisor.cfg.Filter.Signals(i.Table.ID) {
			l.advisor.disprove(i.Table.ID.Database)
		}
	}
}

func (a *advisor) disprove(database string) {
	if !slices.ContainsFunc(a.gaps, func(g gap) bool { return g.disproved(database) }) {
		return
	}
	a.gaps = slices.DeleteFunc(a.gaps, func(g gap) bool {
		a.advised[g.Finding] = g.disproved(database)
		return a.advised[g.Finding]
	})
	a.showGaps()
}
