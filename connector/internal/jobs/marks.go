package jobs

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// Mark marks the outputs of jobs that have ended early. A job with a condition would not have made
// them complete, and a signal may name a table that has never existed.
func (q Queue) Mark(cause string, jobs ...Job) {
	c := mark.Cause{Reason: mark.Incomplete, Omits: cause == string(Stopped)}
	for _, j := range jobs {
		switch {
		case j.IsConditional(), j.Phase == Done:
		case j.Cause == Backfill:
			c.Outputs = append(c.Outputs, mark.Output(j.Output()))
		case !q.Marks.IsUnknown(j.Table):
			c.Tables = append(c.Tables, j.Table)
		}
	}
	q.Marks.Add(c, cause)
}

// Snapshot describes the outputs that the jobs of one request publish completely.
func (q Queue) Snapshot(jobs ...Job) (s mark.Snapshot) {
	byTable := map[schema.ID]Job{}
	for _, j := range jobs {
		s.Request = fmt.Sprint(j.Method, j.Signal)
		if !j.IsConditional() {
			byTable[j.Table], s.Tables = j, append(s.Tables, j.Table)
		}
	}
	s.Covers = func(o mark.Output) bool {
		j, ok := byTable[o.Table]
		if j.Cause == Backfill {
			return o.Contract == j.Contract
		}
		return ok && (j.Cause == Signal || o.Contract == "" || q.Allows(event.Backfill(o)))
	}
	return s
}
