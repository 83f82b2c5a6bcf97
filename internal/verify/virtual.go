package verify

import (
	"context"
	"fmt"
	"slices"
)

// ignoreUnreadableColumns omits the virtual columns that cannot be reread from the comparison.
func (r *outputRun) ignoreUnreadableColumns(ctx context.Context) error {
	columns, err := r.table.UnreadableColumns(ctx)
	if err != nil || len(columns) == 0 {
		return wrapTableError(err)
	}
	for _, field := range r.output.Key {
		if slices.Contains(columns, field.Column) {
			return tableError{fmt.Errorf("key column %s is virtual, and a query cannot reproduce its values; choose other columns in message.key.columns", r.output.Table.Columns[field.Column].Name)}
		}
	}
	r.table.comparer.IgnoreColumns(columns)
	r.topic.comparer.IgnoreColumns(columns)
	return nil
}
