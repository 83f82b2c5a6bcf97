package column

import (
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/schema"
)

var errTemporal = errors.New("invalid date or time value")

const (
	microsPerSecond = 1_000_000
	maxTimeHours    = 838
)

// compileTemporal sets up decoding for a date or time column. For the storage formats of MySQL
// 5.6 and later, it also checks that the logged fractional seconds precision matches the column
// definition.
func (c *Decoder) compileTemporal(def *schema.Column, w schema.WireColumn) error {
	c.fsp = max(def.Scale, 0)
	switch w.Type {
	case schema.WireDate, schema.WireNewDate:
		c.Decode = decodeDate
		return nil
	case schema.WireTime2:
		c.Decode = decodeTime2
	case schema.WireDatetime2:
		c.Decode = decodeDatetime2
	case schema.WireTimestamp2:
		c.Decode = decodeTimestamp2
	default:
		return c.compileOldTemporal(w)
	}
	if int(w.Meta) != c.fsp || c.fsp > 6 {
		return fmt.Errorf("%w: fractional seconds precision logged as %d, defined as %d", errColumnType, w.Meta, c.fsp)
	}
	c.size = (c.fsp + 1) / 2
	return nil
}

// fractionMicros[n] is the factor that converts fractional seconds stored in n bytes to
// microseconds.
var fractionMicros = [4]uint64{0, 10_000, 100, 1}

// splitFraction splits a packed time into its whole-second fields and its microseconds. The
// size argument is the number of low bytes of n that hold fractional seconds.
func splitFraction(n uint64, size int) (whole, micros uint64) {
	bits := 8 * uint(size)
	return n >> bits, n & (1<<bits - 1) * fractionMicros[size]
}

// decodeDate reads 15 bits of year, 4 of month, 5 of day, little-endian.
func decodeDate(_ *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(3)
	if !ok {
		return ErrRowShort
	}
	return setCivil(v, event.Date, event.Civil{Year: int(n >> 9), Month: int(n >> 5 & 15), Day: int(n & 31)})
}

// decodeTime2 decodes a big-endian TIME2 value: a sign bit (set if positive), an unused bit, 10
// bits of hour, 6 of minute, 6 of second, and the fractional seconds. A negative time is the
// two's complement of all these fields together. Source: MySQL my_time.cc,
// my_time_packed_from_binary.
func decodeTime2(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(3 + c.size)
	if !ok {
		return ErrRowShort
	}
	n -= 0x800000 << (8 * uint(c.size))
	negative := int64(n) < 0
	if negative {
		n = -n
	}
	hms, micros := splitFraction(n, c.size)
	return setTime(v, negative, hms>>12, hms>>6&63, hms&63, micros)
}

// decodeDatetime2 reads one sign bit, always set, 17 bits of year*13+month, 5
// of day, 5 of hour, 6 of minute, 6 of second, then the fraction, big-endian.
func decodeDatetime2(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(5 + c.size)
	if !ok {
		return ErrRowShort
	}
	s, micros := splitFraction(n, c.size)
	s ^= 1 << 39
	ym := int(s >> 22)
	return setCivil(v, event.Datetime, event.Civil{
		Year: ym / 13, Month: ym % 13, Day: int(s >> 17 & 31),
		Hour: int(s >> 12 & 31), Minute: int(s >> 6 & 63), Second: int(s & 63), Us: int(micros),
	})
}

// decodeTimestamp2 reads the seconds since the epoch in 4 bytes, then the
// fraction, big-endian.
func decodeTimestamp2(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(4 + c.size)
	if !ok {
		return ErrRowShort
	}
	seconds, micros := splitFraction(n, c.size)
	return setTimestamp(v, seconds, micros)
}

// setCivil stores a DATE or DATETIME. It keeps dates such as February 31, which the server
// stores with sql_mode=ALLOW_INVALID_DATES.
func setCivil(v *event.Value, k event.Kind, t event.Civil) error {
	if t.Year > 9999 || t.Month > 12 || t.Day > 31 ||
		t.Hour > 23 || t.Minute > 59 || t.Second > 59 || t.Us >= microsPerSecond {
		return errTemporal
	}
	*v = event.Value{Kind: k, Num: t.Pack()}
	return nil
}

func setTime(v *event.Value, negative bool, hour, minute, second, micros uint64) error {
	if hour > maxTimeHours || minute > 59 || second > 59 || micros >= microsPerSecond {
		return errTemporal
	}
	t := int64(((hour*60+minute)*60+second)*microsPerSecond + micros)
	if negative {
		t = -t
	}
	*v = event.Value{Kind: event.Time, Num: uint64(t)}
	return nil
}

func setTimestamp(v *event.Value, seconds, micros uint64) error {
	if micros >= microsPerSecond {
		return errTemporal
	}
	*v = event.Value{Kind: event.Timestamp, Num: seconds*microsPerSecond + micros}
	return nil
}
