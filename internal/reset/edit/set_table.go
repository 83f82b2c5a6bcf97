package edit

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/schema"
)

// SetTable is a request to replace a table's definition, starting at a transaction.
type SetTable struct {
	Table string `json:"table"`
	From  string `json:"from"`
	SQL   string `json:"sql"`
}

// Validate implements [Request]. It ignores the statement, whose syntax depends on the server.
func (r SetTable) Validate() error {
	if _, err := tableID(r.Table); err != nil {
		return err
	}
	if r.From == "" {
		return errors.New("from is empty; set it to the transaction that the connector's error message names")
	}
	return nil
}

// Plan implements [Request].
func (r SetTable) Plan(ctx context.Context, s Stored) (*Change, error) {
	id, err := tableID(r.Table)
	if err != nil {
		return nil, err
	}
	state, err := s.Offsets().Define()
	if err != nil {
		return nil, err
	}
	tables, err := s.TablesAt(ctx, state.Schema-1)
	if err != nil {
		return nil, err
	}
	given, err := tables.Define(id, r.SQL)
	if err != nil {
		return nil, err
	}
	if name := duplicateColumn(given); name != "" {
		return nil, fmt.Errorf("%w %s: duplicate column %q", schema.ErrDefinition, id, name)
	}
	given = schema.Given(given, r.From, state.Schema)
	warnings := warnOfQuestionMarks(given)
	if warning := s.DefineWarning(state); warning != "" {
		warnings = append(warnings, warning)
	}
	return &Change{
		Before: ListPositions(s.Offsets()), After: newPosition("resumes after "+describePosition(state), state),
		Description: describeReplaced(tables, id) + newTable(given).String(), Warnings: warnings,
		store: func(ctx context.Context) error { return s.DefineTable(ctx, given, state) },
	}, nil
}

// tableID parses database.table.
func tableID(text string) (schema.ID, error) {
	database, name, _ := strings.Cut(text, ".")
	if database == "" || name == "" {
		return schema.ID{}, fmt.Errorf("table: must have the form database.table, not %q", text)
	}
	return schema.ID{Database: database, Name: name}, nil
}

func warnOfQuestionMarks(given *schema.Table) (warnings []string) {
	for _, c := range given.Columns {
		if c.ExactLabels {
			warnings = append(warnings, fmt.Sprintf("Warning: each ? in the labels of column %q is published as a question mark. SHOW CREATE TABLE prints ? for emoji; write the real labels.", c.Name))
		}
	}
	return warnings
}

// duplicateColumn returns the first repeated column name, ignoring case, or "".
func duplicateColumn(t *schema.Table) string {
	seen := map[string]bool{}
	for _, c := range t.Columns {
		name := strings.ToLower(c.Name)
		if seen[name] {
			return c.Name
		}
		seen[name] = true
	}
	return ""
}

// describeReplaced returns the current definition of a table, and the heading for the new one.
func describeReplaced(tables *schema.Tracker, id schema.ID) string {
	if t := tables.Table(id); t != nil {
		return "Current definition:\n\n" + newTable(t).String() + "New definition:\n\n"
	}
	return fmt.Sprintf("%s has no current definition. New definition:\n\n", id)
}
