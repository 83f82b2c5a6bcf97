package config

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestParseConfig_MetricTags(t *testing.T) {
	f := func(text string, want ...string) {
		t.Helper()
		var got []string
		c, warnings, err := Parse("shop", shop("custom.metric.tags", text))
		if err != nil {
			got = []string{err.Error()}
		}
		for _, name := range slices.Sorted(maps.Keys(c.MetricTags)) {
			got = append(got, name+"="+c.MetricTags[name])
		}
		if len(warnings) > 0 || len(got) != len(want) || (err == nil && !slices.Equal(got, want)) || (err != nil && !strings.Contains(got[0], want[0])) {
			t.Errorf("%q: got %q and warnings %v, want %q", text, got, warnings, want)
		}
	}
	f("")
	f("a=b", "a=b")
	f(" team = data base , stage.name=x=y ,, 2nd=, grün=é", "_2nd=", "gr_n=é", "stage_name=x=y", "team=data base")
	f("a", `custom.metric.tags: "a": want comma-separated <name>=<value>`)
	f("=b", `custom.metric.tags: "=b": want comma-separated <name>=<value>`)
	f("connector=b", `the label connector is reserved`)
	f("class=b", `the label class is reserved`)
	f("__name__=b", `names that start with __`)
	f("a.b=1,a-b=2", `"a-b=2": duplicate label a_b`)
}
