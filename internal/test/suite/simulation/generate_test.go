package simulation

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestGenerate(t *testing.T) {
	drawn := newTally()
	delete(drawn, "action foreign-write") // only kept scenarios can judge these
	delete(drawn, "action repair-table")
	delete(drawn, "action age-archive")
	for seed := range uint64(1500) {
		s := generate(seed)
		for name, chosen := range s.settings {
			drawn["option "+name+"="+chosen]++
		}
		for _, step := range s.steps {
			drawn["action "+step.action]++
		}
		if seed%20 != 0 {
			continue
		}
		if again := generate(seed); !reflect.DeepEqual(again, s) {
			t.Fatalf("seed %d gave two scenarios:\n%s\n%s", seed, s, again)
		}
		if parsed, err := parseScenario(s.String()); err != nil || parsed.String() != s.String() {
			t.Fatalf("parseScenario(%q) = %q, %v", s, parsed, err)
		}
	}
	for name, n := range drawn {
		if n == 0 && !strings.HasSuffix(name, "=reach") && (strings.HasPrefix(name, "option ") || strings.HasPrefix(name, "action ")) {
			t.Errorf("%s is never drawn", name)
		}
	}
}

func TestParseScenario(t *testing.T) {
	for line, want := range map[string]string{
		"options throttle=yes":    "unknown option",
		"crash":                   "want a duration",
		"1s explode":              "unknown action",
		"1s write shop.items":     "takes 2 arguments",
		"1s write shop.other 2":   "argument 1 of write",
		"1s write shop.items two": "argument 2 of write",
		"1s outage kafka long":    "argument 2 of outage",
		"1s edit server=mariadb":  "argument 1 of edit",
		"1s expect-log":           "takes a string",
	} {
		if _, err := parseScenario("# comment\n" + line); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", line, err, want)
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
