package combination

import (
	"fmt"
	"strings"

	"cdcd/event"
)

// statements returns SQL that makes a server log a transaction with the same rows. The rows are
// random, so an update or a delete first inserts its before image.
func (t *transaction) statements() []string {
	if t.ddl != "" {
		return []string{t.ddl}
	}
	list := []string{"BEGIN"}
	for _, e := range t.events {
		name := e.table.Name
		if e.tagged {
			name += " /* user='ada' */"
		}
		for _, c := range e.rows {
			if c.before == nil {
				list = append(list, "REPLACE "+name+e.setClause(c.after))
				continue
			}
			change := "DELETE FROM " + name
			if c.after != nil {
				change = "UPDATE IGNORE " + name + e.setClause(c.after)
			}
			list = append(list, "REPLACE "+name+e.setClause(c.before), fmt.Sprint(change, " WHERE id=", c.before[0].Num))
		}
	}
	return append(list, "COMMIT")
}

func (e *rowsEvent) setClause(row []event.Value) string {
	var parts []string
	for i, v := range row {
		parts = append(parts, "`"+e.columns[i].name+"`="+formatLiteral(v))
	}
	return " SET " + strings.Join(parts, ",")
}

// formatLiteral returns an SQL expression of v's type. Decimals do not keep their value.
func formatLiteral(v event.Value) string {
	switch v.Kind {
	case event.Absent, event.Null:
		return "NULL"
	case event.Uint:
		return fmt.Sprint(v.Num)
	case event.Float32, event.Float64:
		return fmt.Sprint(v.Float())
	case event.Date, event.Datetime:
		c := event.UnpackCivil(v.Num)
		return fmt.Sprintf("'%s %s'", c.AppendDate(nil), c.AppendClock(nil))
	case event.Time:
		return fmt.Sprintf("SEC_TO_TIME(%de-6)", v.Int64())
	case event.Timestamp:
		return fmt.Sprintf("FROM_UNIXTIME(%de-6)", v.Int64())
	case event.String, event.JSON:
		return fmt.Sprintf("_utf8mb4 x'%x'", v.Bytes)
	case event.Binary, event.Geometry, event.Vector:
		return fmt.Sprintf("x'%x'", v.Bytes)
	}
	return fmt.Sprint(v.Int64())
}
