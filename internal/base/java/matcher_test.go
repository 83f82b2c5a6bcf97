package java

import (
	"slices"
	"strings"
	"testing"
)

func TestSplitPatterns(t *testing.T) {
	f := func(text string, want ...string) {
		t.Helper()
		if got, err := splitPatterns(text); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, %v", text, got, err)
		}
	}
	f("")
	f(" , ,")
	f("a", "a")
	f(" a , b ", "a", "b")
	f(`a\,b,c`, "a,b", "c")
	f(`a{1\,3}`, "a{1,3}")
	f(`a\.b,c\d`, `a\.b`, `c\d`)
	f(`a\\,b`, `a\\`, "b")
	if _, err := splitPatterns(`a\`); err == nil {
		t.Error("an unfinished escape is accepted")
	}
}

func TestMatcher(t *testing.T) {
	f := func(list, name string, want bool) {
		t.Helper()
		m, err := ParseMatcher(list)
		if err != nil {
			t.Errorf("%s: %v", list, err)
		} else if m.Match(name) != want {
			t.Errorf("%s on %s: got %v", list, name, !want)
		}
	}
	f("", "a", false)
	f("shop", "shop", true)
	f("shop", "shop2", false)
	f("shop", "my.shop", false)
	f("SHOP", "shop", true)
	f("shop.orders,crm.*", "crm2.x", true)
	f(`shop\.(a|b)`, "shop.b", true)
	f(`a|b`, "ab", false) // the whole alternative, not its ends
	f(`a|bc`, "bc", true)
	f(`t\d{2\,3}`, "t123", true)
	f(`\p{Lower}+`, "abc", true)
	f(`[\p{Alpha}_]+`, "a_b", true)
	f(`\P{Digit}+`, "12", false)
	f(`\u0061`, "a", true)
	f(`\Qa.b\E.`, "a.bc", true)
	f(`\Qa.b`, "axb", false)
	f(`a\Z`, "a", true)
	f(`^a$`, "a", true)
	f(`[]a]`, "]", true)
	f(`\é`, "é", true)
	f(`(?i:A)b`, "ab", true)
	f(`(?<x>a)b`, "ab", true)
	f(`a.*?b`, "axb", true)
	f(`(?!tmp_).*`, "tmp_x", false)
	f(`(?!tmp_).*`, "a.tmp_x", true)
	f(`^(?!.*(audit|log)).*$`, "shop.audit2", false)
	f(`^(?!.*(audit|log)).*$`, "shop.orders", true)
	f(`shop\.(?!tmp_|old$).*`, "shop.TMP_1", false)
	f(`shop\.(?!tmp_|old$).*`, "shop.old", false)
	f(`shop\.(?!tmp_|old$).*`, "shop.older", true)
	f(`shop\.(?!tmp_|old$).*`, "crm.x", false)
	f(`shop.(?=a)(?!ab)[a-z()|]+`, "shop.ac", true)
	f(`shop.(?=a)(?!ab)[a-z()|]+`, "shop.abc", false)
	f(`shop.(?=a)(?!ab)[a-z()|]+`, "shop", false)
	f(`(?!x)(a|b)`, "b", true)
	f(`(?!x)`, "", true)
	f(`.*\.(?!tmp_)\w+|other`, "shop.TMP_1", false)
	f(`.*(?<!_old)`, "shop.t_OLD", false)
	f(`.*(?<!_old)`, "shop.t", true)
	f(`shop\.änderung`, "shop.Änderung", true)
	f(`(ä)\1`, "äÄ", true)
}

func TestMatcher_ListsEveryInvalidExpression(t *testing.T) {
	_, err := ParseMatcher(`x,(,y,t\d{1,3}`)
	if err == nil || !strings.Contains(err.Error(), `"("`) || !strings.Contains(err.Error(), `write {n\,m}`) {
		t.Errorf("got %v", err)
	}
}

// FuzzMatcher: no list may end the process, and what is accepted splits and
// matches the same every time.
func FuzzMatcher(f *testing.F) {
	for _, seed := range []string{
		`shop\.(a|b),c\,d`, `[\w&&[^x]]`, `\p{Lower}`, `\Qa\E`, `(?i)a{1\,2}`, `\u0041`, `a\`, `[]`, `[^]a]`, `\p`, `\p{`, `\P{Alpha}`, `\é,`, `a\.(?!b|c$).*`, `(?=[)])\)x|`,
	} {
		f.Add(seed, "shop.a")
	}
	f.Fuzz(func(t *testing.T, list, name string) {
		m, err := ParseMatcher(list)
		if err != nil {
			return
		}
		whole, err := m.TryMatch(name)
		if err != nil {
			return
		}
		items, _ := splitPatterns(list)
		some := false
		for _, item := range items {
			one, err := ParseMatcher(strings.ReplaceAll(item, ",", `\,`))
			if err != nil {
				return // a comma that was escaped in another way
			}
			matches, err := one.TryMatch(name)
			if err != nil {
				return
			}
			some = some || matches
		}
		if whole != some {
			t.Errorf("%q on %q: the list says %v, its items %v", list, name, !some, some)
		}
	})
}

func TestMatcher_Idle(t *testing.T) {
	m, err := ParseMatcher(`shop\.orders,shop\.(?!tmp_).*, shop\.tmp_x ,crm\..*`)
	if err != nil {
		t.Fatal(err)
	}
	if got := m.Idle([]string{"shop.orders", "hr.people"}); !slices.Equal(got, []string{`shop\.tmp_x`, `crm\..*`}) {
		t.Errorf("got %q", got)
	}
	if m = nil; m.Idle(nil) != nil {
		t.Error("a list that was not given has idle expressions")
	}
}
