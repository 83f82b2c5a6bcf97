package repair

import (
	"math"
	"slices"

	"cdcd/event"
)

// InvalidDates returns the value in a tuple that stands for all values of a DATE or DATETIME column that are
// not calendar dates. Most conversions publish these as one value. Release 0.4 rejects it.
func InvalidDates() event.Value { return event.Value{Kind: event.Date, Num: math.MaxUint64} }

// IsInvalidDates reports whether v is the result of [InvalidDates].
func IsInvalidDates(v event.Value) bool { return v.Kind == event.Date && v.Num == math.MaxUint64 }

// CanShareRequest reports whether two keys have [InvalidDates] in the same columns, as their last tuples show.
// A request treats all invalid dates of such a column as equal, so another key would select too many rows.
func (k Key) CanShareRequest(other Key) bool {
	last := func(k Key) []event.Value {
		if len(k.Tuples) == 0 {
			return nil
		}
		return k.Tuples[len(k.Tuples)-1]
	}
	return slices.EqualFunc(last(k), last(other), func(a, b event.Value) bool { return IsInvalidDates(a) == IsInvalidDates(b) })
}
