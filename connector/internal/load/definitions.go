package load

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/source"
)

// ErrConcurrentDDL means that the caller must load all definitions again.
var ErrConcurrentDDL = problem.Kind{Code: "table.reloaded", Retry: problem.Always, Class: problem.Source}.
	New("tables were changed while their definitions were read")

// MaxRounds limits how often [Definitions.Settle] checks the binlog for DDL.
const MaxRounds = 5

const reasonUncertain = "DDL kept changing the table while the connector read its definition"

// Definitions corrects the result of [schema.Reload] for concurrent DDL.
type Definitions struct {
	Tracker *schema.Tracker
	History []*schema.Table // the argument of Reload
	Loaded  []*schema.Table // the result of Reload
	// Binlog.Start is the position of the definitions, and at first precedes Reload. Binlog.Capture
	// selects the tables that must not become unknown.
	Binlog  binlog.Config
	Querier schema.Querier
	// End returns the end of the binlog, and the position at which a stream would start there.
	End func(context.Context) (end, start event.Position, err error)

	uncertain map[schema.ID]bool // nil until the first check, when all tables are uncertain
	changed   bool               // Tracker differs from Loaded
}

// Settle advances Binlog.Start until the definitions of all captured tables are valid there. It
// returns the end of the binlog at that time, or zero if the position has not changed.
func (d *Definitions) Settle(ctx context.Context) (reached event.Position, _ error) {
	for round := 1; ; round++ {
		end, start, statements, err := d.check(ctx)
		switch {
		case err != nil || len(d.uncertain) == 0:
			return reached, err
		case round == MaxRounds:
			return reached, d.checkCaptured()
		}
		if err := d.advance(ctx, start, statements); err != nil {
			return reached, err
		}
		reached = end
	}
}

// MoveTo makes the definitions valid at a later position. statements must contain all DDL between
// Binlog.Start and that position.
func (d *Definitions) MoveTo(ctx context.Context, to event.Position, statements []schema.DDL) error {
	if err := d.advance(ctx, to, statements); err != nil || len(d.uncertain) == 0 {
		return err
	}
	if _, _, _, err := d.check(ctx); err != nil {
		return err
	}
	return d.checkCaptured()
}

func (d *Definitions) checkCaptured() error {
	for id := range d.uncertain {
		if d.Binlog.Capture(id) {
			return fmt.Errorf("%w: %s", ErrConcurrentDDL, id)
		}
	}
	return nil
}

// check reads the DDL up to the end of the binlog. Only the tables that it names stay uncertain.
func (d *Definitions) check(ctx context.Context) (end, start event.Position, statements []schema.DDL, err error) {
	if end, start, err = d.End(ctx); err != nil {
		return end, start, nil, err
	}
	// A start without an offset always needs the search: DDL is in MySQL's binlog before it is in gtid_executed.
	if at := d.Binlog.Start; at.File != end.File || at.Offset != end.Offset {
		_, err = binlog.SurveyFrom(ctx, d.Binlog, end, func(g *binlog.Group) error {
			statements = append(statements, g.DDL...)
			return nil
		})
		if err != nil {
			return end, start, nil, fmt.Errorf("search the binlog for concurrent DDL: %w", err)
		}
	}
	named := map[schema.ID]bool{}
	for _, statement := range statements {
		ids, err := d.findSubjects(statement)
		if err != nil {
			return end, start, nil, err
		}
		for _, id := range ids {
			named[id] = true
		}
	}
	if d.uncertain == nil {
		d.uncertain = named
	}
	maps.DeleteFunc(d.uncertain, func(id schema.ID, _ bool) bool { return !named[id] && !named[schema.ID{Database: id.Database}] })
	return end, start, statements, nil
}

// findSubjects returns the databases and tracked tables whose definitions a statement may change.
func (d *Definitions) findSubjects(statement schema.DDL) ([]schema.ID, error) {
	if !schema.TouchesAny(statement, d.Tracker.Flavor()) {
		return nil, nil
	}
	ids, complete := d.Tracker.Subjects(statement)
	if !complete {
		return nil, ErrConcurrentDDL
	}
	return slices.DeleteFunc(ids, func(id schema.ID) bool { return !id.IsDatabase() && !d.Tracker.Tracks(id) }), nil
}

// advance reads the uncertain tables again, and those that DDL has changed before a position.
// Statements on databases are applied instead: in order, they give the same defaults whether or not
// the load has already seen some of them.
func (d *Definitions) advance(ctx context.Context, to event.Position, statements []schema.DDL) error {
	passed, err := binlog.NewCover(to)
	if err != nil {
		return err
	}
	for _, statement := range statements {
		if has, err := passed.Has(statement.Group); err != nil {
			return err
		} else if has {
			if err := d.pass(statement); err != nil {
				return err
			}
		}
	}
	d.Binlog.Start = to
	maps.DeleteFunc(d.uncertain, func(id schema.ID, _ bool) bool { return id.IsDatabase() })
	for id := range d.uncertain {
		if err := d.readTable(ctx, id); err != nil {
			return err
		}
	}
	return nil
}

func (d *Definitions) pass(statement schema.DDL) error {
	ids, err := d.findSubjects(statement)
	if len(ids) > 0 && ids[0].IsDatabase() {
		d.changed = true
		if _, err := d.Tracker.Follow(statement); err != nil {
			return ErrConcurrentDDL
		}
	}
	for _, id := range ids {
		d.uncertain[id] = true
	}
	return err
}

// readTable replaces a table's definition with the server's. It queries the table by name, because
// that waits for running DDL, while a list of tables may omit a table that is being renamed.
func (d *Definitions) readTable(ctx context.Context, id schema.ID) error {
	d.changed = true
	if _, err := d.Tracker.Apply(schema.DDL{Statement: "DROP TABLE " + schema.Backquoted(id)}); err != nil {
		d.markUnknown(id, err.Error())
	}
	err := schema.LoadTable(ctx, d.Querier, d.Tracker, id)
	switch {
	case errors.Is(err, schema.ErrDDL):
		d.markUnknown(id, err.Error())
	case source.IsNoSuchTable(err), source.IsDenied(err), source.HasCode(err, mysql.ER_DBACCESS_DENIED_ERROR): // a load would not list it either
	default:
		return err
	}
	return nil
}

func (d *Definitions) markUnknown(id schema.ID, reason string) {
	d.Tracker.Put(&schema.Table{ID: id, Dropped: true, Unread: reason})
}

// Finish marks the uncertain tables as unknown, and returns the entries to append to History. They
// omit the replaced definitions, which a rewind would mistake for earlier versions.
func (d *Definitions) Finish() ([]*schema.Table, error) {
	if !d.changed {
		return d.Loaded, nil
	}
	for id := range d.uncertain {
		d.markUnknown(id, reasonUncertain)
	}
	entries, exists := d.Tracker.Versions(), map[schema.ID]bool{}
	var version schema.Version
	for _, t := range entries {
		exists[t.ID], version = true, max(version, t.Version)
	}
	for _, t := range d.Loaded {
		if !exists[t.ID] { // History may define it
			entries, version = append(entries, &schema.Table{ID: t.ID, Dropped: true, Version: t.Version}), max(version, t.Version)
		}
	}
	for id, reason := range d.Tracker.Unread() {
		version++
		entries = append(entries, &schema.Table{ID: id, Dropped: true, Unread: reason, Version: version})
	}
	return entries, d.Tracker.Restore(slices.Concat(d.History, entries), version)
}
