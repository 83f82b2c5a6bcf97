package binlog

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog/internal/gtid"
	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
)

// onGTID opens a group. MySQL's group yields Begin at its BEGIN query, since a
// DDL has none; MariaDB's GTID event is its own BEGIN.
func (r *reader) onGTID(h *header, start uint64, body []byte) error {
	g := &r.opening
	r.pending = nil
	if err := g.parse(h, body); err != nil {
		return err
	}
	if g.gtid != nil && (h.Type == typeMariaGTID) != (r.cfg.flavor == event.MariaDB) {
		return fmt.Errorf("the binlog is not of %s: GTID %s", r.cfg.flavor, g.gtid)
	}
	if r.open || r.hold.current != nil {
		return fmt.Errorf("a transaction begins inside of another one, which began at %s:%d", r.txn.File, r.txn.Pos)
	}
	if err := r.judge(start, g.gtid); err != nil || r.how == passedOver {
		return err
	}
	if r.how == yielded {
		if err := r.guard.pass(g.gtid); err != nil {
			return err
		}
	}
	r.pending, r.idle = g.gtid, g.undecided
	r.foreign = g.gtid != nil && r.cfg.sources != nil && !r.cfg.sources(g.gtid.Source())
	r.txn = r.groups.txn()
	r.txn.CommitMicros, r.txn.File, r.txn.Pos = g.commitMicros, r.file, start
	if g.gtid != nil {
		r.txn.GTID = r.groups.gtids.Text(g.gtid)
	}
	switch {
	case g.prepares:
		r.hold.begin(r.txn)
	case h.Type == typeMariaGTID && !g.standalone && !g.decides: // the rows of a branch have their own Begin
		return r.begin(start)
	}
	return nil
}

// judge decides whether the group that begins at start is new.
func (r *reader) judge(start uint64, id gtid.ID) (err error) {
	r.how = yielded
	if r.again == nil {
		read, err := r.wasRead(id)
		if read {
			r.how = passedOver
		}
		return err
	}
	r.how, err = r.again.judge(r.file, start, id)
	if r.again.done() {
		r.again = nil
	}
	return err
}

func (r *reader) begin(start uint64) error {
	if r.how == readAgain {
		return errNotPrepared
	}
	r.open, r.undone, r.undoable = true, len(r.cfg.undone) > 0 && r.cfg.undone[r.txn.ID()], false
	b := &r.small.Begin
	b.Txn, b.Pos, b.Micros = r.txn, start, r.when()
	r.emit(b)
	return nil
}

// onBegin handles BEGIN and XA START. Servers without GTID events (MySQL 5.5,
// and 5.6 with GTIDs off) open the group here.
func (r *reader) onBegin(start uint64, thread uint32, branch bool) error {
	if r.open || r.hold.current != nil {
		return nil
	}
	if r.txn == nil {
		r.txn = &event.Txn{File: r.file, Pos: start}
	}
	if branch { // Debezium does not see what its thread is
		r.hold.begin(r.txn)
		return nil
	}
	if r.cfg.flavor == event.MySQL {
		r.txn.Thread, r.txn.HasThread = thread, true
	}
	return r.begin(start)
}

// when is the time of the transaction, or of the event in hand where the server
// logs none.
func (r *reader) when() int64 {
	if r.txn != nil && r.txn.CommitMicros != 0 {
		return r.txn.CommitMicros
	}
	return r.micros
}

// commit closes the group and moves the position past it.
func (r *reader) commit() error {
	if err := r.canEnd(); err != nil {
		return err
	}
	if r.hold.current != nil {
		return errors.New("an XA branch ends in COMMIT")
	}
	if r.undone {
		return ErrUndone
	}
	r.yieldAll(r.saved.drain())
	c := &r.small.Commit
	c.Micros = r.when()
	r.end()
	r.locate(&c.Position)
	r.yield(c)
	return nil
}

var errNoBegin = errors.New("a transaction ends that did not begin")

// canEnd checks that a group is open which COMMIT or ROLLBACK may end.
func (r *reader) canEnd() error {
	switch {
	case r.txn == nil:
		return errNoBegin
	case r.how == readAgain:
		return errNotPrepared
	}
	return nil
}

// end ends the group.
func (r *reader) end() {
	r.executed()
	r.forget()
	r.floor = nil
}

// leave ends the group and returns the position after it.
func (r *reader) leave() (p event.Position) {
	r.end()
	r.locate(&p)
	return p
}

// forget ends the group without a trace.
func (r *reader) forget() {
	r.txn, r.pending, r.saved, r.how = nil, nil, savepoints{}, yielded
	r.origin, r.session = origin{}, sqlcommenter.Session{}
	r.open, r.undone, r.undoable, r.idle = false, false, false, false
	r.trimBindings()
}

// executed adds the group's GTID to the set. A position without a set stays
// without one: gtid_mode is not ON, and a set that begins in mid-history would
// have another server send all of it again.
func (r *reader) executed() {
	if r.pending != nil && r.gtids != nil {
		r.gtids = r.gtids.Add(r.pending)
	}
}

// onStatement remembers the statement that the next rows come from.
func (r *reader) onStatement(h *header, body []byte) {
	if !r.cfg.queries && !r.cfg.tagger.reads() {
		return
	}
	if h.Type == typeRowsQuery && len(body) > 0 {
		body = body[1:] // a length byte that wraps at 256
	}
	text := string(body)
	r.origin = origin{tags: r.cfg.tagger.tags(text, r.session)}
	if r.cfg.queries {
		r.origin.query = text
	}
}

// onQuery handles the statements of a QUERY event: the ends of groups, XA, DML
// in statement format, and DDL.
func (r *reader) onQuery(h *header, start uint64, body []byte) error {
	if thread, ok := parseBegin(h.Type, body); ok && !r.cfg.tagger.reads() { // only tags depend on its session
		return r.onBegin(start, thread, false)
	}
	q, err := parseQuery(h.Type, body)
	if err != nil {
		return err
	}
	r.session = q.vars.session()
	verb, rest := q.verb()
	switch verb {
	case "BEGIN":
		return r.onBegin(start, q.thread, false)
	case "COMMIT":
		return r.commit()
	case "ROLLBACK":
		return r.onRollbackQuery(rest)
	case "SAVEPOINT":
		r.onSavepoint(rest)
		return nil
	case "XA":
		return r.onXA(start, q, rest)
	default:
		return r.onText(h, start, q)
	}
}

func (r *reader) onRollbackQuery(stmt string) error {
	words := strings.Fields(strings.ToUpper(stmt))
	if len(words) > 2 && slices.Contains(words[1:3], "TO") { // ROLLBACK [WORK] TO name
		return r.onRollbackTo(stmt)
	}
	return r.onRollback()
}

// meta is the source metadata of the event that starts at start.
func (r *reader) meta(h *header, start uint64) (m event.Meta) {
	setMeta(&m, r.txn, r.file, h, start, &r.origin)
	return m
}

func setMeta(m *event.Meta, txn *event.Txn, file string, h *header, start uint64, from *origin) {
	m.Txn, m.ServerID, m.File, m.Pos = txn, h.ServerID, file, start
	m.Micros, m.Query, m.Tags = int64(h.Timestamp)*1e6, from.query, from.told()
	if txn != nil && txn.CommitMicros != 0 {
		m.Micros = txn.CommitMicros
	}
}
