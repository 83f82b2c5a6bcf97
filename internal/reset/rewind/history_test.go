package rewind

import (
	"errors"
	"testing"

	"cdcd/schema"
)

func TestHashEntry_IgnoresDefaultValue(t *testing.T) {
	table := func(value string) *schema.Table {
		return &schema.Table{Columns: []schema.Column{{Name: "c", Type: schema.TypeVarchar, Default: schema.Default{Kind: schema.DefaultLiteral, Text: `a""b`, Quoted: true, Value: value}}}}
	}
	current := table(`a"b`)
	released, err1 := hashEntry(table(""))
	got, err2 := hashEntry(current)
	if err := errors.Join(err1, err2); err != nil || got != released || current.Columns[0].Default.Value == "" {
		t.Errorf("got %v for %+v, want %v: %v", got, current.Columns, released, err)
	}
}
