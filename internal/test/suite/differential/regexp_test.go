package differential

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"cdcd/internal/base/java"
	"cdcd/internal/test/env/javatest"
)

// TestJDK compares package java with the classes of the JDK. CDCD_SEED and CDCD_CASES apply as
// in TestTransforms.
func TestJDK(t *testing.T) {
	cases := uint64(150)
	if os.Getenv("CDCD_SEED") != "" {
		cases = 1
	}
	cases, first := envNumber(t, "CDCD_CASES", cases), envNumber(t, "CDCD_SEED", 1)
	jvm := javatest.Start(t)
	for name, compare := range map[string]jdkComparison{"Pattern": compareRegexp, "SimpleDateFormat": compareDateFormat} {
		t.Run(name, func(t *testing.T) {
			outcomes := map[outcome]int{}
			for seed := first; seed < first+cases && outcomes[different] < 10; seed++ {
				compare(&testCase{Rand: rand.New(rand.NewPCG(seed, 0))}, jvm, func(o outcome, format string, args ...any) {
					outcomes[o]++
					if o == different {
						t.Errorf("CDCD_SEED=%d: %s", seed, fmt.Sprintf(format, args...))
					}
				})
			}
			t.Log(outcomes)
			if cases >= 100 && outcomes[equalResult] < 4*(outcomes[refusedPattern]+outcomes[stoppedAtText]) {
				t.Error("refusals hide too many cases")
			}
		})
	}
}

// outcome is the result of one comparison with the JDK.
type outcome string

const (
	equalResult    outcome = "equal"
	bothReject     outcome = "both reject"
	refusedPattern outcome = "only cdcd refuses the pattern"
	stoppedAtText  outcome = "only cdcd stops at the text"
	different      outcome = "different"
)

// jdkComparison draws one pattern and reports the outcome for it or for each of its inputs.
type jdkComparison func(c *testCase, jvm *javatest.JVM, report func(o outcome, format string, args ...any))

// resultSeparator separates the results of a script. No drawn text contains it.
const resultSeparator = "§"

const regexpScript = `
def p = java.util.regex.Pattern.compile(args[0])
args.drop(3).collect { String s ->
  def m = p.matcher(s)
  [m.matches(), m.reset().find(), m.replaceFirst(args[1]), m.replaceAll(args[1]), p.split(s, args[2] as int).collect { it + ';' }.join('')].join('¦')
}.join('§')`

func compareRegexp(c *testCase, jvm *javatest.JVM, report func(outcome, string, ...any)) {
	g := &regexpGenerator{testCase: c, dense: c.chance(40)}
	pattern := pick(c, "", "", "", "(?i)", "(?m)", "(?s)") + g.alternatives(0, false)
	replacement, limit := g.replacement(), pick(c, 0, 0, -1, 2)
	subjects := g.subjects(pattern)
	want, javaErr := jvm.Evaluate(regexpScript, append([]string{pattern, replacement, fmt.Sprint(limit)}, subjects...)...)
	rewrite, err := java.ParseRewrite(pattern, replacement)
	switch {
	case err != nil && javaErr != nil:
		report(bothReject, "")
		return
	case err != nil:
		report(refusedPattern, "")
		return
	case javaErr != nil && strings.Contains(javaErr.Error(), "obvious maximum length"):
		return // cdcd also accepts a repeated group in a lookbehind
	case javaErr != nil:
		report(different, "only Java refuses %q: %v", pattern, javaErr)
		return
	}
	re, _ := new(java.PatternBudget).CompileRegexp(pattern)
	for i, want := range strings.Split(want, resultSeparator) {
		switch got, err := regexpResults(re, rewrite, subjects[i], limit); {
		case err != nil && strings.Contains(err.Error(), "case-insensitive back-reference"):
			report(stoppedAtText, "")
		case got != want:
			report(different, "%s with %s on %q:\nJava %q\ncdcd %q, %v", pattern, replacement, subjects[i], want, got, err)
		default:
			report(equalResult, "")
		}
	}
}

func regexpResults(re *java.Regexp, rewrite *java.Rewrite, text string, limit int) (string, error) {
	var results []string
	var failure error
	add := func(result any, err error) {
		results = append(results, fmt.Sprint(result))
		if err != nil {
			failure = err
		}
	}
	add(re.Matches(text))
	add(re.Find(text))
	add(rewrite.ReplaceFirst(text))
	add(rewrite.ReplaceAll(text))
	parts, err := re.Split(text, limit)
	add(strings.Join(append(parts, ""), ";"), err)
	return strings.Join(results, "¦"), failure
}

// regexpGenerator draws a pattern. It avoids the differences that internal/base/java/regexp.go lists.
type regexpGenerator struct {
	*testCase

	dense      bool // few different characters, so that more repetitions compete
	groups     int
	referenced []int // groups that are not inside a repeated group
}

func (g *regexpGenerator) alternatives(depth int, inLoop bool) string {
	var b strings.Builder
	for {
		for range pick(g.testCase, 0, 1, 1, 1, 1, 2, 2, 2, 3, 4-depth) {
			b.WriteString(g.term(depth, inLoop))
		}
		if !g.chance(25) {
			return b.String()
		}
		b.WriteByte('|')
	}
}

func (g *regexpGenerator) term(depth int, inLoop bool) string {
	c, quantifier := g.testCase, ""
	if g.chance(40) || (g.dense && g.chance(40)) {
		quantifier = pick(c, "*", "*", "+", "+", "?", "?", "{2}", "{0,2}", "{1,3}", "{2,4}", "{2,}", "{0}") + pick(c, "", "", "", "?", "+")
	}
	switch n := g.IntN(100); {
	case n < 28 && depth < 3:
		return g.group(depth+1, inLoop, quantifier != "" && quantifier[0] != '?') + quantifier
	case g.dense && n > 44:
		return pick(c, "a", "a", "b", ".", "ab", "[ab]") + quantifier
	case n < 36:
		return pick(c, "^", "$", "$", `\A`, `\z`, `\Z`, `\b`, `\B`, "(?i)", "(?-i)", "(?sm)")
	case n < 42 && g.groups > 0:
		return fmt.Sprintf(`\%d`, 1+g.IntN(g.groups)) + quantifier
	case n < 52:
		return g.class(0) + quantifier
	case n < 70:
		return pick(c, ".", ".", ".", g.namedClass()) + quantifier
	}
	return pick(c, "a", "a", "a", "b", "b", "ab", "A", "k", "_", `\.`, "é", "-", "]", `\n`, `\r`, `\x61`, `\u0062`, `\0141`, `\cJ`, `\x{e9}`, `\Qa.\E`) + quantifier
}

func (g *regexpGenerator) group(depth int, inLoop, repeats bool) string {
	open := pick(g.testCase, "(", "(", "(", "(?<g", "(?:", "(?:", "(?i:", "(?=", "(?!", "(?!", "(?<=", "(?<!", "(?>")
	if open == "(" || open == "(?<g" {
		g.groups++
		if !inLoop {
			g.referenced = append(g.referenced, g.groups)
		}
		if open != "(" {
			open += fmt.Sprint(g.groups, ">")
		}
	}
	return open + g.alternatives(depth, inLoop || repeats) + ")"
}

func (g *regexpGenerator) namedClass() string {
	return pick(g.testCase, `\w`, `\W`, `\d`, `\D`, `\s`, `\S`, `\h`, `\V`, `\p{Lower}`, `\P{Upper}`, `\p{Punct}`, `\p{Alnum}`,
		`\pL`, `\p{Lu}`, `\P{Ll}`, `\p{IsLatin}`, `\p{IsDigit}`, `\p{Space}`, `\p{gc=Nd}`)
}

func (g *regexpGenerator) class(depth int) string {
	text := pick(g.testCase, "[", "[", "[^")
	for i := range 1 + g.IntN(3) {
		if i > 0 && g.chance(15) {
			text += "&&"
		}
		if depth == 0 && g.chance(15) {
			text += g.class(1)
		} else {
			text += pick(g.testCase, "a", "b", "a-k", "A-Z", "Z-a", "0-9", "à-ü", ".", "-", `\]`, "_^", `\n`, `\Q.]\E`, g.namedClass())
		}
	}
	return text + "]"
}

func (g *regexpGenerator) replacement() string {
	text := pick(g.testCase, "<$0>", `\$`, "")
	for _, group := range g.referenced {
		if g.chance(70) {
			text += fmt.Sprintf("[$%d]", group)
		}
	}
	return text
}

func (g *regexpGenerator) subjects(pattern string) []string {
	alphabet := []string{"a", "a", "a", "a", "b", "b", "b", "A", "B", "k", "_", ".", "1", " ", "\n", "\r\n", "\r", "\v", "\u0085", "\u2028"}
	if !strings.Contains(strings.ToLower(pattern), `\b`) { // before Java 19, every letter is a word character for \b
		alphabet = append(alphabet, "é", "É", "\u212a", "٣")
	}
	subjects := []string{""}
	for range 11 {
		letters, text := pick(g.testCase, alphabet[:7], alphabet, append(alphabet[3:6:6], "\u0301", " ", "_")), ""
		if g.dense {
			letters = alphabet[:6]
		}
		for range 1 + g.IntN(6) {
			text += pick(g.testCase, letters...)
		}
		subjects = append(subjects, text)
	}
	return subjects
}
