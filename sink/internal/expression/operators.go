package expression

import (
	"bytes"
	"slices"
	"unicode/utf8"

	"cdcd/internal/base/java"
)

// groovyOperator returns the function of a binary operator that evaluates both operands.
func groovyOperator(operator string) function {
	switch operator {
	case "==", "!=":
		return predicateOperator((*frame).equal, operator == "==")
	case "===", "!==":
		return predicateOperator((*frame).identical, operator == "===")
	case "in", "!in":
		return predicateOperator((*frame).isIn, operator == "in")
	case "<", "<=", ">", ">=":
		holds := relationTable(operator)
		return func(f *frame, args []value) (value, error) {
			order, err := f.compare(&args[0], &args[1])
			return booleanValue(holds[order+1]), err
		}
	case "..", "..<":
		return func(_ *frame, args []value) (value, error) {
			if !args[0].isIntegral() || !args[1].isIntegral() {
				return value{}, unsupportedFor(args...)
			}
			return value{class: classRange, items: args, flag: operator == "..<"}, nil
		}
	}
	return func(f *frame, args []value) (value, error) {
		if args[0].isNumber() && args[1].isNumber() {
			return f.calculate(operator[0], &args[0], &args[1])
		}
		return f.calculateNonNumeric(operator[0], args)
	}
}

// predicateOperator turns the test function into a binary operator. If want is false, the
// result is negated, as for != and !in.
func predicateOperator(test func(f *frame, a, b *value) (bool, error), want bool) function {
	return func(f *frame, args []value) (value, error) {
		result, err := test(f, &args[0], &args[1])
		return booleanValue(result == want), err
	}
}

// unordered is the result of a comparison with NaN. The other results are -1, 0 and 1.
const unordered = 2

// relationTable returns the results of the operator <, <=, > or >= for four cases, in order:
// less, equal, greater, and a comparison with NaN.
func relationTable(operator string) [4]bool {
	return [4]bool{operator[0] == '<', len(operator) == 2, operator[0] == '>', false}
}

// calculateNonNumeric applies an arithmetic operator to operands that are not both numbers.
func (f *frame) calculateNonNumeric(operator byte, args []value) (value, error) {
	a, b := &args[0], &args[1]
	switch {
	case operator == '+' && (a.isText() || (b.isText() && (a.isNull() || a.isNumber()))):
		sum, err := interpolate(f, args)
		if a.class != classGString || !b.isText() {
			sum.class = classString
		}
		return sum, err
	case a.isNull() || (b.isNull() && a.isNumber()):
		return value{}, errNullOperand
	case operator == '+' && a.class == classList && b.class == classList:
		if err := f.allocate((len(a.items) + len(b.items)) * valueSize); err != nil {
			return value{}, err
		}
		return makeList(f, slices.Concat(a.items, b.items))
	case operator == '-' && a.isText() && (b.isText() || b.isNumber()):
		removed, err := f.toString(b)
		if err == nil {
			return f.replace(a.bytes, removed, nil, 1)
		}
		return value{}, err
	case operator == '*' && a.isText() && b.isInt():
		if b.num < 0 {
			return value{}, errOutOfRange
		}
		if err := f.allocate(len(a.bytes) * int(b.num)); err != nil {
			return value{}, err
		}
		return stringValue(joinSurrogates(bytes.Repeat(a.bytes, int(b.num)))), nil
	case a.isNumber() || a.class == classBoolean || a.class == classStruct || (a.isText() && (operator == '/' || operator == '%')):
		return value{}, undefinedFor(args...)
	}
	return value{}, unsupportedFor(args...)
}

// interpolate concatenates its operands into a GString, Groovy's interpolated string type.
func interpolate(f *frame, args []value) (v value, err error) {
	v.class = classGString
	for i := 0; i < len(args) && err == nil; i++ {
		v.bytes, err = f.appendValue(v.bytes, &args[i])
	}
	return v, err
}

// reflectedProperties are the names for which Groovy's struct.name returns a property of the
// Java object instead of the field with that name.
var reflectedProperties = []string{
	"class", "metaClass", "MetaClass", "metaPropertyValues", "MetaPropertyValues",
	"properties", "Properties", "values", "Values", "Schema",
}

// groovyProperty implements receiver.name.
func groovyProperty(f *frame, args []value) (value, error) {
	v, name := &args[0], args[1].bytes
	switch {
	case v.isNull():
		return value{}, errNullReceiver
	case v.class == classHeaders:
		return lookUpHeader(v, name), nil
	case v.class == classHeader:
		return f.headerProperty(args)
	case v.class == classStruct && string(name) != "schema":
		if slices.ContainsFunc(reflectedProperties, func(p string) bool { return p == string(name) }) {
			return value{}, unsupportedFor(*v)
		}
		return f.readField(v, name, true)
	case string(name) == "length" && (v.class == classByteArray || v.class == classStringArray):
		return intValue(v.length()), nil
	case string(name) == "length" && v.isText():
		return value{}, undefinedFor(*v)
	case string(name) == "empty" && (v.isText() || (v.class == classList && len(v.items) == 0)):
		return booleanValue(v.length() == 0), nil
	case string(name) == "time" && v.class == classDate:
		return integralValue(classLong, v.num), nil
	case v.class == classStruct || v.class == classSchema || v.class == classField:
		return schemaProperty(v, string(name))
	}
	return value{}, unsupportedFor(*v)
}

// groovySubscript implements Groovy's index operator, as in a[i].
func groovySubscript(f *frame, args []value) (value, error) {
	v, index := &args[0], &args[1]
	switch {
	case v.isNull():
		return value{}, errNullReceiver
	case index.isText() && v.class != classList:
		return groovyProperty(f, args)
	case v.isText() && index.class == classRange:
		return f.sliceByRange(v.bytes, index)
	case !index.isInt():
	case v.class == classMatcher && index.num == 0:
		return f.firstMatch(v)
	case v.isText():
		i, ok := normalizeIndex(index.num, java.StringLength(v.bytes))
		if !ok {
			return value{}, errOutOfRange
		}
		return f.substring(v.bytes, i, i+1)
	case v.isSequence():
		i, ok := normalizeIndex(index.num, v.length())
		switch {
		case ok:
			return v.item(i), nil
		case v.class == classList && i >= 0:
			return value{}, nil
		}
		return value{}, errOutOfRange
	}
	return value{}, unsupportedFor(args...)
}

// normalizeIndex counts a negative index from the end, and reports whether the result is in range.
func normalizeIndex(index int64, length int) (int, bool) {
	i := int(index)
	if i < 0 {
		i += length
	}
	return i, i >= 0 && i < length
}

// sliceByRange implements string[from..to]. A descending range reverses the characters.
// Source: IntRange.subListBorders.
func (f *frame) sliceByRange(s []byte, r *value) (value, error) {
	first, last := &r.items[0], &r.items[1]
	if first.class != classInteger || last.class != classInteger {
		return value{}, unsupportedFor(*first, *last)
	}
	if r.flag && first.num == last.num {
		return stringValue(nil), nil
	}
	length, included := java.StringLength(s), 1
	if r.flag {
		included = 0
	}
	from, _ := normalizeIndex(first.num, length)
	to, _ := normalizeIndex(last.num, length)
	if from <= to {
		return f.substring(s, from, to+included)
	}
	part, err := f.substring(s, to+1-included, from+1)
	if err == nil {
		err = f.allocate(len(part.bytes))
	}
	if err != nil {
		return value{}, err
	}
	reversed := make([]byte, len(part.bytes))
	for rest := part.bytes; len(rest) > 0; {
		size := 1
		if rest[0] >= utf8.RuneSelf {
			_, size = java.DecodeRune(rest)
		}
		copy(reversed[len(rest)-size:], rest[:size])
		rest = rest[size:]
	}
	return stringValue(joinSurrogates(reversed)), nil
}
