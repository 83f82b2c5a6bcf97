package format

import (
	"math"
	"testing"
)

func TestWithDecimals(t *testing.T) {
	for _, tc := range []struct {
		stored float64
		scale  int
		want   float64
	}{
		{1.1400000000000001, 2, 1.14}, {-1.3599999999999999, 2, -1.36}, {-1.4e-30, 30, -1e-30}, {0.1, 30, 0.1}, {math.MaxFloat64, 0, math.MaxFloat64},
	} {
		var got float64
		if allocs := testing.AllocsPerRun(10, func() { got = withDecimals(tc.stored, tc.scale) }); got != tc.want || allocs > 0 {
			t.Errorf("withDecimals(%v, %d) = %v with %v allocations, want %v with none", tc.stored, tc.scale, got, allocs, tc.want)
		}
	}
}
