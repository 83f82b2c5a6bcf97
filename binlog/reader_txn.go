package binlog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog/internal/witness"
	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
	"cdcd/internal/position/gtid"
)

// onGTID handles the GTID event that starts a transaction or standalone statement. On MySQL,
// event.Begin is not emitted until the BEGIN query, because a DDL statement may follow instead.
// On MariaDB the GTID event also acts as BEGIN.
func (r *reader) onGTID(h *header, start uint64, body []byte) error {
	g := &r.lastGTID
	r.pendingGTID = nil
	if err := g.parse(h, body); err != nil {
		return err
	}
	if g.gtid != nil && (h.Type == typeMariaGTID) != (r.cfg.flavor == event.MariaDB) {
		return fmt.Errorf("the binlog was not written by a %s server: GTID %s; check connector.class", r.cfg.flavor, g.gtid)
	}
	if r.inTxn || r.xa.current != nil {
		return fmt.Errorf("a transaction begins before the end of the previous one, which began at %s:%d; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog", r.txn.File, r.txn.Pos)
	}
	err := r.chooseGroupAction(start, g.gtid)
	if err == nil && r.replay != nil {
		err = r.checkArchivedGroup(g.gtid)
	}
	if err != nil || r.action == actionSkip {
		return err
	}
	if r.action == actionYield {
		if err := r.guard.checkNew(g.gtid); err != nil {
			return err
		}
	}
	r.pendingGTID, r.noOpAlter = g.gtid, g.noOpAlter
	r.excludedSource = g.gtid != nil && r.cfg.sources != nil && !r.cfg.sources(g.gtid.Source())
	r.watched = nil
	r.txn = r.allocator.newTxn()
	r.txn.CommitMicros, r.txn.File, r.txn.Pos = g.commitMicros, r.file, start
	if r.replay != nil {
		r.txn.Foreign = r.replay.foreign
	}
	if g.gtid != nil {
		r.txn.GTID = r.allocator.gtids.Text(g.gtid)
	}
	r.witness.Discard()
	if r.action == actionYield && !r.excludedSource {
		r.witness.Begin(r.txn.GTID, cmp.Or(g.commitMicros, g.anonymousMicros), start)
		r.witness.Errant.Begin(g.gtid, r.txn.GTID, cmp.Or(g.commitMicros, r.micros))
	}
	switch {
	case g.preparesXA:
		r.xa.beginBranch(r.txn)
	// On MariaDB the GTID event also acts as BEGIN. XA COMMIT and XA ROLLBACK are exceptions:
	// yieldBranchRows emits their event.Begin, just before the buffered rows.
	case h.Type == typeMariaGTID && !g.standalone && !g.resolvesXA:
		return r.beginTxn(start)
	}
	return nil
}

// chooseGroupAction decides whether to emit, skip or reread the transaction at the given binlog
// offset, and stores the result in r.action.
func (r *reader) chooseGroupAction(start uint64, id gtid.ID) (err error) {
	r.action = actionYield
	if r.catchUp == nil {
		read, err := r.wasRead(id)
		if read {
			r.action = actionSkip
		}
		return err
	}
	r.action, err = r.catchUp.chooseAction(r.file, start, id)
	if r.catchUp.done() {
		r.catchUp = nil
	}
	return err
}

func (r *reader) beginTxn(start uint64) error {
	if r.action == actionReread {
		return errNotPrepared
	}
	r.inTxn, r.undone, r.undoable = true, len(r.cfg.undone) > 0 && r.cfg.undone[r.txn.ID()], false
	b := &r.smallTxn.Begin
	b.Txn, b.Pos, b.Micros, b.Repeated = r.txn, start, r.txnMicros(), r.witness.Errant.IsRepeated()
	if r.replay != nil && r.cfg.survey == nil {
		r.witness.Errant.MarkPartial()
	}
	r.yieldOrBuffer(b)
	return nil
}

// onBegin handles BEGIN and XA START. It creates r.txn if no GTID event has done so, as on
// MySQL 5.5, and on 5.6 with GTIDs off.
func (r *reader) onBegin(start uint64, thread uint32, branch bool) error {
	if r.inTxn || r.xa.current != nil {
		return nil
	}
	if r.txn == nil {
		r.txn = &event.Txn{File: r.file, Pos: start}
	}
	if branch { // as in Debezium, XA branches get no thread id
		r.xa.beginBranch(r.txn)
		return nil
	}
	if r.cfg.flavor == event.MySQL {
		r.txn.Thread, r.txn.HasThread = thread, true
	}
	return r.beginTxn(start)
}

// txnMicros returns the transaction's commit time, or the current event's time if the server
// logs no commit time.
func (r *reader) txnMicros() int64 {
	if r.txn != nil && r.txn.CommitMicros != 0 {
		return r.txn.CommitMicros
	}
	return r.micros
}

// commitGroup ends the current transaction or standalone statement, and emits an event.Commit
// with the position after it.
func (r *reader) commitGroup() error {
	if err := r.checkGroupOpen(); err != nil {
		return err
	}
	if r.xa.current != nil {
		return errors.New("unexpected COMMIT in an XA branch of the binlog, which no application can cause; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog")
	}
	if r.undone {
		return ErrUndone
	}
	r.yieldAll(r.savepoints.drain())
	c := &r.smallTxn.Commit
	c.Micros = r.txnMicros()
	if r.witness.Errant.IsOpen() {
		r.witness.Errant.Commit()
	}
	txn := r.txn
	r.endGroup()
	r.fillPosition(&c.Position)
	r.traceEnd(txn, &c.Position)
	r.yield(c)
	return nil
}

var errNoBegin = errors.New("COMMIT or ROLLBACK without an open transaction in the binlog; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog")

// checkGroupOpen returns an error if a COMMIT or ROLLBACK is unexpected: no transaction is
// open, or the open one should end in XA PREPARE.
func (r *reader) checkGroupOpen() error {
	switch {
	case r.txn == nil:
		return errNoBegin
	case r.action == actionReread:
		return errNotPrepared
	}
	return nil
}

// endGroup adds the current transaction's GTID to the executed set and clears the
// per-transaction state.
func (r *reader) endGroup() {
	r.recordGTID()
	if r.replay != nil {
		r.witness.AddHidden()
	}
	r.witness.Commit()
	r.resetGroup()
	r.minPosition = nil
}

// endGroupWithPosition ends the current transaction and returns the position after it.
func (r *reader) endGroupWithPosition() (p event.Position) {
	txn := r.txn
	r.endGroup()
	r.fillPosition(&p)
	r.traceEnd(txn, &p)
	return p
}

// resetGroup clears the per-transaction state without adding the transaction's GTID to the
// executed set.
func (r *reader) resetGroup() {
	r.txn, r.pendingGTID, r.savepoints, r.action = nil, nil, savepoints{}, actionYield
	r.origin, r.session = origin{}, sqlcommenter.Session{}
	r.witness.Discard()
	r.inTxn, r.undone, r.undoable, r.noOpAlter = false, false, false, false
	r.trimBindings()
}

// recordGTID adds the current transaction's GTID to the executed set. It does nothing if the
// reader has no set, because gtid_mode was not ON at the start. A set created now would lack
// all earlier transactions, and the server would resend them on resume.
func (r *reader) recordGTID() {
	if r.pendingGTID != nil && r.gtids != nil {
		r.gtids = r.gtids.Add(r.pendingGTID)
	}
}

// onRowsQuery records the statement that produced the next rows.
func (r *reader) onRowsQuery(h *header, body []byte) {
	if !r.cfg.queries && !r.cfg.tagger.isEnabled() {
		return
	}
	if h.Type == typeRowsQuery && len(body) > 0 {
		body = body[1:] // skip the length byte, which overflows for long statements
	}
	text := string(body)
	r.origin = origin{tags: r.cfg.tagger.extractTags(text, r.session)}
	if r.cfg.queries {
		r.origin.query = text
	}
}

// onQuery handles a QUERY event: transaction control, XA, statement-format DML or DDL.
func (r *reader) onQuery(h *header, start uint64, body []byte) error {
	if r.txn == nil && r.format.omitsAnonymousGTIDs() {
		r.witness.Begin("", 0, start)
	}
	// Skip the full parse of BEGIN, unless its sql_mode and character set are needed to extract
	// sqlcommenter tags.
	if thread, ok := parseBegin(h.Type, body); ok && !r.cfg.tagger.isEnabled() {
		return r.onBegin(start, thread, false)
	}
	q, err := parseQuery(h.Type, body)
	if err != nil {
		return err
	}
	r.session = q.vars.sessionSettings()
	verb, rest := q.firstKeyword()
	switch verb {
	case "BEGIN":
		return r.onBegin(start, q.thread, false)
	case "COMMIT":
		return r.commitGroup()
	case "ROLLBACK":
		return r.onRollbackQuery(rest)
	case "SAVEPOINT":
		r.onSavepoint(rest)
		return nil
	case "XA":
		if statementRole(q.text).resolvesXA(r.xa.current != nil) {
			r.witness.AddEvent(witness.Empty, h.Timestamp, nil)
		}
		r.witness.Errant.Reject()
		return r.onXA(start, q, rest)
	default:
		r.witness.AddEvent(witness.Uncaptured, h.Timestamp, nil)
		r.classifyStatement(q)
		if r.witness.Errant.IsRepeated() {
			return r.endStatement() // its schema change record is already published
		}
		return r.onDMLOrDDL(h, start, q)
	}
}

// classifyStatement examines a statement that may be errant.
func (r *reader) classifyStatement(q queryEvent) {
	if !r.witness.Errant.IsOpen() {
		return
	}
	if d, err := r.buildDDL(q); err != nil {
		r.witness.Errant.Reject()
	} else {
		r.witness.Errant.AddStatement(d)
	}
}

func (r *reader) onRollbackQuery(stmt string) error {
	words := strings.Fields(strings.ToUpper(stmt))
	if len(words) > 2 && slices.Contains(words[1:3], "TO") { // ROLLBACK [WORK] TO name
		return r.onRollbackTo(stmt)
	}
	r.witness.Errant.Reject()
	return r.onRollback()
}

// eventMeta returns the source metadata of the event that starts at the given binlog offset.
func (r *reader) eventMeta(h *header, start uint64) (m event.Meta) {
	setMeta(&m, r.txn, r.file, h, start, &r.origin)
	return m
}

func setMeta(m *event.Meta, txn *event.Txn, file string, h *header, start uint64, from *origin) {
	m.Txn, m.ServerID, m.File, m.Pos = txn, h.ServerID, file, start
	m.Micros, m.Query, m.Tags = int64(h.Timestamp)*1e6, from.query, from.eventTags()
	if txn != nil && txn.CommitMicros != 0 {
		m.Micros = txn.CommitMicros
	}
}

// txnsPerAlloc is the number of event.Txn values allocated together. For small transactions,
// separate allocations would cost more than processing the rows.
const txnsPerAlloc = 16

// txnAllocator allocates transaction metadata in batches. It never reuses memory.
type txnAllocator struct {
	txns  []event.Txn
	gtids gtid.Printer
}

// newTxn returns an empty transaction.
func (m *txnAllocator) newTxn() *event.Txn {
	if len(m.txns) == 0 {
		m.txns = make([]event.Txn, txnsPerAlloc)
	}
	t := &m.txns[0]
	m.txns = m.txns[1:]
	return t
}
