package format_test

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// An upgraded Debezium has both types side by side, in rows and in schema changes.
func TestRelease_ListedColumnStaysInt16(t *testing.T) {
	f := func(listed, kind, jdbcType string) {
		t.Helper()
		c := schema.Column{Type: schema.TypeTinyInt, Length: -1, Scale: -1}
		config := plainConfig()
		config.Release = format.Debezium37
		config.KeepInt16 = func(id schema.ID, column string) bool { return id.String()+"."+column == listed }
		if got := field(t, config, c); !strings.Contains(got, kind) {
			t.Errorf("%s, want %s", got, kind)
		}
		j, err := format.NewEncoder(config)
		if err != nil {
			t.Fatal(err)
		}
		var b format.Batch
		if err := j.SchemaChanges().Append(&b, &format.SchemaChange{Meta: &event.Meta{}, Type: "CREATE", Table: one(c)}, 0); err != nil {
			t.Fatal(err)
		}
		if got := string(b.Value(0)); !strings.Contains(got, `"name":"c","jdbcType":`+jdbcType+",") {
			t.Errorf("%s, want jdbcType %s", got, jdbcType)
		}
	}
	f("d.t.c", `"int16"`, "5")
	f("d.t.other", `"int8"`, "-6")
}
