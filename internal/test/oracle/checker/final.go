package checker

import (
	"fmt"
)

// nullKey is the result of image.hash for a null key.
const nullKey = 1

// finalTable holds a table's rows, keyed by row hash. It is nil if the table was not read.
type finalTable map[uint64]finalRow

// finalRow is a distinct row of a MySQL table: how often it occurs, and its key as text.
type finalRow struct {
	count int
	key   string
}

// latestRow is the last row that the topics contain for a key.
type latestRow struct {
	row  uint64
	part *partition
	rec  *record
}

// checkFinal verifies invariant I5: applying a topic's records in partition order yields the
// rows of the MySQL table. Records without a key are matched by row contents. A table whose
// columns changed during the run is skipped, because its topic still contains rows with the old
// columns.
func checkFinal(h *history) ([]Violation, []string) {
	var out []Violation
	var unchecked []string
	for i := range h.tables {
		if h.tables[i] == nil {
			continue
		}
		if reason := h.skipReason(int16(i)); reason != "" {
			unchecked = append(unchecked, fmt.Sprintf("I5 of table %s: %s", h.source.tables[i].Name, reason))
			continue
		}
		out = append(out, h.compareFinal(int16(i))...)
	}
	return out, unchecked
}

// skipReason returns why a topic's rows cannot be compared with the table, or "".
func (h *history) skipReason(table int16) string {
	want := h.source.tables[table].layout
	for _, c := range h.source.changes {
		if c.table == table && h.source.layouts[c.layout] != want {
			return "its columns changed during the run"
		}
	}
	return ""
}

func (h *history) compareFinal(table int16) []Violation {
	var out []Violation
	left := map[uint64]int{}
	for row, r := range h.tables[table] {
		left[row] = r.count
	}
	keyed, unkeyed := h.replayRecords(table)
	for _, k := range keyed {
		if left[k.row] > 0 {
			left[k.row]--
			continue
		}
		out = append(out, h.recordViolation(Final, k.part, k.rec, "this is the last record of its key, and the table has no such row"))
	}
	for row, n := range unkeyed {
		left[row] -= n
	}
	for row, n := range left {
		if n != 0 {
			out = append(out, sourceViolation(Final, "", fmt.Sprintf("table %s: the row with key (%s) has a different count in the table than in the topic (table minus topic: %d)",
				h.source.tables[table].Name, h.tables[table][row].key, n)))
		}
	}
	return out
}

// replayRecords applies a table's records. It returns the last row of each key, and the count
// of each row without a key.
func (h *history) replayRecords(table int16) (keyed map[uint64]latestRow, unkeyed map[uint64]int) {
	keyed, unkeyed = map[uint64]latestRow{}, map[uint64]int{}
	h.forEachRecord(func(p *partition, r *record) {
		switch {
		case p.table != table || r.op == rejected:
		case r.key == nullKey:
			addRowCount(unkeyed, r.before, -1)
			addRowCount(unkeyed, r.after, 1)
		case r.after == 0:
			delete(keyed, r.key)
		default:
			keyed[r.key] = latestRow{r.after, p, r}
		}
	})
	return keyed, unkeyed
}

func addRowCount(rows map[uint64]int, row uint64, n int) {
	if row != 0 {
		rows[row] += n
	}
}
