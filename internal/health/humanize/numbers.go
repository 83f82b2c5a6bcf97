package humanize

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

// Plural formats a count with a regular noun: 1 row, 2 rows.
func Plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return Count(int64(n)) + " " + noun + "s"
}

// Count formats n with thousands separators: 1,234,567.
func Count(n int64) string {
	digits := strconv.FormatInt(n, 10)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Bytes formats a size with a decimal unit, such as 1.5 MB.
func Bytes(n int64) string {
	if n < 1000 {
		return strconv.FormatInt(n, 10) + " B"
	}
	value, unit := float64(n), ""
	for _, unit = range []string{"kB", "MB", "GB", "TB"} {
		if value /= 1000; value < 999.95 {
			break
		}
	}
	return strconv.FormatFloat(value, 'f', 1, 64) + " " + unit
}

// Seconds formats a duration rounded to seconds.
func Seconds(seconds float64) string {
	return time.Duration(seconds * float64(time.Second)).Round(time.Second).String()
}

// Duration formats a duration with at most two units, rounded down: 45s, 3m 5s, 2h, 6d 23h. A
// negative duration is 0s.
func Duration(seconds float64) string {
	const minute, hour, day = 60, 60 * 60, 24 * 60 * 60
	n := int64(min(max(seconds, 0), 1e15))
	switch {
	case n < minute:
		return fmt.Sprintf("%ds", n)
	case n < hour:
		return joinUnits(n/minute, "m", n%minute, "s")
	case n < day:
		return joinUnits(n/hour, "h", n%hour/minute, "m")
	}
	return joinUnits(n/day, "d", n%day/hour, "h")
}

func joinUnits(major int64, majorUnit string, minor int64, minorUnit string) string {
	if minor == 0 || major >= 100 {
		return fmt.Sprintf("%d%s", major, majorUnit)
	}
	return fmt.Sprintf("%d%s %d%s", major, majorUnit, minor, minorUnit)
}

// Unknown is the text of a figure that is nil or NaN.
const Unknown = "unknown"

// Lag formats a delay: 0s, 120ms, 2.5s, 3m 5s.
func Lag(seconds *float64) string {
	switch {
	case seconds == nil || math.IsNaN(*seconds):
		return Unknown
	case *seconds < 0.001 || *seconds >= 10:
		return Duration(*seconds)
	case *seconds < 1:
		return fmt.Sprintf("%dms", int(*seconds*1000))
	}
	return formatTenths(*seconds) + "s"
}

// Rate formats a rate without its unit: 0, <0.1, 2.5, 12,345.
func Rate(perSecond *float64) string {
	switch {
	case perSecond == nil || math.IsNaN(*perSecond):
		return Unknown
	case *perSecond > 0 && *perSecond < 0.1:
		return "<0.1"
	case *perSecond < 10:
		return formatTenths(*perSecond)
	}
	return Count(int64(math.Round(*perSecond)))
}

// UntilLoss formats the time until data loss: now, 6d 23h, or never for +Inf.
func UntilLoss(seconds *float64) string {
	switch {
	case seconds == nil || math.IsNaN(*seconds):
		return Unknown
	case math.IsInf(*seconds, 1):
		return "never"
	case *seconds < 1:
		return "now"
	}
	return Duration(*seconds)
}

func formatTenths(x float64) string {
	return strconv.FormatFloat(math.Round(x*10)/10, 'f', -1, 64)
}
