package jobs

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/event"
	"cdcd/schema"
)

func TestViewChanges_PartlyReadTable(t *testing.T) {
	const create = "CREATE TABLE t (id INT PRIMARY KEY, v INT, s VARCHAR(9) NOT NULL)"
	half := []event.Part{{To: []string{"5"}}, {View: event.Unread}}
	all, none, both := []event.Part{{}}, []event.Part(nil), []event.Part{{To: []string{"5"}}, {}}
	f := func(want []event.Part, statements ...string) {
		t.Helper()
		tracker := schema.New()
		follow := func(statement string) []schema.Change {
			changes, err := tracker.Apply(schema.DDL{Database: "d", Statement: statement})
			if err != nil {
				t.Fatalf("%s: %v", statement, err)
			}
			return changes
		}
		follow(create)
		follow("CREATE TABLE other LIKE t")
		id := schema.ID{Database: "d", Name: "t"}
		request := &event.Blocking{Progress: &event.Progress{Views: []event.View{{}}, Tables: []*event.TableProgress{{ID: id, Parts: half}}}}
		changes := WatchView(&event.Signals{Blocking: []*event.Blocking{request}}, tracker, false)
		for _, s := range statements {
			changes.RecordDDL(event.DDL{Text: s, Changes: follow(s)})
		}
		got := changes.UpdateSignals(nil).NextBlocking().Progress.Tables[0].Parts
		if d := cmp.Diff(want, got); d != "" {
			t.Errorf("%q: %s", statements, d)
		}
	}
	f(half)
	f(half, "ALTER TABLE t ADD COLUMN w INT")
	f(half, "ALTER TABLE t MODIFY id BIGINT UNSIGNED")
	f(half, "ALTER TABLE t CHANGE id key_of_it INT")
	f(half, "CREATE TABLE third (id INT PRIMARY KEY)", "DROP TABLE other")
	f(none, "ALTER TABLE t MODIFY id VARCHAR(20)")
	f(none, "ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (s, id)")
	f(none, "ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (v)")
	f(none, "ALTER TABLE t DROP COLUMN id, ADD PRIMARY KEY (v)")
	f(half, "ALTER TABLE t ADD COLUMN w INT FIRST")
	f(half, "ALTER TABLE t MODIFY id VARCHAR(20)", "ALTER TABLE t MODIFY id INT")
	f(both, "TRUNCATE TABLE t")
	f(none, "DROP TABLE t")
	f(both, "DROP TABLE t", create)
	f(none, "RENAME TABLE t TO away")
	f(half, "RENAME TABLE t TO away", "RENAME TABLE away TO t")
	f(half, "RENAME TABLE t TO away, other TO t")
	f(all, "DROP TABLE t", "CREATE TABLE t (s VARCHAR(9) PRIMARY KEY)")
}
