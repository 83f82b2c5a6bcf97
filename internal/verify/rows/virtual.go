package rows

import (
	"context"
	"slices"
	"strings"

	"cdcd/internal/server/generated"
	"cdcd/source"
)

// UnreadableColumns returns the virtual columns whose streamed values no read can reproduce. Later reads
// fail with a [DefinitionError] if other columns become such.
func (t *Table) UnreadableColumns(ctx context.Context) ([]int, error) {
	if !generated.Exists(t.def) {
		return nil, nil
	}
	if err := t.CheckDefinition(ctx); err != nil {
		return nil, err
	}
	columns := t.virtual.Volatile
	if len(t.virtual.Padded) == 0 {
		return columns, nil
	}
	err := t.db.retryQuery(ctx, func(conn *source.Server) error {
		mode, err := conn.Query(ctx, "SELECT @@GLOBAL.sql_mode")
		if err == nil && strings.Contains(mode[0][0].String, "PAD_CHAR_TO_FULL_LENGTH") { // a read with it would pad the stored columns
			columns = slices.Concat(columns, t.virtual.Padded)
		}
		return err
	})
	return columns, t.wrapError(err)
}
