package helper

import (
	"strings"
	"testing"
)

func TestIsOf(t *testing.T) {
	long := strings.Repeat("abcdefgh", 8)
	for _, c := range []struct {
		name, original string
		want           bool
	}{
		{"_t_new", "t", true},
		{"___t_old", "t", true},
		{"__t_new", "_t", true},
		{"_t_gho", "t", true},
		{"_t_ghc", "t", true},
		{"_t_20270103120000_del", "t", true},
		{"_t_old_20270103_120000", "t", true},
		{"_t_rev_del", "t", true},
		{"_t_20270103120000_rev_del", "t", true},
		{"lhmn_t", "t", true},
		{"lhma_2027_01_03_12_00_00_123_t", "t", true},
		{"__osc_chg_t", "t", true},
		{"_" + long[:63], long, true},
		{"_" + long[:61] + "_n", long[:61], true},
		{"_" + long[:59] + "_gho", long, true},
		{"_" + long[:58] + "_gho", long, false},
		{"_" + long[:63], "abc", false},
		{"t_new", "t", false},
		{"_t_news", "t", false},
		{"_t_new", "_t", false},
		{"_t_new", "tt", false},
	} {
		if got := IsOf(c.name, c.original); got != c.want {
			t.Errorf("IsOf(%s, %s) = %t", c.name, c.original, got)
		}
	}
}
