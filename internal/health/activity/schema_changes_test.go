package activity

import (
	"testing"

	"cdcd/schema"
)

// A table has no published columns while it violates a contract or cannot be encoded.
func TestCompareTables_UnpublishedVersion(t *testing.T) {
	define := func(columns string) *schema.Table {
		table, err := schema.New().Define(schema.ID{Database: "d", Name: "t"}, "CREATE TABLE t (id INT PRIMARY KEY, "+columns+")")
		if err != nil {
			t.Fatal(err)
		}
		return table
	}
	valid, invalid := define("v INT, salary INT"), define("v TEXT, salary BIGINT, bonus INT")
	w := new(SchemaWatcher).OnlyColumns(func(table *schema.Table) []int { return map[*schema.Table][]int{valid: {0, 1}}[table] })
	for _, got := range [][]string{w.compareTables(valid, invalid), w.compareTables(invalid, valid)} {
		if len(got) != 1 || got[0] != "changed column v" {
			t.Errorf("got %q, want only the change of v", got)
		}
	}
}
