package format

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// bitColumn maps BIT(1) to a boolean and BIT(n) to bytes, least significant first.
// Source: io.debezium.data.Bits, JdbcValueConverters.convertBits.
func bitColumn(c *schema.Column) column {
	if c.Length <= 1 {
		col := booleanColumn()
		col.literal = bitsLiteral
		return col
	}
	size := min((c.Length+7)/8, 8)
	return column{
		schema:  *shape.Logical(shape.Bytes, "io.debezium.data.Bits", shape.Param{Key: "length", Value: strconv.Itoa(c.Length)}),
		accepts: shape.KindsOf(event.Bit),
		streamed: shape.ComputedReading{Kind: shape.Bytes, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			var b [8]byte
			binary.LittleEndian.PutUint64(b[:], v.Num)
			return append(dst, b[:size]...), true
		}},
		literal: bitsLiteral,
		zero:    shape.Raw(nil),
	}
}

func bitsLiteral(d schema.Default) (event.Value, bool) {
	n, ok := bitLiteral(d.Text)
	if !ok {
		whole, found := roundedLiteral(d.Text)
		if !found {
			return event.Value{}, false
		}
		n = whole.Uint64()
	}
	return event.Value{Kind: event.Bit, Num: n}, true
}

// bitLiteral parses a bit or hex literal, such as b'101', 0b101, x'4D' or 0x4D.
func bitLiteral(text string) (uint64, bool) {
	digits, base, ok := radixLiteral(text)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(digits, base, 64)
	return n, err == nil
}

func radixLiteral(text string) (digits string, base int, ok bool) {
	text = strings.ToLower(text)
	for prefix, base := range map[string]int{"b'": 2, "0b": 2, "x'": 16, "0x": 16} {
		if rest, found := strings.CutPrefix(text, prefix); found {
			return strings.TrimSuffix(rest, "'"), base, true
		}
	}
	return "", 0, false
}

// hexLiteral reads x'4D' and 0x4D as bytes.
func hexLiteral(text string) ([]byte, bool) {
	digits, base, ok := radixLiteral(text)
	if !ok || base != 16 {
		return nil, false
	}
	if len(digits)%2 == 1 {
		digits = "0" + digits
	}
	b, err := hex.DecodeString(digits)
	return b, err == nil
}
