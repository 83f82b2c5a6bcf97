package expression

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
)

// toFloat implements Number.doubleValue.
func (v *value) toFloat() float64 {
	const maxExactInteger, maxExactPower = 1 << 53, 22
	switch {
	case v.isFloating():
		return math.Float64frombits(uint64(v.num))
	case v.ref == nil && v.scale == 0:
		return float64(v.num)
	case v.ref == nil && v.num < maxExactInteger && v.num > -maxExactInteger && v.scale > 0 && v.scale <= maxExactPower:
		return float64(v.num) / math.Pow10(int(v.scale))
	}
	return java.Decimal(v.toDecimal()).Float(64)
}

// toLong implements Number.longValue: a Float or Double saturates, and other numbers overflow.
func (v *value) toLong() int64 {
	switch {
	case v.isIntegral():
		return v.num
	case v.isFloating():
		return java.Saturate(v.toFloat(), math.MinInt64, math.MaxInt64)
	}
	return java.Decimal(v.toDecimal()).Int64()
}

// convertNumber converts a number to another class.
// Source: DefaultGroovyMethods.asType(Number, Class).
func convertNumber(v *value, to class) (value, error) {
	switch {
	case v.class == to:
		return *v, nil
	case v.isFloating() && to < classLong:
		return integralValue(to, java.Saturate(v.toFloat(), math.MinInt32, math.MaxInt32)), nil
	case to <= classLong:
		return integralValue(to, v.toLong()), nil
	case to == classBigDecimal && !v.isFloating():
		return value{class: to, num: v.num, scale: v.scale, ref: v.ref}, nil
	case to == classFloat && v.isIntegral():
		return floatingValue(to, float64(float32(v.num))), nil
	case to == classFloat && v.isFloating(), to == classDouble && v.class != classFloat:
		return floatingValue(to, v.toFloat()), nil
	}
	return parseNumber(appendNumber(nil, v), to) // 0.1f becomes 0.1d, not 0.10000000149011612d
}

func appendNumber(dst []byte, v *value) []byte {
	switch v.class {
	case classFloat:
		return java.AppendFloat(dst, v.toFloat(), 32)
	case classDouble:
		return java.AppendFloat(dst, v.toFloat(), 64)
	case classBigInteger, classBigDecimal:
		return v.toDecimal().appendTo(dst)
	}
	return strconv.AppendInt(dst, v.num, 10)
}

// parseNumber implements toInteger and the similar methods of a string.
func parseNumber(s []byte, to class) (value, error) {
	text := string(trim(s))
	if to >= classFloat {
		x, ok := java.ParseFloat(text, 32<<(to-classFloat))
		if !ok {
			return value{}, errNotANumber
		}
		return floatingValue(to, x), nil
	}
	if to == classBigDecimal {
		return parseDecimal(strings.Map(java.ASCIIDigit, text))
	}
	n, ok := java.ParseInt(text, 8<<(to-classByte))
	if !ok {
		return value{}, errNotANumber
	}
	return integralValue(to, n), nil
}

// toNumber returns a method such as toInteger, which converts a number or parses a string.
func toNumber(to class) function {
	return func(f *frame, args []value) (value, error) {
		v := &args[0]
		if err := cmp.Or(f.chargeDecimalWork(v, v), f.chargeWork(64*len(v.bytes))); err != nil {
			return value{}, err
		}
		switch {
		case v.isNumber():
			return convertNumber(v, to)
		case v.isText():
			return parseNumber(v.bytes, to)
		}
		return value{}, undefinedFor(*v)
	}
}

// numberValue implements Java methods such as Number.intValue, which convert a number to the
// given class.
func numberValue(to class) function {
	convert := toNumber(to)
	return func(f *frame, args []value) (value, error) {
		switch v := &args[0]; {
		case !v.isNumber():
			return value{}, undefinedFor(*v)
		case v.isFloating() && to == classDouble:
			return doubleValue(v.toFloat()), nil
		}
		return convert(f, args)
	}
}

// isNumberMethod implements Groovy string methods such as isInteger, which report whether a
// string parses as a number of class c.
func isNumberMethod(c class) function {
	convert := toNumber(c)
	return onText(func(f *frame, args []value) (value, error) {
		_, err := convert(f, args)
		if errors.Is(err, errNotANumber) {
			return booleanValue(false), nil
		}
		return booleanValue(true), err
	})
}

func toBooleanMethod(_ *frame, args []value) (value, error) {
	switch v := &args[0]; {
	case v.class == classBoolean:
		return *v, nil
	case v.isText():
		s := trim(v.bytes)
		return booleanValue(bytes.EqualFold(s, []byte("true")) || bytes.EqualFold(s, []byte("y")) || string(s) == "1"), nil
	}
	return value{}, undefinedFor(args...)
}

var numberTypes = map[string]class{
	"byte": classByte, "short": classShort, "int": classInteger, "long": classLong, "float": classFloat, "double": classDouble,
	"Byte": classByte, "Short": classShort, "Integer": classInteger, "Long": classLong, "Float": classFloat, "Double": classDouble,
	"BigDecimal": classBigDecimal,
}

// isPrimitiveType reports whether a Java type name starts in lower case, like int but not
// Integer.
func isPrimitiveType(name string) bool { return name >= "a" }

// conversionTo returns the function that implements Groovy's `as typeName` cast, or nil if the
// type is not supported.
func conversionTo(typeName string) function {
	var convert function
	switch to, isNumber := numberTypes[typeName]; {
	case isNumber:
		convert = toNumber(to)
	case typeName == "String":
		convert = toStringMethod
	case typeName == "boolean" || typeName == "Boolean":
		convert = func(_ *frame, args []value) (value, error) { return booleanValue(groovyTruth(&args[0])), nil }
	default:
		return nil
	}
	if isPrimitiveType(typeName) {
		return convert
	}
	return keepingNull(convert)
}

// keepingNull wraps apply so that it returns null if its first operand is null.
func keepingNull(apply function) function {
	return func(f *frame, args []value) (value, error) {
		if args[0].isNull() {
			return value{}, nil
		}
		return apply(f, args)
	}
}

// declarationOf returns the function that converts a value assigned to a variable declared as
// typeName, or nil if the type is not supported.
func declarationOf(typeName string) function {
	convert := conversionTo(typeName)
	switch typeName {
	case "String", "boolean", "Boolean":
		return convert
	case "int", "long", "Integer", "Long":
		return func(f *frame, args []value) (value, error) {
			if args[0].isText() { // Groovy would assign a character code, which is not implemented
				return value{}, unsupportedFor(args...)
			}
			return convert(f, args)
		}
	}
	return nil
}
