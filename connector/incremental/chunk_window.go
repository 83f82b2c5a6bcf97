package incremental

import (
	"slices"

	"cdcd/event"
	"cdcd/snapshot"
)

// txnKeys holds the keys of the rows that one binlog transaction changed.
type txnKeys struct {
	group string // the transaction's ID
	// branch is true for an XA COMMIT. The server writes it to the binlog before queries can
	// see its changes.
	branch  bool
	end     event.Position // the binlog position after the transaction
	touched *snapshot.ChangedKeys
}

// beginTracking starts to record the keys that a transaction changes.
func (e *Stream) beginTracking(b event.Begin) {
	e.txnBegin, e.window = b, nil
	if len(e.chunks) > 0 {
		e.window = &snapshot.Window{Outputs: e.cfg.Outputs.All, PublishesMoves: true}
	}
}

// trackRows records the keys of changed rows if a snapshot chunk of their table is in progress.
func (e *Stream) trackRows(r *event.Rows) error {
	sameTable := func(c *pendingChunk) bool { return c.table.ID == r.Table.ID }
	if e.window == nil || !slices.ContainsFunc(e.chunks, sameTable) {
		return nil
	}
	return e.window.Add(r.Again())
}

// commitTracking is called when a source transaction commits. It passes the keys of the changed
// rows to each snapshot chunk in progress, so that the chunk can drop those rows.
func (e *Stream) commitTracking(end event.Position) error {
	if e.window == nil {
		return nil
	}
	if err := e.window.Add(event.Commit{}); err != nil {
		return err
	}
	for _, c := range e.chunks {
		t := e.window.Touched(c.table.ID)
		if t == nil {
			continue
		}
		n := txnKeys{e.txnBegin.Group(), e.txnBegin.Branch, end, t}
		if seen, err := c.sawTransaction(n); err != nil {
			return err
		} else if !seen {
			c.txns, c.keyCount = append(c.txns, n), c.keyCount+1+t.Size()
		}
	}
	e.window = nil
	return nil
}

// sawTransaction reports whether the chunk's query saw the changes of transaction n. It returns
// false if the answer is unknown, for example while the query is still running.
func (c *pendingChunk) sawTransaction(n txnKeys) (bool, error) {
	if c.result == nil || c.result.visible == nil || n.branch {
		return false, nil
	}
	return c.result.visible(n)
}

// dropStreamedRows returns the chunk's rows that cannot be stale. A row may be stale if the binlog
// stream has emitted a change to it since the chunk started. The row is kept if the chunk query
// is known to have seen that change.
func (e *Stream) dropStreamedRows(c *pendingChunk) ([]*event.Rows, error) {
	var all *snapshot.ChangedKeys
	for _, n := range c.txns {
		if seen, err := c.sawTransaction(n); err != nil {
			return nil, err
		} else if !seen {
			all = all.Merge(n.touched)
		}
	}
	return c.result.chunk.UnchangedRows(all, e.sourceMeta())
}
