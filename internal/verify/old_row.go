package verify

import "context"

// restoreOldRows sets the before image for the delete of each record whose row does not exist.
func (r *outputRun) restoreOldRows(ctx context.Context, o *observation) {
	if o.row != nil || r.status.Protocol < 5 { // release 0.4 rejects [repair.Key.Before]
		return
	}
	for _, last := range o.live {
		last.oldRow = r.table.comparer.OldRow(ctx, last.raw)
	}
}
