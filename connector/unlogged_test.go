package connector

import (
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/test/env/mysqltest"
)

// TestUnlogged_MariaDB118 updates a row with generated columns, which that server logs for
// inserts only: what is not known is named, at the start and with the record.
func TestUnlogged_MariaDB118(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB118)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+`.t (id INT PRIMARY KEY, a INT, k INT AS (a * 10) STORED, s VARCHAR(9) AS (CONCAT('s', a)) VIRTUAL, x INT AS (a),
		since TIMESTAMP(6) GENERATED ALWAYS AS ROW START, till TIMESTAMP(6) GENERATED ALWAYS AS ROW END, PERIOD FOR SYSTEM_TIME (since, till)) WITH SYSTEM VERSIONING`)
	l := newLive()
	cfg := liveConfig(t, server, db+`\.t`, "column.exclude.list", db+`\.t\.(x|since|till)`, "skip.messages.without.change", "true")
	l.run(t, cfg, 2, "", func() {
		server.Exec(t, "INSERT INTO "+db+".t (id, a) VALUES (1, 1)", "UPDATE "+db+".t SET a = 2")
	})
	for _, want := range []string{`"after":{"id":1,"a":1,"k":10,"s":"s1"}`, `"after":{"id":1,"a":2,"k":null,"s":"__debezium_unavailable_value"}`} {
		if !strings.Contains(l.out.String(), want) {
			t.Errorf("%s is not in\n%s", want, l.out.String())
		}
	}
	var told []any
	for _, e := range l.logs.FilterLevelExact(zap.WarnLevel).FilterMessageSnippet("generated columns").All() {
		told = append(told, e.ContextMap()["columns"].([]any)...)
	}
	if !slices.Equal(told, []any{db + ".t.k", db + ".t.s"}) {
		t.Errorf("warned of %v", told)
	}
}
