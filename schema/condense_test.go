package schema

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// repeatItem returns n items, in which # is the item's number.
func repeatItem(item string, n int) string {
	var text strings.Builder
	for i := range n {
		text.WriteString(strings.ReplaceAll(item, "#", fmt.Sprint(i)))
	}
	return text.String()
}

func allocatedBy(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

func TestCondenser_MemoryDoesNotGrowWithRows(t *testing.T) {
	for _, parts := range [][3]string{
		{"INSERT INTO t VALUES ", "(#,'a#',NULL),(-#.5,LOWER('#'),TRUE),", "(0,'',0)"},
		{"REPLACE t (id, a) VALUE ", "(#, 0x#), ", "(0,'')"},
		{"INSERT INTO t ", "SELECT #, 'a#', 1 UNION ALL ", "SELECT 0, '', 0"},
		{"DELETE FROM t WHERE id IN (", "#, ", "0)"},
		{"DELETE FROM t WHERE ", "id BETWEEN # AND # OR ", "a IS NULL"},
		{"UPDATE t SET a = CASE ", "WHEN id = # OR b THEN CASE b WHEN 1 THEN '#' END ", "END"},
		{"CREATE TABLE u AS SELECT * FROM t WHERE id IN (", "#, ", "0)"},
		{"CREATE PROCEDURE p() BEGIN INSERT INTO t VALUES ", "(#,'',0),", "(0,'',0); END|CALL p()"},
		{"INSERT INTO t (a) VALUES ('", "long text #", "')"},
	} {
		var size, allocated [2]int
		for i, n := range []int{5000, 20_000} {
			script := parts[0] + repeatItem(parts[1], n) + parts[2]
			size[i], allocated[i] = len(script), allocatedBy(func() {
				if _, out, err := runScript(t, script); err != nil || len(out.Written)+len(out.Changes) != 1 {
					t.Errorf("%s: got error %v, outcome %+v", parts, err, out)
				}
				CascadingOperations(DDL{Statement: script}, FlavorMySQL)
			})
		}
		if ratio := (allocated[1] - allocated[0]) / (size[1] - size[0]); ratio > 3 { // runScript makes one copy
			t.Errorf("%s: each further byte allocates %d", parts, ratio)
		}
	}
}

func TestCondenser_KeepsErrors(t *testing.T) {
	rows := repeatItem("(#,'a',x'00'),", 1500)
	for _, bad := range []string{"(1 'a',0)", "(1,,0)", "(1,'a',0)(1,'a',0)", "", "(1.2.3,'a',0)", "(1,'a',x'0')", "(1,'a',0", "(1,'a',0) INSERT INTO t VALUES (1)"} {
		if _, _, err := runScript(t, "INSERT INTO t VALUES "+rows+bad+","+rows+"(0,'',0)"); err == nil {
			t.Errorf("the row %q was accepted", bad)
		}
	}
}

func TestCondenser_KeepsDefinitionsAndColumns(t *testing.T) {
	list := repeatItem("'#',", 5000) + "''"
	for _, statement := range []string{
		"CREATE TABLE u (value ENUM(" + list + "))", "ALTER TABLE t ADD c INT DEFAULT (a IN (" + list + "))",
		"INSERT INTO t SELECT value, " + list, "CALL p(" + list + ")",
	} {
		if n := len(lex(statement)); n < 10_000 {
			t.Errorf("%.30s: only %d tokens are left", statement, n)
		}
	}
}

func TestSession_Limits(t *testing.T) {
	nest := func(n int) string {
		return "CREATE TABLE u AS SELECT " + strings.Repeat("(", n) + "1" + strings.Repeat(")", n) + " c"
	}
	for statement, want := range map[string]error{
		nest(maxDepth):     nil,
		nest(maxDepth + 1): errTooManyLevels,
		"DO " + strings.Repeat("-", maxTokens) + "1": errTooManyTokens,
		"DO " + strings.Repeat("(", maxDepth):        errUnbalanced,
	} {
		if _, _, err := runScript(t, statement); !errors.Is(err, want) {
			t.Errorf("%.30s: got %v, want %v", statement, err, want)
		}
	}
}
