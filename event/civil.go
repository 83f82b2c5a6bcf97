package event

// Civil is a calendar date and time of day without a zone. Any part may be
// zero, as MySQL allows ("2020-00-10").
type Civil struct {
	Year                     int // 0-9999
	Month, Day               int // 0-12, 0-31
	Hour, Minute, Second, Us int // Us is microseconds, 0-999999
}

// Pack encodes c as the [Value.Num] of a Date or Datetime. Packed numbers sort in chronological
// order.
func (c Civil) Pack() uint64 {
	return uint64(c.Year)<<46 | uint64(c.Month)<<42 | uint64(c.Day)<<37 |
		uint64(c.Hour)<<32 | uint64(c.Minute)<<26 | uint64(c.Second)<<20 | uint64(c.Us)
}

// UnpackCivil is the inverse of [Civil.Pack].
func UnpackCivil(n uint64) Civil {
	return Civil{
		Year: int(n >> 46), Month: int(n >> 42 & 15), Day: int(n >> 37 & 31),
		Hour: int(n >> 32 & 31), Minute: int(n >> 26 & 63), Second: int(n >> 20 & 63),
		Us: int(n & (1<<20 - 1)),
	}
}

const (
	secondsPerDay = 86400
	// MicrosPerDay is the number of microseconds in a day.
	MicrosPerDay = secondsPerDay * 1e6
)

// Days returns the number of days from 1970-01-01 to the date, in the proleptic Gregorian
// calendar. The calculation treats March as the first month, so that a leap day is the last day
// of its year.
func (c Civil) Days() int64 {
	y := int64(c.Year)
	if c.Month <= 2 {
		y--
	}
	era := FloorDiv(y, 400)
	yearOfEra := y - era*400
	dayOfYear := int64((153*((c.Month+9)%12)+2)/5 + c.Day - 1)
	return era*146097 + yearOfEra*365 + yearOfEra/4 - yearOfEra/100 + dayOfYear - 719468
}

// dateOf converts days since 1970-01-01 to a date. It uses unsigned division, which is faster
// than signed division.
func dateOf(n int64) (year, month, day int) {
	n += 719468
	era := FloorDiv(n, 146097)
	quarters := 4*uint32(n-era*146097) + 3 // time within the 400-year era, in quarter days
	century := quarters / 146097
	quarters = quarters%146097 | 3
	dayOfYear := quarters % 1461 / 4
	m := (5*dayOfYear + 2) / 153 // months since March
	year, month = int(era)*400+int(100*century+quarters/1461), int(m)+3
	if month > 12 {
		year, month = year+1, month-12
	}
	return year, month, int(dayOfYear-(153*m+2)/5) + 1
}

// Micros returns the microseconds since the Unix epoch, interpreting c as UTC.
func (c Civil) Micros() int64 {
	seconds := c.Days()*secondsPerDay + int64(c.Hour*3600+c.Minute*60+c.Second)
	return seconds*1e6 + int64(c.Us)
}

// CivilAt is the inverse of [Civil.Micros].
func CivilAt(us int64) (c Civil) {
	day := FloorDiv(us, MicrosPerDay)
	ofDay := uint64(us - day*MicrosPerDay)
	c.Year, c.Month, c.Day = dateOf(day)
	s := uint32(ofDay / 1e6)
	c.Hour, c.Minute, c.Second, c.Us = int(s/3600), int(s/60%60), int(s%60), int(ofDay%1e6)
	return c
}

// IsDate reports whether c is a valid calendar date. A MySQL value may not be one: it can have
// zero parts and, with ALLOW_INVALID_DATES, day 31 in any month.
func (c Civil) IsDate() bool {
	return c.Year > 0 && c.Month > 0 && c.Month <= 12 && c.Day > 0 && c.Day <= daysIn(c.Year, c.Month)
}

func daysIn(year, month int) int {
	switch {
	case month == 4 || month == 6 || month == 9 || month == 11:
		return 30
	case month != 2:
		return 31
	case year%4 == 0 && (year%100 != 0 || year%400 == 0):
		return 29
	default:
		return 28
	}
}

// FloorDiv returns a/b rounded towards negative infinity, for b > 0.
func FloorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// AppendDate appends yyyy-mm-dd.
func (c Civil) AppendDate(dst []byte) []byte {
	a, b, m, d := twoDigits(c.Year/100), twoDigits(c.Year%100), twoDigits(c.Month), twoDigits(c.Day)
	return append(dst, a[0], a[1], b[0], b[1], '-', m[0], m[1], '-', d[0], d[1])
}

// AppendClock appends hh:mm:ss.
func (c Civil) AppendClock(dst []byte) []byte {
	h, m, s := twoDigits(c.Hour), twoDigits(c.Minute), twoDigits(c.Second)
	return append(dst, h[0], h[1], ':', m[0], m[1], ':', s[0], s[1])
}

// AppendFraction appends a decimal point and the given number of fractional-second digits. It
// appends nothing if that number is 0.
func (c Civil) AppendFraction(dst []byte, count int) []byte {
	if count <= 0 {
		return dst
	}
	x, y, z := twoDigits(c.Us/10000), twoDigits(c.Us/100), twoDigits(c.Us)
	dst = append(dst, '.', x[0], x[1], y[0], y[1], z[0], z[1])
	return dst[:len(dst)-6+count]
}

// AppendInstant appends yyyy-mm-ddThh:mm:ss[.f…]Z with the given number of fractional-second
// digits.
func (c Civil) AppendInstant(dst []byte, count int) []byte {
	dst = c.AppendClock(append(c.AppendDate(dst), 'T'))
	return append(c.AppendFraction(dst, count), 'Z')
}

// FractionDigits returns the number of fractional digits, excluding trailing zeros.
func (c Civil) FractionDigits() int {
	if c.Us == 0 {
		return 0
	}
	count := 6
	for us := c.Us; us%10 == 0; us /= 10 {
		count--
	}
	return count
}

// twoDigits formats n modulo 100 as two digits.
func twoDigits(n int) string {
	u := uint(n) % 100 * 2
	return digits[u : u+2]
}

const digits = "0001020304050607080910111213141516171819" +
	"2021222324252627282930313233343536373839" +
	"4041424344454647484950515253545556575859" +
	"6061626364656667686970717273747576777879" +
	"8081828384858687888990919293949596979899"
