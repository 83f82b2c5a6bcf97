package contract

import (
	"strings"
	"testing"
)

func TestCheckEdit(t *testing.T) {
	for _, c := range [][3]string{
		{"key:", "doc: a\nbackfill: false\nkind: entity\nkey:"},
		{"table: shop.orders", "table: [shop.purchases, shop.orders]"},
		{"from: [note, null]", "from: remark, null_if_invalid: true"},
		{"status != 'draft' && !deleted", `(status!="draft")&&!deleted // comment`},
		{"where:", "  - {name: a, type: int32, optional: true}\nwhere:"},
		{"fields:", "fields:\n  - {name: a, type: int32, hidden: true}"},
		{"hidden: true", "optional: true"},
		{"*fields}", "*fields}\n  - {name: c, table: a.c, fields: *fields}"},
		{"v1\ntable: shop.orders\nkey: [order_id]", "v2\ntable: shop.orders\nkey: status"},
		{"[order_id]", "[status]", "c.yaml:3:6: incompatible edit of contract shop.orders.v1: the key changed"},
		{"key:", "kind: stream\nkey:", "topic: shop.orders.v2"},
		{"'draft'", "'draft '", "where changed"},
		{"!=", "==", "where changed"},
		{"&&", "||", "where changed"},
		{"!deleted", "deleted", "where changed"},
		{"where:", "#", "where changed"},
		{"before.", "after.", "events changed"},
		{"OrderPaid", "Paid", "events changed"},
		{"key:", "decimals: string\nkey:", "decimals changed"},
		{"topic: events", "decimals: string\ntopic: events"}, // it has no decimal field
		{"12,2", "13,2", "type of field total"},
		{"boolean", "int32", "type of field deleted"},
		{"name: total", "name: sum", "total was removed"},
		{"name: total", "name: total, hidden: true", "total was removed"},
		{"name: total", "name: total, optional: true", "optional changed"},
		{", hidden: true", "", "not optional"},
		{"fields:", "fields:\n  - {name: a, type: int32, optional: true}", "must be last"},
		{"name: line", "name: item", "topic: events.v2"},
	} {
		err := CheckEdit(mustParse(t, both), mustParse(t, strings.Replace(both, c[0], c[1], 1)))
		if (err == nil) != (c[2] == "") || (err != nil && !strings.Contains(err.Error(), c[2])) {
			t.Errorf("%q: got %v", c, err)
		}
	}
}
