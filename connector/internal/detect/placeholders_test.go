package detect

import (
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/internal/scope"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
	"cdcd/source"
)

type placeholderFixture struct {
	marks *mark.Recorder
	rows  *event.Rows
	key   mark.Key
}

func newPlaceholderFixture(t *testing.T) *placeholderFixture {
	t.Helper()
	cfg, table := configtest.Parsed(t), &schema.Table{ID: schema.ID{Database: "d", Name: "t"}}
	return &placeholderFixture{
		marks: mark.NewRecorder(mark.Config{Scope: scope.New(&cfg), Logger: zap.NewNop(), Position: func() string { return "" }}),
		rows:  &event.Rows{Table: table}, key: mark.Key{Output: mark.Output{Table: table.ID}, Reason: mark.Values},
	}
}

func (f *placeholderFixture) start(rowImage string) *Placeholders {
	return NewPlaceholders(f.marks, source.ServerInfo{RowImage: rowImage})
}

func TestPlaceholders_MarkWithoutAllocating(t *testing.T) {
	f := newPlaceholderFixture(t)
	p := f.start("FULL")
	if n := testing.AllocsPerRun(10, func() { p.Observe(f.rows) }); n > 0 || !f.marks.Has(f.key) {
		t.Errorf("got %v allocations and the marks %v", n, f.marks.List())
	}
}
