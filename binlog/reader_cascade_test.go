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

func (p *oneParent) Parent(schema.ID, *event.Txn) *Parent        { return &p.parent }
func (*oneParent) Unarchived() *Cascade                          { return &Cascade{} }
func (*oneParent) Traits(*schema.Table, mark.Output) mark.Traits { return mark.Traits{} }

func (*oneParent) Topic(*schema.Table, mark.Output) string { return "" }
func (*oneParent) Outputs(t *schema.Table, _ mark.Reason) []mark.Output {
	return []mark.Output{{Table: t.ID}}
}

func TestCascades_NoAllocationPerEvent(t *testing.T) {
	table := &schema.Table{Columns: []schema.Column{{Name: "id", Type: schema.TypeTinyInt}, {Name: "j", Type: schema.TypeJSON}}}
	keys := &oneParent{Parent{Table: table, Updates: []Cascade{{Outputs: []mark.Output{{Table: schema.ID{Database: "d", Name: "child"}}}, Columns: []int{0}}}}}
	marks := mark.NewRecorder(mark.Config{Scope: keys, Logger: zap.NewNop()})
	r := &reader{cfg: readerConfig{cascades: keys, marks: marks}, xa: newXABuffer(0, ""), txn: &event.Txn{File: "f", Pos: 4}}
	b := &tableBinding{updates: &updateComparer{parent: &keys.parent}}
	b.updates.compile(&schema.TableMap{Columns: []schema.WireColumn{{Type: schema.WireTiny}, {Type: schema.WireJSON, Meta: 1}}})
	for id := range 2 { // the old key is 0; decoding the invalid documents would fail
		e := &rawRows{header: &header{Type: typeUpdateRows}, postHeader: 10, binding: b, body: rowsEventV2(2, 3, 3, 0, 0, 1, 0xee, 0, byte(id), 1, 0xef)}
		if n := testing.AllocsPerRun(1000, func() { r.checkCascades(e, 0) }); n > 0 || len(marks.List()) != id {
			t.Errorf("new key %d: %v allocations, and the marks %v", id, n, marks.List())
		}
	}
}

// observedParents makes the reader decode the updates of each table.
type observedParents struct{ tables Tables }

func (observedParents) Unarchived() *Cascade { return &Cascade{} }

func (o observedParents) Parent(id schema.ID, _ *event.Txn) *Parent {
	return &Parent{Table: o.tables.Table(id), Observe: func(bool, []bool) {}, Observed: []int{0}}
}

func TestCascades_StatementFormat(t *testing.T) {
	for statement, want := range map[string]string{
		"INSERT INTO p SELECT 'please update' FOR UPDATE":         "",
		"UPDATE p SET s = REPLACE(s, 'delete', '')":               "u",
		"INSERT INTO p VALUES (1) ON DUPLICATE KEY UPDATE id = 2": "u",
		"/* update */ DELETE FROM p":                              "d",
		"REPLACE p VALUES (1)":                                    "du",
	} {
		got := ""
		keys := &oneParent{Parent{Observe: func(deleted bool, _ []bool) { got += map[bool]string{true: "d", false: "u"}[deleted] }}}
		r, err := newReader(readerConfig{flavor: event.MySQL, tables: testTables(t), cascades: keys}, &fakeStream{}, event.Position{})
		if err != nil {
			t.Fatal(err)
		}
		r.checkStatementCascades(dbSession{}, schema.DDL{Statement: statement}, []schema.ID{{Name: "p"}})
		if got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}
