package mark

import (
	"testing"
	"time"

	"cdcd/internal/problem/frozen"
	"cdcd/schema"
)

func TestFixCommand(t *testing.T) {
	const (
		names   = `'my shop' 'db.it'\''s $x'`
		dismiss = `cdcd marks dismiss 'my shop' --table 'db.it'\''s $x' `
	)
	output := Output{Table: schema.ID{Database: "db", Name: "it's $x"}}
	values := Key{output, Values}
	for _, tc := range []struct {
		m    Mark
		want string
	}{
		{Mark{Key: values}, `cdcd verify 'my shop' --marked --repair`},
		{Mark{Key: values, Unverifiable: "Pulsar"}, "cdcd snapshot " + names},
		{Mark{Key: values, Unverifiable: frozen.Keyless}, "cdcd snapshot --blocking " + names},
		{Mark{Key: values, Unverifiable: frozen.Unordered}, "cdcd snapshot --blocking " + names},
		{Mark{Key: values, Unverifiable: frozen.Outbox}, dismiss + "--reason values"},
		{Mark{Key: values, Unverifiable: "Pulsar", KeyChanged: true}, dismiss + "--reason values"},
		{Mark{Key: values, Unverifiable: "dropped", Dropped: time.Now()}, dismiss + "--reason values"},
		{Mark{Key: Key{Output{Table: output.Table, Contract: "v1"}, Removed}, Unverifiable: frozen.Keyless}, dismiss + "--contract v1 --reason removed"},
	} {
		if got := tc.m.FixCommand("my shop"); got != tc.want {
			t.Errorf("got  %s\nwant %s", got, tc.want)
		}
	}
}

func TestRemedy_WithheldTable(t *testing.T) {
	f := func(m Mark, want Remedy) {
		t.Helper()
		m.Reason, m.Cause = Skipped, frozen.Withheld+"it has no key"
		if got := m.Remedy(); got != want {
			t.Errorf("%+v: got %s, want %s", m, got, want)
		}
	}
	f(Mark{Unverifiable: frozen.Keyless}, ByChange)
	f(Mark{}, ByRepair)
	f(Mark{Unverifiable: "cdcd verify reads only Kafka"}, ByDismissal)
	f(Mark{Unverifiable: "the table does not exist", Dropped: time.Now()}, ByDismissal)
}
