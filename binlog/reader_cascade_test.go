package binlog

import (
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// oneParent treats every table as the same parent, and as in scope.
type oneParent struct{ parent Parent }

func (p *oneParent) Parent(schema.ID) *Parent                     { return &p.parent }
func (*oneParent) Unarchived() *Cascade                           { return &Cascade{} }
func (*oneParent) Unverifiable(*schema.Table, mark.Output) string { return "" }
func (*oneParent) Outputs(t *schema.Table, _ mark.Reason) []mark.Output {
	return []mark.Output{{Table: t.ID}}
}

func TestCascades_NoAllocationPerEvent(t *testing.T) {
	table := &schema.Table{Columns: []schema.Column{{Name: "id", Type: schema.TypeTinyInt}}}
	plan, err := compileRows(&schema.TableMap{Columns: []schema.WireColumn{{Type: schema.WireTiny}}}, table)
	if err != nil {
		t.Fatal(err)
	}
	keys := &oneParent{Parent{Table: table, Updates: []Cascade{{Outputs: []mark.Output{{Table: schema.ID{Database: "d", Name: "child"}}}, Columns: []int{0}}}}}
	marks := mark.NewRecorder(mark.Config{Scope: keys, Logger: zap.NewNop()})
	r := &reader{cfg: readerConfig{cascades: keys, marks: marks}, xa: newXABuffer(0, ""), txn: &event.Txn{File: "f", Pos: 4}}
	b := &tableBinding{updates: &updateComparer{table: table, plan: plan, before: make([]event.Value, 1), after: make([]event.Value, 1), changed: make([]bool, 1)}}
	for id := range 2 { // the old key is 0
		e := &rawRows{header: &header{Type: typeUpdateRows}, postHeader: 10, binding: b, body: rowsEventV2(1, 1, 1, 0, 0, 0, byte(id))}
		if n := testing.AllocsPerRun(1000, func() { r.checkCascades(e, 0) }); n > 0 || len(marks.List()) != id {
			t.Errorf("new key %d: %v allocations, and the marks %v", id, n, marks.List())
		}
	}
}
