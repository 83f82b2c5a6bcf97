package simulation

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestGenerate(t *testing.T) {
	drawn := newTally()
	for seed := range uint64(500) {
		s := generate(seed)
		if again := generate(seed); !reflect.DeepEqual(again, s) {
			t.Fatalf("seed %d gave two scenarios:\n%s\n%s", seed, s, again)
		}
		if parsed, err := parseScenario(s.String()); err != nil || parsed.String() != s.String() {
			t.Fatalf("parseScenario(%q) = %q, %v", s, parsed, err)
		}
		for name, chosen := range s.settings {
			drawn["option "+name+"="+chosen]++
		}
		for _, step := range s.steps {
			drawn["action "+step.action]++
		}
	}
	for name, n := range drawn {
		if n == 0 && (strings.HasPrefix(name, "option ") || strings.HasPrefix(name, "action ")) {
			t.Errorf("%s is never drawn", name)
		}
	}
}

func TestShrink(t *testing.T) {
	s := must(parseScenario("options server=mariadb throttle=on\n3s pause\n20ms crash\n5s write shop.orders 1\n7ms resume\n2s crash\n4s stop"))
	got := shrink(s, func(s scenario) bool {
		has := func(action string) bool {
			return slices.ContainsFunc(s.steps, func(s step) bool { return s.action == action })
		}
		return s.settings.isOn("throttle") && has("pause") && has("resume")
	})
	if want := "options throttle=on\n1s      pause\n1s      resume\n"; got.String() != want {
		t.Errorf("shrunk to\n%swant\n%s", got, want)
	}
}
