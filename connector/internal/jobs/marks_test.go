package jobs

import (
	"slices"
	"testing"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

func TestSnapshot_CoversOnlyPublishedOutputs(t *testing.T) {
	table, other := schema.ID{Database: "d", Name: "t"}, schema.ID{Database: "d", Name: "other"}
	outputs := []mark.Output{{Table: table}, {Table: table, Contract: "backfilled"}, {Table: table, Contract: "changes"}, {Table: other}}
	q := Queue{Allows: func(b event.Backfill) bool { return b.Contract == "backfilled" }}
	for name, c := range map[string]struct {
		job  Job
		want []mark.Output
	}{
		"signal":    {Job{Table: table}, outputs[:3]},
		"condition": {Job{Table: table, Condition: "id > 1"}, nil},
		"initial":   {OfInitial(table), outputs[:2]},
		"backfill":  {OfBackfill(event.Backfill(outputs[1])), outputs[1:2]},
	} {
		for _, o := range outputs {
			if got := q.Snapshot(c.job).Covers(o); got != slices.Contains(c.want, o) {
				t.Errorf("%s covers %s: %t", name, o, got)
			}
		}
	}
}
