package binlog

import (
	"slices"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// Flags of a rows event. Source: MySQL rows_event.h.
const (
	noForeignKeyChecks = 1 << 1 // foreign_key_checks=0, which also disables cascades
	loggedCascades     = 1 << 4 // USE_SQL_FOREIGN_KEY_F, since MySQL 9.6
)

// Cascades describes the foreign keys that lead to captured tables, at the reader's position.
type Cascades interface {
	// Parent returns nil if no such key can refer to a table that a transaction deletes from or updates.
	Parent(schema.ID, *event.Txn) *Parent
	// Unarchived returns the possible effect of the rows that the archive omits.
	Unarchived() *Cascade
}

// unreadCascades is an optional extension of [Cascades].
type unreadCascades interface {
	// Unread returns the possible effect of a transaction whose rows are unknown.
	Unread() *Cascade
}

// Parent is a table whose changes cascade.
type Parent struct {
	Table   *schema.Table // nil if the definition is unknown
	Delete  Cascade
	Updates []Cascade
	// Observe, if set, receives the changes. For an update, changed has an entry for each column, or is
	// nil if any column may have changed.
	Observe  func(deleted bool, changed []bool)
	Observed []int // the columns whose updates Observe needs; it gets all if Table is nil
}

// Cascade holds the outputs that a change of a parent marks.
type Cascade struct {
	Outputs []mark.Output
	Removed []mark.Output // further outputs, whose tables can only lose rows
	Text    string        // describes the cause
	Columns []int         // an update cascades if it changes one of these, or if they are nil
}

// Causes returns the causes for Outputs and Removed. Either may have no outputs.
func (c *Cascade) Causes() [2]mark.Cause {
	return [...]mark.Cause{
		{Reason: mark.Cascade, Outputs: c.Outputs, Recurs: true},
		{Reason: mark.Cascade, Outputs: c.Removed, Recurs: true, OnlyRemoves: true},
	}
}

func (r *reader) markCascade(c *Cascade) {
	if len(c.Outputs)+len(c.Removed) == 0 || r.txn == nil {
		return
	}
	// A verification can clear the mark before XA COMMIT.
	if b := r.xa.current; b != nil && !slices.Contains(b.cascades, c) {
		b.cascades = append(b.cascades, c)
	}
	for _, cause := range c.Causes() {
		if r.cfg.tracer != nil {
			cause = r.cfg.tracer.ClaimTraced(cause, c.Text, r.txn)
		}
		r.cfg.marks.Repeat(cause, c.Text, r.txn.ID)
	}
}

// prepareCascades keeps the cascades of a branch, which may have none, until resolveCascades.
func (r *reader) prepareCascades(x xid, b *branch) {
	r.xa.cascades[x] = b.cascades
	if r.cfg.tracer != nil {
		r.cfg.tracer.PrepareBranch(string(x))
	}
}

// resolveCascades marks the cascades of a prepared branch again at its commit.
func (r *reader) resolveCascades(x xid, commit bool) {
	cascades, known := r.xa.cascades[x]
	delete(r.xa.cascades, x)
	if r.cfg.tracer != nil {
		r.cfg.tracer.ResumeBranch(string(x))
	}
	if !commit || r.cfg.cascades == nil {
		return
	}
	// A restart rereads only the branches that had captured rows when they were prepared.
	if source, ok := r.cfg.cascades.(unreadCascades); ok && !known {
		cascades = []*Cascade{source.Unread()}
	}
	for _, c := range cascades {
		r.markCascade(c)
	}
}

// checkCascades marks the outputs to which a rows event may have cascaded.
func (r *reader) checkCascades(e *rawRows, flags uint16) {
	op := rowsEvents[e.header.Type].op
	if r.undone || r.txn == nil {
		return
	}
	var p *Parent
	cascades := op != event.Create && flags&noForeignKeyChecks == 0 && (flags&loggedCascades == 0 || r.cfg.flavor != event.MySQL)
	if cascades {
		p = r.cfg.cascades.Parent(e.binding.id, r.txn)
	}
	if r.cfg.tracer != nil {
		r.traceRows(e, op, cascades)
	}
	switch {
	case p == nil:
	case op == event.Delete:
		r.markDelete(p)
	case (p.Observe != nil && p.Table == nil) || len(p.Observed) > 0 || slices.ContainsFunc(p.Updates, func(c Cascade) bool { return c.Columns != nil }):
		r.markUpdate(p, r.bindUpdates(e.binding, p).compare(e))
	case len(p.Updates) > 0:
		r.markUpdate(p, nil)
	}
}

func (r *reader) markDelete(p *Parent) {
	r.markCascade(&p.Delete)
	if p.Observe != nil {
		p.Observe(true, nil)
	}
}

func (r *reader) markUpdate(p *Parent, changed []bool) {
	for i := range p.Updates {
		if c := &p.Updates[i]; changed == nil || c.Columns == nil || slices.ContainsFunc(c.Columns, func(n int) bool { return changed[n] }) {
			r.markCascade(c)
		}
	}
	if p.Observe != nil {
		p.Observe(false, changed)
	}
}

// checkStatementCascades is like checkCascades for DML in statement format.
func (r *reader) checkStatementCascades(s dbSession, d schema.DDL, tables []schema.ID) {
	if r.cfg.cascades == nil || r.excludedSource {
		return
	}
	for _, id := range tables {
		p := r.cfg.cascades.Parent(id, r.txn)
		if r.cfg.tracer != nil {
			r.cfg.tracer.AddRows(id, nil, false)
		}
		if p == nil || r.tempTables.contains(s, id) || !mayCascade.MatchString(d.Statement) {
			continue
		}
		deletes, updates := schema.CascadingOperations(d, r.cfg.flavor.Dialect())
		if deletes {
			r.markDelete(p)
		}
		if updates {
			r.markUpdate(p, nil)
		}
	}
}

// updateComparer finds the columns that the updates of one table map change.
type updateComparer struct {
	parent        *Parent
	columns       []int     // the columns to compare
	plan          *rowsPlan // nil if the rows cannot be decoded
	rows          rowsReader
	before, after []event.Value
	changed       []bool
}

// bindUpdates returns the comparer of a binding, whose table may be uncaptured.
func (r *reader) bindUpdates(b *tableBinding, p *Parent) *updateComparer {
	if b.updates == nil || b.updates.parent != p {
		b.updates = &updateComparer{parent: p}
		if m, err := parseTableMap(r.cfg.flavor, b.raw, r.format.postHeaderLen(typeTableMap)); err == nil {
			b.updates.compile(m)
		}
	}
	return b.updates
}

// compileWireRows is like compileRows for a table without a definition. It returns nil if it fails.
func compileWireRows(m *schema.TableMap) *rowsPlan {
	p := &rowsPlan{}
	for i, w := range m.Columns {
		c, err := column.CompileWire(w)
		if err != nil {
			return nil
		}
		p.columns = append(p.columns, c)
		if w.Type == schema.WireJSON {
			p.json = append(p.json, i)
		}
	}
	p.compileRawDecoders()
	p.scratch.New = func() any { return new(column.Workspace) }
	return p
}

func (u *updateComparer) compile(m *schema.TableMap) {
	p := u.parent
	if p.Table == nil {
		u.plan = compileWireRows(m)
	} else {
		u.plan, _ = compileRows(m, p.Table)
	}
	if u.plan == nil {
		return
	}
	n := len(u.plan.columns)
	u.before, u.after, u.changed = make([]event.Value, n), make([]event.Value, n), make([]bool, n)
	for i := range n {
		if w := m.Columns[i].Type; w == schema.WireJSON || w == schema.WireBlob || w == schema.WireVarchar {
			u.plan.columns[i].KeepBinary() // only the length is decoded
		}
		if p.Table == nil || slices.Contains(p.Observed, i) || slices.ContainsFunc(p.Updates, func(c Cascade) bool { return slices.Contains(c.Columns, i) }) {
			u.columns = append(u.columns, i)
		}
	}
}

// compare returns which of u.columns an event changes, or nil if it cannot decode the event.
func (u *updateComparer) compare(e *rawRows) []bool {
	defer func() { // release the event
		u.rows = rowsReader{}
		clear(u.before)
		clear(u.after)
	}()
	if u.plan == nil || u.rows.header.parse(e.header.Type, e.body, e.postHeader) != nil || u.plan.initReader(&u.rows) != nil {
		return nil
	}
	u.rows.UseExactValues()
	clear(u.changed)
	for {
		if ok, err := u.rows.Next(u.before, u.after); err != nil {
			return nil
		} else if !ok {
			return u.changed
		}
		for _, i := range u.columns {
			u.changed[i] = u.changed[i] || !u.before[i].Same(&u.after[i])
		}
	}
}
