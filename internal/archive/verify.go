package archive

import (
	"context"
	"errors"
	"io/fs"
	"sync"
)

// concurrentSegments limits the downloads, and so the memory, of Verify.
const concurrentSegments = 4

// Verify authenticates and decodes every segment. It returns an error for each unreadable one, and
// a catalog whose gaps take them into account. Calls of progress do not overlap.
func (a *Archive) Verify(ctx context.Context, progress func(done, total int64)) (c *Catalog, unreadable []error, err error) {
	objects, _, err := a.listObjects(ctx)
	if err != nil {
		return nil, nil, err
	}
	var mu sync.Mutex
	var done int64
	if err := runParallel(ctx, len(objects), concurrentSegments, func(ctx context.Context, i int) error {
		o := &objects[i]
		o.err = a.verifySegment(ctx, o.name)
		mu.Lock()
		defer mu.Unlock()
		done++
		progress(done, int64(len(objects)))
		if isUnreadable(o.err) {
			return nil
		}
		return o.err
	}); err != nil {
		return nil, nil, err
	}
	for _, o := range objects {
		// A segment that disappeared has expired, or the catalog reports its gap.
		if o.err != nil && !errors.Is(o.err, fs.ErrNotExist) {
			unreadable = append(unreadable, o.err)
		}
	}
	c, err = a.List(ctx)
	return c, unreadable, err
}

func (a *Archive) verifySegment(ctx context.Context, name Name) error {
	if err := a.scanSegment(ctx, name, func(*Header, Event) {}); err != nil || name.Index == 0 {
		return err
	}
	previous, err := a.loadEntry(ctx, Name{name.Chain, name.Index - 1})
	if isUnreadable(err) {
		return nil // reported for that segment
	} else if err != nil {
		return err
	}
	e, err := a.loadEntry(ctx, name)
	if err == nil {
		err = e.checkFollows(previous)
		a.cache.recordFailure(name, err)
	}
	return err
}
