package connector

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/load"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide/ledger"
	"cdcd/schema"
	"cdcd/snapshot"
)

// scanToView reads the binlog from u.from up to the read view's position. It applies DDL and
// collects the row keys that changed while the view was being opened.
func (o *viewOpener) scanToView(ctx context.Context, v *view, u *viewRequest) (*viewWatch, error) {
	cover, err := binlog.NewCover(currentPosition(v.low))
	if err != nil {
		return nil, err
	}
	w := &viewWatch{
		Tracker: u.from.tracker, cover: cover, high: v.high.Position, loaded: u.loaded, blocking: u.blocking,
		unfinished: map[schema.ID]bool{}, streamed: map[schema.ID]bool{}, window: snapshot.Window{Outputs: u.outputs},
		partial: map[schema.ID]*schema.Table{}, renamed: map[schema.ID]bool{}, emptied: map[schema.ID]bool{}, replaced: map[schema.ID]bool{},
		deferred: map[schema.ID]bool{}, keys: o.keys, streams: o.cfg.Snapshot.Streams(), filter: o.cfg.Filter, ledger: u.from.ledger,
	}
	if w.streams && !slices.Contains(o.cfg.Format.Skip, event.Truncate) {
		w.truncated = map[schema.ID]bool{}
	}
	for _, p := range u.progress.Tables {
		w.unfinished[p.ID] = !p.IsComplete()
		if len(p.Parts) > 1 && !p.IsComplete() {
			w.partial[p.ID] = nil
		}
	}
	if views := u.progress.Views; len(views) > 0 && !u.loaded {
		if w.previous, err = binlog.NewCover(*cmp.Or(u.previous, &views[len(views)-1].Low)); err != nil {
			return nil, err
		}
	}
	start := *u.from
	end := v.end
	// Scanning on to v.end only serves to find XA commits. A blocking snapshot does not need
	// that, because its paused binlog stream already tracks the prepared XA transactions.
	if u.blocking {
		end = v.high.Position
	}
	if u.loaded && !u.blocking && !start.mayHaveAdvanced(end) {
		return w, nil
	}
	err = o.reader.scanBinlog(ctx, &start, end, w, func(id schema.ID) bool { return w.unfinished[id] }, w.handleItem)
	return w, err
}

// viewWatch handles the binlog scan up to a snapshot's read view. It applies DDL and collects
// the keys of rows that changed while the view was being opened.
type viewWatch struct {
	*schema.Tracker
	cover      binlog.ExecutedSet // transactions known to be in the read view
	loaded     bool
	blocking   bool
	unfinished map[schema.ID]bool // tables that the snapshot has yet to read
	streamed   map[schema.ID]bool // tables that need no snapshot; see markStreamed
	renamed    map[schema.ID]bool // the old names of renamed tables
	truncated  map[schema.ID]bool // nil unless the stream publishes truncates
	deferred   map[schema.ID]bool // see snapshotPlan
	emptied    map[schema.ID]bool // tables created or truncated after the previous view
	replaced   map[schema.ID]bool // the new names of tables renamed after the previous view
	window     snapshot.Window
	high       event.Position     // the read view contains no later transaction
	previous   binlog.ExecutedSet // transactions in the view of the stored progress
	// partial holds the tables with stored key ranges. Once DDL follows the previous view, each has its
	// definition in that view.
	partial map[schema.ID]*schema.Table
	// certain is true if the current transaction is definitely inside or definitely outside the
	// read view. Otherwise the keys of its rows are recorded.
	certain bool
	// between is true if the current transaction may lie between the previous view and this one.
	between bool
	streams bool // the connector streams after the snapshot
	keys    *publish.KeyWatch
	end     event.Position // the position after the last scanned transaction
	err     error

	ledger   *ledger.Ledger
	filter   *config.Filter
	otherDDL []schema.DDL // the statements on uncaptured tables that Follow has not applied
}

var _ scanTables = (*viewWatch)(nil)

// Unknown handles an XA COMMIT whose XA PREPARE precedes the stream's start position. The rows
// of that transaction are never streamed, so only the snapshot can publish them. Unknown
// therefore rejects the read view unless the view is known to contain the transaction.
func (w *viewWatch) Unknown(group string) {
	switch has, err := w.cover.Has(group); {
	case err != nil:
		w.err = err
	case !has:
		w.err = fmt.Errorf("%w: a previously prepared XA transaction committed while the snapshot was starting", snapshot.ErrWindow)
	}
}

// Follow applies a DDL statement that precedes the snapshot's read view. It rejects a statement
// on a captured table in two cases:
//   - The table definitions were just loaded from the server. The error is load.ErrConcurrentDDL.
//   - The statement may have run after the view was opened. The error is [snapshot.ErrWindow],
//     which causes a retry with a new view.
func (w *viewWatch) Follow(d schema.DDL) ([]schema.Change, error) {
	inView, err := w.cover.Has(d.Group)
	switch {
	case err != nil:
		return nil, err
	case (w.loaded || !inView) && !w.changesCaptured(d):
		w.otherDDL = append(w.otherDDL, d)
		return nil, nil
	case w.loaded:
		return nil, load.ErrConcurrentDDL
	case !inView:
		return nil, fmt.Errorf("%w: DDL ran while the snapshot was starting", snapshot.ErrWindow)
	}
	inPrevious, err := w.previous.Has(d.Group)
	if err != nil {
		return nil, err
	}
	for id, before := range w.partial {
		if !inPrevious && before == nil {
			w.partial[id] = w.Table(id)
		}
	}
	changes, err := w.ledger.Follow(d, w.Tracker.Follow)
	for _, ch := range changes {
		w.markStreamed(ch)
		if !inPrevious && (ch.Kind == schema.Created || ch.Kind == schema.Truncated) {
			w.emptied[ch.ID] = true
		}
	}
	if !inPrevious {
		for _, rename := range w.Renames(d) {
			w.replaced[rename.To] = true
		}
	}
	return changes, err
}

// changesCaptured reports whether a statement may change a captured table or one of the snapshot.
func (w *viewWatch) changesCaptured(d schema.DDL) bool {
	captured := func(id schema.ID) bool { return w.unfinished[id] || w.filter.Table(id) }
	ids, complete := w.Subjects(d)
	return !complete || slices.ContainsFunc(ids, func(id schema.ID) bool {
		if id.IsDatabase() {
			return w.Holds(id.Database, captured)
		}
		return captured(id)
	})
}

// Adopt implements [binlog.Tables]. If a dropped name gets a definition, a table was renamed to it
// from a database that is not tracked, so the binlog lacks its rows.
func (w *viewWatch) Adopt(txn schema.Transaction, id schema.ID) []schema.Change {
	changes := w.Tracker.Adopt(txn, id)
	for _, ch := range changes {
		w.renamed[ch.ID] = w.renamed[ch.ID] || ch.Kind == schema.Created
		w.err = cmp.Or(w.err, w.ledger.Accept(ch.Stored(), ledger.Adopted))
	}
	return changes
}

// reclaimStreamed makes the snapshot read the existing tables that markStreamed has left to the
// stream. It returns those that must start over.
func (w *viewWatch) reclaimStreamed() map[schema.ID]bool {
	restarted := map[schema.ID]bool{}
	for id := range w.streamed {
		if !w.unfinished[id] || w.Table(id) == nil {
			continue
		}
		delete(w.streamed, id)
		if w.emptied[id] {
			restarted[id] = true
		}
	}
	return restarted
}

// reorderedTables returns the tables whose stored key ranges are invalid, because DDL has changed
// the order of their keys.
func (w *viewWatch) reorderedTables() map[schema.ID]bool {
	reordered := map[schema.ID]bool{}
	for id, before := range w.partial {
		if now := w.Table(id); before != nil && now != nil && !w.streamed[id] && !snapshot.SameOrder(before, now) {
			reordered[id] = true
		}
	}
	return reordered
}

// markStreamed updates the set of tables that the initial snapshot leaves to the stream. The binlog
// contains all rows of a created or truncated table. If a name is no longer in use, the stream restarts
// its snapshot when a table is renamed to it.
func (w *viewWatch) markStreamed(ch schema.Change) {
	switch ch.Kind {
	case schema.Truncated, schema.Dropped, schema.Created:
		w.streamed[ch.ID] = true
		if ch.Kind == schema.Truncated && w.truncated != nil {
			w.truncated[ch.ID] = true
		}
	case schema.Renamed:
		w.streamed[ch.Previous], w.renamed[ch.Previous] = true, true
		if w.deferred[ch.ID] = w.truncated[ch.ID]; !w.deferred[ch.ID] {
			delete(w.streamed, ch.ID)
		}
	case schema.Altered, schema.DatabaseChanged, schema.SequenceChanged, schema.Lost:
	}
}

// isAfterView reports whether a transaction is known to have committed after the snapshot's
// read view was opened.
func (w *viewWatch) isAfterView(b event.Begin) bool {
	return !w.blocking && b.Decided == "" && b.Txn.Foreign == "" && binlog.Reached(b.Txn.File, b.Txn.Pos, w.high)
}

// isBetweenViews reports whether the current transaction may have changed a table after the snapshot
// read some of its rows, and before this view.
func (w *viewWatch) isBetweenViews(id schema.ID) bool {
	_, partlyRead := w.partial[id]
	return partlyRead && w.between
}

// WatchesExcluded reports whether InspectExcluded needs the current transaction's changes of t.
func (w *viewWatch) WatchesExcluded(t *schema.Table) bool {
	return (!w.certain || w.isBetweenViews(t.ID)) && w.keys.Watches(t)
}

// InspectExcluded receives the changes of excluded GTID sources.
func (w *viewWatch) InspectExcluded(r *event.Rows) { w.keys.CheckExcluded(r) }

// handleItem records the keys of the rows that a transaction changed, if the read view may or
// may not contain the transaction. For a blocking snapshot, this also applies to XA commits
// logged before the view: they reach the binlog before reads can see them.
func (w *viewWatch) handleItem(item event.Item) (enough bool, err error) {
	if w.err != nil {
		return true, w.err
	}
	switch i := item.(type) {
	case event.Begin:
		if w.certain, err = w.cover.Has(i.Group()); err != nil {
			return true, err
		}
		mayBeInvisible := w.blocking && i.Branch
		w.certain = (w.certain && !mayBeInvisible) || w.isAfterView(i)
		if len(w.partial) > 0 && !w.loaded {
			earlier, err := w.previous.Has(i.Group())
			if err != nil {
				return true, err
			}
			w.between = !earlier && !w.isAfterView(i)
		}
	case event.Commit:
		w.end = i.Position
	case *event.Rows:
		if !w.streams && w.isBetweenViews(i.Table.ID) {
			w.keys.CheckUnstreamed(i)
		}
		if w.certain {
			return false, nil
		}
	}
	return false, w.window.Add(item)
}
