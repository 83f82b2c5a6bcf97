package rows

import (
	"fmt"
	"math"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// resolution returns the smallest difference between two values of a column, in microseconds.
func resolution(c *schema.Column) int64 {
	if c.Type == schema.TypeDate {
		return event.MicrosPerDay
	}
	return int64(math.Pow10(6 - max(c.Scale, 0)))
}

// guessMicros interprets n as days, milliseconds, microseconds and nanoseconds.
func guessMicros(n int64) []int64 { return []int64{n * event.MicrosPerDay, n * 1000, n, n / 1000} }

// structFields returns the first integers of a structured date or duration.
func structFields(v *shape.Value) (n [7]int) {
	for i := range min(len(n), len(v.Items)) {
		n[i] = int(v.Items[i].Int64())
	}
	return n
}

func guessDates(v *shape.Value) (dates []event.Civil) {
	switch v.Kind {
	case shape.Struct:
		n := structFields(v)
		return []event.Civil{{Year: n[0], Month: n[1], Day: n[2], Hour: n[3], Minute: n[4], Second: n[5], Us: n[6] / 1000}}
	case shape.String:
		for _, layout := range []string{time.RFC3339Nano, "2006-01-02Z07:00"} {
			if t, err := time.Parse(layout, string(v.Bytes)); err == nil {
				dates = append(dates, event.CivilAt(t.UnixMicro()))
			}
		}
		if c, ok := parseExactDate(string(v.Bytes)); ok && len(dates) == 0 {
			dates = append(dates, c)
		}
	default:
		for _, us := range guessMicros(v.Int64()) {
			dates = append(dates, event.CivilAt(us))
		}
	}
	return dates
}

// parseExactDate parses a DATE or DATETIME of cdcd.exact.values, which need not be a calendar date.
func parseExactDate(text string) (c event.Civil, ok bool) {
	date, clock, _ := strings.Cut(text, "T")
	if t, err := time.Parse(time.TimeOnly, clock); err == nil {
		c = event.CivilAt(t.UnixMicro())
	}
	_, err := fmt.Sscanf(date, "%d-%d-%d", &c.Year, &c.Month, &c.Day)
	return c, err == nil && uint(c.Month) <= 12 && uint(c.Day) <= 31
}

func (g *guesses) addDates(c *schema.Column, v *shape.Value) {
	step, kind := resolution(c), event.Datetime
	switch c.Type {
	case schema.TypeDate:
		kind = event.Date
	case schema.TypeTimestamp:
		kind = event.Timestamp
	}
	for _, t := range guessDates(v) {
		switch {
		case t.Year < 0 || t.Year > 9999 || t.Micros()%step != 0:
		case kind != event.Timestamp:
			// The conversions expand two-digit years, and move the year 0 and the days that the
			// Gregorian reform skipped.
			short, zero, skipped := t, t, t
			short.Year, zero.Year, skipped.Day = t.Year%100, 0, max(t.Day-10, 0)
			g.addNumbers(kind, t.Pack(), short.Pack(), zero.Pack(), skipped.Pack())
			g.probes = append(g.probes, event.Value{Kind: kind, Num: event.CivilAt(t.Micros() + step).Pack()})
		case t.IsDate():
			g.addNumbers(kind, uint64(t.Micros()))
		}
	}
	g.addNumbers(kind, 0)
	if kind == event.Timestamp {
		return
	}
	for _, t := range []event.Civil{{Year: 2000}, {Year: 2000, Month: 2}, {Year: 2000, Month: 2, Day: 31}, {Month: 1, Day: 1}} {
		g.invalidDates = append(g.invalidDates, event.Value{Kind: kind, Num: t.Pack()})
	}
	// A date that overflows in nanoseconds is published like an invalid one.
	g.probes = append(g.probes, event.Value{Kind: kind, Num: event.Civil{Year: 9999, Month: 1, Day: 1}.Pack()})
}

func (g *guesses) addTimes(c *schema.Column, v *shape.Value) {
	var micros []int64
	switch v.Kind {
	case shape.Struct:
		n := structFields(v)
		micros = []int64{int64(n[3]*3600+n[4]*60+n[5])*1e6 + int64(n[6]/1000)}
	case shape.String:
		text := strings.Replace(strings.Replace(strings.TrimSuffix(string(v.Bytes), "Z"), ":", "h", 1), ":", "m", 1)
		d, _ := time.ParseDuration(text + "s")
		micros = []int64{d.Microseconds(), event.MicrosPerDay} // 24:00:00 is published as 00:00:00Z
	default:
		micros = guessMicros(v.Int64())
	}
	for _, us := range micros {
		if step := resolution(c); us%step == 0 {
			g.addWithNeighbors(event.Time, uint64(us), uint64(step))
		}
	}
	// Some conversions publish all values that are not a time of day as NULL.
	g.probes = append(g.probes, event.Value{Kind: event.Time, Num: 2 * event.MicrosPerDay})
}
