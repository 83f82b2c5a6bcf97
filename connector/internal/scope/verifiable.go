package scope

import (
	"cdcd/internal/mark"
	"cdcd/schema"
)

// Unverifiable implements [mark.Scope].
func (s *Scope) Unverifiable(t *schema.Table, _ mark.Output) string {
	if len(t.Columns) == 0 {
		return "the table's definition is unknown"
	}
	return ""
}
