package archive

import (
	"context"
	"fmt"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/position"
)

const (
	// staleUploadAge is the time without a write after which an unfinished upload is deleted.
	staleUploadAge = time.Hour
	// maxExpired limits the deletions by age in one call of Expire. A long backlog would delay
	// archiving, and outlast the caller's knowledge of the needed positions.
	maxExpired = 200
)

// Expiry is the result of [Archive.Expire].
type Expiry struct {
	Deleted int   // the number of segments; the catalog is outdated unless this is 0
	Freed   int64 // their size
	More    bool  // [Archive.ExpireMore] would delete more

	catalog *Catalog
	expired []object // oldest first, starting with the deleted ones
}

// Expire deletes, oldest first, the segments that are older than MaxAge, and others until reserve
// more bytes fit into MaxBytes. It keeps the head and everything that a reader from a needed
// position, or from one of its prepared XA branches, would read. It deletes nothing if needed is
// empty or contains a zero position.
func (a *Archive) Expire(ctx context.Context, c *Catalog, needed []event.Position, reserve int64, now time.Time) (result Expiry, _ error) {
	if len(needed) == 0 || slices.ContainsFunc(needed, event.Position.IsZero) {
		return result, nil
	}
	for _, upload := range c.uploads {
		if now.Sub(upload.Modified) > staleUploadAge {
			if err := a.store.Delete(ctx, upload.Key); err != nil {
				return result, fmt.Errorf("%w: %w", ErrUnavailable, err)
			}
		}
	}
	total := c.Bytes()
	tooLarge := func() bool { return a.cfg.MaxBytes > 0 && total+reserve > a.cfg.MaxBytes }
	due := func(o object) bool {
		return (a.cfg.MaxAge > 0 && !o.modified.IsZero() && now.Sub(o.modified) > a.cfg.MaxAge) || tooLarge()
	}
	if !slices.ContainsFunc(c.objects, due) {
		return result, nil
	}
	var unneeded []object
	if err := a.withCatalog(ctx, c, func(c *Catalog) (err error) {
		result.catalog = c
		unneeded, err = c.findUnneeded(ctx, needed)
		return err
	}); err != nil {
		return result, err
	}
	limit := maxExpired
	for i, o := range unneeded {
		if !due(o) {
			break
		}
		if tooLarge() {
			limit = max(limit, i+1)
		}
		result.expired, total = unneeded[:i+1], total-o.size
	}
	return a.deleteExpired(ctx, result, limit)
}

// ExpireMore deletes the next segments of a backlog, without a listing. The caller must ensure that
// the needed positions have only advanced since [Archive.Expire].
func (a *Archive) ExpireMore(ctx context.Context, previous Expiry) (Expiry, error) {
	return a.deleteExpired(ctx, previous, maxExpired)
}

// deleteExpired deletes up to limit further segments, and adds them to the totals of e.
func (a *Archive) deleteExpired(ctx context.Context, e Expiry, limit int) (Expiry, error) {
	e.More = false
	for _, o := range e.expired[e.Deleted:min(e.Deleted+limit, len(e.expired))] {
		// One call with several keys deletes in any order, so an error would leave gaps.
		if err := a.store.Delete(ctx, a.cfg.Prefix+o.name.String()); err != nil {
			return e, fmt.Errorf("%w: segment %s: %w", ErrUnavailable, o.name, err)
		}
		e.Deleted, e.Freed = e.Deleted+1, e.Freed+o.size
	}
	e.More = e.Deleted < len(e.expired)
	return e, nil
}

// ListRemaining returns the catalog without the segments that e has deleted, of which there must be
// at least one. It lists the store only to confirm a new gap.
func (a *Archive) ListRemaining(ctx context.Context, e Expiry) (*Catalog, error) {
	deleted := make(map[Name]bool, e.Deleted)
	for _, o := range e.expired[:e.Deleted] {
		deleted[o.name] = true
	}
	return a.buildCatalog(ctx, slices.DeleteFunc(slices.Clone(e.catalog.objects), func(o object) bool { return deleted[o.name] }), nil)
}

// keepSet holds the lowest index to keep in each chain.
type keepSet map[ChainID]uint64

func (k keepSet) has(name Name) bool {
	first, ok := k[name.Chain]
	return ok && name.Index >= first
}

func (k keepSet) add(name Name) {
	if !k.has(name) {
		k[name.Chain] = name.Index
	}
}

// findUnneeded returns the segments that may be deleted, oldest first.
func (c *Catalog) findUnneeded(ctx context.Context, needed []event.Position) ([]object, error) {
	if c.head == nil {
		return nil, nil
	}
	keep := keepSet{}
	keep.add(c.head.last.Name)
	keep.add(c.runs[len(c.runs)-1].last.Name) // the current chain, if a stale one is ahead
	for _, pos := range needed {
		pos, err := position.Needed(pos)
		if err != nil {
			return nil, err
		}
		p, err := parsePoint(pos)
		if err != nil {
			return nil, err
		}
		points, err := c.findScopes(ctx, p)
		if len(points) == 0 {
			return nil, err
		}
		for _, p := range points {
			if err := c.keepAfter(ctx, p, keep); err != nil {
				return nil, err
			}
		}
	}
	return sortByAge(slices.DeleteFunc(slices.Clone(c.objects), func(o object) bool { return keep.has(o.name) })), nil
}

// sortByAge sorts segments that are in name order. A chain stays in order whatever its times are.
func sortByAge(objects []object) []object {
	for i := 1; i < len(objects); i++ {
		if previous := objects[i-1]; previous.name.Chain == objects[i].name.Chain && previous.modified.After(objects[i].modified) {
			objects[i].modified = previous.modified
		}
	}
	slices.SortStableFunc(objects, func(a, b object) int { return a.modified.Compare(b.modified) })
	return objects
}

// keepAfter adds the segments that may contain a transaction after p.
func (c *Catalog) keepAfter(ctx context.Context, p point, keep keepSet) error {
	// Everything after the newest run that p has entered is kept, even if it is unreadable.
	entered := c.findNewest(func(r *run) bool { return p.covers(r.first.start) })
	for _, o := range c.objects {
		if entered == nil || o.name.compare(entered.last.Name) >= 0 {
			keep.add(o.name)
		}
	}
	if entered == nil {
		return nil
	}
	for _, r := range c.runs {
		switch {
		case c.continues(r, p):
			e, _, err := c.findStart(ctx, r, p)
			if err != nil {
				return err
			}
			keep.add(e.Name)
		case !p.covers(r.last.end) && !entered.first.start.covers(r.last.end) && (!r.abandoned || r.timeline == entered.timeline):
			keep.add(r.first.Name)
		}
	}
	return nil
}
