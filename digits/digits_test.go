package digits

import (
	"math"
	"strconv"
	"testing"
)

// TestSpread_Exact tries each value of both halves beside the least and the greatest of the other.
func TestSpread_Exact(t *testing.T) {
	for half := range uint64(1e4) {
		for _, n := range []uint64{half, 9999e4 + half, half * 1e4, half*1e4 + 9999} {
			same(t, 1e8+n)
		}
	}
}

func TestReplace(t *testing.T) {
	f := func(old, n int64, want bool) {
		t.Helper()
		text, result := AppendInt(nil, old), old
		if want {
			result = n
		}
		if got := Replace(text, old, n); got != want || string(text) != strconv.FormatInt(result, 10) {
			t.Errorf("%d in place of %d: %t, %s", n, old, got, text)
		}
	}
	f(1787393730461244, 1787393700000001, true)
	f(1e8, 2e8-1, true)
	f(2e8-1, 2e8, false)
	f(1e8, 1e8-1, false)
	f(1, 2, false)
	f(-1e9-1, -1e9-2, false)
	f(math.MaxInt64, math.MinInt64, false)
}

// FuzzAppend has the numbers around each power of ten as seeds.
func FuzzAppend(f *testing.F) {
	for _, n := range []uint64{math.MaxInt64, math.MaxInt64 + 1, math.MaxUint64} {
		f.Add(n)
	}
	for n, i := uint64(1), 0; i < 20; n, i = n*10, i+1 {
		f.Add(n - 1)
		f.Add(n)
		f.Add(-n)
	}
	f.Fuzz(same)
}

func same(t *testing.T, n uint64) {
	t.Helper()
	for _, spare := range []int{0, maxWrite - 1, maxWrite, 2 * maxWrite} {
		dst := append(make([]byte, 0, 1+spare), 'x')
		if got, want := string(AppendUint(dst, n)), "x"+strconv.FormatUint(n, 10); got != want {
			t.Fatalf("AppendUint = %s, want %s", got, want)
		}
		if got, want := string(AppendInt(dst, int64(n))), "x"+strconv.FormatInt(int64(n), 10); got != want {
			t.Fatalf("AppendInt = %s, want %s", got, want)
		}
	}
}
