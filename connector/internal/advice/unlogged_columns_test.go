package advice

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
	"cdcd/source"
)

func TestExamineUnloggedColumns(t *testing.T) {
	tables := []*schema.Table{{ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "id"}, {Name: "total", Generated: true, Nullable: true}}}}
	f := func(minor int, want bool, properties ...string) {
		t.Helper()
		cfg, info := configtest.Parsed(t, properties...), source.ServerInfo{Flavor: event.MariaDB}
		info.Release.Major, info.Release.Minor = 11, minor
		if found := ExamineUnloggedColumns(info, &cfg, tables); (len(found) == 1 && strings.HasSuffix(found[0].Text, ": d.t.total")) != want {
			t.Errorf("11.%d with %q: got %v", minor, properties, found)
		}
	}
	f(8, true)
	f(4, false)
	f(8, false, "column.exclude.list", `d\.t\.total`)
}
