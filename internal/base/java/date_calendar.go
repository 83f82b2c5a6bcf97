package java

import (
	"strings"
	"time"
)

// calendarField is a field of java.util.Calendar. All date fields have lower values than the
// time-of-day fields.
type calendarField int

const (
	fieldEra calendarField = iota // 0 for BC, 1 for AD
	fieldYear
	fieldWeekYear
	fieldMonth // 1 for January
	fieldWeekOfYear
	fieldWeekOfMonth
	fieldDayOfYear
	fieldDayOfMonth
	fieldWeekdayInMonth
	fieldDayOfWeek // 1 for Sunday
	fieldHourOfDay
	fieldHour
	fieldPM
	fieldMinute
	fieldSecond
	fieldMillisecond
	fieldCount
)

func fieldOfLetter(letter byte) calendarField {
	return [len(dateLetters)]calendarField{
		fieldEra, fieldYear, fieldWeekYear, fieldMonth, fieldMonth, fieldWeekOfYear, fieldWeekOfMonth,
		fieldDayOfYear, fieldDayOfMonth, fieldWeekdayInMonth, fieldDayOfWeek, fieldDayOfWeek, fieldPM,
		fieldHourOfDay, fieldHourOfDay, fieldHour, fieldHour, fieldMinute, fieldSecond, fieldMillisecond,
	}[strings.IndexByte(dateLetters, letter)]
}

// calendar computes a time from date and time fields, like a lenient
// java.util.GregorianCalendar. If fields conflict, those that were set last take precedence.
type calendar struct {
	values [fieldCount]int
	stamps [fieldCount]int // the order in which the fields were set; 0 for unset
	last   int
}

func (c *calendar) set(field calendarField, value int) {
	c.last++
	c.values[field], c.stamps[field] = value, c.last
}

func (c *calendar) valueOr(field calendarField, unset int) int {
	if c.stamps[field] == 0 {
		return unset
	}
	return c.values[field]
}

// pairStamp returns the sequence number at which the later of two fields was set, or 0 if
// either is unset.
func (c *calendar) pairStamp(a, b calendarField) int {
	if c.stamps[a] == 0 || c.stamps[b] == 0 {
		return 0
	}
	return max(c.stamps[a], c.stamps[b])
}

// wallMillis returns the calendar's time in milliseconds since the epoch, treating the fields
// as UTC.
// Source: CalendarBuilder.establish, GregorianCalendar.computeTime.
func (c *calendar) wallMillis() int64 {
	year := c.valueOr(fieldYear, 1970)
	if c.valueOr(fieldEra, 1) == 0 {
		year = 1 - year
	}
	timeOfDay := c.timeOfDay()
	millis := c.resolveDate(year).UnixMilli() + timeOfDay
	if c.stamps[fieldWeekYear] <= c.stamps[fieldYear] {
		return millis
	}
	// The week-based year (pattern letter Y) is BC if the date computed from the other fields
	// is BC.
	year = c.values[fieldWeekYear]
	if time.UnixMilli(millis).UTC().Year() <= 0 {
		year = 1 - year
	}
	return c.weekDate(year).UnixMilli() + timeOfDay
}

func (c *calendar) timeOfDay() int64 {
	hour := c.values[fieldHourOfDay]
	if c.stamps[fieldHourOfDay] == 0 || c.pairStamp(fieldHour, fieldPM) > c.stamps[fieldHourOfDay] {
		hour = c.values[fieldHour] + 12*c.values[fieldPM]
	}
	return int64(((hour*60+c.values[fieldMinute])*60+c.values[fieldSecond])*1000 + c.values[fieldMillisecond])
}

// dayField chooses which of the competing fields, such as day of month and day of year,
// determines the date.
// Source: Calendar.selectFields.
func (c *calendar) dayField() calendarField {
	weekOfMonth := c.pairStamp(fieldWeekOfMonth, fieldDayOfWeek)
	weekdayInMonth := c.pairStamp(fieldWeekdayInMonth, fieldDayOfWeek)
	weekOfYear := c.pairStamp(fieldWeekOfYear, fieldDayOfWeek)
	latest := max(c.stamps[fieldDayOfMonth], c.stamps[fieldDayOfYear], weekOfMonth, weekdayInMonth, weekOfYear)
	if latest == 0 {
		weekOfMonth = c.stamps[fieldWeekOfMonth]
		weekdayInMonth = max(c.stamps[fieldWeekdayInMonth], c.stamps[fieldDayOfWeek])
		latest = max(weekOfMonth, weekdayInMonth, c.stamps[fieldWeekOfYear])
	}
	inMonth := (latest == weekOfMonth && c.stamps[fieldWeekOfMonth] >= c.stamps[fieldWeekOfYear]) ||
		(latest == weekdayInMonth && c.stamps[fieldWeekdayInMonth] >= c.stamps[fieldWeekOfYear])
	switch {
	case latest == c.stamps[fieldDayOfMonth]:
		return fieldDayOfMonth
	case latest == c.stamps[fieldDayOfYear]:
		return fieldDayOfYear
	case !inMonth:
		return fieldWeekOfYear
	case latest == weekOfMonth && (latest != weekdayInMonth || c.stamps[fieldWeekOfMonth] >= c.stamps[fieldWeekdayInMonth]):
		return fieldWeekOfMonth
	}
	return fieldWeekdayInMonth
}

// resolveDate returns midnight of the day that the calendar's fields select in the given year.
// Source: GregorianCalendar.getFixedDate.
func (c *calendar) resolveDate(year int) time.Time {
	month, dayOfWeek := c.valueOr(fieldMonth, 1), c.valueOr(fieldDayOfWeek, 1)
	field := c.dayField()
	n := c.valueOr(field, 1)
	switch {
	case field == fieldDayOfMonth:
		return midnight(year, month, n)
	case field == fieldDayOfYear:
		return midnight(year, 1, n)
	case field == fieldWeekOfYear:
		return dayInWeek(midnight(year, 1, 1), n, dayOfWeek)
	case field == fieldWeekOfMonth:
		return dayInWeek(midnight(year, month, 1), n, dayOfWeek)
	case n >= 0:
		return onOrBefore(midnight(year, month, 7*n), dayOfWeek)
	}
	return onOrBefore(midnight(year, month+1, 7*(n+1)), dayOfWeek) // a negative n counts from the month's end
}

// weekDate returns the date for the calendar's week number and day of the week in the given
// week-based year. As in Java, a day outside 1 to 7 moves the date to another week, and counts
// from Monday: day 8 is the Monday of the next week.
// Source: CalendarBuilder.establish, GregorianCalendar.setWeekDate.
func (c *calendar) weekDate(year int) time.Time {
	week, day := c.valueOr(fieldWeekOfYear, 1), c.valueOr(fieldDayOfWeek, 1)
	if day < 1 || day > 7 {
		isoDay := floorMod(day-1, 7) + 1
		week, day = week+(day-isoDay)/7, isoDay%7+1
	}
	return dayInWeek(midnight(year, 1, 1), week, day)
}

func midnight(year, month, day int) time.Time {
	return time.Date(year, time.Month(month), day, 0, 0, 0, 0, time.UTC)
}

// dayInWeek returns the date of the given weekday in the given week. Week 1 is the week that
// contains the date passed as the first argument.
func dayInWeek(first time.Time, week, dayOfWeek int) time.Time {
	return onOrBefore(endOfWeek(first), dayOfWeek).AddDate(0, 0, 7*(week-1))
}

func onOrBefore(t time.Time, dayOfWeek int) time.Time {
	return t.AddDate(0, 0, -floorMod(int(t.Weekday())+1-dayOfWeek, 7))
}

func floorMod(a, b int) int { return (a%b + b) % b }
