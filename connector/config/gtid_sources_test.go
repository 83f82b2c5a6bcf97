package config

import (
	"strings"
	"testing"
)

func TestParseConfig_Sources(t *testing.T) {
	const one, two = "3e11fa47-71ca-11e1-9e33-c80aa9429562", "4e11fa47-71ca-11e1-9e33-c80aa9429562"
	f := func(want string, changes ...string) {
		t.Helper()
		s := parsed(t, changes...).Sources
		got := ""
		for _, source := range []string{one, two, "0-1", "5-2"} {
			if !s.IsSet() || s.Allows(source) {
				got += source[:1]
			}
		}
		if s.Published() == nil {
			got += " rows of all"
		} else if s.Published()(one) != s.Allows(one) {
			got += " rows of others"
		}
		if got != want {
			t.Errorf("%q: got %s, want %s", changes, got, want)
		}
	}
	f("3405 rows of all")
	f("3", "gtid.source.includes", one)
	f("34", "gtid.source.includes", strings.ToUpper(one)+", 4e.*")
	f("405", "gtid.source.excludes", one)
	f("34", "gtid.source.excludes", `\d+-\d+`)
	f("0", "gtid.source.includes", "0-1")
	f("3 rows of all", "gtid.source.includes", one, "gtid.source.filter.dml.events", "false")
	_, _, err := Parse("shop", shop("gtid.source.includes", one, "gtid.source.excludes", two))
	if err == nil || !strings.Contains(err.Error(), "gtid.source.includes: must not be set together with gtid.source.excludes") {
		t.Errorf("got %v", err)
	}
}
