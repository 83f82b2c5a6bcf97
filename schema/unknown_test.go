package schema_test

import (
	"testing"

	"cdcd/schema"
)

// MySQL logs CREATE TABLE IF NOT EXISTS even if the table exists, so the statement must not define a
// table whose definition is unknown.
func TestFollow_IfNotExistsKeepsTableUnknown(t *testing.T) {
	f := func(name string, defined bool, statements ...string) {
		t.Helper()
		tracker := schema.New()
		var history []*schema.Table
		for _, statement := range append([]string{"CREATE TABLE t (a INT)", "ALTER TABLE t FROBNICATE"}, statements...) {
			changes, err := tracker.Follow(schema.DDL{Database: "d", Statement: statement, Group: "g:1"})
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range changes {
				history = append(history, c.Stored()...)
			}
		}
		restored := schema.New()
		if err := restored.Restore(history, tracker.Version()); err != nil {
			t.Fatal(err)
		}
		for _, tr := range []*schema.Tracker{tracker, restored} {
			apply(t, tr, "CREATE TABLE IF NOT EXISTS "+name+" (b INT)")
			if got := tr.Table(schema.ID{Database: "d", Name: name}) != nil; got != defined {
				t.Errorf("after %q, table %s is defined: %t", statements, name, got)
			}
		}
	}
	f("t", false)
	f("u", false, "RENAME TABLE t TO u")
	f("u", false, "ALTER TABLE t RENAME u")
	f("u", false, "CREATE TABLE u LIKE t")
	f("u", false, "CREATE TABLE u (a INT)", "RENAME TABLE t TO w, u TO t, w TO u")
	f("w", true, "CREATE TABLE u (a INT)", "RENAME TABLE t TO w, u TO t, w TO u")
	f("t", true, "RENAME TABLE t TO u")
	f("t", true, "DROP TABLE t")
	f("t", true, "DROP DATABASE d", "CREATE DATABASE d")
}

func TestFollow_TableFromUntrackedSource(t *testing.T) {
	id := schema.ID{Database: "d", Name: "t"}
	for _, statement := range []string{"RENAME TABLE e.t TO t", "ALTER TABLE e.t RENAME d.t", "CREATE TABLE t LIKE e.t", "CREATE TABLE t LIKE hidden"} {
		tracker := schema.New(schema.WithFilter(func(id schema.ID) bool { return id.Database == "d" }))
		apply(t, tracker, statement, "CREATE TABLE IF NOT EXISTS t (b INT)")
		if tracker.Table(id) != nil {
			t.Errorf("after %s, IF NOT EXISTS defined the table", statement)
		}
		// A contract stops the connector at the statement, and recommends setting its result.
		supplied, err := tracker.Define(id, "CREATE TABLE t (a INT)")
		if err != nil {
			t.Fatal(err)
		}
		tracker.Give(schema.Given(supplied, "g:1", 0))
		if _, err := tracker.Follow(schema.DDL{Database: "d", Statement: statement, Group: "g:1"}); err != nil || tracker.Table(id) == nil {
			t.Errorf("%s did not use the supplied definition: %v", statement, err)
		}
	}
}

func TestLastRenamed_SurvivesRestore(t *testing.T) {
	tracker, restored := schema.New(schema.WithFlavor(schema.FlavorMariaDB)), schema.New(schema.WithFlavor(schema.FlavorMariaDB))
	var history []*schema.Table
	for _, statement := range []string{
		"CREATE TABLE a (x INT)", "CREATE TABLE b (y INT)", "RENAME TABLE a TO c, b TO d", "CREATE TABLE b (z INT)", "DROP TABLE c",
	} {
		changes, err := tracker.Follow(schema.DDL{Database: "d", Statement: statement})
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range changes {
			history = append(history, c.Stored()...)
		}
	}
	if err := restored.Restore(history, tracker.Version()); err != nil {
		t.Fatal(err)
	}
	for name, column := range map[string]string{"a": "x", "b": "", "c": "", "d": "y"} {
		for _, tr := range []*schema.Tracker{tracker, restored} {
			if got := tr.LastRenamed(inD(name)); (got == nil) != (column == "") || (got != nil && got.Columns[0].Name != column) {
				t.Errorf("%s: got %v, want a table with column %q", name, got, column)
			}
		}
	}
}

// If a statement renames both temporary and base tables, any of its tables may be affected.
func TestFollow_DoubtfulRenameLosesAllTables(t *testing.T) {
	tracker := schema.New()
	apply(t, tracker, "CREATE TABLE t (a INT)", "CREATE TABLE u (b INT)")
	changes, err := tracker.Follow(schema.DDL{Database: "d", Statement: "RENAME TABLE x TO y, t TO w, u TO t, w TO u", Doubt: "temporary"})
	if err != nil || len(changes) != 2 || len(tracker.Tables()) != 0 {
		t.Errorf("got %v, %v", changes, err)
	}
}

func TestMayBeSkipped(t *testing.T) {
	f := func(flavor schema.Flavor, statement string, executed, want bool) {
		t.Helper()
		if got := schema.MayBeSkipped(schema.DDL{Database: "d", Statement: statement, Executed: executed}, flavor); got != want {
			t.Errorf("%v: %s: got %t", flavor, statement, got)
		}
	}
	f(schema.FlavorMySQL, "CREATE TABLE IF NOT EXISTS t (a INT)", false, true)
	f(schema.FlavorMySQL, "CREATE TABLE t (a INT)", false, false)
	f(schema.FlavorMySQL, "CREATE DATABASE IF NOT EXISTS d", true, false)
	f(schema.FlavorMariaDB, "CREATE TABLE IF NOT EXISTS t (a INT)", true, false)
	f(schema.FlavorMariaDB, "CREATE DATABASE IF NOT EXISTS d", true, true)
}
