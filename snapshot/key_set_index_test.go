package snapshot

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

// A lookup that converts its column cannot use the primary key.
func TestKeySet_ConvertsOnlyDuplicateCharacters(t *testing.T) {
	f := func(charset, key string, converts bool) {
		t.Helper()
		table := &schema.Table{Columns: []schema.Column{{Name: "k", Type: schema.TypeVarchar, Charset: charset}}, Key: []int{0}}
		s, err := NewKeySet(table, table.Key, [][]event.Value{{{Kind: event.String, Bytes: []byte(key)}}})
		if err != nil || strings.HasPrefix(s.condition(s.keys), "CONVERT(") != converts {
			t.Errorf("%s %q: got %+v, %v", charset, key, s, err)
		}
	}
	f("ascii", "/~a?b", false)
	f("eucjpms", "あ", false)
	f("cp932", "あ?", false)
	f("cp932", "\u7E8A", true)
}
