package jobs

import (
	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
)

// ViewChanges tracks the effect of streamed DDL on a pending blocking snapshot. A table
// that was created or truncated no longer needs a snapshot. A table must be read again from its
// first row if its key order changed, or is unknown because the name has no definition.
type ViewChanges struct {
	signals      *event.Signals
	restarted    bool                        // a backfill starts over
	partial      map[schema.ID]*schema.Table // the partly snapshotted tables
	dropsInserts bool

	streamed, reordered map[schema.ID]bool
	LastTxn             *event.Txn // the last streamed transaction, or nil
}

// WatchView returns the ViewChanges of the next blocking snapshot. dropsInserts is true if the stream
// may omit a row that the snapshot would publish, so that no table can be left to it.
func WatchView(signals *event.Signals, tracker *schema.Tracker, dropsInserts bool) *ViewChanges {
	f := &ViewChanges{signals: signals, dropsInserts: dropsInserts, partial: map[schema.ID]*schema.Table{}, streamed: map[schema.ID]bool{}, reordered: map[schema.ID]bool{}}
	progress := f.signals.NextBlocking().Progress
	if progress == nil {
		return f
	}
	for _, p := range progress.Tables {
		if t := tracker.Table(p.ID); t != nil && len(p.Parts) > 0 && !p.IsComplete() {
			f.partial[p.ID] = t
		}
	}
	return f
}

// RecordDDL takes each streamed statement.
func (f *ViewChanges) RecordDDL(d event.DDL) {
	for _, ch := range d.Changes {
		switch ch.Kind {
		case schema.Created, schema.Truncated:
			// Without a statement, the stream has only recovered the definition of an existing table.
			if f.dropsInserts || d.Text == "" {
				f.reordered[ch.ID] = f.reordered[ch.ID] || f.signals.NextBlocking().Progress.PartlyRead(ch.ID)
				delete(f.partial, ch.ID)
			} else {
				f.streamed[ch.ID] = true
			}
		case schema.Renamed:
			delete(f.streamed, ch.ID)
			f.reordered[ch.Previous] = f.reordered[ch.Previous] || f.partial[ch.Previous] != nil
		case schema.Altered, schema.Dropped, schema.DatabaseChanged, schema.SequenceChanged, schema.Lost:
		}
		if before := f.partial[ch.ID]; before != nil {
			f.reordered[ch.ID] = ch.Table == nil || !snapshot.SameOrder(before, ch.Table)
		}
	}
}

// UpdateSignals returns the Signals value for a streamed event.Commit. It adjusts the blocking
// snapshot's progress for the DDL streamed so far. The argument is the Commit's original
// Signals value, which may be nil.
func (f *ViewChanges) UpdateSignals(set *event.Signals) *event.Signals {
	if set != nil {
		f.signals = set
	}
	request := *f.signals.NextBlocking()
	if f.LastTxn != nil {
		request.GTID, request.Thread = f.LastTxn.GTID, f.LastTxn.Thread
	}
	// A backfill starts over instead of ending, because a later swap or import can fill the table
	// without row events.
	if b, ok := request.Backfills(); ok && f.streamed[b.Table] {
		f.restarted = true
	}
	if f.restarted {
		request.Progress = nil
	} else if request.Progress != nil {
		request.Progress = request.Progress.Restarted(f.reordered).Streamed(f.streamed)
	}
	next := f.signals
	Queue{}.In(&next).UpdateView(request, request.Progress)
	return next
}
