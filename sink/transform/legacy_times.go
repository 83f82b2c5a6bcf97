package transform

import (
	"fmt"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/base/java"
)

// legacyLayouts maps the pattern letters that release 0.2 accepted to layouts of package time.
var legacyLayouts = map[string]string{
	"yyyy": "2006", "yy": "06", "y": "2006", "MMMM": "January", "MMM": "Jan", "MM": "01", "M": "1", "dd": "02", "d": "2", "DDD": "002",
	"HH": "15", "H": "15", "hh": "03", "h": "3", "mm": "04", "m": "4", "ss": "05", "s": "5", "SSS": "000", "a": "PM",
	"EEEE": "Monday", "EEE": "Mon", "EE": "Mon", "E": "Mon", "XXX": "Z07:00", "XX": "Z0700", "X": "Z07", "Z": "-0700", "z": "MST",
}

func (t *timestampConverter) differsFrom02() bool {
	if t.format == nil {
		return t.unit != time.Millisecond || t.target == "Date"
	}
	refused := func(p java.DatePart) bool { return p.Letter != 0 && legacyLayouts[p.Text] == "" }
	return !slices.ContainsFunc(t.format.Parts(), refused)
}

// legacyConversions returns the timestamp conversions of cdcd 0.2. They parse and format with
// Go's time package, let Unix times overflow, and do not truncate day counts to 32 bits.
func (t *timestampConverter) legacyConversions() timeConversions {
	c := timeConversions{
		multiply: func(n, factor int64) int64 { return n * factor },
		days:     func(millis int64) (int64, error) { return event.FloorDiv(millis, millisPerDay), nil },
	}
	if t.format == nil {
		return c
	}
	var layout []byte
	for _, p := range t.format.Parts() {
		if p.Letter == 0 {
			layout = append(layout, p.Text...)
		} else {
			layout = append(layout, legacyLayouts[p.Text]...)
		}
	}
	c.parse = func(text []byte) (int64, error) {
		if at, err := time.Parse(string(layout), string(text)); err == nil {
			return at.UnixMilli(), nil
		}
		// cdcd 0.2 rejected this input, so using the current parser changes no existing output.
		return t.format.Parse(text)
	}
	c.format = t.appendLegacy
	return c
}

func (t *timestampConverter) appendLegacy(dst []byte, millis int64) []byte {
	at := time.UnixMilli(millis).UTC()
	for _, p := range t.format.Parts() {
		switch {
		case p.Letter == 0:
			dst = append(dst, p.Text...)
		case p.Letter == 'S':
			dst = fmt.Appendf(dst, "%03d", at.Nanosecond()/1e6)
		case p.Text == "H":
			dst = fmt.Appendf(dst, "%d", at.Hour())
		default:
			dst = at.AppendFormat(dst, legacyLayouts[p.Text])
		}
	}
	return dst
}
