package connector

import (
	"errors"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/testenv/mysqltest"
)

// An interrupted blocking backfill must not end because its table's definition is lost.
func TestBackfill_BlockingLosesDefinition(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011)
	for _, next := range []string{"DO 0", "INSERT INTO d.t (id, v) VALUES (0, 1)"} { // a change recovers the definition
		const overrides = "snapshot.select.statement.overrides"
		b := newBlocked(t, server, rowsOf("t", 1000), "cdcd.snapshot.new.tables", "true", overrides, "d.t", overrides+".d.t", "SELECT * FROM d.t")
		signals := of("t")
		signals.Asked().Signal = event.BackfillSignal
		b.signal(signals)
		b.again = true
		err := b.run(func(event.State) bool {
			if b.reads("t") > 0 {
				b.dies = 1
			}
			return false
		})
		if !errors.Is(err, errDied) || b.reads("t") == 1000 {
			t.Fatalf("got %d rows and %v, want an interrupted snapshot", b.reads("t"), err)
		}
		b.dies = 0
		server.Exec(t, "SET sql_log_bin=0", "ALTER TABLE d.t ADD hidden INT", "SET sql_log_bin=1", "ALTER TABLE d.t CHANGE hidden extra BIGINT", next)
		b.until(func(s event.State) bool { return len(s.Signals.Backfilling()) == 0 })
		if len(b.seen) < 1000 {
			t.Errorf("after %q: the backfill ended with %d of 1000 rows", next, len(b.seen))
		}
	}
}

// Any store but Memory may be durable, and a transactional sink stores the history too.
func TestEncodeLists_Reference(t *testing.T) {
	t.Setenv("LISTED_TABLES", "d.confidential")
	cfg := parsed(t, "table.include.list", "${env:LISTED_TABLES}")
	f := func(store Store, transactional, wantPlain bool) {
		t.Helper()
		s := testSession(cfg, Deps{Store: store})
		s.transactional.Store(transactional)
		if text, _ := s.encodeLists(); strings.Contains(text, "confidential") != wantPlain {
			t.Errorf("store %T, transactional %t: got %q", store, transactional, text)
		}
	}
	f(&Memory{}, false, true)
	f(&Memory{}, true, false)
	f(struct{ Store }{}, false, false)
}
