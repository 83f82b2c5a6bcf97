package advice

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
)

func TestExamineEngines(t *testing.T) {
	f := func(engine, want string, properties ...string) {
		t.Helper()
		tracker := schema.New()
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (id INT PRIMARY KEY, aggregatetype TEXT, aggregateid TEXT, payload TEXT) ENGINE=" + engine}); err != nil {
			t.Fatal(err)
		}
		found := ExamineEngines(t.Context(), new(configtest.Parsed(t, properties...)), tracker.Tables())
		if len(found) != min(len(want), 1) || (want != "" && (found[0].Fatal || !strings.HasSuffix(found[0].Text, want+": d.t"))) {
			t.Errorf("%s %q: got %v, want %q", engine, properties, found, want)
		}
	}
	outbox := []string{"transforms", "o", "transforms.o.type", "io.debezium.transforms.outbox.EventRouter"}
	f("InnoDB", "")
	f("Aria", "")
	f("MERGE", "logged under other names")
	f("MERGE", "", "table.exclude.list", "d.t")
	f("MERGE", "", "snapshot.mode", "initial_only")
	f("heap", "empties them")
	f("Spider", "outside this server")
	f("FEDERATED", "outside this server", outbox...)
	f("blackhole", "discard the rows that they log")
	f("BLACKHOLE", "", outbox...)
	f("BLACKHOLE", "", "signal.data.collection", "d.t")
	f("BLACKHOLE", "", "cdcd.repair.exclude.list", "d.t")
}
