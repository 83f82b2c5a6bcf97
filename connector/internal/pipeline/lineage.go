package pipeline

import (
	"context"

	"cdcd/schema"
)

// Lineage tracks the names of hidden columns.
type Lineage interface {
	// Settle precedes the first use of changed tables, and returns the history entries to store with
	// them. drain waits until all earlier rows are encoded.
	Settle(changes []schema.Change, drain func() error) ([]*schema.Table, error)
	// IsDue reports whether Settle must precede the next commit.
	IsDue() bool
}

func (p *pipeline) settleLineage(ctx context.Context, changes []schema.Change) ([]*schema.Table, error) {
	if p.Lineage == nil {
		return nil, nil
	}
	return p.Lineage.Settle(changes, func() error {
		clear(p.plans) // EXCHANGE PARTITION can hide a column without changing its table
		return p.flushAndWait(ctx, 0)
	})
}

// storeLineage stores the effects of a statement that changed no tracked definition.
func (p *pipeline) storeLineage(ctx context.Context) error {
	if p.Lineage == nil || !p.Lineage.IsDue() {
		return nil
	}
	entries, err := p.settleLineage(ctx, nil)
	if err != nil || len(entries) == 0 {
		return err
	}
	return p.StoreTables(ctx, entries)
}
