package schema_test

import (
	"fmt"
	"testing"

	"cdcd/schema"
)

func TestLastRenamed_ForgetsOnlyOldFormerNames(t *testing.T) {
	tracker := schema.New(schema.WithFlavor(schema.FlavorMariaDB))
	apply(t, tracker, "CREATE TABLE a (x INT)", "RENAME TABLE a TO live", "CREATE TABLE t0 (x INT)")
	for i := range 1200 {
		apply(t, tracker, fmt.Sprintf("RENAME TABLE t%d TO t%d", i, i+1))
	}
	for name, want := range map[string]bool{"live": true, "t0": false, "t176": true, "t1200": true} {
		if got := tracker.LastRenamed(inD(name)) != nil; got != want {
			t.Errorf("%s is remembered: %t", name, got)
		}
	}
}
