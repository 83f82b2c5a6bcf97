package humanize

import "testing"

func TestProblem(t *testing.T) {
	f := func(message string, context int, want string) {
		t.Helper()
		if got := Problem(message, context); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	f("bad.json:\n\tunknown property", 0, "bad.json: unknown property")
	f("connect to db:3306 as u: login refused", 25, "login refused (connect to db:3306 as u)")
	f("table é … refused", 7, "table é … refused")
	f("table … ", 200, "table …")
}
