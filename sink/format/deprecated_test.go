package format

import (
	"fmt"
	"testing"
)

// The moved functions return what they returned in release 0.2.
func TestMovedFunctions(t *testing.T) {
	names := []string{"c", "q", "b"}
	if got, want := fmt.Sprint(HashSetCopy(names), HashSetOf(names), ConcurrentOrder(names)), "[q b c] [q b c] [q b c]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestNewJSON(t *testing.T) {
	_, want := NewEncoder(Config{})
	if _, err := NewJSON(Config{}); err == nil || err.Error() != want.Error() {
		t.Errorf("got %v, want %v", err, want)
	}
}
