package archiver

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/problem"
	"cdcd/retry"
)

var (
	errFull     = problem.New("archive.full", "the binlog archive has reached cdcd.archive.retention.bytes, and no segment can be deleted; raise the limit, or let the connector catch up")
	errDiskFull = problem.New("archive.disk-full", "the binlog archive must leave 10% of its disk free; free space, or lower cdcd.archive.retention.ms")
)

const errSkipping restartError = "a transaction does not fit into the archive, and the connector has already published it"

const maxListingInterval = 10 * time.Minute

// listingDue reports whether it is time to apply retention and to look for missing segments.
func (a *Archiver) listingDue() (due bool) {
	interval := maxListingInterval
	if age := a.cfg.Archive.MaxAge; age > 0 && a.backlog.Load() == nil {
		interval = min(max(age/10, time.Second), interval)
	}
	a.tracker.update(func(t *tracker) { due = time.Since(t.listed) >= interval })
	return due
}

// list lists the archive, deletes expired segments, and updates the status. It also deletes
// unneeded segments until reserve more bytes fit.
func (a *Archiver) list(ctx context.Context, reserve int64) (view, error) {
	a.listing.Lock()
	defer a.listing.Unlock()
	a.backlog.Store(nil)
	var id archive.ChainID
	var end event.Position
	a.tracker.update(func(t *tracker) { id, end = t.chain, t.end }) // the listing may miss later uploads
	catalog, err := a.readCatalog(ctx)
	if err != nil {
		return view{}, err
	}
	needed, err := a.confirmNeeded(ctx)
	if err != nil {
		return view{}, err
	}
	v := view{nextNumber: catalog.NextNumber()}
	if len(needed) > 0 {
		if catalog, err = a.expire(ctx, catalog, needed, reserve); err != nil {
			return v, err
		}
		v.needed = needed[0]
		if v.frontier, err = findFrontier(ctx, catalog, v.needed); err != nil {
			return v, err
		}
	}
	ranges := catalog.Ranges()
	v.intact = findIntact(ranges, id, end)
	if head, ok := catalog.Head(); ok {
		v.head, v.latest = &head, &ranges[len(ranges)-1].Last
	}
	for i := range ranges {
		if h := &ranges[i].Last; h.SameFilter(a.cfg.Origin) {
			v.sameFilter = h
		}
	}
	a.tracker.setListing(catalog, v)
	a.reportListing(v.latest)
	return v, nil
}

// confirmNeeded verifies through raft that this node may delete segments, and returns the positions
// that must stay readable.
func (a *Archiver) confirmNeeded(ctx context.Context) ([]event.Position, error) {
	state, err := a.confirm(ctx)
	if err != nil {
		return nil, err
	}
	if a.connector.Stored().Revision != a.cfg.Revision { // the limits may have been raised
		return nil, errReconfigured
	}
	return neededPositions(state)
}

// expire deletes expired segments, and returns the catalog of the others.
func (a *Archiver) expire(ctx context.Context, catalog *archive.Catalog, needed []event.Position, reserve int64) (*archive.Catalog, error) {
	expiry, err := a.archive.Expire(ctx, catalog, needed, reserve, time.Now())
	a.reportExpiry(ctx, err)
	switch {
	case err != nil: // the failed request may have deleted its segment
		return a.readCatalog(ctx)
	case expiry.Deleted == 0:
		return catalog, nil
	case expiry.More:
		a.backlog.Store(&backlog{expiry, needed, a.cfg})
	}
	a.tracker.update(func(t *tracker) { // a deleted segment must not count as one that the listing missed
		t.unlisted = slices.DeleteFunc(t.unlisted, func(s storedSegment) bool { return catalog.Has(s.name) })
	})
	return a.archive.ListRemaining(ctx, expiry)
}

// backlog holds the expired segments that a listing has left, and the inputs that selected them.
type backlog struct {
	expiry archive.Expiry
	needed []event.Position
	cfg    *Config
}

// deleteBacklog deletes the next part of the backlog, if there is one. It requests a listing after the
// last part, or instead of deleting if the segments may be needed again.
func (a *Archiver) deleteBacklog(ctx context.Context) error {
	if a.backlog.Load() == nil || !a.listing.TryLock() { // a running listing replaces the backlog
		return nil
	}
	defer a.listing.Unlock()
	b := a.backlog.Swap(nil)
	needed, err := a.confirmNeeded(ctx)
	if err == nil && b != nil && a.cfg.continues(b.cfg) && slices.EqualFunc(needed, b.needed, reached) {
		expiry, err := a.archive.ExpireMore(ctx, b.expiry)
		a.reportExpiry(ctx, err)
		a.tracker.update(func(t *tracker) {
			t.status.Bytes -= expiry.Freed - b.expiry.Freed
			t.status.Segments -= expiry.Deleted - b.expiry.Deleted
		})
		if expiry.More {
			a.backlog.Store(&backlog{expiry, needed, b.cfg})
			return nil
		}
	}
	a.tracker.requestListing()
	return err
}

func (a *Archiver) readCatalog(ctx context.Context) (*archive.Catalog, error) {
	a.tracker.update(func(t *tracker) { t.unlisted = nil })
	return a.archive.List(ctx)
}

// reportExpiry shows the result of a deletion. A failure does not stop the archiver.
func (a *Archiver) reportExpiry(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	a.tracker.update(func(t *tracker) { t.expiryErr = err })
	a.tracker.expiry.Report(err)
	if err != nil && a.tracker.shouldLog("expire", "") {
		a.log.Warn("cannot delete expired segments of the binlog archive; check that the store allows deletions", zap.Error(err))
	}
}

// awaitRoom blocks until a segment fits. Ending the chain instead would upload the first segments
// of a large transaction repeatedly.
func (c *chain) awaitRoom(ctx context.Context, size int64) error {
	backoff := retry.Backoff{Min: pollInterval, Max: 10 * time.Second}
	var tried string // the needed position at the last deletion
	for waits := 1; ; waits++ {
		if needed := c.needed(); !c.fits(size) && (needed.String() != tried || waits%10 == 0) {
			tried = needed.String()
			if err := c.makeRoom(ctx, size); err != nil {
				return err
			}
		}
		err := errFull
		if c.fits(size) {
			if err = c.checkDisk(ctx, size); !errors.Is(err, errDiskFull) {
				return err
			}
		}
		c.tracker.fail(Full, err)
		select {
		case <-time.After(backoff.Delay(waits)):
		case <-c.stopping:
			return err
		}
	}
}

// fits reports whether a segment is within MaxBytes. The first segment after a skipped transaction
// may exceed it, because the stored part of that transaction can be deleted only afterwards.
func (c *chain) fits(size int64) (fits bool) {
	limit := c.cfg.Archive.MaxBytes
	c.tracker.update(func(t *tracker) {
		if c.skipped && !t.uploaded && size <= limit/2 {
			size = 0
		}
		fits = limit <= 0 || t.status.Bytes+size <= limit
	})
	return fits
}

// makeRoom deletes unneeded segments. It frees an extra tenth of the limit, so that the next
// segments need no listing.
func (c *chain) makeRoom(ctx context.Context, size int64) error {
	v, err := c.list(ctx, size+c.cfg.Archive.MaxBytes/10)
	if err != nil || c.fits(size) {
		return err
	}
	var end event.Position
	var deleted bool
	c.tracker.update(func(t *tracker) { end, deleted = t.end, t.expiryErr == nil })
	if deleted && c.connector.Stored().State.Snapshot == nil && reached(v.needed, end) && !reached(end, v.needed) {
		c.skipToNeeded = true
		return errSkipping
	}
	return nil
}
