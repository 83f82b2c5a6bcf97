package confirm

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/server"
	"cdcd/schema"
	"cdcd/source"
)

// FindContradicted applies the DDL after a position to a copy of the tracker, and returns the captured tables
// that then differ from the server's. That includes those that the tracker lacks, if it should know them. If
// there are any, it adds the other tables that the tracker lacks, which the same missed DDL may have created. It
// returns none if a permanent error prevents the comparison.
func (c *Checker) FindContradicted(ctx context.Context, at event.Position, shouldKnow func(schema.ID) bool) ([]schema.ID, error) {
	srv, err := source.Dial(ctx, c.Source)
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Quit() }()
	r, err := c.replayDDL(ctx, srv, at)
	if errors.Is(err, errFound) {
		return nil, nil
	} else if err != nil {
		return nil, c.dropPermanent(err)
	}
	lacking, err := server.ListTables(ctx, srv, c.Tracker.Tracks)
	if err != nil {
		return nil, c.dropPermanent(err)
	}
	unread := r.tracker.Unread()
	known := map[schema.ID]bool{} // Versions includes the sequences
	for _, t := range r.tracker.Versions() {
		known[t.ID] = true
	}
	lacking = slices.DeleteFunc(lacking, func(id schema.ID) bool { return known[c.Tracker.Stored(id)] || unread[c.Tracker.Stored(id)] != "" })
	suspects := slices.DeleteFunc(slices.Clone(lacking), func(id schema.ID) bool {
		return (!c.Binlog.Capture(id) && !c.Binlog.Capture(r.findOrigin(id))) || (c.Tracker.Table(id) == nil && !shouldKnow(id))
	})
	for _, t := range r.tracker.Tables() {
		if !c.Binlog.Capture(t.ID) && !c.Binlog.Capture(r.findOrigin(t.ID)) {
			continue
		}
		difference, err := c.describeDifference(ctx, srv, t)
		if err != nil {
			return nil, err
		}
		if difference != "" {
			c.Logger.Info("a stored definition differs from the server's", zap.Stringer("table", t.ID), zap.String("difference", difference))
			suspects = append(suspects, t.ID)
		}
	}
	if len(suspects) == 0 {
		return nil, nil
	}
	concurrent, complete, err := c.findLaterDDL(ctx, srv, r.end, "", suspects, suspects)
	suspects = slices.DeleteFunc(suspects, func(id schema.ID) bool { return !complete || concurrent[id] != nil })
	if len(suspects) == 0 {
		return nil, err
	}
	return c.listUnreported(r, slices.Concat(suspects, lacking)), nil
}

// listUnreported returns the current and former names of some tables, unless they are already unknown.
func (c *Checker) listUnreported(r replay, tables []schema.ID) (ids []schema.ID) {
	unread := c.Tracker.Unread()
	for _, table := range tables {
		for _, id := range []schema.ID{table, r.findOrigin(table)} {
			if c.Tracker.Tracks(id) && unread[id] == "" && !slices.Contains(ids, id) {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// replay is the result of the unread DDL.
type replay struct {
	tracker *schema.Tracker
	end     event.Position
	origins map[schema.ID]schema.ID // the first name of each renamed table
}

func (r replay) findOrigin(id schema.ID) schema.ID { return cmp.Or(r.origins[id], id) }

func (c *Checker) replayDDL(ctx context.Context, srv *source.Server, since event.Position) (r replay, err error) {
	r.tracker, r.origins = c.NewTracker(), map[schema.ID]schema.ID{}
	for _, t := range c.Tracker.Versions() {
		r.tracker.Put(new(*t))
	}
	for id, reason := range c.Tracker.Unread() {
		r.tracker.Put(&schema.Table{ID: id, Dropped: true, Unread: reason})
	}
	r.end, err = c.surveyLater(ctx, srv, since, func(g *binlog.Group) bool {
		for _, d := range g.DDL {
			for _, rename := range r.tracker.Renames(d) {
				r.origins[rename.To] = r.findOrigin(rename.From)
				delete(r.origins, rename.From)
			}
			if _, err := r.tracker.Follow(d); err != nil {
				return true // the stream reports the statement
			}
		}
		return false
	})
	return r, err
}

func (c *Checker) describeDifference(ctx context.Context, srv *source.Server, expected *schema.Table) (string, error) {
	loaded := c.NewTracker()
	err := schema.LoadTable(ctx, srv, loaded, expected.ID)
	if source.IsNoSuchTable(err) {
		return "it exists only in the connector", nil
	}
	current := loaded.Table(expected.ID)
	if err != nil || current == nil {
		return "", c.dropPermanent(err)
	}
	return current.Difference(expected), nil
}
