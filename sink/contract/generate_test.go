package contract

import (
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"cdcd/schema"
)

func TestGenerate(t *testing.T) {
	table := createTable(t, "(secret INT PRIMARY KEY, id INT NOT NULL UNIQUE, `prix payé` DECIMAL(10,2), paid TINYINT(1) NOT NULL)")
	text, err := Generate(table, "", func(column string) bool { return column != "secret" })
	const fields = `fields:
  - {name: id, type: int64}
  - {name: prix_paye, type: "decimal(18,2)", from: "prix payé", optional: true}
  - {name: paid, type: boolean} # use int32 if the column contains values other than 0 and 1
`
	if !strings.HasPrefix(string(text), "topic: shop.orders.v1\ntable: shop.orders\nkey: [id]\n") || !strings.HasSuffix(string(text), fields) || mustParse(t, string(text))[0].Stream {
		t.Errorf("got %v\n%s", err, text)
	}
	if _, err := Generate(createTable(t, "(a INT)"), "", nil); err == nil || !strings.Contains(err.Error(), "primary key") {
		t.Errorf("got %v for a table without a possible key", err)
	}
}

func TestGenerate_Names(t *testing.T) {
	table := createTable(t, "(`a b` INT, a_b INT PRIMARY KEY)")
	if text, err := Generate(table, "", nil); !strings.Contains(string(text), "{name: a_b, type: int64}") {
		t.Errorf("a valid column name changed: %v\n%s", err, text)
	}
	table.ID.Name = "注文"
	if _, err := Generate(table, "", nil); err == nil || !strings.Contains(err.Error(), "--topic") {
		t.Errorf("got %v for a name that no topic can contain", err)
	}
}

// FuzzGenerate generates a contract for a table with every column type and any name.
func FuzzGenerate(f *testing.F) {
	for _, name := range []string{"a", "null", "NULL", "true", "on", "1", "~", "_", "a.b", "`a`", "注文", "a, b: #c", "${x}", "\"'\\\n\t\x01\u00a0", "---", "c_1"} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if name == "" || len(name) > 64 || !utf8.ValidString(name) {
			return
		}
		table := &schema.Table{ID: schema.ID{Database: "shop", Name: name}, Columns: []schema.Column{{Name: name, Type: schema.TypeInt}}}
		for typ := schema.TypeBool; typ <= schema.TypeInet6; typ++ {
			if other := "c" + strconv.Itoa(int(typ)); table.Column(other) < 0 {
				table.Columns = append(table.Columns, schema.Column{Name: other, Type: typ, Length: len(name), Scale: -1, Unsigned: len(name)%2 == 0})
			}
		}
		text, err := Generate(table, "t", nil)
		if err != nil {
			t.Fatal(err)
		}
		s := mustParse(t, string(text))[0].Sources[0]
		if !s.Matches(table.ID) || s.Fields[0].From[0] != name || len(s.Fields) != len(table.Columns) || strings.Contains(string(text), "${") {
			t.Errorf("wrong contract:\n%s", text)
		}
	})
}
