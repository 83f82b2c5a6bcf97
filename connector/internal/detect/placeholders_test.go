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
	marks  *mark.Recorder
	rows   *event.Rows
	key    mark.Key
	level5 bool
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
	p := NewPlaceholders(f.marks, source.ServerInfo{RowImage: rowImage}, func() bool { return f.level5 })
	p.MarkPostponed()
	return p
}

func TestPlaceholders_MarkWithoutAllocating(t *testing.T) {
	f := newPlaceholderFixture(t)
	p := f.start("FULL")
	if n := testing.AllocsPerRun(10, func() { p.Observe(f.rows, nil) }); n > 0 || !f.marks.Has(f.key) {
		t.Errorf("got %v allocations and the marks %v", n, f.marks.List())
	}
}

func TestPlaceholders_PartialImagesPostponeMark(t *testing.T) {
	f := newPlaceholderFixture(t)
	p := f.start("NOBLOB")
	p.Observe(f.rows, nil)
	if notes := f.marks.ListNotes(); len(notes) > 0 {
		t.Errorf("got the notes %v below level 5", notes)
	}
	f.level5 = true
	p.Observe(f.rows, nil)
	f.start("MINIMAL")
	if f.marks.Len() > 0 {
		t.Errorf("got the marks %v with partial row images", f.marks.List())
	}
	f.start("FULL")
	if !f.marks.Has(f.key) || len(f.marks.ListNotes()) > 0 {
		t.Errorf("got the marks %v and the notes %v with full row images", f.marks.List(), f.marks.ListNotes())
	}
}
