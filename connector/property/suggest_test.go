package property

import "testing"

func TestSuggest(t *testing.T) {
	x := newIndex()
	f := func(name, want string) {
		t.Helper()
		if got := x.suggestName(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	f("database.hostname", "database.hostname")
	f("databse.hostname", "database.hostname")
	f("snapshotmode", "snapshot.mode")
	f("tombstone.on.delete", "tombstones.on.delete")
	f("table.include", "")
	f("completely.different", "")
}
