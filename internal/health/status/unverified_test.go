package status

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/schema"
)

func TestUnverified_PrintsNoRepairOfSharedTopic(t *testing.T) {
	s := offsets.New()
	if err := errors.Join(
		s.Apply(1, offsets.PutConnector{Connector: "other", Config: []byte("{}")}),
		s.Apply(2, offsets.NoteTopics{Connector: "other", Topics: []string{"shared"}}),
	); err != nil {
		t.Fatal(err)
	}
	key := mark.Key{Output: mark.Output{Table: schema.ID{Database: "db", Name: "t"}}, Reason: mark.Unverified}
	for topic, want := range map[string]string{"own": "cdcd verify shop db.t --unverified --repair", "shared": "cdcd marks dismiss shop "} {
		set, writers := &mark.Set{}, repair.ListWriters(s)
		set.Apply(mark.Update{Put: []mark.Mark{{Key: key, Topic: topic, Altered: true, Obstacle: mark.Obstacle{Remedy: mark.ByRepair}}}})
		summary, list := SummarizeUnverified("shop", set, writers), ListMarks("shop", slices.Collect(set.All()), writers)
		for _, got := range []string{summary.Fix, summary.Newest[0].Fix, list.Unverified[0].Fix} {
			if !strings.HasPrefix(got, want) {
				t.Errorf("topic %s: got %q, want %q", topic, got, want)
			}
		}
	}
}
