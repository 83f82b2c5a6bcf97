package contract

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/schema"
)

func TestParse_Encodings(t *testing.T) {
	wide := []byte{0xFF, 0xFE}
	for _, r := range both {
		wide = binary.LittleEndian.AppendUint16(wide, uint16(r))
	}
	want := Field{Name: "note", Type: Type{Kind: String}, From: []string{"note"}, Optional: true, NullIfMissing: true}
	for _, text := range []string{both, "\ufeff" + both, strings.ReplaceAll(both, "\n", "\r\n"), string(wide), "# a\n---\n---\n" + both + "---\n"} {
		got := mustParse(t, text)
		if len(got) != 2 || got[0].Stream || !got[0].Backfill || !got[1].Stream || !cmp.Equal(got[0].Sources[0].Fields[3], want) {
			t.Errorf("wrong contracts for %q", text)
		}
	}
}

func TestParse_NamesKeepTheirSpelling(t *testing.T) {
	s := mustParse(t, "topic: 1.10\nkey: on\ntable: \"`a.b`.`C``d`\"\nfields: [{name: on, type: int32, from: [true, 010, 1e3, 0x1F, 'null', No]}]")[0].Sources[0]
	if got := strings.Join(s.Fields[0].From, " "); got != "true 010 1e3 0x1F null No" {
		t.Errorf("got the columns %s", got)
	}
	if !s.Matches(schema.ID{Database: "a.b", Name: "C`d"}) || s.Matches(schema.ID{Database: "a.b", Name: "c`d"}) {
		t.Errorf("wrong matches for %v", s.Tables)
	}
}

func TestParse_ErrorPositions(t *testing.T) {
	const where = "status != 'draft' && !deleted"
	for _, c := range [][3]string{
		{both, "‸# nothing", "no contract"},
		{both, "‸[a]", "expected a mapping"},
		{"topic: shop.orders.v1\n", "‸", "topic is missing"},
		{"shop.orders.v1", "‸a b", "invalid topic"},
		{"topic: events", "topic: ‸shop_orders.v1", "collides"},
		{"---\n", "‸", "separate contracts"},
		{"key:", "‸Key:", "unknown key"},
		{"key:", "kind: ‸log\nkey:", "entity, stream"},
		{"key: id", "key: id\nkind: ‸entity", "always a stream"},
		{"key: id", "key: id\n‸where: id > 1", "cannot combine"},
		{"[order_id]", "[‸id]", "not among the fields"},
		{"[order_id]", "‸[]", "empty"},
		{"[order_id]", "[order_id, ‸order_id]", "duplicate"},
		{"from: id", "optional: ‸true", "cannot be optional"},
		{"from: id", "hidden: ‸true", "cannot be hidden"},
		{"from: id", "hidden: ‸yes", "true, false"},
		{"from: id", "null_if_invalid: ‸true", "optional"},
		{"from: id", "from: ‸null", "in quotes"},
		{"from: id", "from: [id, ‸null]", "must be optional"},
		{"from: id", "‸name: id", "duplicate"},
		{"from: id", "doc: é‸\xff", "UTF-8"},
		{"*fields", "[{name: id, type: ‸int32}]", "first table"},
		{"*fields", "‸*other", "unknown alias"},
		{"shop.lines", "‸shop.orders", "twice"},
		{"shop.lines", "‸a.b.c", "backticks"},
		{"shop.lines", "‸MySQL.user", "system table"},
		{"name: line", "name: ‸Line", "lower-case"},
		{`"decimal(12,2)"`, "‸decimal(12,2)", "in quotes"},
		{`"decimal(12,2)"`, `‸"decimal(2,3)"`, "scale"},
		{"int64", "‸bigint", "unknown type"},
		{"name: total", "name: ‸orderId", "collide"},
		{"name: total", "name: ‸1st", "invalid name"},
		{"name: total", "name: ‸true", "reserved"},
		{"  - {name: total", "‸\t- {name: total", "tab"},
		{where, "‸!deleted", "leading !"},
		{where, "‸!deleted && total > 1", "leading !"},
		{where, "‸! deleted", "leading !"},
		{where, "‸!(deleted)", "leading !"},
		{"where: " + where, "‸where: 'a' == status", "double quotes"},
		{where, "", "missing"},
		{where, "'status == ''é'' && ‸gone'", "hidden: true"},
		{where, ">\n  total > 1 &&\n  ‸gone", "hidden: true"},
		{where, "total > 1 && ‸total == 'a'   # comment", "cannot compare"},
		{`update, when: "`, `insert, when: "‸`, "no before row"},
		{"before.status", "‸status", "before.FIELD or after.FIELD"},
		{"on: update", "on: ‸create", "insert, update, delete"},
		{"OrderPaid", "‸Snapshot", "reserved"},
		{"events:\n  - ", "events:\n  - {type: A, on: update}\n  - ‸", "never match"},
	} {
		expectError(t, strings.Replace(both, c[0], c[1], 1), c[2])
	}
}

func TestParse_Limits(t *testing.T) {
	repeat := func(format string, n int) string {
		var b strings.Builder
		for i := range n {
			fmt.Fprintf(&b, format, i, i+1)
		}
		return b.String()
	}
	for want, text := range map[string]string{
		"256 KiB":        orders + strings.Repeat(" ", maxBytes),
		"nesting":        "topic: " + strings.Repeat("[", 1000),
		"aliases":        "a: &a0 x\n" + repeat("k%[1]d: &a%[2]d [*a%[1]d, *a%[1]d]\n", 40),
		"1000 contracts": repeat("{topic: t%d, table: a.b%d, key: a, fields: [{name: a, type: int32}]}\n---\n", maxContracts+1),
		"100 items":      orders + repeat("  - {type: A%d, on: insert, when: after.total > %d}\n", maxEvents),
		"16 KiB":         strings.Replace(orders, "draft", strings.Repeat("a", maxConditionBytes), 1),
		"20000 fields": strings.Replace(orderEvents, "[", "["+repeat("{name: a%d, from: b%d, type: int32},", 300), 1) +
			repeat("  - {name: s%d, table: a.b%d, fields: *fields}\n", 90),
	} {
		expectError(t, text, want)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(both)
	f.Add(orderEvents + "doc: |\n  text\n")
	f.Fuzz(func(t *testing.T, text string) {
		contracts, err := Parse("c.yaml", []byte(text))
		if _, positioned := errors.AsType[*Error](err); positioned {
			return
		}
		if err := CheckEdit(contracts, mustParse(t, text)); err != nil {
			t.Fatal(err)
		}
	})
}
