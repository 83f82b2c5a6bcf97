package schema

import (
	"fmt"
	"testing"
)

var renameCases = map[string]string{
	"RENAME TABLE a TO b": "[{d.a d.b}]",
	"rename /* x */ tables if exists a nowait to x.b, `to` to a": "[{d.a x.b} {d.to d.a}]",
	"RENAME TABLE a TO x.to, x.rename TO c":                      "[{d.a x.to} {x.rename d.c}]",
	"ALTER TABLE x.a ADD c INT, RENAME AS b":                     "[{x.a d.b}]",
	"ALTER TABLE a RENAME `column`":                              "[{d.a d.column}]",
	"ALTER TABLE a RENAME TO a":                                  "[]",
	"ALTER TABLE a RENAME COLUMN b TO c, RENAME KEY d TO e":      "[]",
	"ALTER TABLE a COMMENT 'RENAME' ENGINE InnoDB":               "[]",
	"RENAME USER a TO b":                                         "[]",
}

func TestTracker_Renames(t *testing.T) {
	for statement, want := range renameCases {
		if got := fmt.Sprint(New().Renames(DDL{Database: "d", Statement: statement})); got != want {
			t.Errorf("%s: got %s, want %s", statement, got, want)
		}
	}
}

func FuzzRenames(f *testing.F) {
	for statement := range renameCases {
		f.Add(statement)
	}
	f.Fuzz(func(_ *testing.T, statement string) { New().Renames(DDL{Statement: statement}) })
}
