package format_test

import (
	"math"
	"strings"
	"testing"

	"cdcd/event"
)

// REAL stores doubles, but is published as a float. Jackson quotes an infinity.
func TestReal_OverflowIsValidJSON(t *testing.T) {
	for f, want := range map[float64]string{1e50: `"c":"Infinity"`, -1e50: `"c":"-Infinity"`, math.MaxFloat32: `"c":3.4028235E38`} {
		b := appendRows(t, plainConfig(), insertValue(t, "REAL", event.Value{Kind: event.Float64, Num: math.Float64bits(f)}))
		if !strings.Contains(string(b.Value(0)), want) {
			t.Errorf("%g: got %s", f, b.Value(0))
		}
	}
}
