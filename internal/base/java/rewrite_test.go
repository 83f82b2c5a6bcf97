package java

import (
	"strings"
	"testing"
)

// TestRewrite has what a java.util.regex.Matcher does.
func TestRewrite(t *testing.T) {
	f := func(regex, replacement, text, want string) {
		t.Helper()
		r, err := ParseRewrite(regex, replacement)
		if err != nil {
			t.Errorf("%s, %s: %v", regex, replacement, err)
		} else if got := r.Apply(text); got != want {
			t.Errorf("%s, %s on %s: got %s, want %s", regex, replacement, text, got, want)
		}
	}
	f(`(.*)shard_\d+\.(.*)`, "$1all.$2", "p.shard_12.orders", "p.all.orders")
	f(`(.*)shard_\d+\.(.*)`, "$1all.$2", "p.other.orders", "p.other.orders")
	f(`shard`, "x", "p.shard.orders", "p.shard.orders") // not the whole
	f(`P\..*`, "x", "p.shard", "p.shard")               // case counts
	f(`(?i)P\..*`, "x", "p.shard", "x")
	f(`(?<db>[^.]*)\.(?<table>.*)`, "${table}-${db}", "a.b", "b-a")
	f(`a|ab`, "x", "ab", "xb") // the whole matches, and the first match is shorter
	f(`(a)(b)?`, `[$2$1$0]`, "a", "[aa]")
	f(`(a)`, `$10\$1\\`, "a", `a0$1\`)
	f(`(.)(.)(.)(.)(.)(.)(.)(.)(.)(.)`, "$10$11", "abcdefghij", "ja1")
	f(`.*`, "", "a", "")
	f(`^((?!\.notes).)*$`, "all", "p.db.posts", "all")
	f(`^((?!\.notes).)*$`, "all", "p.db.notes", "p.db.notes")
	f(`(?<a>.)(?=.)(.)(?<c>.)`, "$3$2$1${c}", "xyz", "zyxz") // named groups count in their order
	f(`(.*)*`, "[$1]", "ab", "[]")
	g := func(regex, replacement, want string) {
		t.Helper()
		if _, err := ParseRewrite(regex, replacement); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s, %s: %v, want %s", regex, replacement, err, want)
		}
	}
	g("(", "x", `regular expression "(": `)
	g("(?!(a))b", "$1", "negative lookahead")
	g("(?=(a))x|.", "$1", "optional or repeated")
	g("a", "$1", "the expression has no group 1")
	g("a", "${b}", `the expression has no group "b"`)
	g("a", "$", "must follow $")
	g("a", "${1}", "must follow $")
	g("a", `b\`, "unfinished escape")
}

// FuzzRewrite checks that a text which does not match stays unchanged.
func FuzzRewrite(f *testing.F) {
	f.Add(`(\w+)\.(?<table>.*)`, `${table}-$1\$`, "shop.orders")
	f.Add(`\Qa.b\E|\p{Lower}{2,3}|\u00e9`, "$0$12", "abc")
	f.Add(`(?i)(?<!a)(\w++)\b\1(?>[^\d&&[a-f\x{e9}]]|$)*`, "$1", "é\r\n")
	f.Fuzz(func(t *testing.T, regex, replacement, text string) {
		r, err := ParseRewrite(regex, replacement)
		if err != nil {
			return
		}
		matches, err := r.TryMatches(text)
		if err != nil {
			return
		}
		if got, _ := r.TryApply(text); !matches && got != text {
			t.Errorf("%q became %q without a match", text, got)
		}
	})
}

func TestRegexp_AnchoredMatchOfManyLinesIsLinear(t *testing.T) {
	re, err := new(PatternBudget).CompileRegexp(`(?s)^.*name.*status.*paid.*$`)
	if err != nil {
		t.Fatal(err)
	}
	if matches, err := re.Matches(strings.Repeat("name: a\nstatus: new\n", 5000)); matches || err != nil {
		t.Errorf("got %t, %v", matches, err)
	}
}
