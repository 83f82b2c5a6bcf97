package scope

import (
	"slices"
	"testing"
)

func TestListAppending(t *testing.T) {
	const entity = "cdcd.contracts={topic: public, table: d.t, key: [id], fields: [{name: id, type: int64}]"
	for name, c := range map[string]struct {
		properties, columns string
		want                []string // the contracts; "" is the change topic
	}{
		"keyed":           {},
		"keyless":         {"", "id INT", []string{""}},
		"custom key":      {"message.key.columns=d.t:id", "id INT", nil},
		"skipped inserts": {"skipped.operations=c", "id INT", nil},
		"outbox":          {"transforms=x;transforms.x.type=EventRouter", "id INT PRIMARY KEY, aggregatetype TEXT, aggregateid TEXT, payload TEXT", []string{""}},
		"entity":          {entity + "}", "", nil},
		"stream":          {"skipped.operations=c;" + entity + ", kind: stream}", "", []string{"public"}},
		"no backfill":     {entity + ", kind: stream, backfill: false}", "", nil},
	} {
		cfg, table := parseOutput(t, c.properties, c.columns)
		var got []string
		for _, o := range New(cfg).ListAppending(table) {
			got = append(got, o.Contract)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
