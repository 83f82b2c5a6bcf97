package advice

import (
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
)

func TestColumnLists_UnmatchedEntries(t *testing.T) {
	t.Setenv("HIDDEN", "shop.t.email,secret")
	tracker := schema.New()
	for _, name := range []string{"t", "uncaptured"} {
		tracker.Put(&schema.Table{ID: schema.ID{Database: "shop", Name: name}, Columns: []schema.Column{{Name: "Email"}, {Name: "größe"}, {Name: "a$b"}}})
	}
	f := func(name, list, want string) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		a := New(zap.New(core), nil)
		a.Config = new(configtest.Parsed(t, "table.include.list", "shop.t", name, list))
		a.warnIneffectiveFilters(tracker)
		var got []string
		for _, e := range logs.All() {
			got = append(got, e.Message)
			if fields := fmt.Sprint(e.ContextMap()); !strings.Contains(fields, "add the new name before you remove") {
				t.Errorf("%s=%s: got %s, want advice for a renamed column", name, list, fields)
			}
		}
		if text := strings.Join(got, "\n"); len(got) != min(1, len(want)) || !strings.HasPrefix(text, want) || strings.Contains(text, "secret") {
			t.Errorf("%s=%s: got %q, want %q", name, list, got, want)
		}
	}
	const exclude = "column.exclude.list"
	f(exclude, `shop.t.email,SHOP\.T\.EMAIL,.*\.email,shop.t.GRÖßE,shop.t.emails?,x|shop.t.email,shop.t.e.ail,shop.t.(?!id).*,shop.t.\w+`, "")
	for _, entry := range []string{"shop.t.emial", "email", "t.email", "shop.uncaptured.email", `.*\.(a|b)`, "shop.t.a$b"} {
		f(exclude, "shop.t.email,"+entry, entry+" in column.exclude.list matches no column")
	}
	f(exclude, "${env:HIDDEN}", "entry 2 in column.exclude.list")
	f("column.mask.with.8.chars", "email", "email in column.mask.with.8.chars")
	f("column.truncate.to.8.chars", "email", "email in column.truncate.to.8.chars")
	f("column.mask.hash.SHA-256.with.salt.secret", "email", "email in column.mask.hash.SHA-256")
}

func BenchmarkColumnLists(b *testing.B) {
	tracker := schema.New()
	var entries []string
	for i := range 10_000 {
		table := &schema.Table{ID: schema.ID{Database: "shop", Name: fmt.Sprint("t", i)}}
		for j := range 20 {
			table.Columns = append(table.Columns, schema.Column{Name: fmt.Sprint("column", j)})
		}
		tracker.Put(table)
		if i%100 == 0 {
			entries = append(entries, fmt.Sprintf(`shop.t%d.column7,.*\.emial%[1]d`, i))
		}
	}
	cfg, _, err := config.Parse("shop", configtest.Shop("column.exclude.list", strings.Join(entries, ",")))
	if err != nil {
		b.Fatal(err)
	}
	a := New(zap.NewNop(), nil)
	a.Config = &cfg
	for b.Loop() {
		a.warnIneffectiveFilters(tracker)
	}
}
