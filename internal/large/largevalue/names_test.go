package largevalue

import (
	"testing"
	"time"
)

func TestKey(t *testing.T) {
	uploaded := time.Date(2026, 3, 1, 0, 30, 0, 0, time.FixedZone("", 3600))
	for connector, want := range map[string]string{
		"Shop-1_a.b": "Shop-1_a.b", "..": "~2E.", "a/b": "a~2Fb", "a~2Fb": "a~7E2Fb", "é %": "~C3~A9~20~25",
	} {
		if got := Key(connector, "t", uploaded, "ab"); got != want+"/t/2026-02-28/ab" {
			t.Errorf("key of connector %q = %s", connector, got)
		}
	}
}
