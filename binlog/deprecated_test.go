package binlog

import (
	"testing"

	"cdcd/event"
)

func TestIsPlace(t *testing.T) {
	p := event.Position{Flavor: event.MariaDB, GTIDs: event.GTIDText("0-1-5")}
	for result, want := range map[string]bool{"0-1-5": true, "0-1-6": false} {
		if got, err := IsPlace(p, result, true); got != want || err != nil {
			t.Errorf("%s: got %t, %v", result, got, err)
		}
	}
	if got, err := IsPlace(p, "0-1-5", false); got || err != nil {
		t.Errorf("NULL: got %t, %v", got, err)
	}
}

// As in release 0.4, a position that cannot be compared is no error.
func TestVerifyFingerprint_AcceptsUncomparedPosition(t *testing.T) {
	p := event.Position{Flavor: event.MariaDB, GTIDs: event.GTIDText("0-1-5")}
	if compared, err := CompareHistory(t.Context(), Config{}, p); compared || err != nil {
		t.Fatalf("got %t, %v", compared, err)
	}
	if err := VerifyFingerprint(t.Context(), Config{}, p); err != nil {
		t.Error(err)
	}
}
