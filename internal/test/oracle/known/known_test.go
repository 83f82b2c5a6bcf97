package known

import (
	"maps"
	"testing"
)

func TestParse(t *testing.T) {
	faults := []string{"a", "b", "c"}
	for list, want := range map[string]Switches{"": {"a": true, "b": true, "c": true}, "a, c": {"b": true}, "all": {}} {
		if got, err := parse(list, faults); err != nil || !maps.Equal(got, want) {
			t.Errorf("parse(%q) = %v, %v; want %v", list, got, err, want)
		}
	}
	if _, err := parse("a,d", faults); err == nil {
		t.Error("an unknown name was accepted")
	}
}
