package signalcheck

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/schema"
)

// pin returns the signal that the connector receives.
func (f *fixture) pin(data string) (signal.Execute, error) {
	f.t.Helper()
	parse := func(data string) signal.Execute {
		s, err := signal.Parse("", "execute-snapshot", data)
		if err != nil {
			f.t.Fatal(err)
		}
		return s.Action.(signal.Execute)
	}
	pinned, err := Check(f.t.Context(), f.cfg, f.tables, parse(data))
	if err != nil {
		return signal.Execute{}, err
	}
	return parse(pinned), nil
}

func (f *fixture) addTable(name string) {
	t := *f.tables[0]
	t.ID.Name = name
	f.tables = append(f.tables, &t)
}

func TestCheck_PinsTables(t *testing.T) {
	f := newFixture(t, property.Map{"table.include.list": `s\.[tu],s\.t .*`})
	const odd = `t a,b\,|(é).* `
	f.addTable(odd)
	got, err := f.pin(`{"Data-Collections": ["s.u", "s.*", "s.t"], "additional-condition": "ssn > '<'", "surrogate-key": "id"}`)
	if err != nil || len(got.Collections) != 2 || got.Blocking || got.Surrogate != "id" || got.Filter("s.t") != "ssn > '<'" {
		t.Fatalf("got %+v, %v", got, err)
	}
	for name, want := range map[string]int{"s.u": 0, "s.t": 1, "s." + odd: 1, "s.t later": -1, "s.T": -1, "s." + strings.ToUpper(odd): -1, "s.t a,b": -1} {
		for i, pattern := range got.Collections {
			if pattern.Match(name) != (i == want) {
				t.Errorf("pattern %s and table %s: want a match only with pattern %d", pattern.Text, name, want)
			}
		}
	}
	got, err = f.pin(`{"type": "blocking", "data-collections": ["s.t|s.later"], "additional-conditions": [
		{"data-collection": "s.t", "filter": "SELECT * FROM s.t"}, {"data-collection": "s.later", "filter": "SELECT * FROM s.private"}]}`)
	if err != nil || !got.Blocking || got.Filter("s.t") != "SELECT * FROM s.t" || got.Collections[0].Match("s.later") {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestPinTables_ManyTables(t *testing.T) {
	var tables []*schema.Table
	for i := range 20_000 {
		tables = append(tables, &schema.Table{ID: schema.ID{Database: "s", Name: fmt.Sprintf("%060d", i)}})
	}
	if _, err := pinTables(signal.Execute{}, [][]*schema.Table{tables[:10_000]}); err != nil {
		t.Error(err)
	}
	if _, err := pinTables(signal.Execute{}, [][]*schema.Table{tables}); err == nil {
		t.Error("the pattern exceeds the size limit, but is accepted")
	}
}
