package archive

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/problem"
)

var errEmpty = problem.New("archive.empty", "the binlog archive is empty; check the archiver with cdcd status")

// Limit is one end of a range, as an operator states it: a time, a GTID set, or a file and offset
// without a server. The zero value is the archive's own end.
type Limit struct {
	Time     time.Time
	Position event.Position
}

// Locate returns a position for [Archive.Read] that is at or shortly before l. For a file and
// offset, it also returns their timeline.
func (c *Catalog) Locate(ctx context.Context, l Limit) (pos event.Position, timeline string, err error) {
	switch {
	case len(c.gaps) > 0 && c.gaps[0].From.IsZero() && (c.head == nil || (l.Time.IsZero() && l.Position.IsZero())):
		return pos, "", c.gaps[0]
	case c.head == nil:
		return pos, "", errEmpty
	case l.Position.GTIDs != nil:
		return l.Position, "", nil
	case l.Position.File != "":
		var e entry
		err = c.archive.withCatalog(ctx, c, func(c *Catalog) (err error) {
			e, err = c.locateOffset(ctx, point{Point: position.Point{Position: l.Position}})
			return err
		})
		return e.Start, e.Timeline, err
	case l.Time.IsZero():
		return c.spans[0].First.Start, "", nil
	}
	err = c.archive.withCatalog(ctx, c, func(c *Catalog) (err error) {
		pos, err = c.locateTime(ctx, l.Time)
		return err
	})
	return pos, "", err
}

func (c *Catalog) locateTime(ctx context.Context, t time.Time) (event.Position, error) {
	if c.head == nil {
		return event.Position{}, errEmpty
	}
	p, err := c.findBefore(ctx, t)
	if err != nil {
		return p.Position, err
	}
	for i, s := range slices.Backward(c.spans) {
		// A span may begin before its first commit, and its time is printed in whole seconds.
		if t.Unix() >= s.Earliest.Unix() && (i == 0 || c.spans[i-1].Latest.Before(t)) {
			if p.IsZero() || (i > 0 && c.spans[i-1].last.last.end.covers(p)) {
				p = s.first.first.start
			}
			break
		}
	}
	if p.IsZero() {
		err = fmt.Errorf("the binlog archive does not contain %s: it starts at %s", t.Format(time.RFC3339), c.spans[0].Earliest.Format(time.RFC3339))
	}
	return p.Position, err
}

// findBefore returns a position shortly before the first transaction that was committed at or after
// t, or zero if the archive has no earlier one. It assumes that commit times increase from segment
// to segment. It ignores upload times, because the node's clock may differ from the server's.
func (c *Catalog) findBefore(ctx context.Context, t time.Time) (_ point, err error) {
	for _, r := range slices.Backward(c.runs) {
		first := r.first
		for first.Earliest.IsZero() && first.Name != r.last.Name {
			if first, err = c.archive.loadEntry(ctx, first.Name.successor()); err != nil {
				return point{}, err
			}
		}
		if first.Earliest.IsZero() || !first.Earliest.Before(t) {
			continue
		}
		// A segment without a commit matches, which can only move the result back.
		rest := &run{scope: r.scope, first: first, last: r.last}
		e, err := c.archive.search(ctx, rest, func(e entry) bool { return e.Latest.IsZero() || !e.Latest.Before(t) })
		if e.Name == r.first.Name {
			e = r.first
		}
		return e.start, err
	}
	return point{}, nil
}

// locateOffset returns the segment that contains p's file and offset, on whichever server.
func (c *Catalog) locateOffset(ctx context.Context, p point) (found entry, _ error) {
	for _, r := range c.runs {
		if p.CompareOffset(r.first.start.Point) < 0 || p.CompareOffset(r.last.end.Point) > 0 {
			continue
		}
		e, err := c.archive.search(ctx, r, func(e entry) bool { return e.end.CompareOffset(p.Point) >= 0 })
		if e.Name == r.first.Name {
			e = r.first
		}
		inside := e.Start.File != ""
		if err == nil && !inside && e.End.File == p.File { // a dump by GTIDs starts without an offset
			inside, err = c.archive.hasOffset(ctx, e, p)
		}
		switch {
		case err != nil:
			return entry{}, err
		case inside && conflicts(found.end.timeline, r.timeline):
			return entry{}, fmt.Errorf("%w: %s; use a time or a GTID set", ErrAmbiguous, p.Position)
		case inside:
			found = e
		}
	}
	if found.End.IsZero() {
		return entry{}, fmt.Errorf("the binlog archive does not contain %s; see cdcd archive ls", p.Position)
	}
	return found, nil
}
