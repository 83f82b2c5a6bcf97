package rewind

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/prune"
	"cdcd/schema"
)

// proveDefinitions returns the table version at the new position, and the entries to append to
// the history for it. The current argument holds the server's definitions, read after loadStart,
// or is nil.
func proveDefinitions(ctx context.Context, s *search, current history, loadStart event.Position) (schema.Version, history, error) {
	if err := checkSupplied(s); err != nil {
		return 0, nil, err
	}
	all := history(s.History)
	entries, changed, storedErr := proveFromHistory(ctx, s)
	if entries != nil && !changed {
		return s.Version, nil, nil
	}
	if entries == nil && current == nil {
		return 0, nil, cmp.Or(ctx.Err(), refusef("cannot apply the skipped DDL: %v", cmp.Or(storedErr, errors.New("it has too many statements"))))
	}
	if entries == nil {
		if !binlog.Reached(loadStart.File, loadStart.Offset, s.result.Position) {
			return 0, nil, refusef("cannot prove the table definitions of that time: the server reached it while they were being read; repeat the reset")
		}
		p := newProof(s, sortByVersion(current))
		p.exhausted = true
		for i := range p.steps {
			p.steps[i].read = true
		}
		if err := p.run(ctx); err != nil {
			return 0, nil, cmp.Or(ctx.Err(), refusef("cannot prove the table definitions of that time: %v; choose a later time, or take a new snapshot", cmp.Or(storedErr, err)))
		}
		entries, s.result.Loaded = p.entries, current
	}
	s.listStatements()
	for id, t := range all.upTo(s.Version).latest() {
		if isSetting(id) && t.Pruned == 0 { // supersede any entry that was never committed
			entries = append(entries, t)
		}
	}
	appended := all.replaceWith(entries)
	return appended.version(), appended, nil
}

// listStatements sets the skipped and repeated statements of the result.
func (s *search) listStatements() {
	r := &s.result
	for _, step := range s.steps {
		passed := !step.replayed || r.Loaded != nil
		if step.ddl.Statement != "" && !step.read && passed && !s.Read.IsZero() {
			r.Skipped = append(r.Skipped, step.ddl)
		}
		if step.ddl.Statement != "" && step.replayed && (step.read || passed) {
			r.Repeated = append(r.Repeated, step.ddl)
		}
	}
}

// proveFromHistory derives the definitions from those at the connector's position. It returns no
// entries if there are none, or if the search does not reach back to that position.
func proveFromHistory(ctx context.Context, s *search) (_ history, changed bool, err error) {
	stored := history(s.History).upTo(s.Version)
	if s.Read.IsZero() || len(stored) == 0 || s.incomplete {
		return nil, false, nil
	}
	purged, err := binlog.NewCover(s.first)
	if err != nil {
		return nil, false, err
	}
	if retained, err := purged.PassedBy(s.Read); err != nil || !retained {
		return nil, false, err
	}
	entries, supplied := stored.sinceLoad()
	p := newProof(s, entries)
	if err := p.run(ctx); err != nil {
		if frozen.QuotesForgotten(err) && prune.Floor(stored) != 0 {
			err = fmt.Errorf("%w, possibly because the history was pruned", err)
		}
		return nil, false, err
	}
	return slices.Concat(p.entries, supplied), !slices.Equal(p.entries, entries), nil
}

// checkSupplied returns an error if a definition from cdcd schema set takes effect between the
// connector's position and the new one. The binlog does not explain such a change.
func checkSupplied(s *search) error {
	stored := history(s.History).upTo(s.Version)
	skipped, err := binlog.NewCover(s.result.Position)
	if err != nil || s.Read.IsZero() || len(stored) == 0 {
		return err
	}
	_, supplied := stored.sinceLoad()
	for _, t := range supplied {
		// An ID that cannot be parsed identifies no transaction of this server.
		before, _ := skipped.Has(t.From)
		if read, _ := s.read.Has(t.From); read != before {
			return refusef("cannot prove the table definitions of that time: cdcd schema set changes %s in transaction %s, between that time and the connector's position", t.ID, t.From)
		}
	}
	return nil
}

// proof moves a history from a known position to the new one.
type proof struct {
	steps     []step
	entries   history
	known     map[schema.ID]*schema.Table // the entries at the known position
	simulated map[schema.ID]*schema.Table // the entries at the current step of the simulation
	tracker   *schema.Tracker
	flavor    schema.Flavor
	capture   func(schema.ID) bool
	// exhausted is set once a statement could not be undone. Earlier ones then cannot either.
	exhausted bool
	// unknown maps each table or database whose definition is unknown to the cause.
	unknown map[schema.ID]schema.DDL
}

func newProof(s *search, entries history) *proof {
	return &proof{
		steps: slices.Clone(s.steps), entries: slices.Clone(entries), known: entries.latest(), tracker: s.NewTracker(),
		flavor: s.Binlog.Flavor.Dialect(), capture: s.Binlog.Capture, unknown: map[schema.ID]schema.DDL{},
	}
}

func (p *proof) run(ctx context.Context) error {
	var irreversible []schema.DDL // the statements that could not be undone, the last one first
	for i, s := range slices.Backward(p.steps) {
		if err := ctx.Err(); err != nil {
			return err
		}
		if !s.read || !s.replayed || (!p.exhausted && p.undo(i)) {
			continue
		}
		if err := p.forgetChanged(s.ddl); err != nil {
			return err
		}
		if p.exhausted {
			irreversible = append(irreversible, s.ddl)
		}
	}
	removed := newRemovedTables(p.entries, p.tracker) // a view or an absent table counts too, and may get a needless mark
	for _, d := range slices.Backward(irreversible) {
		removed.addStatement(d)
	}
	p.entries = removed.appendTo(p.entries)
	if err := p.tracker.Restore(p.entries, p.entries.version()); err != nil {
		return err
	}
	if err := p.applySkipped(); err != nil {
		return err
	}
	return p.simulate()
}

// applySkipped applies the statements that a forward reset skips.
func (p *proof) applySkipped() error {
	var uncertain []schema.ID // the tables whose unique keys only the server knows
	for _, s := range p.steps {
		if s.read || s.replayed {
			continue
		}
		changes, err := p.follow(s.ddl)
		if err != nil {
			return fmt.Errorf("transaction %s: %w", s.ddl.Group, err)
		}
		p.entries = append(p.entries, entriesOf(changes)...)
		for _, c := range changes {
			if c.MayKeepUnique || slices.Contains(uncertain, c.Previous) {
				uncertain = append(uncertain, c.ID)
			}
		}
	}
	for _, id := range uncertain {
		if t := p.tracker.Table(id); t != nil && !t.PrimaryKey {
			unknown := &schema.Table{ID: id, Dropped: true, Unread: p.unknownError(id).Error()}
			p.tracker.Put(unknown)
			p.entries = append(p.entries, unknown)
		}
	}
	return nil
}

// follow applies or skips a statement, as the connector does.
func (p *proof) follow(d schema.DDL) ([]schema.Change, error) {
	changes, err := p.tracker.Follow(d)
	if err != nil {
		return p.tracker.Skip(d, err, p.capture)
	}
	return changes, nil
}

// apply returns the entries that a statement adds to a history.
func (p *proof) apply(h history, d schema.DDL) (history, error) {
	if err := p.tracker.Restore(h, h.version()); err != nil {
		return nil, err
	}
	changes, err := p.follow(d)
	return entriesOf(changes), err
}

// undo removes the entries that step i added, and reports whether it found any. It prefers the
// longest match, because a statement on several tables also reproduces its last entries alone.
func (p *proof) undo(i int) bool {
	d, last := p.steps[i].ddl, p.entries[len(p.entries)-1]
	limit := 2 * (strings.Count(d.Statement, ",") + 1) // a clause adds at most two entries
	if last.ID.IsDatabase() {
		limit = len(p.entries)
	}
	first, rebuilds := len(p.entries), schema.EffectsOf(d, p.flavor).Rebuilds && last.IsTable()
	for len(p.entries)-first < limit && p.entries[first-1].ID != (schema.ID{}) && (rebuilds || schema.Touches(d, p.flavor, p.entries[first-1].ID)) {
		first--
	}
	for ; first < len(p.entries); first++ {
		if added, err := p.apply(p.entries[:first], d); err == nil && added.equal(p.entries[first:]) && !p.isRedundant(i, last.ID) {
			if rebuilds && p.wasRebuilt(i, p.entries[:first], last.ID) {
				return false
			}
			p.entries, p.steps[i].undone = p.entries[:first], true
			return true
		}
	}
	return false
}

// wasRebuilt reports whether an OPTIMIZE before step i has already changed a table's definition in h.
func (p *proof) wasRebuilt(i int, h history, id schema.ID) bool {
	for _, s := range slices.Backward(p.steps[:i]) {
		if schema.Touches(s.ddl, p.flavor, id) {
			break
		}
		if added, _ := p.apply(h, s.ddl); added.latest()[id] != nil {
			return true
		}
	}
	return false
}

// isRedundant reports whether step i is a CREATE ... IF NOT EXISTS for an object that existed.
// Applications often repeat such a statement at every start.
func (p *proof) isRedundant(i int, id schema.ID) bool {
	d := p.steps[i].ddl
	if added, err := p.apply(p.entries, d); err != nil || len(added) > 0 || !conditional.MatchString(d.Statement) {
		return false
	}
	for _, s := range slices.Backward(p.steps[:i]) {
		if s.rows[id] || (s.ddl.Statement == d.Statement && s.ddl.Database == d.Database) {
			return true
		}
		if schema.Touches(s.ddl, p.flavor, id) {
			break
		}
	}
	return false
}

// conditional matches every statement that may contain IF NOT EXISTS.
var conditional = regexp.MustCompile(`(?is)\bIF\b.*\bNOT\b.*\bEXISTS\b`)

// forgetChanged forgets the tables and databases that a statement changes.
func (p *proof) forgetChanged(d schema.DDL) error {
	added, err := p.apply(p.entries, d)
	if err != nil {
		return fmt.Errorf("transaction %s: %w", d.Group, err)
	}
	changed := added.latest()
	p.exhausted = p.exhausted || len(changed) > 0
	// An ALTER TABLE that fails when it is repeated marks every name in it as lost, even a column's.
	named := map[schema.ID]bool{}
	effects := schema.EffectsOf(d, p.flavor)
	for _, id := range slices.Concat(effects.Tables, effects.To) {
		named[p.tracker.Stored(id)] = true
	}
	for id, t := range p.entries.latest() {
		if c := changed[id]; c != nil && c.Unread != "" && len(named) > 0 && !named[id] {
			continue
		}
		// A rename or copy of an unknown table removes its target without adding an entry.
		if t.Dropped || (changed[id] == nil && (!t.IsTable() || p.tracker.Table(id) == t)) {
			continue
		}
		p.unknown[id], p.exhausted = d, true
		// The reason also keeps a later rewind from mistaking the entry for the result of a DROP.
		entry := &schema.Table{ID: id, Dropped: true, Unread: p.unknownError(id).Error(), Version: p.entries.version() + 1}
		if id.IsDatabase() { // Unread is defined only for tables
			entry.Comment, entry.Unread = entry.Unread, ""
		}
		p.entries = append(p.entries, entry)
	}
	return nil
}

func (p *proof) unknownError(id schema.ID) error {
	name := strings.TrimSuffix(id.String(), ".")
	if d, ok := p.unknown[id]; ok {
		return fmt.Errorf(frozen.Forgotten+"%s before %s (transaction %s)", name, schema.Describe(d, p.flavor), d.Group)
	}
	return errors.New(frozen.Forgotten + name)
}

// simulate applies the statements after the new position to the tracker, as the connector will.
func (p *proof) simulate() error {
	p.simulated = p.entries.latest()
	steps := slices.DeleteFunc(p.steps, func(s step) bool { return !s.replayed })
	for i, s := range steps {
		changes, failure := p.follow(s.ddl)
		if failure != nil {
			if s.read {
				return fmt.Errorf("transaction %s: %w", s.ddl.Group, failure)
			}
			return nil // the connector stops here too, and reports the statement
		}
		for _, c := range changes {
			if err := p.checkChange(s, c); err != nil {
				return err
			}
			maps.Copy(p.simulated, history(c.Stored()).latest())
		}
		if s.read && !slices.ContainsFunc(steps[i+1:], func(later step) bool { return later.read }) {
			if err := p.checkArrival(); err != nil {
				return err
			}
		}
		for id := range s.rows {
			if t := p.simulated[id]; p.tracker.Table(id) == nil && (t == nil || !t.Sequence) {
				return p.unknownError(id)
			}
		}
	}
	return nil
}

// checkArrival returns an error unless the simulation has reproduced the databases and captured
// tables of the known position.
func (p *proof) checkArrival() error {
	for id, want := range p.known {
		if got := p.simulated[id]; id.IsDatabase() && !want.Dropped && (got == nil || got.Charset != want.Charset) {
			return p.unknownError(id)
		}
		if got := p.tracker.Table(id); want.IsTable() && !want.Dropped && p.capture(id) && (got == nil || !got.ReadsAs(want)) {
			return p.unknownError(id)
		}
	}
	return nil
}

// checkChange returns an error if a simulated CREATE TABLE depends on unknown facts: the default
// character set of the database, or whether the table existed.
func (p *proof) checkChange(s step, c schema.Change) error {
	if c.Kind == schema.Created {
		database := schema.ID{Database: c.ID.Database}
		if d := p.simulated[database]; (d != nil && d.Dropped) || (d == nil && p.capture(c.ID)) {
			return p.unknownError(database)
		}
		if _, unknown := p.unknown[c.ID]; (unknown || (s.read && !s.undone)) && conditional.MatchString(s.ddl.Statement) {
			return p.unknownError(c.ID)
		}
	}
	delete(p.unknown, c.ID)
	return nil
}
