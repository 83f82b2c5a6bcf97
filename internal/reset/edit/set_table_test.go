package edit

import (
	"strings"
	"testing"

	"cdcd/schema"
)

func TestWarnOfQuestionMarks(t *testing.T) {
	table, err := schema.New().Define(schema.ID{Database: "d", Name: "t"},
		"CREATE TABLE t (mood ENUM('ok','?'), tags SET('a?'), plain ENUM('a'), latin ENUM('?') CHARSET latin1, note CHAR(1) DEFAULT '?') CHARSET utf8mb4")
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(warnOfQuestionMarks(schema.Given(table, "g:1", 1)), "\n"); strings.Count(got, "Warning") != 2 || !strings.Contains(got, `column "mood"`) || !strings.Contains(got, `column "tags"`) {
		t.Errorf("got %q, want warnings for only mood and tags", got)
	}
}
