package humanize

import (
	"math"
	"testing"
)

func TestNumbers(t *testing.T) {
	f := func(got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	f(Count(0), "0")
	f(Count(999), "999")
	f(Count(1000), "1,000")
	f(Count(1234567), "1,234,567")
	f(Bytes(999), "999 B")
	f(Bytes(1000), "1.0 kB")
	f(Bytes(999_949), "999.9 kB")
	f(Bytes(999_951), "1.0 MB")
	f(Bytes(7_000_000_000_000_000), "7000.0 TB")
	f(Seconds(0.4), "0s")
	f(Seconds(3725), "1h2m5s")
	f(Count(-123456), "-123,456")
	f(Lag(nil), "unknown")
	f(Lag(new(0.0)), "0s")
	f(Lag(new(0.12)), "120ms")
	f(Lag(new(2.54)), "2.5s")
	f(Lag(new(9.99)), "10s")
	f(Lag(new(185.9)), "3m 5s")
	f(Lag(new(math.NaN())), "unknown")
	f(Rate(nil), "unknown")
	f(Rate(new(0.0)), "0")
	f(Rate(new(0.02)), "<0.1")
	f(Rate(new(2.5)), "2.5")
	f(Rate(new(12344.6)), "12,345")
	f(UntilLoss(nil), "unknown")
	f(UntilLoss(new(-5.0)), "now")
	f(UntilLoss(new(7200.0)), "2h")
	f(UntilLoss(new(604799.0)), "6d 23h")
	f(UntilLoss(new(1e7)), "115d")
	f(UntilLoss(new(math.Inf(1))), "never")
}
