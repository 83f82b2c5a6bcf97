package contractcheck

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// ErrBroken means that a contract cannot be published from its table. It is not retryable.
var ErrBroken = errors.New("a contract does not fit its table")

// Tables checks contracts against the current definitions of a tracker.
type Tables struct {
	Contracts []*contract.Contract
	Encoder   *format.Encoder
	Tracker   *schema.Tracker
	// SetCommand returns the command that sets a table's definition from a transaction onward.
	SetCommand func(table, group string) string
}

// CheckAll checks every contract. The tracker's definitions are those at the given position.
func (t Tables) CheckAll(at event.Position) error {
	if err := t.Encoder.CheckContracts(nil, t.Tracker.Table); err != nil {
		return fmt.Errorf("%w as defined at the connector's position %s: %w", ErrBroken, at, err)
	}
	return nil
}

// CheckDDL checks the contracts whose tables a statement changed. The tracker has applied it.
func (t Tables) CheckDDL(d *event.DDL) error {
	if err := t.checkChanges(d); err != nil {
		return fmt.Errorf("%w after the statement at binlog %s:%d, GTID %s: %w", ErrBroken, d.Meta.File, d.Meta.Pos, pipeline.GTIDOf(d.Meta), err)
	}
	return nil
}

func (t Tables) checkChanges(d *event.DDL) error {
	for _, ch := range d.Changes {
		if ch.Kind != schema.Lost {
			continue
		}
		// Recovering the definition at the next row would not detect a rename or a drop.
		for _, c := range t.Contracts {
			if slices.ContainsFunc(c.Sources, func(s *contract.Source) bool { return s.Matches(ch.ID) }) {
				return fmt.Errorf("contract %s: the definition of table %s is unknown: %s; set it with %s", c.Topic, ch.ID, ch.Table.Unread, t.SetCommand(ch.ID.String(), d.Meta.Txn.ID()))
			}
		}
	}
	return t.Encoder.CheckContracts(d.Changes, t.Tracker.Table)
}
