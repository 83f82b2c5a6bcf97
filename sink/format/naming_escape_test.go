package format

import (
	"strings"
	"testing"

	"cdcd/schema"
)

func TestTableTopic_Distinct(t *testing.T) {
	c := Config{TopicPrefix: "p", TopicDelimiter: ".", Naming: Naming{Distinct: true}}
	for name, want := range map[string]string{
		"order_items-2": "p.d.order_items-2", "注文": "p.d._u6ce8_u6587", "a.b": "p.d.a_u002eb", "a_u002eb": "p.d.a_u005fu002eb", strings.Repeat("注", 64): "",
	} {
		if got, err := c.tableTopic(schema.ID{Database: "d", Name: name}); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, want)
		}
	}
}
