package snapshot

import (
	"fmt"
	"slices"
	"testing"

	"cdcd/event"
)

// Keys up to 10 were read before the update, and the others after it.
func TestRest_Fragments(t *testing.T) {
	filter := ChangeFilter{Parts: []event.Part{{To: []string{"10"}, View: 0}, {View: 1}}, Views: []bool{false, true}}
	low, high := fateRow(5, 1, 0), fateRow(20, 1, 0)
	kept, held, enters, leaves := rowChange{low, low}, rowChange{high, high}, rowChange{high, low}, rowChange{low, high}
	for name, c := range map[string]struct {
		skipped int
		changes []rowChange
		want    []string // the operation, first source.row and size of each fragment
	}{
		"whole":      {0, []rowChange{kept, kept, kept}, []string{"u 0 100"}},
		"nothing":    {0, []rowChange{held, held}, nil},
		"gaps":       {0, []rowChange{held, kept, kept, held, kept}, []string{"u 1 40", "u 4 20"}},
		"operations": {0, []rowChange{enters, kept, leaves}, []string{"c 0 33", "u 1 33", "d 2 34"}},
		"resumed":    {7, []rowChange{kept, kept, held, kept}, []string{"u 7 50", "u 10 25"}},
	} {
		r := &event.Rows{Table: fateTable(), Op: event.Update, Size: 100, Skipped: c.skipped, Reader: changed(c.changes...)}
		rest, err := filter.Rest(t.Context(), nil, r)
		var got []string
		for _, r := range rest {
			got = append(got, fmt.Sprintf("%c %d %d", r.Op, r.Skipped, r.Size))
		}
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, c.want)
		}
	}
}
