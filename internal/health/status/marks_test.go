package status

import (
	"fmt"
	"testing"

	"cdcd/internal/mark"
	"cdcd/schema"
)

func markTables(n int) *mark.Set {
	set := &mark.Set{}
	for i := range n {
		key := mark.Key{Output: mark.Output{Table: schema.ID{Database: "db", Name: fmt.Sprint(i)}}, Reason: mark.Values}
		set.Apply(mark.Update{Put: []mark.Mark{{Key: key, Cause: fmt.Sprint("cause ", i)}}})
	}
	return set
}

func TestSummarizeMarks_KeepsOnlyNewest(t *testing.T) {
	set := markTables(10_000)
	var g MarkGroup
	if n := testing.AllocsPerRun(1, func() { g = SummarizeMarks("shop", set, nil).Group(mark.Values) }); n > 50 {
		t.Errorf("%v allocations", n)
	}
	if g.Count != 10_000 || g.Through != set.Serial() || len(g.Newest) != 3 || g.Newest[0].Cause != "cause 9999" || g.Newest[2].Cause != "cause 9997" {
		t.Errorf("got %+v", g)
	}
}

func BenchmarkSummarizeMarks(b *testing.B) {
	set := markTables(10_000)
	for b.Loop() {
		SummarizeMarks("shop", set, nil)
	}
}
