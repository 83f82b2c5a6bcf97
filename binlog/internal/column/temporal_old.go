package column

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/schema"
)

// This file decodes temporal columns created before MySQL 5.6, or by MariaDB with
// mysql56_temporal_format=OFF. Both servers use the same formats without fractional seconds.
// MariaDB's fractional formats use the same type codes, so only the column definition
// identifies them. Source: MariaDB sql/field.cc, Field_time_hires and related classes.

// compileOldTemporal sets up decoding for the TIMESTAMP, TIME and DATETIME formats from before
// MySQL 5.6 (type codes 7, 11 and 12).
func (c *Decoder) compileOldTemporal(w schema.WireColumn) error {
	if c.fsp > 6 {
		return fmt.Errorf("%w: invalid fractional seconds precision %d", errColumnType, c.fsp)
	}
	hires := c.fsp > 0
	switch w.Type {
	case schema.WireTime:
		c.Decode = chooseDecoder(hires, decodeTimeHires, decodeTimeOld)
		c.size = [7]int{3, 4, 4, 5, 5, 5, 6}[c.fsp]
	case schema.WireDatetime:
		c.Decode = chooseDecoder(hires, decodeDatetimeHires, decodeDatetimeOld)
		c.size = [7]int{8, 6, 6, 7, 7, 7, 8}[c.fsp]
	default:
		c.Decode = chooseDecoder(hires, decodeTimestampHires, decodeTimestampOld)
		c.size = [7]int{4, 5, 5, 6, 6, 7, 7}[c.fsp]
	}
	return nil
}

func chooseDecoder(first bool, a, b decodeFunc) decodeFunc {
	if first {
		return a
	}
	return b
}

// decodeTimeOld reads the decimal number hhmmss, signed, little-endian.
func decodeTimeOld(_ *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(3)
	if !ok {
		return ErrRowShort
	}
	t := int64(n<<40) >> 40
	abs := uint64(max(t, -t))
	return setTime(v, t < 0, abs/10000, abs/100%100, abs%100, 0)
}

// decodeDatetimeOld reads the decimal number yyyymmddhhmmss, little-endian.
func decodeDatetimeOld(_ *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(8)
	if !ok {
		return ErrRowShort
	}
	date, time := n/1_000_000, int(n%1_000_000)
	if date > 9999_12_31 {
		return errTemporal
	}
	d := int(date)
	return setCivil(v, event.Datetime, event.Civil{
		Year: d / 10000, Month: d / 100 % 100, Day: d % 100,
		Hour: time / 10000, Minute: time / 100 % 100, Second: time % 100,
	})
}

// decodeTimestampOld reads the seconds since the epoch, little-endian.
func decodeTimestampOld(_ *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(4)
	if !ok {
		return ErrRowShort
	}
	return setTimestamp(v, n, 0)
}

// microsPerUnit returns the column's resolution in microseconds, for example 1000 for TIME(3).
func (c *Decoder) microsPerUnit() uint64 { return decimal.Powers[6-c.fsp] }

// decodeTimeHires decodes MariaDB's old TIME format with fractional seconds: a big-endian count
// of 10^-fsp seconds, with 839 hours added so that it is never negative.
func decodeTimeHires(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	const limit = (maxTimeHours*3600 + 59*60 + 59 + 1) * microsPerSecond
	t := int64(n-limit/c.microsPerUnit()) * int64(c.microsPerUnit())
	s, micros := uint64(max(t, -t))/microsPerSecond, uint64(max(t, -t))%microsPerSecond
	return setTime(v, t < 0, s/3600, s/60%60, s%60, micros)
}

// decodeDatetimeHires decodes MariaDB's old DATETIME format with fractional seconds, which is
// this big-endian number:
//
//	(((((year*13+month)*32+day)*24+hour)*60+minute)*60+second)*10^fsp + fraction
func decodeDatetimeHires(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	perSecond := microsPerSecond / c.microsPerUnit()
	s, fraction := n/perSecond, n%perSecond
	if s >= 10000*13*32*86400 {
		return errTemporal
	}
	days, clock := int(s/86400), int(s%86400)
	return setCivil(v, event.Datetime, event.Civil{
		Year: days / 32 / 13, Month: days / 32 % 13, Day: days % 32,
		Hour: clock / 3600, Minute: clock / 60 % 60, Second: clock % 60, Us: int(fraction * c.microsPerUnit()),
	})
}

// decodeTimestampHires decodes MariaDB's old TIMESTAMP format with fractional seconds: four
// bytes of seconds since the epoch, then the fraction in units of 10^-fsp seconds. Both are
// big-endian.
func decodeTimestampHires(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	bits := 8 * uint(c.size-4)
	return setTimestamp(v, n>>bits, n&(1<<bits-1)*c.microsPerUnit())
}
