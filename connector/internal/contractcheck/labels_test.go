package contractcheck

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

func TestWarnings_LossyLabels(t *testing.T) {
	contracts, err := contract.Parse("c.yaml", []byte(`{topic: o, table: [d.u, d.t], key: [a],
  fields: [{name: a, type: string}, {name: b, type: string}, {name: absent, type: string}]}`))
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New()
	if _, err := tracker.Apply(schema.DDL{Database: "d", ServerCharset: "utf8mb4", Statement: "CREATE TABLE t (a ENUM('😀'), b SET('x', '?'), private ENUM('?'))"}); err != nil {
		t.Fatal(err)
	}
	found := Warnings(&config.Config{Format: format.Config{Contracts: contracts}}, "FULL", tracker)
	if len(found) != 1 || found[0].Fatal || !strings.Contains(found[0].Text, "column d.t.b ") {
		t.Errorf("got %v", found)
	}
}
