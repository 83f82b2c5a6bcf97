package contractcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// ErrBroken means that a contract cannot be published from its table. It is not retryable.
var ErrBroken = problem.New("contract.broken", "a contract does not fit its table")

// Tables checks contracts against the current definitions of a tracker.
//
// An operator cannot change the definitions in the binlog. One that precedes the session is therefore
// accepted if the contracts fit the server's table again. The encoder then rejects the rows that it
// cannot publish exactly.
type Tables struct {
	Contracts []*contract.Contract
	Encoder   *format.Encoder
	Tracker   *schema.Tracker
	Logger    *zap.Logger
	// SessionStart is the end of the binlog when the session connected.
	SessionStart event.Position
	// LoadTables reads definitions from the server. It omits those that are unavailable.
	LoadTables func(context.Context, []schema.ID) (*schema.Tracker, error)
}

// CheckAll checks every contract.
func (t Tables) CheckAll(ctx context.Context) error {
	violations := t.Encoder.CheckContracts(nil, t.Tracker.Table)
	if violations == nil {
		return nil
	}
	remaining, err := t.checkServer(ctx, nil, violations)
	if remaining == nil {
		return err
	}
	return fmt.Errorf("%w: %w", ErrBroken, remaining)
}

// CheckDDL checks the contracts whose tables a statement changed. The tracker has applied it.
func (t Tables) CheckDDL(ctx context.Context, d *event.DDL) error {
	stop := func(cause error) error {
		return problem.Locatef("%w after the statement at %s:%d, GTID %s: %w", ErrBroken, d.Meta.File, d.Meta.Pos, gtid.Of(d.Meta), cause)
	}
	if err := t.checkLost(d); err != nil {
		return problem.Kind{Code: "table.definition"}.Wrap(stop(err)) // the contract needs no edit
	}
	violations := t.Encoder.CheckContracts(d.Changes, t.Tracker.Table)
	switch {
	case violations == nil:
		return nil
	case !isRepairable(d.Changes, violations):
		return stop(violations)
	case t.precedesSession(d):
		if remaining, err := t.checkServer(ctx, d.Changes, violations); remaining == nil {
			return err
		}
	}
	return stop(fmt.Errorf("%w%s. Edit the contract, replace it with a new topic, or revert the statement, then restart the connector", violations, t.describeColumns(violations)))
}

// ExplainRows adds the fix to an error from rows whose definition was accepted although it does not fit.
func (t Tables) ExplainRows(err error) error {
	if _, ok := errors.AsType[*contract.Violation](err); !ok || errors.Is(err, ErrBroken) {
		return err
	}
	return fmt.Errorf("%w as defined for the next rows: %w%s. "+
		"If no edit fits, remove the contract until the connector has caught up (consumers keep the rows deleted meanwhile)",
		ErrBroken, err, t.describeColumns(err))
}

// checkLost rejects an unknown definition. Recovering it at the next row would not detect a rename or a drop.
func (t Tables) checkLost(d *event.DDL) error {
	for _, ch := range d.Changes {
		for _, c := range t.Contracts {
			if ch.Kind == schema.Lost && slices.ContainsFunc(c.Sources, func(s *contract.Source) bool { return s.Matches(ch.ID) }) {
				k := problem.Kind{
					Code: "table.definition", Subject: c.Topic, Detail: "the definition of table " + ch.ID.String() + " is unknown",
					Advice: problem.Advise("if the table no longer exists, edit the contract; otherwise set its definition with %s", problem.SetSchema(ch.ID.String(), d.Meta.Txn.ID())),
				}
				return k.Errorf("contract %s: the definition of table %s is unknown: %s", c.Topic, ch.ID, ch.Table.Unread)
			}
		}
	}
	return nil
}

func (t Tables) precedesSession(d *event.DDL) bool {
	executed, err := binlog.NewCover(t.SessionStart)
	if err != nil || d.Meta.Txn == nil {
		return false
	}
	precedes, err := executed.Has(d.Meta.Txn.ID())
	return precedes || err != nil // an incomparable transaction predates a change of gtid_mode
}

// checkServer repeats a failed check with the server's definitions, and returns the remaining violations.
func (t Tables) checkServer(ctx context.Context, changes []schema.Change, violations error) (remaining, err error) {
	if !isRepairable(changes, violations) {
		return violations, nil
	}
	current, err := t.LoadTables(ctx, t.tableNames(violations))
	if err != nil {
		return nil, fmt.Errorf("cannot read the current tables of contracts: %w", err)
	}
	if len(current.Tables()) == 0 {
		return violations, nil
	}
	if remaining = t.Encoder.CheckContracts(changes, current.Table); remaining == nil {
		t.Logger.Info("replaying an earlier table definition that a contract does not fit; the connector stops only if a row does not fit", zap.Error(violations))
	}
	return remaining, nil
}

// isRepairable returns false if a contract would receive the rows of two tables, or miss those of a
// renamed one. The encoder can detect neither.
func isRepairable(changes []schema.Change, violations error) bool {
	renames := slices.ContainsFunc(changes, func(ch schema.Change) bool { return ch.Kind == schema.Renamed })
	return !hasViolation(violations, func(v *contract.Violation) bool {
		return v.Code == format.CodeTableAmbiguous || (v.Code == format.CodeTableMissing && renames)
	})
}

func hasViolation(err error, match func(*contract.Violation) bool) bool {
	return slices.ContainsFunc(contract.SplitErrors(err), func(err error) bool {
		v, ok := errors.AsType[*contract.Violation](err)
		return ok && match(v)
	})
}

// tableNames returns the names of the tables of the violated contracts.
func (t Tables) tableNames(violations error) (ids []schema.ID) {
	for _, c := range t.Contracts {
		if !hasViolation(violations, func(v *contract.Violation) bool { return v.Topic == c.Topic }) {
			continue
		}
		for _, s := range c.Sources {
			ids = append(ids, slices.DeleteFunc(slices.Clone(s.Tables), func(id schema.ID) bool { return slices.Contains(ids, id) })...)
		}
	}
	return ids
}

// describeColumns lists the columns if one is missing, because the server may no longer show that definition.
func (t Tables) describeColumns(violations error) string {
	const maxNames = 100
	if !hasViolation(violations, func(v *contract.Violation) bool { return v.Code == contract.CodeColumnMissing }) {
		return ""
	}
	var text []byte
	for _, id := range t.tableNames(violations) {
		if table := t.Tracker.Table(id); table != nil {
			var names []string
			for i := range table.Columns {
				names = append(names, table.Columns[i].Name)
			}
			text = fmt.Appendf(text, " (at this position, %s has the columns %s)", id, message.List(names, maxNames))
		}
	}
	return string(text)
}
