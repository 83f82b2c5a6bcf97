package column

import (
	"encoding/base64"
	"encoding/binary"

	"cdcd/internal/base/decimal"
	"cdcd/internal/base/java"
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
	if !s.SetValue(int(p[0]), int(p[1])) || len(p)-2 < s.Size {
		return errJSON
	}
	n, err := s.Unscaled(p[2:])
	switch {
	case err != nil:
		return err
	case p[0] <= decimal.MaxSmall:
		j.dst = decimal.AppendScaled(j.dst, n, int(p[1]))
	default:
		var buf [decimal.MaxValuePrecision]byte
		digits, negative := s.AppendDigits(buf[:0], p[2:])
		j.dst = java.AppendPlainDecimal(j.dst, digits, negative && digits[0] != '0', int(p[1]))
	}
	return nil
}

// printTemporal prints a date or time that is stored in MySQL's packed form.
func (j *jsonPrinter) printTemporal(t byte, p []byte) error {
	if len(p) < 8 {
		return errJSON
	}
	packed := int64(binary.LittleEndian.Uint64(p))
	j.dst = j.mark.append(j.dst)
	switch {
	case j.exact:
		j.printExactTemporal(t, packed)
	case t == schema.WireDate:
		j.dst = java.AppendJSONDate(j.dst, packed)
	default:
		j.dst = java.AppendJSONTime(j.dst, packed, t != schema.WireTime && t != schema.WireTime2)
	}
	j.dst = j.mark.append(j.dst)
	return nil
}
