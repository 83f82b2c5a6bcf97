package confirm

import (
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
// that then differ from the server's. If there are any, it adds the tables that the tracker lacks, which the same
// missed DDL may have created. It returns none if a permanent error prevents the comparison.
func (c *Checker) FindContradicted(ctx context.Context, at event.Position) (ids []schema.ID, _ error) {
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
	tables, err := server.ListTables(ctx, srv, c.Tracker.Tracks)
	if err != nil {
		return nil, c.dropPermanent(err)
	}
	unread := r.tracker.Unread()
	tables = slices.DeleteFunc(tables, func(id schema.ID) bool { return r.tracker.Table(id) != nil || unread[id] != "" })
	for _, t := range c.Tracker.Tables() {
		if !c.Binlog.Capture(t.ID) {
			continue
		}
		var difference string
		if expected := r.tracker.Table(t.ID); expected != nil {
			difference, err = c.describeDifference(ctx, srv, expected)
		} else if slices.Contains(tables, t.ID) {
			difference = "it exists only on the server"
		}
		if err != nil {
			return nil, err
		}
		if difference != "" {
			c.Logger.Info("a stored definition differs from the server's", zap.Stringer("table", t.ID), zap.String("difference", difference))
			ids = append(ids, t.ID)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	concurrent, complete, err := c.findLaterDDL(ctx, srv, r.end, "", ids, ids)
	ids = slices.DeleteFunc(ids, func(id schema.ID) bool { return !complete || concurrent[id] != nil })
	if len(ids) == 0 {
		return nil, err
	}
	for _, id := range slices.Concat(tables, r.renamed) {
		if c.Tracker.Tracks(id) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// replay is the result of the unread DDL.
type replay struct {
	tracker *schema.Tracker
	end     event.Position
	renamed []schema.ID // the renamed tables that the tracker lacked
}

func (c *Checker) replayDDL(ctx context.Context, srv *source.Server, since event.Position) (r replay, err error) {
	r.tracker = c.NewTracker()
	for _, t := range c.Tracker.Versions() {
		r.tracker.Put(new(*t))
	}
	for id, reason := range c.Tracker.Unread() {
		r.tracker.Put(&schema.Table{ID: id, Dropped: true, Unread: reason})
	}
	r.end, err = c.surveyLater(ctx, srv, since, func(g *binlog.Group) bool {
		for _, d := range g.DDL {
			if renames := r.tracker.Renames(d); len(renames) == 1 && r.tracker.Table(renames[0].From) == nil {
				r.renamed = append(r.renamed, renames[0].From)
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
