package unlogged

import (
	"reflect"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/routing"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// Finding is the effect of a statement on some outputs of one table.
type Finding struct {
	schema.UnloggedChange

	Causes  []mark.Cause // not empty
	Columns []string     // the columns or fields with new values, if they are known
	From    schema.ID    // the table's former name, if it was renamed to an unused name
	// KeepsTopic means that the records of both names may go to the same topics.
	KeepsTopic bool
}

// IsDamage is false if the finding only leaves outputs unverified.
func (f Finding) IsDamage() bool { return f.Causes[0].Reason.IsDamage() }

// String describes the cause.
func (f Finding) String() string {
	switch {
	case !f.IsDamage():
		return "cdcd cannot prove that " + f.Operation + " kept the existing rows and values"
	case f.From != schema.ID{}:
		return "the table was renamed from " + f.From.String() + ", and its existing rows were not published"
	case f.Operation == renameTable && f.Adds:
		return "RENAME TABLE gave the name to another table"
	case f.Operation == renameTable:
		return "the table was renamed, and the topic keeps its rows"
	case f.Operation == alterIgnore:
		return "ALTER IGNORE TABLE or an online schema change may have dropped rows that violate a constraint"
	case f.Adds && f.Removes:
		return f.Operation + " replaced rows without row events"
	case f.Adds:
		return f.Operation + " added rows without row events"
	case f.Removes:
		return f.Operation + " removed rows without row events"
	case f.Columns == nil:
		return f.Operation + " may have changed record keys or existing values"
	}
	return f.Operation + " may have changed the existing values of " + strings.Join(f.Columns, ", ")
}

// Config holds the dependencies of a [Detector].
type Config struct {
	Connector *config.Config
	Tracker   *schema.Tracker
	Records   *advice.CompatChecker
	Marks     *mark.Recorder
	// IsVisible reports whether the tracker would know a table of that name.
	IsVisible func(schema.ID) bool
	// IsBackfilled reports whether the current statement starts the backfill of an output.
	IsBackfilled func(mark.Output) bool
	// Rekeys reports whether a renamed table keeps its change topic, but gets other record keys.
	Rekeys func(before, after *schema.Table) bool
	// ListReencoded returns the columns or fields that consumers misread in the records of the old definition.
	ListReencoded func(before, after *schema.Table, o mark.Output) []string
}

// Detector applies the DDL of one stream. After a restart it knows less, and may report more.
type Detector struct {
	cfg   Config
	empty map[schema.ID]int // [mark.Recorder.Reads] of the tables that the stream has created, until their first row
}

// NewDetector returns a Detector for a stream that starts at the tracker's position.
func NewDetector(cfg Config) *Detector {
	note.Prune(cfg.Marks, routing.ListExisting(cfg.Tracker))
	return &Detector{cfg: cfg, empty: map[schema.ID]int{}}
}

// NoteRows records that a table may have rows.
func (d *Detector) NoteRows(id schema.ID) { delete(d.empty, d.cfg.Tracker.Stored(id)) }

func (d *Detector) isEmpty(id schema.ID) bool {
	reads, ok := d.empty[id]
	return ok && reads == d.cfg.Marks.Reads(id)
}

// statement holds what is known before a statement is applied, and collects its findings.
type statement struct {
	*Detector
	ddl      schema.DDL
	before   map[schema.ID]*schema.Table // the existing subjects; nil for an unknown definition
	origins  origins
	parsed   bool     // origins is valid
	ignores  bool     // it is ALTER IGNORE TABLE
	clauses  []string // see [schema.Tracker.Clauses]
	rows     []schema.UnloggedChange
	renames  []schema.Rename // those of tables, without intermediate names
	findings []Finding
}

// Follow calls apply, which applies a statement to the tracker, and adds the statement's findings.
func (d *Detector) Follow(ddl schema.DDL, apply func(schema.DDL) ([]schema.Change, error)) ([]schema.Change, []Finding, error) {
	t := d.cfg.Tracker
	s := &statement{Detector: d, ddl: ddl, before: map[schema.ID]*schema.Table{}, rows: t.UnloggedChanges(ddl)}
	subjects, _ := t.Subjects(ddl)
	var altered []schema.ID
	altered, s.clauses = t.Clauses(ddl)
	unknown := t.Unread()
	for _, id := range slices.Concat(subjects, altered) {
		if table := t.Table(id); table != nil || unknown[id] != "" {
			s.before[id] = table
		}
	}
	s.origins, s.parsed = t.ColumnOrigins(ddl)
	s.ignores = slices.ContainsFunc(s.rows, func(ch schema.UnloggedChange) bool { return ch.Operation == alterIgnore })
	changed, err := apply(ddl)
	if err != nil {
		return changed, nil, err
	}
	renames := hide.CollapseRenames(t.Renames(ddl))
	s.renames = slices.DeleteFunc(slices.Clone(renames), func(r schema.Rename) bool { return s.isView(r.From) })
	var subject schema.ID // a table that keeps its name
	if len(renames) == 0 && len(subjects) > 0 {
		subject = subjects[0]
	}
	s.findDamage(subject)
	s.findDoubts()
	s.alterShadow(subject)
	s.remember(changed)
	return changed, s.findings, nil
}

// findDamage adds the findings that set marks.
func (s *statement) findDamage(subject schema.ID) {
	for _, ch := range s.rows {
		if ch.Operation != alterIgnore {
			s.addRows(ch)
		}
	}
	s.checkRenames()
	if altersTable.MatchString(schema.Describe(s.ddl, s.cfg.Tracker.Flavor())) {
		s.checkAltered(subject, len(s.rows) > 0 && !s.ignores)
	}
}

// Compare returns the findings for a definition that replaces another one without a statement.
func (d *Detector) Compare(before, after *schema.Table) []Finding {
	s := &statement{Detector: d}
	const operation = "DDL outside the binlog"
	s.addValues(operation, after.ID, s.newAlteration(before, after), nil)
	s.addDoubt(operation, after.ID, func(mark.Output) bool { return reflect.DeepEqual(before.Columns, after.Columns) })
	return s.findings
}

const (
	alterTable   = "ALTER TABLE"
	alterIgnore  = "ALTER IGNORE TABLE"
	renameTable  = "RENAME TABLE"
	onlineChange = "an online schema change"
)

var (
	altersTable = regexp.MustCompile(`^(ALTER TABLE|CREATE INDEX|DROP INDEX) `)
	// addsConstraint matches the clauses for which ALTER IGNORE TABLE deletes the rows that violate them.
	addsConstraint = regexp.MustCompile(`(?i)(\b|\d)(UNIQUE|PRIMARY|CHECK|PARTITION|REFERENCES)\b`)
)

// CreatesTable reports whether a statement has certainly created a table. [schema.Created] also stands
// for a definition that an operator supplies.
func CreatesTable(d schema.DDL, flavor schema.Flavor) bool {
	return strings.HasPrefix(schema.Describe(d, flavor), "CREATE TABLE ") && !schema.MayBeSkipped(d, flavor)
}

// remember updates the Detector after the statement.
func (s *statement) remember(changed []schema.Change) {
	stillEmpty := slices.DeleteFunc(slices.Clone(s.renames), func(r schema.Rename) bool {
		_, replaces := s.before[r.To]
		return replaces || !s.isEmpty(r.From) || !routing.PublishesRows(s.cfg.Connector.Filter, r.To)
	})
	for _, ch := range changed {
		switch ch.Kind {
		case schema.Created:
			// Only a snapshot sees the rows of an excluded GTID source.
			if routing.PublishesRows(s.cfg.Connector.Filter, ch.ID) && !s.cfg.Connector.Sources.IsSet() && CreatesTable(s.ddl, s.cfg.Tracker.Flavor()) {
				s.empty[ch.ID] = s.cfg.Marks.Reads(ch.ID)
			}
			s.beginShadow(ch.ID)
		case schema.Dropped, schema.Renamed, schema.Lost:
			delete(s.empty, ch.ID)
			delete(s.empty, ch.Previous)
		case schema.Altered, schema.Truncated, schema.DatabaseChanged, schema.SequenceChanged:
		}
	}
	for _, r := range stillEmpty {
		s.empty[r.To] = s.cfg.Marks.Reads(r.To)
	}
	for _, ch := range s.rows {
		if ch.Adds {
			s.NoteRows(ch.Table)
		}
	}
}

// findCause returns the cause for the outputs of a table, or nil if skip, which may be nil, leaves none.
func (s *statement) findCause(reason mark.Reason, id schema.ID, skip func(mark.Output) bool) []mark.Cause {
	outputs := s.cfg.Marks.Outputs(id, reason)
	if skip != nil {
		outputs = slices.DeleteFunc(outputs, skip)
	}
	if len(outputs) == 0 || (s.isEmpty(id) && (reason == mark.Removed || reason == mark.Values)) {
		return nil
	}
	return []mark.Cause{{Reason: reason, Outputs: outputs}}
}

func (s *statement) add(f Finding) {
	if len(f.Causes) > 0 {
		s.findings = append(s.findings, f)
	}
}

func (s *statement) addRows(ch schema.UnloggedChange) {
	f := Finding{UnloggedChange: ch}
	if ch.Removes {
		f.Causes = s.findCause(mark.Removed, ch.Table, s.publishesTruncate)
		for i := range f.Causes {
			f.Causes[i].Truncates = s.truncates()
		}
	}
	if ch.Adds {
		f.Causes = append(f.Causes, s.findCause(mark.Incomplete, ch.Table, nil)...)
	}
	s.add(f)
}

// truncates reports whether the statement has certainly emptied a base table.
func (s *statement) truncates() bool {
	return len(s.rows) > 0 && s.rows[0].Operation == "TRUNCATE TABLE" && s.ddl.Doubt == ""
}

// publishesTruncate reports whether an output gets a record for the statement's removal of all rows.
func (s *statement) publishesTruncate(o mark.Output) bool {
	t := s.before[o.Table]
	return o.Contract == "" && s.truncates() && t != nil && s.cfg.Records.PublishesTruncate(t)
}

// newAlteration returns nil if a definition is unknown.
func (s *statement) newAlteration(before, after *schema.Table) *alteration {
	const strictModes = 1<<21 | 1<<22 // STRICT_TRANS_TABLES and STRICT_ALL_TABLES
	if before == nil || after == nil {
		return nil
	}
	return &alteration{before, after, s.origins, s.cfg.Tracker.Flavor(), s.ddl.SQLMode&strictModes != 0 && !s.ignores}
}

// checkAltered handles a table that keeps its name. onlyRows is true for clauses such as DROP PARTITION,
// which cannot be combined with others.
func (s *statement) checkAltered(id schema.ID, onlyRows bool) {
	before, exists := s.before[id]
	if !exists || onlyRows {
		return
	}
	var a *alteration
	if s.parsed {
		a = s.newAlteration(before, s.cfg.Tracker.Table(id))
	}
	if a != nil || !schema.KeepsColumns(s.ddl, s.cfg.Tracker.Flavor()) {
		s.addValues(alterTable, id, a, nil)
	}
	s.checkDiscarded(id, a)
}

// checkDiscarded finds the rows that ALTER TABLE does not copy. a may be nil.
func (s *statement) checkDiscarded(id schema.ID, a *alteration) {
	switch {
	case s.ignores && (a == nil || a.mayHaveDuplicates() || addsConstraint.MatchString(s.ddl.Statement)):
		s.addRows(schema.UnloggedChange{Table: id, Operation: alterIgnore, Removes: true})
	case a != nil && !discardsRows(a.before) && discardsRows(a.after):
		s.addRows(schema.UnloggedChange{Table: id, Operation: "ENGINE BLACKHOLE", Removes: true})
	}
}

func discardsRows(t *schema.Table) bool { return strings.EqualFold(t.Engine, "BLACKHOLE") }

// addValues finds the outputs with changed values. If a is nil, any value or key may have changed.
func (s *statement) addValues(operation string, id schema.ID, a *alteration, skip func(mark.Output) bool) {
	f := Finding{UnloggedChange: schema.UnloggedChange{Table: id, Operation: operation}}
	for _, c := range s.findCause(mark.Values, id, skip) {
		for _, o := range c.Outputs {
			if columns, cause := s.compareOutput(a, o); cause.KeyChanged || columns != nil {
				cause.Reason, cause.Outputs = c.Reason, []mark.Output{o}
				f.Causes, f.Columns = append(f.Causes, cause), append(f.Columns, columns...)
			}
		}
	}
	slices.Sort(f.Columns)
	f.Columns = slices.Compact(f.Columns)
	s.add(f)
}

// compareOutput returns the changed columns, and a cause that describes only the effect on the keys.
func (s *statement) compareOutput(a *alteration, o mark.Output) ([]string, mark.Cause) {
	if a == nil {
		return nil, mark.Cause{KeyChanged: true}
	}
	misread := s.cfg.ListReencoded(a.before, a.after, o)
	if c, source := s.findContract(o); c != nil {
		fields, keyChanged := a.compareFields(c, source)
		return append(fields, misread...), mark.Cause{KeyChanged: keyChanged}
	}
	key, reencoded := s.cfg.Records.CompareKeys(a.before, a.after)
	columns, keyChanged := a.compareColumns(key, s.noteFormerColumns(o.Table, a), func(column string) bool { return s.cfg.Connector.Filter.Column(o.Table, column) })
	entersTopic := columns != nil && s.cfg.Connector.Format.Transforms.DropsRows() // a filter may accept the new values
	// The topic may have no record from the time without a key. If it has, the verification refuses the repair.
	withheld := s.cfg.Connector.MarksFailedTables && (s.cfg.Records.IsKeyless(a.before) || s.cfg.Records.IsKeyless(a.after))
	return append(columns, misread...), mark.Cause{KeyChanged: keyChanged || reencoded || entersTopic, Rekeys: reencoded && !withheld}
}

// findContract returns nil for a change topic.
func (d *Detector) findContract(o mark.Output) (*contract.Contract, *contract.Source) {
	for _, c := range d.cfg.Connector.Format.Contracts {
		if c.Topic == o.Contract {
			return c, publish.SourceOf(c, o.Table)
		}
	}
	return nil, nil
}
