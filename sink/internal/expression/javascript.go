package expression

import (
	"bytes"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
)

// JavaScript sees Java numbers as primitive numbers, except for BigDecimal. A BigDecimal is an
// object that converts to a string. Other Java objects can only be tested for null.

func (v *value) isJSNumber() bool { return v.isIntegral() || v.isFloating() }

func (v *value) isJSPrimitive() bool {
	return v.class <= classBoolean || v.isJSNumber() || v.class == classString
}

func jsTruth(v *value) bool {
	switch {
	case v.class <= classBoolean:
		return v.class == classBoolean && v.flag
	case v.isJSNumber():
		x := v.toFloat()
		return x != 0 && !math.IsNaN(x)
	}
	return v.class != classString || len(v.bytes) > 0
}

// toJSPrimitives converts the operands to JavaScript primitives in place. A BigDecimal becomes
// a string, and any other object is an error.
func (f *frame) toJSPrimitives(args []value) (err error) {
	for i := range args {
		switch v := &args[i]; {
		case v.class == classBigDecimal:
			*v = stringValue(appendNumber(nil, v))
		case !v.isJSPrimitive():
			return unsupportedFor(args...)
		}
		if err = f.chargeWork(64 * len(args[i].bytes)); err != nil {
			break
		}
	}
	return err
}

var jsNumberSyntax = regexp.MustCompile(`^(?:([-+]?(?:Infinity|(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?))|0[xX][[:xdigit:]]+|0[oO][0-7]+|0[bB][01]+)$`)

// jsNumber converts a primitive to a number.
func jsNumber(v *value) float64 {
	switch {
	case v.isJSNumber():
		return v.toFloat()
	case v.class == classUndefined:
		return math.NaN()
	case v.class == classBoolean && v.flag:
		return 1
	}
	s := bytes.TrimFunc(v.bytes, isJSWhitespace)
	if len(s) == 0 { // null and false also convert to 0
		return 0
	}
	switch m := jsNumberSyntax.FindSubmatch(s); {
	case m == nil:
		return math.NaN()
	case m[1] != nil:
		x, _ := strconv.ParseFloat(string(s), 64) // an overflow returns infinity, as in JavaScript
		return x
	}
	const maxFiniteDigits = 1024
	digits := bytes.TrimLeft(s[2:], "0")
	n, _ := new(big.Int).SetString(string(s[:2])+"0"+string(digits[:min(len(digits), maxFiniteDigits+1)]), 0)
	x, _ := n.Float64()
	return x
}

func isJSWhitespace(r rune) bool {
	return (r >= '\t' && r <= '\r') || r == '\uFEFF' || unicode.Is(unicode.Z, r)
}

// jsString converts a primitive to a string.
func jsString(v *value) []byte {
	switch {
	case v.class == classString:
		return v.bytes
	case v.isNull():
		return []byte(v.class.String())
	case v.class == classBoolean:
		return strconv.AppendBool(nil, v.flag)
	case v.isIntegral():
		return strconv.AppendInt(nil, v.num, 10)
	}
	x := v.toFloat()
	switch size := math.Abs(x); {
	case x == 0:
		return []byte("0")
	case math.IsNaN(x) || math.IsInf(x, 0):
		return java.AppendFloat(nil, x, 64)
	case size >= 1e-6 && size < 1e21:
		return strconv.AppendFloat(nil, x, 'f', -1, 64)
	}
	return []byte(strings.Replace(strconv.FormatFloat(x, 'e', -1, 64), "e-0", "e-", 1))
}

// jsOperator returns the function of a binary operator that evaluates both operands.
func jsOperator(operator string) function {
	switch operator {
	case "==", "!=":
		return predicateOperator((*frame).jsLooselyEqual, operator == "==")
	case "===", "!==":
		return predicateOperator((*frame).jsStrictlyEqual, operator == "===")
	}
	holds := relationTable(operator)
	return func(f *frame, args []value) (value, error) {
		if err := f.toJSPrimitives(args); err != nil {
			return value{}, err
		}
		a, b := &args[0], &args[1]
		switch relational := operator[0] == '<' || operator[0] == '>'; {
		case relational && a.isText() && b.isText():
			return booleanValue(holds[compareStrings(a.bytes, b.bytes)+1]), nil
		case relational:
			return booleanValue(holds[compareFloats(jsNumber(a), jsNumber(b))+1]), nil
		case operator == "+" && (a.isText() || b.isText()):
			return jsTemplate(f, args)
		}
		return doubleValue(calculateFloats(operator[0], jsNumber(a), jsNumber(b))), nil
	}
}

func (f *frame) jsStrictlyEqual(a, b *value) (bool, error) {
	switch {
	case a.isJSNumber() && b.isJSNumber():
		return a.toFloat() == b.toFloat(), nil
	case a.class != b.class:
		return false, nil
	case a.isNull():
		return true, nil
	case a.isJSPrimitive():
		return f.javaEquals(a, b)
	case a.class == classStruct && a.items == nil && b.items == nil && a.ref != b.ref:
		return false, nil
	}
	return false, unsupportedFor(*a, *b) // JavaScript compares objects by identity, which is not tracked
}

func (f *frame) jsLooselyEqual(a, b *value) (bool, error) {
	switch {
	case a.isNull() || b.isNull():
		return a.isNull() && b.isNull(), nil
	case a.class == b.class:
		return f.jsStrictlyEqual(a, b)
	}
	pair := f.reserve(2)
	pair[0], pair[1] = *a, *b
	for i := range pair {
		if pair[i].class == classStruct {
			pair[i] = stringValue([]byte("[object Object]"))
		}
	}
	if err := f.toJSPrimitives(pair); err != nil {
		return false, err
	}
	if a, b = &pair[0], &pair[1]; a.isText() && b.isText() {
		return f.equalBytes(a.bytes, b.bytes)
	}
	return jsNumber(a) == jsNumber(b), nil
}

func jsNegate(f *frame, args []value) (value, error) {
	if err := f.toJSPrimitives(args); err != nil {
		return value{}, err
	}
	return doubleValue(-jsNumber(&args[0])), nil
}

// jsTemplate converts its operands to strings and concatenates them, like a template literal.
func jsTemplate(f *frame, args []value) (value, error) {
	var s []byte
	err := f.toJSPrimitives(args)
	for i := 0; i < len(args) && err == nil; i++ {
		s, err = f.appendText(s, jsString(&args[i]))
	}
	return stringValue(s), err
}

// jsToString is the method toString. Unlike concatenation, it rounds a BIGINT to a double.
func jsToString(f *frame, args []value) (value, error) {
	if args[0].isIntegral() {
		return stringValue(strconv.AppendFloat(nil, args[0].toFloat(), 'f', -1, 64)), nil
	}
	return jsTemplate(f, args)
}

// inheritedProperties are the properties of Object.prototype.
var inheritedProperties = strings.Fields(`constructor hasOwnProperty isPrototypeOf propertyIsEnumerable toLocaleString
	toString valueOf __proto__ __defineGetter__ __defineSetter__ __lookupGetter__ __lookupSetter__`)

var errNullProxy = problem.New("expression.null", "the key or value is null, which GraalJS cannot test for; in JavaScript, compare keySchema or valueSchema with null instead")

// jsProperty implements receiver.name and receiver[index]. A missing field is undefined.
func jsProperty(f *frame, args []value) (value, error) {
	v, key := &args[0], &args[1]
	switch {
	case v.isNull():
		return value{}, errNullReceiver
	case v.class == classNullProxy:
		return value{}, errNullProxy
	case key.isJSNumber() && (v.isText() || (v.class == classList && v.ref == nil)):
		return f.jsItem(v, key.toFloat())
	case !key.isText():
	case v.class == classStruct && fieldIndex(structSchema(v), key.bytes) >= 0:
		return f.readField(v, key.bytes, true)
	case v.class == classHeaders && lookUpHeader(v, key.bytes).class == classHeader:
		return lookUpHeader(v, key.bytes), nil
	case v.class == classHeader:
		return f.headerProperty(args)
	case string(key.bytes) == "length" && (v.isText() || v.isSequence()):
		return sizeMethod(f, args[:1])
	case v.class == classStruct || v.class == classHeaders || ((v.isNumber() || v.class == classBoolean) && string(key.bytes) == "length"):
		if !slices.Contains(inheritedProperties, string(key.bytes)) {
			return value{class: classUndefined}, nil
		}
	}
	return value{}, unsupportedFor(args...)
}

func (f *frame) jsItem(v *value, index float64) (value, error) {
	length := len(v.items) + java.StringLength(v.bytes)
	switch {
	case index < 0 || index >= float64(length) || index != math.Trunc(index):
		return value{class: classUndefined}, f.chargeWork(len(v.bytes))
	case v.isText():
		return f.substring(v.bytes, int(index), int(index)+1)
	case v.items[int(index)].isSkipped():
		return value{class: classUndefined}, nil
	}
	return v.items[int(index)], nil
}

// jsOnStrings wraps a method so that it requires a string receiver and converts its argument to
// a string.
func jsOnStrings(apply function) function {
	return onText(func(f *frame, args []value) (value, error) {
		if err := f.toJSPrimitives(args); err != nil {
			return value{}, err
		}
		args[1] = stringValue(jsString(&args[1]))
		return apply(f, args)
	})
}

var (
	jsStringIncludes = jsOnStrings(searchMethod(bytes.Contains))
	jsStringIndexOf  = jsOnStrings(indexOfMethod)
)

func jsIncludes(f *frame, args []value) (value, error) {
	if args[0].class != classList {
		return jsStringIncludes(f, args)
	}
	i, err := f.indexOfItem(&args[0], &args[1], func(f *frame, a, b *value) (bool, error) {
		if a.isFloating() && b.isFloating() && a.num == b.num { // unlike ===, includes treats NaN as equal to NaN
			return true, nil
		}
		return f.jsStrictlyEqual(a, b)
	})
	return booleanValue(i >= 0), err
}

func jsIndexOf(f *frame, args []value) (value, error) {
	if args[0].class != classList {
		return jsStringIndexOf(f, args)
	}
	i, err := f.indexOfItem(&args[0], &args[1], (*frame).jsStrictlyEqual)
	return intValue(i), err
}

func jsTrim(_ *frame, args []value) (value, error) {
	return stringValue(bytes.TrimFunc(args[0].bytes, isJSWhitespace)), nil
}

// jsSubstring returns the implementation of JavaScript's slice() if slice is true, and of
// substring() otherwise. Both clamp their indexes to the string. slice() counts negative
// indexes from the end; substring() swaps the indexes if start > end.
func jsSubstring(slice bool) function {
	return onText(func(f *frame, args []value) (value, error) {
		if err := f.toJSPrimitives(args); err != nil {
			return value{}, err
		}
		length := java.StringLength(args[0].bytes)
		bounds := [2]int{0, length}
		for i := range args[1:] {
			if args[1+i].class == classUndefined {
				continue
			}
			bound := int(java.Saturate(jsNumber(&args[1+i]), math.MinInt32, math.MaxInt32))
			if slice && bound < 0 {
				bound += length
			}
			bounds[i] = min(max(bound, 0), length)
		}
		from, to := bounds[0], bounds[1]
		if slice {
			return f.substring(args[0].bytes, from, max(from, to))
		}
		return f.substring(args[0].bytes, min(from, to), max(from, to))
	})
}

func jsSplit(f *frame, args []value) (value, error) {
	s, separator := args[0].bytes, args[1].bytes
	if len(separator) == 0 || !args[1].isText() || hasSurrogate(separator) {
		return value{}, unsupportedFor(args...)
	}
	if err := f.allocate(bytes.Count(s, separator) * valueSize / 2); err != nil {
		return value{}, err
	}
	return makeStrings(f, classList, bytes.Split(s, separator))
}
