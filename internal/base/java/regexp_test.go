package java

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/base/panics"
)

func mustCompile(t *testing.T, pattern string) *Regexp {
	t.Helper()
	re, err := new(PatternBudget).CompileRegexp(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return re
}

func TestRegexp_Matches(t *testing.T) {
	f := func(pattern, text string, want bool) {
		t.Helper()
		for _, pattern := range []string{pattern, "(?=)" + pattern} { // both engines
			if got, err := mustCompile(t, pattern).Matches(text); got != want || err != nil {
				t.Errorf("%s on %q: got %v, %v", pattern, text, got, err)
			}
		}
	}
	f(`(?i)^(?!.*_audit$).*\.t`, "P.shop.T", true)
	f(`^(?!.*heartbeat).*`, "__debezium-heartbeat.p", false)
	f(`a++a`, "aa", false)
	f(`(?>a+)?a`, "a", true)
	f(`(?:a++)?a`, "a", true)
	f(`(?>a|ab)c`, "abc", false)
	f(`(?<x>a|b)\k<x>\1`, "bbb", true)
	f(`(a)?\1b`, "b", false)
	f(`(?i)(a)\1`, "aA", true)
	f(`\w`, "é", false)
	f(`\d`, "٣", false)
	f(`\s`, "\v", true)
	f(`\s`, "\u00a0", false)
	f(`a\bé`, "aé", true)
	f(`a\b.`, "a\u0301", false)
	f(`.`, "\r", false)
	f(`.`, "\u2028", false)
	f(`(?s).`, "\r", true)
	f(`.`, "😀", true)
	f(`\ud83d\ude00`, "😀", true)
	f(`a$`, "a\n", false)
	f(`a$\r\n`, "a\r\n", true)
	f(`a\r$\n`, "a\r\n", false)
	f(`(?m)^`, "", false)
	f(`(?m)a$\r^b`, "a\rb", true)
	f(`(?i)é`, "É", false)
	f(`(?i)k`, "\u212a", false)
	f(`(?i)[^a]`, "A", false)
	f(`(?i)\p{Lower}`, "A", true)
	f(`[a-z&&[^b]]`, "b", false)
	f(`[^a[b]]`, "b", false)
	f(`[a&&b]?`, "", true)
	f(`{.*}`, "{}", true)
	f(`(?P<a_b>\p{Greek})`, "α", true)
}

func TestRegexp_Refused(t *testing.T) {
	f := func(pattern, want string) {
		t.Helper()
		if _, err := new(PatternBudget).CompileRegexp(pattern); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.50s: error %v, want %s", pattern, err, want)
		}
	}
	f(`(?!a`, "missing closing )")
	f(`a)`, "unexpected )")
	f(`[a`, "not closed")
	f(`a\`, "unfinished escape")
	f(`a**`, "nothing to repeat")
	f(`a{1001}`, "invalid repeat count")
	f(`\u12`, "four hexadecimal")
	f(`\R`, `\R is not supported`)
	f(`\p{javaLowerCase}`, "not supported")
	f(`(?U)a`, "flag U")
	f(`(?x: a)`, "flag x")
	f(`[a&&]`, "both sides")
	f(`\k<x>`, "no group")
	f(`\1(a)`, "only after that group")
	f(`(?:(a)b)*\1`, "inside a repeated group")
	f(`(?<!a*)`, "maximum length")
	f(`(?<=(?>a))`, "in a lookbehind")
	f(`(?:.a*){2}+`, "possessive minimum count")
	f(`(a*?){2}`, "minimum count")
	f(`(|a){2}`, "minimum count")
	f(`(?:^|a){2}`, "minimum count")
	f(`(?=)((a{1000}){1000}){1000}`, "limit of 100000 instructions")
	f("(?=)"+strings.Repeat(`a*`, 4000), "limit of 100000 instructions")
	f(strings.Repeat(`(`, 1001), "nests too deeply")
	f("["+strings.Repeat(`\pL`, 10_000)+"]", "too large")
}

func TestRegexp_ReplaceAllAndSplit(t *testing.T) {
	replace := func(pattern, text, want string) {
		t.Helper()
		r, err := ParseRewrite(pattern, "<$0>")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := r.ReplaceAll(text); got != want || err != nil {
			t.Errorf("%s on %q: got %q, %v", pattern, text, got, err)
		}
	}
	replace(`b*`, "ébc", "<>é<b><>c<>")
	replace(`\d+`, "1é23", "<1>é<23>")
	replace(`(?=a)(?:a{2,4})+`, "aaaaa", "<aaaa>a")
	replace(`a$`, "aa\n", "a<a>\n")
	split := func(pattern, text string, limit int, want ...string) {
		t.Helper()
		if got, err := mustCompile(t, pattern).Split(text, limit); !slices.Equal(got, want) || err != nil {
			t.Errorf("%s on %q: got %q, %v", pattern, text, got, err)
		}
	}
	split(`,`, ",a,,", 0, "", "a")
	split(`,`, ",a,,", -1, "", "a", "", "")
	split(`,`, "a,b,c", 2, "a", "b,c")
	split(`,`, "", 0, "")
	split(`,`, ",", 0)
	split(`(?=[A-Z])`, "AbCd", 0, "Ab", "Cd")
}

func TestRegexp_FailedMatchIsAnError(t *testing.T) {
	const slow = `(?!x)(\w+\w?)+\d`
	text := strings.Repeat("secret", 12)
	f := func(name, want string, match func(t *testing.T) error) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := match(t)
			if _, ok := errors.AsType[*MatchError](err); !ok || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
				t.Errorf("got %v, want %s", err, want)
			}
		})
	}
	f("list", `cannot match regular expression "(?!x)(\\w+\\w?)+\\d": the match exceeded the time limit`, func(t *testing.T) (err error) {
		t.Helper()
		m, _ := ParseMatcher(slow)
		defer panics.RecoverAbort(&err)
		t.Errorf("got the result %v", m.Match(text))
		return nil
	})
	f("memory", "memory limit", func(t *testing.T) error {
		t.Helper()
		re := mustCompile(t, `(?:(?!x)((.))|y)*`)
		engine, err := re.whole.backtracking()
		if err != nil {
			t.Fatal(err)
		}
		engine.re.MatchTimeout = time.Hour // a busy machine would reach the time limit first
		_, err = re.Groups(strings.Repeat(text, 10_000))
		return err
	})
	f("case", "back-reference", func(t *testing.T) error {
		t.Helper()
		_, err := mustCompile(t, `(?i)(.)\1`).Find(text + "éÉ")
		return err
	})
}
