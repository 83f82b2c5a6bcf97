package column

import (
	"encoding/base64"
	"encoding/binary"
	"strconv"

	"cdcd/internal/decimal"
	"cdcd/internal/java"
	"cdcd/schema"
)

// printOpaque prints a value of a MySQL type that JSON lacks. Decimals, dates and times have
// their own formats; other types are printed in base64.
func (j *jsonPrinter) printOpaque(b []byte) error {
	if len(b) == 0 {
		return errJSON
	}
	p, err := j.readPayload(b[1:])
	if err != nil {
		return err
	}
	switch b[0] {
	case schema.WireDecimal, schema.WireNewDecimal:
		return j.printDecimal(p)
	case schema.WireDate, schema.WireTime, schema.WireTime2, schema.WireDatetime, schema.WireDatetime2, schema.WireTimestamp, schema.WireTimestamp2:
		return j.printTemporal(b[0], p)
	default:
		if j.exact {
			j.printExactBytes(b[0], p)
			return nil
		}
		j.dst = j.mark.append(j.dst)
		j.dst = base64.StdEncoding.AppendEncode(j.dst, p)
		j.dst = j.mark.append(j.dst)
		return nil
	}
}

// printDecimal prints a decimal that is stored as precision, scale and packed digits.
func (j *jsonPrinter) printDecimal(p []byte) error {
	if len(p) < 2 {
		return errJSON
	}
	var s decimal.Layout
	if !s.Set(int(p[0]), int(p[1])) || len(p)-2 < s.Size {
		return errJSON
	}
	n, err := s.Unscaled(p[2:])
	switch {
	case err != nil:
		return err
	case p[0] <= decimal.MaxSmall:
		j.dst = decimal.AppendScaled(j.dst, n, int(p[1]))
	default:
		var buf [decimal.MaxPrecision]byte
		digits, negative := s.AppendDigits(buf[:0], p[2:])
		j.dst = java.AppendPlainDecimal(j.dst, digits, negative && digits[0] != '0', int(p[1]))
	}
	return nil
}

// printTemporal prints a date or time that is stored in MySQL's packed form: 17 bits of
// year*13+month, 5 of day, 5 of hour (10 in a time), 6 of minute, 6 of second and 24 of
// microseconds. A negative time is negated as a whole.
//
// The mix of 32-bit and 64-bit arithmetic deliberately follows the Java code, to reproduce
// Debezium's incorrect output for negative times and far-future years. Source:
// mysql-binlog-connector-java, JsonBinary and JsonStringFormatter.
func (j *jsonPrinter) printTemporal(t byte, p []byte) error {
	if len(p) < 8 {
		return errJSON
	}
	raw := int64(binary.LittleEndian.Uint64(p))
	n, micros := raw>>24, int(raw%(1<<24))
	j.dst = j.mark.append(j.dst)
	switch {
	case j.exact:
		j.printExactTemporal(t, raw)
	case t == schema.WireTime || t == schema.WireTime2:
		hour := int(int32(n>>12) % (1 << 10))
		j.printTime(max(hour, -hour), int(int32(n>>6)%(1<<6)), int(int32(n)%(1<<6)), micros)
	default:
		j.printDate(n)
		if t != schema.WireDate {
			j.dst = append(j.dst, ' ')
			j.printTime(int(int32(n>>12)%(1<<5)), int(int32(n>>6)%(1<<6)), int(n%(1<<6)), micros)
		}
	}
	j.dst = j.mark.append(j.dst)
	return nil
}

func (j *jsonPrinter) printDate(n int64) {
	ym := int(int32(n>>22) % (1 << 17))
	j.printPadded(ym/13, 4)
	j.dst = append(j.dst, '-')
	j.printPadded(ym%13, 2)
	j.dst = append(j.dst, '-')
	j.printPadded(int(int32(n>>17)%(1<<5)), 2)
}

func (j *jsonPrinter) printTime(hour, minute, second, micros int) {
	j.printPadded(hour, 2)
	j.dst = append(j.dst, ':')
	j.printPadded(minute, 2)
	j.dst = append(j.dst, ':')
	j.printPadded(second, 2)
	if micros != 0 {
		j.dst = append(j.dst, '.')
		j.printFraction(micros)
	}
}

// printPadded prints n zero-padded to the given width. A negative number gets width-1 zeros
// before its minus sign, to match Debezium's output.
func (j *jsonPrinter) printPadded(n, width int) {
	for limit := int(decimal.Powers[width-1]); n < limit && limit > 1; limit /= 10 {
		j.dst = append(j.dst, '0')
	}
	j.printInt(int64(n))
}

// printFraction prints microseconds without trailing zeros.
func (j *jsonPrinter) printFraction(micros int) {
	zeros := 0
	for limit := 100_000; micros < limit && limit > 1; limit /= 10 {
		zeros++
	}
	for micros%10 == 0 {
		micros /= 10
	}
	j.dst = append(j.dst, "00000"[:zeros]...)
	j.dst = strconv.AppendInt(j.dst, int64(micros), 10)
}
