package decode

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"cdcd/digits"
	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// maxDigits limits the scale of a decimal and the size of its unscaled value.
const maxDigits = 1000

// newValue returns the bytes that were appended to d.buf, given the result of the append.
func (d *Decoder) newValue(kind Kind, extended []byte) Value {
	v := Value{kind, extended[len(d.buf):]}
	d.buf = extended
	return v
}

func (d *Decoder) newBoolean(b bool) Value { return d.newValue(Boolean, strconv.AppendBool(d.buf, b)) }

func (d *Decoder) newInteger(n int64) Value { return d.newValue(Number, digits.AppendInt(d.buf, n)) }

func (d *Decoder) newFloat(f float64) Value {
	if math.IsNaN(f) {
		f = math.NaN() // Java and Go use different bits
	}
	return d.newValue(Float, binary.BigEndian.AppendUint64(d.buf, math.Float64bits(f)))
}

// newFloatBits returns the Float32 or Float64 with the given bits.
func (d *Decoder) newFloatBits(kind shape.Kind, bits uint64) Value {
	if kind == shape.Float32 {
		return d.newFloat(float64(math.Float32frombits(uint32(bits))))
	}
	return d.newFloat(math.Float64frombits(bits))
}

// newBytes returns b as a decimal if that is its type.
func (d *Decoder) newBytes(t *dataType, b []byte) Value {
	if t.logical == shape.DecimalName && 0 < len(b) && len(b) <= maxDigits {
		return d.newDecimal(b, t.scale)
	}
	return Value{Bytes, b}
}

// newDecimal returns the decimal with an unscaled value in two's complement.
func (d *Decoder) newDecimal(unscaled []byte, scale int) Value {
	if len(unscaled) > maxDigits {
		return d.fail("a decimal is too long")
	}
	magnitude, negative := bytes.CutPrefix(d.newValue(Number, java.AppendDecimal(d.buf, unscaled, 0)).Bytes, []byte("-"))
	return d.newScaled(magnitude, negative, scale)
}

// newScaled returns the number with the given digits, divided by 10^scale.
func (d *Decoder) newScaled(magnitude []byte, negative bool, scale int) Value {
	if scale < -maxDigits || scale > maxDigits {
		return d.fail("the scale of a number is out of range")
	}
	if magnitude = bytes.TrimLeft(magnitude, "0"); len(magnitude) == 0 {
		return d.newInteger(0)
	}
	for ; scale > 0 && magnitude[len(magnitude)-1] == '0'; scale-- {
		magnitude = magnitude[:len(magnitude)-1]
	}
	text := java.AppendPlainDecimal(d.buf, magnitude, negative, max(scale, 0))
	for range -scale {
		text = append(text, '0')
	}
	return d.newValue(Number, text)
}

// parseNumber parses a number as JSON or Java writes it. A float is rounded to its type, because
// JDK releases print some floats with different digits. In an integer field of a value, 1.0 is a float too,
// because consumers may reject it.
func (d *Decoder) parseNumber(t *dataType, text []byte) (Value, bool) {
	if isFloat(t.kind) {
		if f, err := strconv.ParseFloat(string(text), 32<<(t.kind-shape.Float32)); err == nil {
			return d.newFloat(f), true
		}
	}
	rest, negative := bytes.CutPrefix(text, []byte("-"))
	whole, rest := cutDigits(rest)
	switch {
	case len(whole) == 0:
		return Value{}, false
	case len(rest) == 0 && (whole[0] != '0' || len(text) == 1):
		return Value{Number, text}, true
	case len(rest) > 0 && isInteger(t.kind) && !d.converter.isKey:
		f, err := strconv.ParseFloat(string(text), 64)
		return d.newFloat(f), err == nil
	}
	var fraction []byte
	if len(rest) > 0 && rest[0] == '.' {
		fraction, rest = cutDigits(rest[1:])
	}
	scale := len(fraction)
	if len(rest) > 0 {
		exponent, err := strconv.ParseInt(string(rest[1:]), 10, 16)
		if err != nil || (rest[0] != 'e' && rest[0] != 'E') {
			return Value{}, false
		}
		scale -= int(exponent)
	}
	magnitude := d.newValue(Number, append(append(d.buf, whole...), fraction...))
	return d.newScaled(magnitude.Bytes, negative, scale), true
}

func cutDigits(text []byte) (leading, rest []byte) {
	i := 0
	for i < len(text) && text[i]-'0' <= 9 {
		i++
	}
	return text[:i], text[i:]
}
