package confirm

import (
	"context"
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// StoredLabels checks the labels of a restored schema history, in which a "?" may stand for another
// character. It returns the versions that it has added to the tracker, and the tables whose labels were
// wrong. Labels that it cannot confirm are marked as unknown.
func (c *Checker) StoredLabels(ctx context.Context, srv *source.Server, at event.Position) (added []*schema.Table, corrected []schema.ID, err error) {
	var unknown []*schema.Table
	for _, t := range c.Tracker.Tables() {
		if t = t.WithUnknownLabels(); t.HasUnknownLabels() {
			c.Tracker.Replace(t)
			if c.Binlog.Capture(t.ID) {
				unknown = append(unknown, t)
			}
		}
	}
	current, err := c.readLabels(ctx, srv, at, "", unknown)
	for _, t := range current {
		stored := c.Tracker.Table(t.ID)
		if !t.SameLabels(stored) {
			corrected = append(corrected, t.ID)
		}
		if !slices.EqualFunc(t.Columns, stored.Columns, func(a, b schema.Column) bool { return a.UnknownLabels == b.UnknownLabels }) {
			c.Tracker.Put(t)
			added = append(added, t)
		}
	}
	return added, corrected, err
}

// CurrentLabels returns t with the server's current labels in place of those that may be wrong.
func (c *Checker) CurrentLabels(ctx context.Context, srv *source.Server, t *schema.Table) (*schema.Table, error) {
	if t = t.WithUnknownLabels(); !t.HasUnknownLabels() {
		return t, nil
	}
	t, err := schema.ReadLabels(ctx, srv, t, c.Encoder.UnknownKeyLabels(t))
	return t, c.dropPermanent(err)
}

// ChangedLabels replaces the unknown labels in the definitions that a statement has just produced.
// It returns an error only if a retry may help.
func (c *Checker) ChangedLabels(ctx context.Context, d schema.DDL, before event.Position, changes []schema.Change) error {
	var unknown []*schema.Table
	for _, ch := range changes {
		if t := ch.Table; t != nil && ch.Kind != schema.Truncated && t == c.Tracker.Table(ch.ID) && t.HasUnknownLabels() && c.Binlog.Capture(ch.ID) {
			unknown = append(unknown, t)
		}
	}
	if len(unknown) == 0 {
		return nil
	}
	srv, err := source.Dial(ctx, c.Source)
	if err != nil {
		return c.dropPermanent(err)
	}
	defer func() { _ = srv.Close() }()
	current, err := c.readLabels(ctx, srv, before, d.Group, unknown)
	for _, t := range current {
		c.Tracker.Table(t.ID).Columns = t.Columns // no other goroutine has the definition yet
	}
	return c.dropPermanent(err)
}

// readLabels returns copies of tables with the server's labels. It omits a table if its labels differ
// and may have changed since a position.
func (c *Checker) readLabels(ctx context.Context, srv *source.Server, since event.Position, except string, tables []*schema.Table) ([]*schema.Table, error) {
	var current []*schema.Table
	var differing []schema.ID
	for _, t := range tables {
		read, err := c.CurrentLabels(ctx, srv, t)
		if err != nil {
			return nil, err
		}
		current = append(current, read)
		if !read.SameLabels(t) {
			differing = append(differing, t.ID)
		}
	}
	if len(differing) == 0 {
		return current, nil
	}
	later, complete, err := c.findLaterDDL(ctx, srv, since, except, differing, differing)
	return slices.DeleteFunc(current, func(t *schema.Table) bool {
		return slices.Contains(differing, t.ID) && (!complete || later[t.ID] != nil)
	}), err
}
