package config

import "testing"

func TestChangedLimits(t *testing.T) {
	t.Setenv("CDCD_TEST_LIMIT", "7")
	const restart = -1
	check := func(want int64, changes ...string) {
		t.Helper()
		limits, ok := ChangedLimits(shop(rowLimitProperty, "5"), shop(changes...))
		if ok != (want != restart) || (ok && limits.Rows != want) {
			t.Errorf("%q: got %+v, %t; want %d", changes, limits, ok, want)
		}
	}
	check(0)
	check(6, rowLimitProperty, "6", "name", "shop")
	check(5, rowLimitProperty, "5", byteLimitProperty, "1")
	check(7, rowLimitProperty, "${env:CDCD_TEST_LIMIT}")
	check(restart, rowLimitProperty, "5") // a requested restart changes nothing
	check(restart, rowLimitProperty, "6", "database.password", "other")
	check(restart, rowLimitProperty, "-1")
	check(restart, rowLimitProperty, "${env:CDCD_TEST_UNSET}")
}
