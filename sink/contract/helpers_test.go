package contract

import (
	"errors"
	"strings"
	"testing"

	"cdcd/schema"
)

const orders = `topic: shop.orders.v1
table: shop.orders
key: [order_id]
fields:
  - {name: order_id, type: int64, from: id}
  - {name: total, type: "decimal(12,2)", from: [total, amount]}
  - {name: status, type: string}
  - {name: note, type: string, optional: true, from: [note, null]}
  - {name: deleted, type: boolean, hidden: true}
where: status != 'draft' && !deleted
events:
  - {type: OrderPaid, on: update, when: "before.status != 'paid' && after.status == 'paid'"}
`

const orderEvents = `topic: events
key: id
tables:
  - {name: order, table: shop.orders, fields: &fields [{name: id, type: int64}]}
  - {name: line, table: shop.lines, fields: *fields}
`

const both = orders + "---\n" + orderEvents

func mustParse(t testing.TB, text string) []*Contract {
	t.Helper()
	contracts, err := Parse("c.yaml", []byte(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return contracts
}

// expectError requires an error at the position of the marker ‸ in text.
func expectError(t *testing.T, text, want string) {
	t.Helper()
	before, after, marked := strings.Cut(text, "‸")
	lines := strings.Split(before, "\n")
	line, column := len(lines), len([]rune(lines[len(lines)-1]))+1
	_, err := Parse("c.yaml", []byte(before+after))
	if e, ok := errors.AsType[*Error](err); !ok || !strings.Contains(e.Message, want) || (marked && (e.Line != line || e.Column != column)) {
		t.Errorf("got %v, want %q at %d:%d, before %.30q", err, want, line, column, after)
	}
}

func createTable(t *testing.T, definition string) *schema.Table {
	t.Helper()
	tracker := schema.New()
	tracker.SetDatabase("shop", "utf8mb4", "")
	changes, err := tracker.Apply(schema.DDL{Database: "shop", Statement: "CREATE TABLE orders " + definition})
	if err != nil {
		t.Fatal(definition, err)
	}
	return changes[0].Table
}
