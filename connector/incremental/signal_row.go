package incremental

import (
	"cdcd/event"
	"cdcd/schema"
)

// parseSignalRow extracts a signal from a row inserted into the signal table. The first three
// columns are the ID, type and data, regardless of their names. It returns false if there are
// fewer columns, the type is empty, or a value is not a string, an ENUM label or NULL. NULL is
// returned as "".
// Source: RelationalDatabaseConnectorConfig.parseSignallingMessage.
func parseSignalRow(t *schema.Table, row []event.Value) (id, kind, data string, ok bool) {
	if len(t.Columns) < 3 || len(row) < 3 {
		return "", "", "", false
	}
	texts := [3]string{}
	for i := range texts {
		if texts[i], ok = signalText(&t.Columns[i], &row[i]); !ok {
			return "", "", "", false
		}
	}
	return texts[0], texts[1], texts[2], texts[1] != ""
}

func signalText(c *schema.Column, v *event.Value) (string, bool) {
	switch {
	case v.Kind == event.String, v.Kind == event.JSON:
		return string(v.Bytes), true
	case v.Kind == event.Enum && v.Num > 0 && v.Num <= uint64(len(c.Members)):
		return c.Members[v.Num-1], true
	case v.Kind == event.Default && c.Default.Quoted:
		return c.Default.Unescaped(), true
	case v.Kind == event.Null, v.Kind == event.Default, v.Kind == event.Absent:
		return "", true
	}
	return "", false
}
