package prune

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cdcd/schema"
)

// builder records the history of some statements.
type builder struct {
	tracker *schema.Tracker
	history []*schema.Table
}

func newBuilder() *builder { return &builder{tracker: schema.New()} }

// run ignores invalid statements.
func (b *builder) run(format string, args ...any) {
	for statement := range strings.SplitSeq(fmt.Sprintf(format, args...), ";") {
		changes, _ := b.tracker.Follow(schema.DDL{Database: "d", Statement: statement})
		for _, c := range changes {
			b.history = append(b.history, c.Stored()...)
		}
	}
}

func (b *builder) churn(tables int) {
	for range tables {
		b.run("CREATE TABLE s%d (a INT); DROP TABLE s%[1]d", b.tracker.Version())
	}
}

func restore(history []*schema.Table, v schema.Version) ([]any, error) {
	t := schema.New()
	err := t.Restore(history, v)
	return []any{t.Versions(), t.Unread(), t.Lists(), t.Contracts(), t.HasGiven()}, err
}

func TestCompact_EachVersionIsExactOrRefused(t *testing.T) {
	statements := []string{
		"CREATE TABLE t%[1]d (a INT)", "CREATE TABLE t%[1]d (b INT)", "DROP TABLE IF EXISTS t%[1]d", "RENAME TABLE t%d TO t%d",
		"ALTER TABLE t%d ADD c%d INT", "ALTER TABLE t%d COMMENT '%d'",
	}
	for seed := range uint64(15) {
		r, b := rand.New(rand.NewPCG(seed, 0)), newBuilder()
		b.history = append(b.history, b.tracker.SetLists("l"), b.tracker.SetContracts("c"))
		var pruned []*schema.Table
		for from := 0; from < 400; from = len(b.history) {
			for len(b.history) < from+200 {
				b.run(statements[r.IntN(len(statements))], r.IntN(9), r.IntN(9))
			}
			floor := b.tracker.Version() - schema.Version(r.IntN(20))
			old, later := split(slices.Concat(pruned, b.history[from:]), floor)
			pruned = append(compact(old, later, func(id schema.ID) bool { return id.Name < "t2" }), later...)
			for v := range b.tracker.Version() + 1 {
				want, _ := restore(b.history, v)
				if got, err := restore(pruned, v); Floor(pruned) != floor || (err != nil && v >= floor) || (err == nil && !reflect.DeepEqual(got, want)) {
					t.Fatalf("seed %d, floor %d: version %d is %v, %v; want %v", seed, floor, v, got, err, want)
				}
			}
		}
	}
}

func TestCompact_KeepsLineageOfCapturedTable(t *testing.T) {
	b := newBuilder()
	b.run(`CREATE TABLE old (a INT); ALTER TABLE old ADD b INT; RENAME TABLE old TO t;
		ALTER TABLE t COMMENT '4'; ALTER TABLE t COMMENT '5'; ALTER TABLE t DROP b;
		CREATE TABLE other (a INT); ALTER TABLE other ADD b INT`)
	b.history = append(b.history, schema.Given(b.history[0], "0-1-9", b.tracker.SetLists("").Version))
	b.churn(minVersions)
	var got []string
	for _, e := range compact(b.history, nil, func(id schema.ID) bool { return id.Name == "t" }) {
		got = append(got, fmt.Sprint(e.ID.Name, ":", e.Version))
	}
	if want := "[old:1 old:2 old:3 t:3 pruned:4 t:5 t:6 other:8 old:9 s135:137]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestCompact_KeepsNewestRenamesOfReplacements(t *testing.T) {
	b := newBuilder()
	b.run("CREATE TABLE t (a INT); CREATE TABLE a LIKE t; RENAME TABLE a TO b; DROP TABLE t; RENAME TABLE b TO t")
	b.run("CREATE TABLE b LIKE t; DROP TABLE t; RENAME TABLE b TO t; ALTER TABLE t COMMENT '9'")
	b.churn(minVersions)
	var got []string
	for _, e := range compact(b.history, nil, func(id schema.ID) bool { return id.Name == "t" }) {
		got = append(got, fmt.Sprint(e.ID.Name, ":", e.Version))
	}
	if want := "[t:1 pruned:2 a:3 b:3 b:8 t:8 t:9 s135:137]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}

func TestCompact_KeepsRenamesOfRotatedTable(t *testing.T) {
	b := newBuilder()
	for n := range 2 {
		b.run("CREATE TABLE t (a INT); RENAME TABLE t TO tmp; RENAME TABLE tmp TO archive%d", n)
	}
	b.run("CREATE TABLE t (a INT); RENAME TABLE t TO u; RENAME TABLE u TO v; CREATE TABLE t (a INT); CREATE TABLE u (a INT); ALTER TABLE v COMMENT 'x'")
	b.churn(minVersions)
	kept := compact(b.history, nil, func(id schema.ID) bool { return id.Name == "t" || strings.HasPrefix(id.Name, "archive") })
	for _, v := range []schema.Version{2, 3, 5, 6, 8, 9} {
		if !slices.ContainsFunc(kept, func(e *schema.Table) bool { return e.Version == v && e.Pruned == 0 }) {
			t.Errorf("the rename of version %d was deleted", v)
		}
	}
}

func TestCompact_BoundsDroppedTablesAndSettings(t *testing.T) {
	b := newBuilder()
	for range maxDropped + 10 {
		b.churn(1)
		b.history = append(b.history, b.tracker.SetLists("l"))
	}
	kept := compact(b.history, nil, func(schema.ID) bool { return true })
	if want := 1 + 2*maxDropped + maxSettings; len(kept) != want || kept[1] != b.history[30] {
		t.Errorf("kept %d entries, want the marker and the newest %d", len(kept), want-1)
	}
}

func TestCompact_KeepsLastDefinitionOfUnknownTable(t *testing.T) {
	b := newBuilder()
	b.run("CREATE TABLE t (a INT); ALTER TABLE t ADD secret INT; ALTER TABLE t DROP unlogged")
	b.churn(minVersions)
	if kept := compact(b.history, nil, func(schema.ID) bool { return false }); !slices.Contains(kept, b.history[1]) {
		t.Error("the last known definition was deleted")
	}
}
