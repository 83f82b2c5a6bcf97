package advice

import (
	"fmt"
	"testing"

	"cdcd/schema"
)

func TestCompatChecker_ForgetsOldDroppedTables(t *testing.T) {
	f := &CompatChecker{tables: map[schema.ID]*schema.Table{}}
	recreated := &schema.Table{ID: schema.ID{Name: "0"}}
	for i := range 2 * maxRemoved {
		id := schema.ID{Name: fmt.Sprint(i)}
		f.tables[id] = &schema.Table{ID: id}
		f.CheckChanges([]schema.Change{{Kind: schema.Dropped, ID: id}})
		if i == 0 {
			f.tables[id] = recreated
		}
	}
	if len(f.tables) != maxRemoved+1 || f.tables[recreated.ID] != recreated {
		t.Errorf("%d definitions remain, want %d and the re-created table", len(f.tables), maxRemoved)
	}
}
