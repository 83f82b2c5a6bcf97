package connector

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/target"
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

// warnUnread names captured tables that the next rows may stop at.
func (a *advisor) warnUnread(tracker *schema.Tracker) {
	for id, why := range tracker.Unread() {
		if a.cfg.Filter.Table(id) {
			a.log.Warn("a captured table is not known; its next rows decide", zap.Stringer("table", id), zap.String("reason", why))
		}
	}
}

// warnIdle names what the filter lists in vain, most often a misspelt table, and what is
// captured since a list has no effect.
func (a *advisor) warnIdle(tracker *schema.Tracker) {
	var known []schema.ID
	for _, t := range tracker.Tables() {
		known = append(known, t.ID)
	}
	for _, entry := range a.cfg.Filter.Idle(known) {
		a.log.Warn("an entry of table.include.list, or signal.data.collection, matches no table: it is misspelt, or the table is still to be created, or the account may not see it",
			zap.String("entry", entry))
	}
	if tables := a.cfg.Filter.Unasked(known); len(tables) > 0 {
		a.log.Warn("tables are published that a list under an old name leaves out: it has no effect, as in Debezium since 2.0",
			zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), mostNamed)]))
	}
}

// mostNamed bounds how many tables one line of the log names.
const mostNamed = 100

// warnUnlogged names the captured columns that nobody knows once their row was updated.
func (a *advisor) warnUnlogged(tracker *schema.Tracker, info source.ServerInfo) {
	// 11.4 logs generated columns with every change, 11.8 for inserts only.
	if info.Flavor != event.MariaDB || !info.Release.AtLeast(11, 8, 0) {
		return
	}
	if columns := unlogged(tracker.Tables(), a.cfg.Filter); len(columns) > 0 {
		a.log.Warn("MariaDB from 11.8 on logs generated columns for inserts only: updates publish null or the placeholder for them, and name them in the header cdcd.unavailable",
			zap.Strings("columns", columns))
	}
}

// unlogged are the captured columns with an expression, by their full names. Those that
// say since when a row is as it is cannot be NULL, and are logged.
func unlogged(tables []*schema.Table, filter *config.Filter) (names []string) {
	for _, t := range tables {
		if !filter.Table(t.ID) {
			continue
		}
		for i := range t.Columns {
			if col := &t.Columns[i]; col.Generated && col.Nullable && filter.Column(t.ID, col.Name) {
				names = append(names, t.ID.String()+"."+col.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}

// adviceAfter has a connector get on first: many may start at once.
const adviceAfter = 5 * time.Second

// examining bounds how long a connector that runs looks at its target.
const examining = time.Minute

// adviseTarget logs what the owner of the target should know, once in the life of the
// connector, after a while. The connector does not wait for it; the function that is returned
// ends it.
func (a *advisor) adviseTarget(ctx context.Context, out target.Examiner, tables []*schema.Table, after time.Duration) (end func()) {
	if a.targetAdvised {
		return func() {}
	}
	ctx, cancel := context.WithTimeout(ctx, examining)
	var wg sync.WaitGroup
	wg.Go(func() {
		defer panics.Recover(ctx, nil)
		if retry.Sleep(ctx, after) != nil {
			return
		}
		n, err := needsOf(ctx, *a.cfg, tables)
		if err != nil {
			return // the session says it
		}
		r := out.Examine(ctx, n)
		if ctx.Err() != nil {
			return
		}
		a.targetAdvised = true
		for _, f := range r.Found {
			a.log.Warn(f.Text, zap.String("fix", f.Fix))
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}
