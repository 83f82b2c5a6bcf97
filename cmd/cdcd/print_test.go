package main

import (
	"strings"
	"testing"
	"text/tabwriter"

	"cdcd/cluster"
	"cdcd/internal/reset/edit"
)

// TestPrint_NamesSayNothingToTheTerminal: who may create a table does not write on an
// operator's terminal, nor a line of SQL that is kept.
func TestPrint_NamesSayNothingToTheTerminal(t *testing.T) {
	const name = "shop.esc\x1b[31mred\nDROP"
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 8, 2, ' ', 0)
	v := cluster.View{Stale: true, Reason: name, Members: []cluster.Member{{ID: "n1"}}, Connectors: map[string]cluster.ConnectorView{"shop": {Error: name}}}
	printStaleNotice(table, v)
	printView(table, v)
	if err := table.Flush(); err != nil {
		t.Fatal(err)
	}
	if text := out.String(); strings.Contains(text, "\x1b") || strings.Count(text, "\n") != 6 || strings.Count(text, "esc?[31mred DROP") != 2 {
		t.Errorf("printed %q", text)
	}
	if head, _, _ := strings.Cut(edit.Table{Name: "shop.a\nDROP", Dropped: true}.String(), "\n"); head != "-- shop.a DROP, version 0: dropped" {
		t.Errorf("%q", head)
	}
}
