package expression

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

const limitError = "the expression exceeds the limit of "

func TestLimits(t *testing.T) {
	repeat := strings.Repeat
	nestedLists := "def a0 = [value.s * 1000]"
	for i := range 100 {
		nestedLists += fmt.Sprintf("; def a%d = [a%d, a%[2]d]", i+1, i)
	}
	for _, c := range []struct{ name, source, want string }{
		{"parentheses at the limit", repeat("(", 1000) + "true" + repeat(")", 1000), "true"},
		{"many terms", repeat("value.i == 1 || ", 10_000) + "value.i == 5", "true"},
		{"sum at the limit", repeat("1+", 1000) + "1", "1001"},
		{"parentheses", repeat("(", 1001) + "true" + repeat(")", 1001), "at character 1002: " + limitError + "1000 levels"},
		{"unclosed parentheses", repeat("(", 900_000), limitError + "1000 levels"},
		{"negations", repeat("!", 1001) + "true", limitError + "1000 levels"},
		{"signs", repeat("- ", 1002) + "1", limitError + "1000 levels"},
		{"conditionals", repeat("false ? 1 : ", 1001) + "1", limitError + "1000 levels"},
		{"lists", repeat("1 in [", 1001) + "1" + repeat("]", 1001), limitError + "1000 levels"},
		{"arguments", repeat("'a'.equals(", 1001) + "'a'" + repeat(")", 1001), limitError + "1000 levels"},
		{"blocks", repeat("if (true) {", 1002), limitError + "1000 levels"},
		{"strings", repeat(`"${`, 1001), limitError + "1000 levels"},
		{"chain", repeat("''||", 100_000) + "1", limitError + "200000 tokens"},
		{"names in a string", `"` + repeat("$topic", 200_000), limitError + "200000 tokens"},
		{"product", repeat("1.5*", 1001) + "1", limitError + "1000 arithmetic operators"},
		{"number", repeat("1", 101), limitError + "100 characters in a number"},
		{"patterns", repeat("topic ==~ /[a-z]{1000}/ || ", 200) + "true", "exceed the limit of 100000 instructions"},

		{"doubled string", "def a = value.s" + repeat("; a += a", 100), limitError + "32 MiB"},
		{"doubled list", "def a = [value.s]" + repeat("; a += a", 100), limitError + "32 MiB"},
		{"repeated string", "value.s * 2000000000", limitError + "32 MiB"},
		{"replace", "def a = value.s" + repeat("; a = a.replace('', a)", 10), limitError + "32 MiB"},
		{"replaceAll", "value.s" + repeat(".replaceAll('.+', '$0$0$0$0$0$0$0$0')", 6) + ".replaceAll('', '" + repeat("x", 1000) + "')", limitError + "32 MiB"},
		{"split", "(value.s * 5000000).split('')", limitError + "32 MiB"},
		{"comparison of nested lists", "def a = value.ba; def b = [1, 2]" + repeat("; a = [a, a]; b = [b, b]", 100) + "; a == b", limitError + "32 MiB"},
		{"overlapping groups", "(value.s * 100000).replaceAll('(?=(.*))', '$1')", limitError + "32 MiB"},
		{"tokenize", "(value.s * 1000000).tokenize('b')", limitError + "32 MiB"},
		{"string of nested lists", nestedLists + "; a100.toString()", limitError + "32 MiB"},
		{"squared number", "def a = value.m" + repeat("; a = a * a", 100), limitError + "10000 digits"},
		{"exponent", "(value.i + 'e999999999').toBigDecimal() + 1", limitError + "10000 digits"},
	} {
		got, err := describe(c.source, Groovy, semanticsRecord(computedNode))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || len(got) > 500 {
			t.Errorf("%s: got %.600s, want %s", c.name, got, c.want)
		}
	}
}

func TestLimits_Duration(t *testing.T) {
	for _, source := range []string{
		"def a = [value.after.n]" + strings.Repeat("; a = [a, a]", 100) + "; a == [a[0], a[1]]",
		strings.Repeat("value.after.name ==~ /a/ || ", 10) + "true",
	} {
		plan := planCondition(t, source, Groovy)
		f := newFrame(plan.expression)
		f.row, f.deadline = updateRow(1, "x"), time.Now().Add(-time.Second)
		if _, err := plan.evaluate(f); !errors.Is(err, errLimit) || !strings.HasSuffix(err.Error(), "10s for one row") {
			t.Errorf("%.40s: %v", source, err)
		}
	}
}

func TestLimits_MemoryGrowsWithColumns(t *testing.T) {
	plan := planCondition(t, "value.after.name.toUpperCase().endsWith('X')", Groovy)
	if v, err := plan.Evaluate(updateRow(1, strings.Repeat("x", maxMemory+1))); err != nil || v.Num != 1 {
		t.Error(v.Num, err)
	}
}
