package contractcheck

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// findLossyLabels reports the ENUM and SET columns of s whose labels may be wrong. SHOW CREATE TABLE
// prints "?" for a character beyond U+FFFF. A real "?" looks the same, so this is only a warning.
func findLossyLabels(c *contract.Contract, s *contract.Source, tracker *schema.Tracker) (found []event.Finding) {
	for _, id := range s.Tables {
		t := tracker.Table(id)
		if t == nil {
			continue
		}
		columns, _ := c.Bind(s, t) // CheckContracts reports the error
		for _, i := range columns {
			if i >= 0 && slices.ContainsFunc(t.Columns[i].Members, func(label string) bool { return strings.Contains(label, "?") }) {
				found = append(found, event.Finding{
					Text: fmt.Sprintf("a label of column %s.%s contains a question mark; if the server printed it for an emoji, contract %s reads the wrong label from the binlog", id, t.Columns[i].Name, c.Topic),
					Fix:  "repeat the column's definition with its real labels in ALTER TABLE ... MODIFY, or use cdcd schema set",
				})
			}
		}
	}
	return found
}
