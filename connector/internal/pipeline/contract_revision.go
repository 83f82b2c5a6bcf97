package pipeline

import (
	"context"

	"cdcd/event"
)

// contractClock assigns the revisions of contract records. Unlike in a change topic, each snapshot
// row has its own revision, because the rows of a stream share keys, and a consumer would discard
// all but the first.
//
// The binlog does not determine these revisions. Without Kafka transactions they are therefore
// reserved in the stored state before they are used; see [revisions].
type contractClock struct {
	last     int64
	reserved int64 // the number of unused revisions that end at last
}

// minReservation is the number of snapshot rows that share the cost of storing the state.
const minReservation = 1 << 14

// next returns the first of the consecutive revisions for the records of a row event.
func (c *contractClock) next(rows *event.Rows, records int64) (first int64) {
	if rows.Op == event.Read && records <= c.reserved {
		first = c.last - c.reserved + 1
		c.reserved -= records
		return first
	}
	first = max(c.last+1, rows.Meta.Micros)
	c.last, c.reserved = first+records-1, 0
	return first
}

func (p *pipeline) reservesRevisions() bool {
	return p.Contracts != nil && !p.Atomic && p.Revisions.Stream != ""
}

// separateSnapshotRows makes snapshot rows that follow changes begin a chunk. Their reservation is
// then stored with the position after those changes, which are not replayed with other revisions.
func (p *pipeline) separateSnapshotRows(ctx context.Context, r *event.Rows) error {
	follows := p.afterChange
	if p.afterChange = r.Op != event.Read; p.afterChange || !follows {
		return nil
	}
	return p.flushAndWait(ctx, 0)
}

// reserveRevisions ensures that revisions are reserved for the snapshot rows of c.
func (p *pipeline) reserveRevisions(ctx context.Context, c *chunk) error {
	clock := &p.revisions.contracts
	needed, floor := int64(0), clock.last
	for i := range c.tasks {
		if t := &c.tasks[i]; t.rows != nil && t.rows.Op == event.Read {
			needed, floor = needed+int64(t.contractRecords), max(floor, t.rows.Meta.Micros)
		}
	}
	if needed <= clock.reserved {
		return nil
	}
	clock.reserved = max(needed, minReservation)
	clock.last = floor + clock.reserved
	state := p.committed
	state.ContractRevision = clock.last
	return p.Contracts.StoreState(ctx, state)
}
