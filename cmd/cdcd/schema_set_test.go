package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"cdcd/schema"
)

func TestWarnOfQuestionMarks(t *testing.T) {
	table, err := schema.New().Define(schema.ID{Database: "d", Name: "t"},
		"CREATE TABLE t (mood ENUM('ok','?'), tags SET('a?'), plain ENUM('a'), latin ENUM('?') CHARSET latin1, note CHAR(1) DEFAULT '?') CHARSET utf8mb4")
	if err != nil {
		t.Fatal(err)
	}
	var cmd cobra.Command
	var out strings.Builder
	cmd.SetErr(&out)
	warnOfQuestionMarks(&cmd, schema.Given(table, "g:1", 1))
	if got := out.String(); strings.Count(got, "Warning") != 2 || !strings.Contains(got, `column "mood"`) || !strings.Contains(got, `column "tags"`) {
		t.Errorf("got %q, want warnings for only mood and tags", got)
	}
}
