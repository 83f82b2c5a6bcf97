package userselect

import "testing"

func TestParse(t *testing.T) {
	f := func(text, rest string, ordered bool) {
		t.Helper()
		if got, want := Parse(text+rest), (Statement{text, ordered}); got != want {
			t.Errorf("%q: got %+v, want %+v", text+rest, got, want)
		}
	}
	for _, rest := range []string{"", ";", " ;\r\n;", " -- it's; over", " --", "# x\n", "; /* ' */ -- y\n", "/**/"} {
		f("SELECT 1", rest, false)
	}
	f("", "", false)
	f("-- nothing", "", false)
	f("SELECT 1--1", ";", false)
	f("SELECT '-- ;', \"#\", `a\\`, 'it''s', 'it\\'s;'", ";", false)
	f(`SELECT 'c:\'`, "; -- NO_BACKSLASH_ESCAPES", false)
	f("SELECT 1 -- first\n+ 1 /*!80000 + 1 */", " /* last */", false)
	f("SELECT 'open;", "", false)
	f("SELECT 1 /* open;", "", false)
	f("SELECT 1; SELECT 2", ";", false)
	f("SELECT a FROM t order /* x */\nby a", ";", true)
	f("SELECT RANK() OVER (ORDER BY a), 'ORDER BY', reorder by FROM t", " -- ORDER BY a", false)
}
