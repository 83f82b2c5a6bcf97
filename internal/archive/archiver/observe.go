package archiver

import (
	"context"
	"time"

	"go.uber.org/zap"
)

// Observe replaces [Archiver.Run] while the binlog must not be archived. It only maintains
// [Archiver.Frontier], and neither connects to the server nor writes to the store.
func (a *Archiver) Observe(ctx context.Context) {
	defer a.closeArchive()
	for ctx.Err() == nil {
		revision, needed, delay := a.connector.Stored().Revision, a.needed().String(), maxListingInterval
		if err := a.catchPanic(ctx, a.readFrontier); err != nil && ctx.Err() == nil {
			delay = time.Minute
			if a.tracker.shouldLog("observe", "") {
				a.log.Warn("cannot list the binlog archive, so purge warnings may ignore it; check the archive's store", zap.Error(err))
			}
			a.tracker.update(func(t *tracker) { t.status.Err = err })
		}
		sleepUnless(ctx, delay, time.Second, func() bool {
			// The position of a running connector changes constantly.
			stored := a.connector.Stored()
			return stored.Revision != revision || (!stored.Owned && a.needed().String() != needed)
		})
	}
}

func (a *Archiver) readFrontier(ctx context.Context) error {
	if enabled, err := a.configure(ctx); !enabled || err != nil {
		return err
	}
	catalog, err := a.archive.List(ctx)
	if err != nil {
		return err
	}
	frontier, err := findFrontier(ctx, catalog, a.needed())
	if err == nil {
		head, _ := catalog.Head()
		a.tracker.setListing(catalog, view{frontier: frontier, head: &head})
		a.tracker.update(func(t *tracker) { t.status.Err = nil })
	}
	return err
}
