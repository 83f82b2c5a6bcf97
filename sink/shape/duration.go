package shape

import (
	"strconv"

	"cdcd/event"
)

// AppendDuration appends [-]hh:mm:ss and the given number of fractional digits. The hours may
// have more than two digits.
func AppendDuration(dst []byte, us int64, digits int) []byte {
	if us < 0 {
		dst, us = append(dst, '-'), -us
	}
	s := int(us / 1e6)
	if s >= 100*3600 {
		dst = strconv.AppendInt(dst, int64(s/360000), 10)
	}
	c := event.Civil{Hour: s / 3600 % 100, Minute: s / 60 % 60, Second: s % 60, Us: int(us % 1e6)}
	return c.AppendFraction(c.AppendClock(dst), digits)
}
