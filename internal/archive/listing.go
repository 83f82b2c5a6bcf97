package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/internal/base/panics"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/problem"
)

const (
	concurrentHeaders = 16
	// maxListings limits the attempts of an operation that the store's content keeps contradicting.
	maxListings = 32
)

var errUnstable = problem.Errorf("archive.unavailable", "%w: the list of segments keeps changing", ErrUnavailable)

// object is a listed segment.
type object struct {
	name     Name
	size     int64
	modified time.Time
	err      error // set if the segment is known to be unreadable
}

func (n Name) compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Chain.Number, o.Chain.Number), cmp.Compare(n.Chain.Random, o.Chain.Random), cmp.Compare(n.Index, o.Index))
}

func (n Name) successor() Name { return Name{n.Chain, n.Index + 1} }

func searchObjects(objects []object, name Name) (int, bool) {
	return slices.BinarySearchFunc(objects, name, func(o object, n Name) int { return o.name.compare(n) })
}

// List returns the archive's current content. It reads only the headers at both ends of
// consecutive segments, so it does not find damage between them; [Archive.Verify] does.
func (a *Archive) List(ctx context.Context) (*Catalog, error) {
	objects, uploads, err := a.listObjects(ctx)
	if err != nil {
		return nil, err
	}
	return a.buildCatalog(ctx, objects, uploads)
}

func (a *Archive) buildCatalog(ctx context.Context, objects []object, uploads []objectstore.Object) (*Catalog, error) {
	// A listing is not atomic: it can contain a new segment and miss its predecessor. A gap is
	// therefore reported only if a second listing, which ignores even newer segments, has it too.
	var newest *Name
	for range maxListings {
		a.cache.markDamaged(objects)
		if newest != nil {
			if i, found := searchObjects(objects, *newest); found {
				objects = objects[:i+1]
			}
		}
		runs, err := a.readRuns(ctx, objects)
		if err == nil {
			err = a.joinTimelines(ctx, runs)
		}
		if err != nil {
			return nil, err
		}
		a.cache.markDamaged(objects)
		objects = slices.DeleteFunc(objects, func(o object) bool { return errors.Is(o.err, fs.ErrNotExist) })
		c := newCatalog(objects, runs)
		c.archive, c.uploads = a, uploads
		if a.cache.confirmGaps(c.gaps) {
			return c, nil
		}
		newest = &objects[len(objects)-1].name
		if objects, uploads, err = a.listObjects(ctx); err != nil {
			return nil, err
		}
	}
	return nil, errUnstable
}

// listObjects returns the segments in order, and the unfinished uploads. It ignores other files.
func (a *Archive) listObjects(ctx context.Context) (objects []object, uploads []objectstore.Object, err error) {
	w := startWatchdog(ctx, listingStall)
	defer w.stop(&err)
	for o, err := range a.store.List(w.ctx, a.cfg.Prefix) {
		w.timer.Reset(w.timeout)
		if err != nil {
			return nil, nil, fmt.Errorf("%w: %w", ErrUnavailable, objectstore.NameHungFile(a.store, err))
		}
		text, _, unfinished := strings.Cut(strings.TrimPrefix(o.Key, a.cfg.Prefix), ".tmp-")
		switch name, ok := parseName(text); {
		case ok && unfinished:
			uploads = append(uploads, o)
		case ok:
			objects = append(objects, object{name: name, size: o.Size, modified: o.Modified})
		}
	}
	slices.SortFunc(objects, func(a, b object) int { return a.name.compare(b.name) })
	return objects, uploads, nil
}

// Chains returns the chains that have a segment in the store, oldest first. It needs no key.
func (c Config) Chains(ctx context.Context) (chains []ChainID, _ error) {
	store, err := c.openStore(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { _ = store.Close() }()
	objects, _, err := (&Archive{cfg: c, store: store}).listObjects(ctx)
	for _, o := range objects {
		chains = append(chains, o.name.Chain)
	}
	return slices.Compact(chains), err
}

// readRuns returns the runs in order, and sets the error of each object that it cannot read.
func (a *Archive) readRuns(ctx context.Context, objects []object) ([]*run, error) {
	var groups [][]object
	first := 0
	for i, o := range objects {
		if o.err != nil {
			first = i + 1
		} else if i+1 == len(objects) || objects[i+1].err != nil || objects[i+1].name != o.name.successor() {
			groups, first = append(groups, objects[first:i+1]), i+1
		}
	}
	runs := make([]*run, len(groups))
	err := runParallel(ctx, len(groups), concurrentHeaders, func(ctx context.Context, i int) (err error) {
		runs[i], err = a.readRun(ctx, groups[i])
		return err
	})
	return slices.DeleteFunc(runs, func(r *run) bool { return r == nil }), err
}

// readRun finds the first and last boundary in consecutive segments. It returns nil without one.
func (a *Archive) readRun(ctx context.Context, objects []object) (*run, error) {
	r := &run{}
	for ; ; objects = objects[1:] {
		if len(objects) == 0 {
			return nil, nil
		}
		e, err := a.loadEntry(ctx, objects[0].name)
		objects[0].err = err
		if err == nil && e.hasBoundary() {
			r.first, r.last = e, e
			break
		}
		if err != nil && !isUnreadable(err) {
			return nil, err
		}
		if errors.Is(err, ErrUnknownKey) && a.markUnknownKey(ctx, objects) {
			return nil, nil
		}
	}
	for ; len(objects) > 1; objects = objects[:len(objects)-1] {
		o := &objects[len(objects)-1]
		e, err := a.loadEntry(ctx, o.name)
		o.err = err
		if err == nil && (e.Complete > 0 || e.End.String() != e.Start.String()) {
			r.last = e
			break
		}
		if err != nil && !isUnreadable(err) {
			return nil, err
		}
	}
	for _, o := range objects {
		r.bytes += o.size
	}
	if r.first.Continues { // the beginning of its first transaction is gone
		r.first.Start, r.first.start, r.first.Earliest = r.first.End, r.first.end, r.first.Latest
	}
	return r, nil
}

// markUnknownKey gives all objects the first one's error if the last one's key is unknown too. A
// chain has one key, so this saves a request for each segment.
func (a *Archive) markUnknownKey(ctx context.Context, objects []object) bool {
	if _, err := a.loadEntry(ctx, objects[len(objects)-1].name); !errors.Is(err, ErrUnknownKey) {
		return false
	}
	for i := range objects {
		objects[i].err = annotateSegment(objects[i].name, errors.Unwrap(objects[0].err))
		a.cache.recordFailure(objects[i].name, objects[i].err)
	}
	return true
}

// runParallel calls f for 0 to n-1, at most limit at a time, until the first error.
func runParallel(ctx context.Context, n, limit int, f func(context.Context, int) error) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(limit)
	for i := 0; i < n && groupCtx.Err() == nil; i++ {
		group.Go(func() (err error) {
			defer panics.Recover(groupCtx, &err)
			return f(groupCtx, i)
		})
	}
	return cmp.Or(group.Wait(), ctx.Err())
}

// withCatalog calls f with c, or with a new catalog if c is nil. If f finds an unreadable segment,
// it is called again with a catalog that excludes it.
func (a *Archive) withCatalog(ctx context.Context, c *Catalog, f func(*Catalog) error) (err error) {
	for range maxListings {
		if c == nil {
			if c, err = a.List(ctx); err != nil {
				return err
			}
		}
		err = f(c)
		if _, gap := errors.AsType[*GapError](err); gap || !isUnreadable(err) {
			return err
		}
		c = nil
	}
	return errUnstable
}
