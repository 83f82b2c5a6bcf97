package binlog

import (
	"slices"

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
	// Parent returns nil if no such key refers to a table.
	Parent(schema.ID) *Parent
	// Unarchived returns the possible effect of the rows that the archive omits.
	Unarchived() *Cascade
}

// Parent is a table whose changes cascade.
type Parent struct {
	Table   *schema.Table // nil if the definition is unknown
	Delete  Cascade
	Updates []Cascade
}

// Cascade holds the outputs that a change of a parent marks.
type Cascade struct {
	Outputs []mark.Output
	Text    string // describes the cause
	Columns []int  // an update cascades if it changes one of these, or if they are nil
}

func (r *reader) markCascade(c *Cascade) {
	if len(c.Outputs) == 0 || r.txn == nil {
		return
	}
	// A verification can clear the mark before XA COMMIT.
	if b := r.xa.current; b != nil && !slices.Contains(b.cascades, c) {
		b.cascades = append(b.cascades, c)
	}
	r.cfg.marks.Repeat(mark.Cause{Reason: mark.Cascade, Outputs: c.Outputs}, c.Text, r.txn.ID)
}

// checkCascades marks the outputs to which a rows event may have cascaded.
func (r *reader) checkCascades(e *rawRows, flags uint16) {
	op := rowsEvents[e.header.Type].op
	if op == event.Create || r.undone || flags&noForeignKeyChecks != 0 || flags&loggedCascades != 0 && r.cfg.flavor == event.MySQL {
		return
	}
	switch p := r.cfg.cascades.Parent(e.binding.id); {
	case p == nil:
	case op == event.Delete:
		r.markCascade(&p.Delete)
	case len(p.Updates) > 0:
		u := r.bindUpdates(e.binding, p.Table)
		decoded := u.compare(e)
		for i := range p.Updates {
			if c := &p.Updates[i]; !decoded || c.Columns == nil || slices.ContainsFunc(c.Columns, func(column int) bool { return u.changed[column] }) {
				r.markCascade(c)
			}
		}
	}
}

// checkStatementCascades is like checkCascades for DML in statement format.
func (r *reader) checkStatementCascades(s dbSession, text string, tables []schema.ID) {
	if r.cfg.cascades == nil || r.excludedSource {
		return
	}
	for _, id := range tables {
		if p := r.cfg.cascades.Parent(id); p != nil && !r.tempTables.contains(s, id) && mayCascade.MatchString(text) {
			r.markCascade(&p.Delete)
			for i := range p.Updates {
				r.markCascade(&p.Updates[i])
			}
		}
	}
}

// updateComparer finds the columns that the updates of one table map change.
type updateComparer struct {
	table         *schema.Table
	plan          *rowsPlan // nil if the rows cannot be decoded
	rows          rowsReader
	before, after []event.Value
	changed       []bool
}

// bindUpdates returns the comparer of a binding, whose table may be uncaptured. t may be nil.
func (r *reader) bindUpdates(b *tableBinding, t *schema.Table) *updateComparer {
	if b.updates != nil && b.updates.table == t {
		return b.updates
	}
	u := &updateComparer{table: t}
	if m, err := parseTableMap(r.cfg.flavor, b.raw, r.format.postHeaderLen(typeTableMap)); err == nil && t != nil {
		n := len(t.Columns)
		u.plan, _ = compileRows(m, t) // compare handles a nil plan
		u.before, u.after, u.changed = make([]event.Value, n), make([]event.Value, n), make([]bool, n)
	}
	b.updates = u
	return u
}

// compare sets u.changed. It returns false if it cannot decode the event.
func (u *updateComparer) compare(e *rawRows) bool {
	defer func() { // release the event
		u.rows = rowsReader{}
		clear(u.before)
		clear(u.after)
	}()
	if u.plan == nil || u.rows.header.parse(e.header.Type, e.body, e.postHeader) != nil || u.plan.initReader(&u.rows) != nil {
		return false
	}
	u.rows.UseExactValues()
	clear(u.changed)
	for {
		if ok, err := u.rows.Next(u.before, u.after); !ok {
			return err == nil
		}
		for i := range u.changed {
			u.changed[i] = u.changed[i] || !u.before[i].Same(&u.after[i])
		}
	}
}
