package ledger

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/hide"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// move describes how a statement passes the data of a table to a name, which may be the same.
type move struct {
	before  *schema.Table // nil if nothing is known about the table
	to      schema.ID
	columns map[string]string // the result of [schema.Tracker.ColumnRenames]
	group   string            // the transaction, or ""
	renames bool              // otherwise the data is copied
}

// newName returns a column's name after the move, and false if it is dropped.
func (m move) newName(column string) (string, bool) {
	name, changes := m.columns[strings.ToLower(column)]
	return cmp.Or(name, column), name != "" || !changes
}

// result returns the columns that the move passes on.
func (m move) result() *schema.Table {
	t := &schema.Table{ID: m.to, Version: m.before.Version}
	for i, c := range m.before.Columns {
		if name, kept := m.newName(c.Name); kept {
			if slices.Contains(m.before.Key, i) {
				t.Key = append(t.Key, len(t.Columns))
			}
			c.Name, c.TypeText = name, ""
			t.Columns = append(t.Columns, c)
		}
	}
	return t
}

// Follow calls apply, which applies a statement to the tracker, and updates the links.
func (l *Ledger) Follow(d schema.DDL, apply func(schema.DDL) ([]schema.Change, error)) ([]schema.Change, error) {
	tracker := l.cfg.Tracker
	ids, _ := tracker.Subjects(d)
	renames := hide.CollapseRenames(tracker.Renames(d))
	var created, like schema.ID
	arrivals := renames
	if len(ids) > 0 && strings.HasPrefix(schema.Describe(d, tracker.Flavor()), "CREATE TABLE ") {
		created, like = ids[0], tracker.Stored(schema.EffectsOf(d, tracker.Flavor()).Like)
		arrivals = []schema.Rename{{From: like, To: created}}
	}
	for _, r := range arrivals {
		if err := l.classifyNew(r.To, r.From); err != nil {
			return nil, err
		}
	}
	l.refresh()
	formers, maySupply := l.listFormers(arrivals), tracker.HasGiven()
	changes, err := apply(d)
	if err != nil || !l.policy.hidesAny() || len(ids)+len(changes) == 0 {
		return changes, err
	}
	for _, ch := range changes {
		if ch.Kind == schema.Renamed && len(ids) > 0 && ids[0].IsDatabase() {
			renames = append(renames, schema.Rename{From: ch.Previous, To: ch.ID})
		}
	}
	moves, previous := l.listMoves(d, ids, renames, created, like), l.state
	for _, ch := range changes {
		ids = append(ids, ch.ID)
	}
	l.inheritLinks(created, d.Group)
	if err := l.applyMoves(d, moves); err != nil {
		return nil, err
	}
	for i := 0; maySupply && i < len(moves); i++ {
		m := moves[i]
		m.before = cmp.Or(l.known[m.before.ID], m.before) // a link may outlast its column
		if err := l.resolve(m.to, l.findSuspects(m.result(), tracker.Table(m.to))); err != nil {
			return nil, err
		}
	}
	ids = sortIDs(ids)
	l.noteFormers(formers, changes)
	if t := tracker.Table(created); t != nil {
		l.reviveLinks(t, d.Group)
	}
	l.finishStatement(d, ids, previous)
	err = l.checkKeys(ids)
	l.rememberChanges(changes, moves)
	l.rememberRenames(changes, moves)
	return changes, cmp.Or(err, l.check(ids))
}

func (l *Ledger) listMoves(d schema.DDL, subjects []schema.ID, renames []schema.Rename, created, like schema.ID) (moves []move) {
	tracker := l.cfg.Tracker
	columns := tracker.ColumnRenames(d)
	if columns != nil && len(renames) == 0 && len(subjects) > 0 {
		renames = []schema.Rename{{From: subjects[0], To: subjects[0]}}
	}
	for _, r := range renames {
		moves = append(moves, move{l.describe(r.From, slices.Sorted(maps.Keys(columns))...), r.To, columns, d.Group, true})
	}
	if created != (schema.ID{}) {
		moves = append(moves, move{before: l.describe(like), to: created, group: d.Group})
	}
	exchanged := tracker.UnloggedChanges(d) // a partition becomes a table, or the reverse
	for _, to := range exchanged {
		for i := 0; to.Adds && i < len(exchanged); i++ {
			if from := exchanged[i]; from.Removes && from.Table != to.Table {
				moves = append(moves, move{before: l.describe(from.Table), to: to.Table, group: d.Group})
			}
		}
	}
	return slices.DeleteFunc(moves, func(m move) bool { return m.before == nil })
}

// applyMoves applies the moves at once, because names may be swapped.
func (l *Ledger) applyMoves(d schema.DDL, moves []move) error {
	carried, superseded := make([][]hide.Link, len(moves)), make([]func(string) bool, len(moves))
	for i, m := range moves {
		carried[i], superseded[i] = l.carry(m), l.matchSuperseded(m)
	}
	for i, m := range moves {
		replaced, after := l.known[m.to], l.cfg.Tracker.Table(m.to)
		var suspects []suspect
		// A table that was filled unseen may have the replaced table's data under other names.
		if m.renames && (!l.isCaptured(m.before.ID) || hide.IsHelperOf(m.before.ID, m.to)) && l.isCaptured(m.to) && replaced != nil && after != nil {
			suspects = slices.DeleteFunc(l.findSuspects(replaced, after), func(s suspect) bool {
				column := s.source.name().Column
				return len(s.candidates) == 0 || after.Column(column) >= 0 || superseded[i](column)
			})
		}
		if d.Doubt == "" && !d.MayUseTemporary && !d.Failed {
			l.links.end(m.to, d.Group, func(link hide.Link) bool {
				_, kept := m.newName(link.Column) // a copy is filled by name, even if its column was dropped and added
				return superseded[i](link.Column) && (kept || link.Renamed)
			})
		}
		l.addLinks(m.to, carried[i])
		if err := l.resolve(m.to, suspects); err != nil {
			return err
		}
	}
	return nil
}

// matchSuperseded selects the columns of a move's destination whose data the move accounts for. The other
// links stay with their names, as rules do.
func (l *Ledger) matchSuperseded(m move) func(column string) bool {
	inherited, own, after := l.links.records[m.before.ID].Links, l.links.records[m.to].Links, l.cfg.Tracker.Table(m.to)
	return func(column string) bool {
		if m.before.ID == m.to {
			name, kept := m.newName(column)
			return !kept || (!strings.EqualFold(name, column) && (after == nil || after.Column(name) >= 0))
		}
		// The table that takes the name is a copy of the one that had it.
		return m.renames && slices.ContainsFunc(inherited, func(link hide.Link) bool {
			return strings.EqualFold(link.Column, column) && (link.Origin == hide.Name{Table: m.to, Column: link.Column} ||
				slices.ContainsFunc(own, func(o hide.Link) bool { return o.Column == link.Column && o.Origin == link.Origin }))
		})
	}
}

// carry returns the links that the destination of a move needs.
func (l *Ledger) carry(m move) (links []hide.Link) {
	after := l.cfg.Tracker.Table(m.to)
	for _, source := range partsOf(m.before) {
		column, kept := m.newName(source.name().Column)
		target, defined := findPart(after, column)
		if defined {
			column = target.name().Column
		} else {
			target = part{source.renamed(hide.Name{Table: m.to, Column: column}), source.index}
		}
		if kept && (defined || after == nil) && source.name() != (hide.Name{Table: m.to, Column: column}) {
			links = append(links, l.carryPart(source, target, m)...)
		}
	}
	return links
}

// carryPart links target to the protected names of source. A rewind needs the other names of protected
// data too. Those links end with a rename, so that they hide nothing afterwards.
func (l *Ledger) carryPart(source, target part, m move) (links []hide.Link) {
	to, names := target.name(), l.listNames(source)
	originals := l.links.records[to.Table].Originals
	inHelper := source.table.ID == to.Table && originals != nil
	if inHelper && !slices.ContainsFunc(names[1:], func(link hide.Link) bool { return link.Renamed }) {
		names = append(names, hide.Link{Origin: hide.Name{Table: originals[0], Column: source.name().Column}})
	}
	for _, id := range l.links.records[source.table.ID].Formers {
		names = append(names, hide.Link{Origin: hide.Name{Table: id, Column: source.name().Column}})
	}
	protected := len(l.listOrigins(source)) > 0
	for i, link := range names {
		link.Column, link.Renamed, link.From, link.Until = to.Column, m.renames, m.group, ""
		if source.index == rows && (!m.renames || l.succeedsPublished(source.table, to.Table)) {
			link.Omitted = false // an excluded table is often a template, or the next version of a published one
		}
		applies := l.protects(source, link) || l.protects(target, link)
		switch {
		case hide.IsHelperOf(link.Origin.Table, to.Table): // its rules only keep the copy out of Kafka
			continue
		case i == 0 && applies && !m.renames && l.isGeneral(target, link):
			continue
		case applies && (i > 0 || (l.isMeant(link) && !l.isReverted(source, to))):
		case i > 0 && source.table.ID == to.Table, i == 0 && !applies && protected && !m.renames: // a swap may follow
		case m.renames && (protected || len(l.listOrigins(target))+len(l.state.Aliases[to.Fold()]) > 0):
			link.Until = m.group
		default:
			continue
		}
		links = append(links, link)
	}
	return links
}

// isReverted reports whether a column that was omitted only because of a rename gets its unused name back.
func (l *Ledger) isReverted(x part, to hide.Name) bool {
	own := x.name()
	if !l.renamed[own.Fold()] || own.Table != to.Table || hide.Has(x.table, to.Column) {
		return false
	}
	for _, link := range slices.Backward(l.links.records[own.Table].Links) {
		if link.Column == own.Column || link.Origin == own {
			return link.Origin == to && l.isOnlyOmitted(x) && !slices.ContainsFunc(l.links.records[own.Table].Links, func(o hide.Link) bool {
				return o.Origin == own && o.Until != o.From // the name has held hidden data
			})
		}
	}
	return false
}

// succeedsPublished reports whether t takes the name of a similar table that was captured.
func (l *Ledger) succeedsPublished(t *schema.Table, name schema.ID) bool {
	return l.isCaptured(name) && (resembles(l.known[name], t) || (l.vacated[name] && resembles(l.removed[name], t)))
}

// isGeneral reports whether a captured copy needs no link, because its origin's settings apply to any table.
func (l *Ledger) isGeneral(x part, link hide.Link) bool {
	former, anyTable := l.policy.evaluate(x, link), hide.Name{Table: schema.ID{Database: x.table.ID.Database, Name: unlistedName}, Column: link.Column}
	own := l.policy.evaluateOwn(x, schema.ID{})
	return l.isCaptured(x.table.ID) && own.inKey == former.inKey && own.findLost(former)+l.policy.evaluate(x, hide.Link{Origin: anyTable}).findLost(former) == ""
}

// listNames returns a link to the name of x, followed by its live links.
func (l *Ledger) listNames(x part) []hide.Link {
	id := x.table.ID
	own := hide.Link{Origin: x.name(), Renamed: true, Omitted: l.policy.Excludes(id)}
	if x.index != rows {
		own.Omitted = l.isCaptured(id) && l.policy.includesSome(x.table, id) && !l.policy.Include.Match(x.name().String())
	}
	return append([]hide.Link{own}, l.links.listLive(x.name())...)
}

// isMeant reports whether the settings that apply to a current name are meant for it. Transforms are not
// written for uncaptured tables.
func (l *Ledger) isMeant(own hide.Link) bool {
	return l.isCaptured(own.Origin.Table) || own.Omitted || l.policy.Match(own.Origin, false).Strength > 0
}

// listOrigins returns the protected names of x.
func (l *Ledger) listOrigins(x part) []hide.Link {
	names := l.listNames(x)
	if !l.isMeant(names[0]) {
		names = names[1:]
	}
	return slices.DeleteFunc(names, func(link hide.Link) bool { return !l.protects(x, link) })
}

// maxOrigins is the number of live links beyond which a column keeps only those that hide more than
// the others. Otherwise a daily copy of yesterday's table would add a link each time.
const maxOrigins = 4

func (l *Ledger) addLinks(id schema.ID, links []hide.Link) {
	for _, link := range links {
		l.links.add(id, link)
		live := l.links.listLive(hide.Name{Table: id, Column: link.Column})
		x, defined := findPart(l.cfg.Tracker.Table(id), link.Column)
		if !defined || len(live) <= maxOrigins {
			continue
		}
		last := live[len(live)-1]
		if slices.ContainsFunc(live[:len(live)-1], func(o hide.Link) bool { return l.policy.evaluate(x, o).findLost(l.policy.evaluate(x, last)) == "" }) {
			l.links.end(id, last.From, func(o hide.Link) bool { return o == last })
		}
	}
}

// finishStatement moves the position past a statement, and marks the tables in which a name is now
// hidden differently.
func (l *Ledger) finishStatement(d schema.DDL, ids []schema.ID, previous *hide.State) {
	delete(l.links.ahead, d.Group)
	for _, id := range ids {
		l.inheritNames(id)
		l.linkFormers(id)
		l.links.stale = l.links.stale || len(l.links.records[id].Links) > 0
	}
	l.refresh()
	for _, id := range ids {
		if l.known[id] == nil || previous == l.state {
			continue
		}
		for _, x := range partsOf(l.cfg.Tracker.Table(id)) {
			before, _ := l.findRule(previous, x.name())
			now, _ := l.findRule(l.state, x.name())
			if now.Strength < before.Strength || (now.Strength > before.Strength && hide.Has(l.known[id], x.name().Column)) {
				l.mark(id, mark.Values, "a hidden and a published column have used the name "+x.name().Column)
			}
		}
	}
}

func (l *Ledger) rememberChanges(changes []schema.Change, moves []move) {
	for _, ch := range changes {
		l.remember(ch.Stored()...)
	}
	for _, m := range moves {
		if l.cfg.Tracker.Table(m.to) != nil || !l.cfg.Tracker.Tracks(m.to) {
			continue
		}
		t := m.result() // what the text reveals about a lost definition
		if last := cmp.Or(l.known[m.to], l.removed[m.to]); last != nil && l.losesEvidence(last, m) {
			l.remember(last)
			t = withColumns(l.reconstruct(m.to), m.to, l.listNamed(t))
		}
		l.remember(t)
	}
}

// rememberRenames updates l.renamed. Links cannot replace it, because an ended one outlasts its column.
func (l *Ledger) rememberRenames(changes []schema.Change, moves []move) {
	for _, ch := range changes {
		if ch.Kind != schema.Altered {
			maps.DeleteFunc(l.renamed, func(n hide.Name, _ bool) bool { return n.Table == ch.ID || n.Table == ch.Previous })
		}
	}
	for _, m := range moves {
		for old := range m.columns {
			delete(l.renamed, hide.Name{Table: m.to, Column: old})
		}
		for old, name := range m.columns {
			if name != "" && !strings.EqualFold(name, old) && l.cfg.Tracker.Table(m.to) != nil {
				l.renamed[hide.Name{Table: m.to, Column: name}.Fold()] = true
			}
		}
	}
}
