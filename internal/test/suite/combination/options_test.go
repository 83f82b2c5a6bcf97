package combination

import (
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
)

func TestDraw_CoversEveryClass(t *testing.T) {
	drawn := map[string]bool{"org.apache.kafka.connect.storage.SimpleHeaderConverter": true} // the default
	for seed := range uint64(5000) {
		for _, value := range newGenerator(seed).drawConfiguration().properties() {
			drawn[value] = true
		}
	}
	for _, plugin := range property.Plugins() {
		if !drawn[plugin.Class] {
			t.Errorf("%s is never drawn; add it to options.go", plugin.Class)
		}
	}
}

// A misspelled template would be refused or ignored, and the combination test would still pass.
func TestTemplates_AreValid(t *testing.T) {
	check := func(template, classProperty, prefix string, more map[string]string) {
		t.Helper()
		for seed := range uint64(10) {
			c := configuration{{properties: more}, newGenerator(seed).drawSetting(template, classProperty, prefix)}
			_, warnings, err := config.Parse("c", c.properties())
			if ignored := slices.ContainsFunc(warnings, func(w property.Warning) bool { return strings.Contains(w.Text, "no effect") }); err != nil || ignored {
				t.Errorf("%s\nerror: %v\nwarnings: %v", c, err, warnings)
				return
			}
		}
	}
	for _, o := range optionTemplates() {
		check(o.template, "", "", nil)
	}
	for _, o := range independentOptions() {
		check(o.template, "", "", nil)
	}
	for _, c := range slices.Concat(converterTemplates(), keyConverters(), valueConverters()) {
		check(c.template, "value.converter", "value.converter.", nil)
	}
	for _, c := range transformTemplates() {
		check(c.template, "transforms.t.type", "transforms.t.", map[string]string{"transforms": "t"})
	}
	for _, c := range predicateTemplates() {
		check(c.template, "predicates.p.type", "predicates.p.", map[string]string{"predicates": "p"})
	}
}
