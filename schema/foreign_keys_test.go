package schema

import (
	"fmt"
	"testing"
)

func TestForeignKeys(t *testing.T) {
	for statement, want := range map[string]string{
		"CREATE TABLE o.c (a INT REFERENCES p ON DELETE SET NULL, b INT REFERENCES p (x))":                            "[] (ON DELETE SET NULL) [a] o.p []",
		"ALTER TABLE c ADD (a INT, CONSTRAINT k FOREIGN KEY i (a, b) REFERENCES o.p (x, y) ON UPDATE CASCADE)":        "[]k (ON UPDATE CASCADE) [a b] o.p [x y]",
		"ALTER TABLE c DROP FOREIGN KEY IF EXISTS `key`, DROP CONSTRAINT k, COMMENT 'REFERENCES p ON DELETE CASCADE'": "[key k]",
	} {
		for end := range statement { // a damaged statement must not panic
			ForeignKeys(DDL{Statement: statement[:end]}, FlavorMariaDB)
		}
		added, dropped := ForeignKeys(DDL{Database: "d", Statement: statement}, FlavorMariaDB)
		got := fmt.Sprint(dropped)
		for _, k := range added {
			got += fmt.Sprint(k, k.Columns, k.Parent, k.Referenced)
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
}
