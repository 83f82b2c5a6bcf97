package expression

import (
	"bytes"
	"cmp"
	"fmt"
	"math"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// equal implements Groovy's ==: numbers are compared by value, and lists and arrays by item.
// Source: DefaultTypeTransformation.compareEqual.
func (f *frame) equal(a, b *value) (bool, error) {
	switch {
	case a.isText() && b.isText():
		return f.equalBytes(a.bytes, b.bytes)
	case a.isNumber() || b.isNumber():
		x, y := asNumber(a), asNumber(b)
		if x.isNull() || y.isNull() {
			return false, nil
		}
		order, err := f.compareNumbers(&x, &y)
		return order == 0, err
	case a.isSequence() && b.isSequence():
		return f.equalItems(a, b, (*frame).equal)
	}
	return f.javaEquals(a, b)
}

func (f *frame) equalBytes(a, b []byte) (bool, error) {
	return bytes.Equal(a, b), f.chargeWork(min(len(a), len(b)))
}

func (f *frame) equalItems(a, b *value, equal func(f *frame, a, b *value) (bool, error)) (bool, error) {
	if a.length() != b.length() {
		return false, nil
	}
	if a.class == classByteArray && b.class == classByteArray {
		return f.equalBytes(a.bytes, b.bytes)
	}
	if b.class == classByteArray {
		a, b = b, a
	}
	var scratch *value
	if a.class == classByteArray {
		scratch = &f.reserve(1)[0]
	}
	for i := range b.items {
		item := scratch
		if item != nil {
			*item = a.item(i)
		} else {
			item = &a.items[i]
		}
		if err := f.chargeWork(valueSize); err != nil {
			return false, err
		}
		if same, err := equal(f, item, &b.items[i]); err != nil || !same {
			return false, err
		}
	}
	return true, nil
}

// javaEquals implements Object.equals, which requires the same class, and for a BigDecimal the same scale.
func (f *frame) javaEquals(a, b *value) (bool, error) {
	if a.class != b.class {
		if (a.class == classRange && b.isSequence()) || (b.class == classRange && a.isSequence()) {
			return false, unsupportedFor(*a, *b)
		}
		return false, nil
	}
	switch a.class {
	case classNull, classBoolean:
		return a.flag == b.flag, nil
	case classByte, classShort, classInteger, classLong, classFloat, classDouble, classDate:
		return a.num == b.num, nil
	case classBigInteger, classBigDecimal:
		order, err := f.compareNumbers(a, b)
		return order == 0 && a.scale == b.scale, err
	case classString, classGString, classByteBuffer:
		return f.equalBytes(a.bytes, b.bytes)
	case classList:
		return f.equalItems(a, b, (*frame).javaEquals)
	case classStruct:
		return f.equalStructs(a, b)
	case classSchema:
		return equalSchemas(refOf[shape.Schema](a), refOf[shape.Schema](b)), f.chargeWork(workPerClockCheck / 64)
	}
	// Java compares most other classes by object identity, which this package does not track.
	return false, unsupportedFor(*a, *b)
}

// equalStructs reports whether two structs have equal schemas and field values. Nulls are not
// replaced with defaults.
// Source: Struct.equals.
func (f *frame) equalStructs(a, b *value) (bool, error) {
	if !equalSchemas(structSchema(a), structSchema(b)) {
		return false, nil
	}
	m, n := refOf[shape.Node](a), refOf[shape.Node](b)
	if m != nil && (m == n || (n != nil && isLate(m) && isLate(n))) {
		return true, nil
	}
	x, y := value{class: classList}, value{class: classList}
	var err error
	if x.items, err = f.readFields(a); err != nil {
		return false, err
	}
	if y.items, err = f.readFields(b); err != nil {
		return false, err
	}
	pair := f.reserve(2)
	pair[0], pair[1] = x, y
	return f.equalItems(&pair[0], &pair[1], func(f *frame, a, b *value) (bool, error) {
		if a.class == classByteArray && b.class == classByteArray {
			return f.equalBytes(a.bytes, b.bytes)
		}
		return f.javaEquals(a, b)
	})
}

func isLate(n *shape.Node) bool {
	_, late := n.Source.(shape.Late)
	return late
}

// identical implements Groovy's ===, which compares object identity. Unequal values are never
// identical. Equal values are identical if Java caches or interns them, as it does small
// integers. For other equal values, the identity is unknown and the result is an error.
func (f *frame) identical(a, b *value) (bool, error) {
	if equal, err := f.javaEquals(a, b); a.class != b.class || (err == nil && !equal) {
		return false, nil
	}
	if a.class <= classBoolean || (a.isIntegral() && a.num == int64(int8(a.num))) || (a.class == classString && a.flag && b.flag) {
		return true, nil
	}
	return false, fmt.Errorf("%w; === compares identities in Groovy, so write ==", unsupportedFor(*a, *b))
}

// isIn implements Groovy's "in" operator.
// Source: DefaultGroovyMethods.isCase.
func (f *frame) isIn(v, container *value) (bool, error) {
	switch {
	case container.isNull():
		return v.isNull(), nil
	case container.class == classList || container.class == classStringArray:
		i, err := f.indexOfItem(container, v, (*frame).javaEquals)
		return i >= 0, err
	case container.class == classRange:
		return f.rangeContains(container, v)
	case container.class == classHeaders && v.class == classString:
		return lookUpHeader(container, v.bytes).class == classHeader, nil
	case container.isText() && v.isNull():
		return false, nil
	case container.isText() && (v.isText() || v.isNumber()):
		s, err := f.toString(v)
		return bytes.Equal(s, container.bytes), err
	}
	return false, unsupportedFor(*v, *container)
}

// indexOfItem returns the position of the first item that equals v, or -1.
func (f *frame) indexOfItem(list, v *value, equal func(f *frame, a, b *value) (bool, error)) (int, error) {
	if err := f.chargeWork(len(list.items) * valueSize); err != nil {
		return -1, err
	}
	for i := range list.items {
		if same, err := equal(f, v, &list.items[i]); err != nil || same {
			return i, err
		}
	}
	return -1, nil
}

// rangeContains reports whether v is in the Groovy range r. If both bounds are Integers, a
// Short or Long never matches. Other ranges compare by numeric value.
// Source: IntRange.contains, NumberRange.contains.
func (f *frame) rangeContains(r, v *value) (bool, error) {
	first, last := &r.items[0], &r.items[1]
	n := *v
	switch {
	case first.class == classInteger && last.class == classInteger:
		if v.class != classInteger && (v.class != classBigInteger || v.ref != nil) {
			return false, nil
		}
	case v.isNull():
		return false, nil
	case !v.isNumber() || v.isFloating():
		return false, unsupportedFor(*v, *r)
	default:
		n = integralValue(classLong, v.toLong())
		if order, err := f.compareNumbers(&n, v); err != nil || order != 0 {
			return false, err
		}
	}
	return n.num >= min(first.num, last.num) && n.num <= max(first.num, last.num) && (!r.flag || n.num != last.num), nil
}

// compare returns the order of two values for <, <=, > and >=. Null is less than everything.
// Source: ScriptBytecodeAdapter.compareLessThan, DefaultTypeTransformation.compareTo.
func (f *frame) compare(a, b *value) (int, error) {
	switch {
	case a.isNull() || b.isNull():
		return compareBooleans(!a.isNull(), !b.isNull()), nil
	case a.isText() && b.isText():
		return compareStrings(a.bytes, b.bytes), f.chargeWork(min(len(a.bytes), len(b.bytes)))
	case a.isFloating() && a.class == b.class:
		return compareFloats(a.toFloat(), b.toFloat()), nil
	case a.isNumber() || b.isNumber():
		if x, y := asNumber(a), asNumber(b); !x.isNull() && !y.isNull() {
			return f.compareNumbers(&x, &y)
		}
	case a.class != b.class:
	case a.class == classBoolean:
		return compareBooleans(a.flag, b.flag), nil
	case a.class == classDate:
		return cmp.Compare(a.num, b.num), nil
	default:
		return 0, unsupportedFor(*a, *b)
	}
	if a.class == classGString { // valid in Groovy, which compares as strings, but not implemented
		return 0, unsupportedFor(*a, *b)
	}
	return 0, undefinedFor(*a, *b)
}

func compareBooleans(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return 1
	}
	return -1
}

// compareFloats compares as IEEE 754 does.
func compareFloats(x, y float64) int {
	if math.IsNaN(x) || math.IsNaN(y) {
		return unordered
	}
	return cmp.Compare(x, y)
}

// asNumber converts v for comparison with a number. A number is unchanged, a one-character
// string becomes its character code, and anything else becomes null.
func asNumber(v *value) value {
	if v.isNumber() {
		return *v
	}
	if v.isText() && len(v.bytes) > 0 {
		if r, size := java.DecodeRune(v.bytes); size == len(v.bytes) && r <= math.MaxUint16 {
			return intValue(int(r))
		}
	}
	return value{}
}

// compareNumbers compares by value. As in Double.compare, -0.0 is less than 0.0, and NaN is the
// greatest number.
// Source: NumberMath.compareTo.
func (f *frame) compareNumbers(a, b *value) (int, error) {
	if a.isIntegral() && b.isIntegral() {
		return cmp.Compare(a.num, b.num), nil
	}
	if err := f.chargeDecimalWork(a, b); err != nil {
		return 0, err
	}
	if !a.isFloating() && !b.isFloating() {
		return compareDecimals(a, b), nil
	}
	x, y := a.toFloat(), b.toFloat()
	switch order := compareFloats(x, y); order {
	case unordered:
		return compareBooleans(math.IsNaN(x), math.IsNaN(y)), nil
	case 0:
		return compareBooleans(math.Signbit(y), math.Signbit(x)), nil
	default:
		return order, nil
	}
}
