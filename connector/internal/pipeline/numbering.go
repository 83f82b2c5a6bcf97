package pipeline

import (
	"slices"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// numbering tracks how much has been delivered to the sink. It holds the connector state after
// the last complete source transaction, and counts the rows delivered since then. After a
// restart in the middle of a transaction, counting resumes from the stored state.
type numbering struct {
	base      event.State
	split     event.Split // progress within the current source transaction
	checksums bool        // split.Checksum is maintained
}

// newNumbering returns row counters that continue from the connector state s.
func newNumbering(s event.State, checksums bool) numbering {
	n := numbering{base: s, checksums: checksums}
	if s.Split != nil {
		n.split = *s.Split
		n.split.ContractRows = slices.Clone(s.Split.ContractRows)
	}
	return n
}

// numberChunk counts a chunk's rows and adds the data that depends on record order, if enabled:
// event ID headers, revision headers and Debezium's transaction field.
func (n *numbering) numberChunk(c *chunk, ids bool, m *txnMetadata, r *revisions) error {
	out, from := &c.batch, 0
	if m != nil {
		m.spare.Reset()
		out = &m.spare
	}
	for i := range c.tasks {
		t := &c.tasks[i]
		n.resetIfNewTransaction(t)
		start, end := from, t.end
		if m != nil {
			start = len(out.Records)
			if err := m.appendTask(t, &c.batch, from, n.split); err != nil {
				return err
			}
			end = len(out.Records)
		}
		var id format.Identity
		if t.inTransaction() {
			id = n.nextIdentity(ids)
		}
		changesEnd := end - t.contractRecords
		if t.contractRecords > 0 {
			identify(out, changesEnd, end, n.contractIdentity(t, id, r))
		}
		if t.rows != nil {
			n.countRows(t)
			first := r.next(t.rows, changesEnd-start)
			if r.Stream != "" {
				id.Stream, id.Revision, id.Copied = r.Stream, first, t.rows.Op == event.Read
			}
		}
		identify(out, start, changesEnd, id)
		from, t.end = t.end, end
	}
	if m != nil {
		c.batch, m.spare = m.spare, c.batch
		c.dropIfLarge(&m.spare)
	}
	return nil
}

func identify(b *format.Batch, from, to int, id format.Identity) {
	if id != (format.Identity{}) {
		b.Identify(from, to, id)
	}
}

// contractIdentity adapts id to the contract records of t. Their row number also counts the
// tables that have no change topic.
func (n *numbering) contractIdentity(t *task, id format.Identity, r *revisions) format.Identity {
	if id.GTID != "" {
		id.Seq = n.split.TotalRows()
	}
	if r.Counted {
		first := r.contracts.next(t.rows, int64(t.contractRecords))
		if r.Stream != "" {
			id.Stream, id.Revision = r.Stream, first
		}
	}
	return id
}

// countRows ignores snapshot rows, which can also occur inside a source transaction.
func (n *numbering) countRows(t *task) {
	if !t.inTransaction() {
		return
	}
	if t.contractOnly {
		n.countContractRows(t)
		return
	}
	// A resumed transaction keeps its checksum, or its lack of one.
	if n.split.Checksum != 0 || (n.checksums && n.split.Rows == 0) {
		n.split.Checksum += tableChecksum(t.rows.Table.ID, int64(t.count))
	}
	n.split.Events++
	n.split.Rows += int64(t.count)
}

func (n *numbering) countContractRows(t *task) {
	i := indexOfCount(n.split.ContractRows, t.rows.Table.ID, t.rows.Output)
	if i < 0 {
		i, n.split.ContractRows = len(n.split.ContractRows), append(n.split.ContractRows, event.TableCount{Table: t.rows.Table.ID, Contract: t.rows.Output})
	}
	n.split.ContractRows[i].Events += int64(t.count)
}

// resetIfNewTransaction resets the row counters if t starts a new source transaction.
func (n *numbering) resetIfNewTransaction(t *task) {
	switch {
	case t.rows != nil && t.first && t.inTransaction():
		n.split = event.Split{Group: txnIDOf(t.rows), ContractRows: n.split.ContractRows[:0]}
	case t.metadata != nil && t.inTransaction() && t.metadata.txnID() != n.split.Group:
		n.split = event.Split{Group: t.metadata.txnID(), ContractRows: n.split.ContractRows[:0]}
	}
}

// inTransaction reports whether a task belongs to a source transaction.
func (t *task) inTransaction() bool {
	if t.rows != nil {
		return t.rows.Op != event.Read
	}
	return t.metadata.txnID() != ""
}

// nextIdentity returns the header values for the next records. The ids argument enables the
// GTID and the row number. The part number is set if the source transaction spans several Kafka
// transactions.
func (n *numbering) nextIdentity(ids bool) format.Identity {
	id := format.Identity{}
	if n.split.Part > 0 {
		id.Split = n.split.Part + 1
	}
	if ids {
		id.GTID, id.Seq = n.split.Group, n.split.Rows
	}
	return id
}

// offerSplit lets the sink commit after the chunk, in the middle of a source transaction. The
// chunk must end with a row event, because the resume point is stored as a count of rows.
// Snapshot rows are excluded, because they belong to no source transaction.
func (n *numbering) offerSplit(out target.Sink, c *chunk, m *txnMetadata) {
	s, ok := out.(target.Transactional)
	last := &c.tasks[len(c.tasks)-1]
	if !ok || last.rows == nil || last.rows.Op == event.Read || last.unanchored {
		return
	}
	next := n.split
	next.Part++
	next.Counts, next.ContractRows = m.tableCounts(), slices.Clone(next.ContractRows)
	state := n.base
	state.Split = &next
	if txn := last.rows.Meta.Txn; txn != nil && txn.Foreign != "" { // see isForeignSplit
		state.Position.Server, state.Position.File, state.Position.Offset = txn.Foreign, "", 0
	}
	if s.Offer(state) {
		n.split.Part = next.Part
	}
}

// txnIDOf returns the ID of a row event's transaction, or "".
func txnIDOf(r *event.Rows) string {
	if r.Meta.Txn == nil {
		return ""
	}
	return r.Meta.Txn.ID()
}
