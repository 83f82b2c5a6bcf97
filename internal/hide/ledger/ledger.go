package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/hide"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// Config holds the dependencies of a [Ledger]. Only the first three are required.
type Config struct {
	Connector *config.Config
	Tracker   *schema.Tracker
	// CanStore reports whether the schema history accepts records, which needs level 5.
	CanStore func() bool

	View   *hide.View // receives the state
	Logger *zap.Logger
	// Supplied holds definitions that the stream may adopt, besides those in the history.
	Supplied []*schema.Table
	// IsVisible reports whether the tracker would know a table of that name.
	IsVisible func(schema.ID) bool
	// IsPending reports whether a table of a newly tracked database has yet to reach the tracker.
	IsPending func(schema.ID) (bool, error)
	// Mark receives the tables whose topics need a repair.
	Mark func(id schema.ID, reason mark.Reason, cause string)
	// Report receives a sentence for each published table's column that only a former name hides.
	Report func([]string)
}

// Ledger tracks the names of hidden data along the binlog. It is not safe for concurrent use, and
// must be discarded after an error.
type Ledger struct {
	cfg    Config
	policy *policy
	links  linkSet
	state  *hide.State
	// known holds the last checked definition of each existing table, even if the tracker has lost it.
	// If nothing is hidden, it has only the tables that are named like helpers.
	known     map[schema.ID]*schema.Table
	removed   map[schema.ID]*schema.Table // the same for recently vacated names
	vacated   map[schema.ID]bool          // those that were vacated under the current configuration
	renamed   map[hide.Name]bool          // the existing columns that this session has seen renamed, folded
	unsettled bool                        // the view may hide more than state
}

// Open returns the ledger at the end of a schema history, for a stream from one position of a binlog
// that ends at another. The caller must call [Ledger.Start] before it publishes.
func Open(cfg Config, history []*schema.Table, from, end event.Position) (*Ledger, error) {
	records, err := hide.ReadRecords(history)
	if err != nil {
		return nil, err
	}
	cfg.View, cfg.Logger = cmp.Or(cfg.View, &hide.View{}), cmp.Or(cfg.Logger, zap.NewNop())
	l := &Ledger{cfg: cfg, known: map[schema.ID]*schema.Table{}, removed: map[schema.ID]*schema.Table{}, vacated: map[schema.ID]bool{}}
	l.renamed = map[hide.Name]bool{}
	l.links = linkSet{records: map[schema.ID]hide.Record{}, unsaved: map[schema.ID]bool{}}
	for _, r := range records {
		l.links.records[r.Table] = r
	}
	if l.links.ahead, err = findAhead(records, from, end); err != nil {
		return nil, err
	}
	if l.policy, err = newPolicy(cfg.Connector); err != nil {
		return nil, err
	}
	l.rememberHistory(history)
	for _, t := range history {
		if t.From != "" {
			l.cfg.Supplied = append(slices.Clip(l.cfg.Supplied), t)
		}
	}
	l.state = l.links.buildState(cfg.Tracker.Table)
	cfg.View.Set(l.state)
	return l, nil
}

// findAhead returns the transactions of links that lie between two positions.
func findAhead(records []hide.Record, from, end event.Position) (map[string]bool, error) {
	ahead := map[string]bool{}
	if len(records) == 0 || from.IsZero() {
		return ahead, nil
	}
	read, err1 := binlog.NewCover(from)
	logged, err2 := binlog.NewCover(end)
	for _, r := range records {
		for _, link := range r.Links {
			for _, group := range []string{link.From, link.Until} {
				// An ID that cannot be parsed identifies no transaction of this binlog.
				isRead, err := read.Has(group)
				if isLogged, _ := logged.Has(group); isLogged && group != "" && err == nil && !isRead {
					ahead[group] = true
				}
			}
		}
	}
	return ahead, errors.Join(err1, err2)
}

// rememberHistory updates l.known with a whole schema history.
func (l *Ledger) rememberHistory(history []*schema.Table) {
	l.remember(history...)
	clear(l.vacated)
	for _, id := range listLost(history) {
		if t := l.reconstruct(id); t != nil {
			l.remember(t)
		}
	}
}

// remember updates l.known with entries of the schema history.
func (l *Ledger) remember(entries ...*schema.Table) {
	for _, t := range entries {
		switch {
		case !t.IsTable() || t.ID.Database == "" || t.From != "":
		case t.Unread != "":
			if last := l.removed[t.ID]; last != nil { // an unknown table may have the data that its name had
				l.remember(last)
			}
		case t.Dropped:
			l.forget(t.ID)
		case l.policy.hidesAny() || hide.MayBeHelper(t.ID):
			l.known[t.ID] = t
			delete(l.removed, t.ID)
			delete(l.vacated, t.ID)
		}
	}
}

func (l *Ledger) forget(id schema.ID) {
	if len(l.removed) > len(l.known)+maxVacated {
		clear(l.removed)
		clear(l.vacated)
	}
	if t := l.known[id]; t != nil {
		l.removed[id], l.vacated[id] = t, true
		delete(l.known, id)
	}
}

// maxVacated bounds Ledger.removed. It leaves room for the tables of a dropped database.
const maxVacated = 10_000

// Start applies the configuration, and checks the tracker's definitions. loaded is set if these come
// from the server, so that statements may have been skipped.
func (l *Ledger) Start(loaded bool) error {
	ids := l.listTables()
	l.endUnprotected()
	if err := l.startHelpers(ids, loaded); err != nil {
		return err
	}
	if err := l.classifySupplied(); err != nil {
		return err
	}
	if loaded {
		if err := l.Accept(l.cfg.Tracker.Tables(), Loaded); err != nil {
			return err
		}
		for id := range l.known {
			if l.cfg.Tracker.Table(id) == nil && !slices.Contains(ids, id) {
				l.forget(id)
			}
		}
		clear(l.vacated)
	}
	err := l.check(ids)
	l.report()
	return err
}

func (l *Ledger) listTables() (ids []schema.ID) {
	for _, t := range l.cfg.Tracker.Tables() {
		ids = append(ids, t.ID)
	}
	return slices.AppendSeq(ids, maps.Keys(l.cfg.Tracker.Unread()))
}

func (l *Ledger) isCaptured(id schema.ID) bool {
	return (l.policy.Lists(id) && !l.links.records[id].Withheld) || l.cfg.Connector.Filter.HasContract(id)
}

// endUnprotected ends the links whose rules an edit has removed, so that a rule for the same temporary
// name can be used again.
func (l *Ledger) endUnprotected() {
	for id := range l.links.records {
		l.links.end(id, "", func(link hide.Link) bool {
			x, ok := findPart(l.cfg.Tracker.Table(id), link.Column)
			return ok && l.isCaptured(id) && !l.protects(x, link) && (!link.Omitted || x.index == rows || !l.policy.omitsAll(x.table))
		})
	}
}

// protects reports whether any setting applies to the origin of a link of x.
func (l *Ledger) protects(x part, link hide.Link) bool {
	link.Omitted = link.Omitted && (x.index == rows || l.policy.includesSome(x.table, link.Origin.Table))
	return !l.policy.evaluate(x, link).isEmpty()
}

// refresh makes the view hide at least what the links do.
func (l *Ledger) refresh() {
	if l.links.stale {
		l.state, l.links.stale, l.unsettled = l.links.buildState(l.cfg.Tracker.Table), false, true
		l.cfg.View.Extend(l.state)
	}
}

// findRule returns the strongest column rule for a name in a state, and the name that it matches.
func (l *Ledger) findRule(state *hide.State, n hide.Name) (hide.Rule, hide.Name) {
	rule, matched := l.policy.Match(n, true), n
	for _, link := range state.Aliases[n.Fold()] {
		if other := l.policy.Match(link.Origin, link.Omitted); other.Strength > rule.Strength {
			rule, matched = other, link.Origin
		}
	}
	return rule, matched
}

// evaluate returns the protection with which x is published.
func (l *Ledger) evaluate(x part) protection {
	p := l.policy.evaluateOwn(x, schema.ID{})
	p.rule, _ = l.findRule(l.state, x.name())
	return p
}

// check returns an error if a part of the tables would be less protected than under another of its names.
func (l *Ledger) check(ids []schema.ID) error {
	l.refresh()
	if len(l.links.records) == 0 {
		return nil
	}
	for _, id := range ids {
		if err := l.checkFormers(id); err != nil {
			return err
		}
		for _, x := range partsOf(cmp.Or(l.cfg.Tracker.Table(id), l.describe(id))) {
			for _, link := range l.state.Aliases[x.name().Fold()] {
				if err := l.checkLink(x, link); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (l *Ledger) checkLink(x part, link hide.Link) error {
	id, former := x.table.ID, l.policy.evaluate(x, link)
	if l.isCaptured(id) && l.cfg.Tracker.Table(id) != nil {
		now := l.evaluate(x)
		if lost := now.findLost(former); lost != "" {
			return exposedf("%s holds the data of %s, but %s does not treat it alike. Make that property cover both names or, to publish the data, neither", x.name(), link.Origin, lost)
		}
		if now.inKey && !former.inKey && former.rule.Strength > 0 {
			return exposedf("%s holds the data of %s, but is in the record key, which %s does not affect. Change message.key.columns", x.name(), link.Origin, former.rule.Property)
		}
	}
	if l.cfg.CanStore() {
		return nil
	}
	in := id // a restart forgets the link, except that of a helper to the same name in its original
	if slices.Contains(l.links.records[id].Originals, link.Origin.Table) {
		in = link.Origin.Table
	}
	if lost := l.policy.evaluateOwn(x, in).findLost(former); lost != "" {
		return exposedf("%s holds the data of %s, and %s cannot follow it before the cluster is finalized. Add %s to that property, or run cdcd cluster finalize and restart the connector",
			x.name(), link.Origin, lost, hide.Name{Table: in, Column: x.name().Column})
	}
	return nil
}

func (l *Ledger) report() {
	if l.cfg.Report == nil {
		return
	}
	var notices []string
	for name := range l.state.Aliases {
		x, ok := findPart(l.cfg.Tracker.Table(name.Table), name.Column)
		if !ok || !l.isCaptured(name.Table) {
			continue
		}
		rule, origin := l.findRule(l.state, x.name())
		fix := "add it to %s, or remove that rule to publish it"
		if rule != l.policy.Match(origin, false) {
			fix = "remove it from %s, or add the other name to publish it"
		}
		if origin != x.name() {
			notices = append(notices, fmt.Sprintf("column %s is hidden because it holds the data of %s; "+fix, x.name(), origin, rule.Property))
		}
	}
	slices.Sort(notices)
	l.cfg.Report(notices)
}

// IsDue reports whether [Ledger.Settle] has work without a changed table.
func (l *Ledger) IsDue() bool { return l.unsettled || (len(l.links.unsaved) > 0 && l.cfg.CanStore()) }

// Settle precedes the first use of changed definitions, and returns the entries to store with them.
// Before it hides less, it calls drain, which must wait until all earlier rows are encoded, and discard
// their encoders.
func (l *Ledger) Settle(changes []schema.Change, drain func() error) ([]*schema.Table, error) {
	var tables []*schema.Table
	for _, ch := range changes {
		if t := l.cfg.Tracker.Table(ch.ID); t != nil {
			tables = append(tables, t)
		}
	}
	if err := l.Accept(tables, Adopted); err != nil {
		return nil, err
	}
	if l.unsettled {
		if err := drain(); err != nil {
			return nil, err
		}
		l.cfg.View.Set(l.state)
		l.unsettled = false
		l.report()
	}
	return l.TakeEntries(), nil
}

// TakeEntries adds the changed records to the tracker's history, and returns them for storage.
func (l *Ledger) TakeEntries() (entries []*schema.Table) {
	if len(l.links.unsaved) == 0 || !l.cfg.CanStore() {
		return nil
	}
	l.links.evict(func(id schema.ID) bool { return cmp.Or(l.cfg.Tracker.Table(id), l.known[id]) != nil })
	for _, id := range sortIDs(slices.Collect(maps.Keys(l.links.unsaved))) {
		r := l.links.record(id)
		entry := r.Entry()
		r.Version, entries = l.cfg.Tracker.Put(entry), append(entries, entry)
		if !r.IsEmpty() {
			l.links.records[id] = r
		}
	}
	clear(l.links.unsaved)
	return entries
}

// Fork returns a ledger that reads ahead with a copy of the tracker. It only extends the view, and the
// stream repeats its statements.
func (l *Ledger) Fork(tracker *schema.Tracker) *Ledger {
	fork := *l
	fork.cfg.Tracker, fork.cfg.Logger, fork.cfg.Mark, fork.cfg.Report = tracker, zap.NewNop(), nil, nil
	fork.links = linkSet{records: maps.Clone(l.links.records), unsaved: map[schema.ID]bool{}, ahead: maps.Clone(l.links.ahead)}
	fork.known, fork.removed, fork.vacated = maps.Clone(l.known), maps.Clone(l.removed), maps.Clone(l.vacated)
	fork.renamed, l.unsettled = maps.Clone(l.renamed), true
	return &fork
}

func (l *Ledger) mark(id schema.ID, reason mark.Reason, cause string) {
	if l.cfg.Mark != nil && l.isCaptured(id) {
		l.cfg.Mark(id, reason, cause)
	}
}
