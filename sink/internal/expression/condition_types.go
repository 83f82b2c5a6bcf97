package expression

import (
	"errors"
	"slices"
	"strings"
	"time"

	"cdcd/sink/internal/rowerror"
)

// The names of the schemas that a [Condition] reads as a time and as a timestamp.
const (
	MicroTimeName      = "io.debezium.time.MicroTime"
	MicroTimestampName = "io.debezium.time.MicroTimestamp"
)

// The types in a condition. Only values of the same type can be compared.
const (
	typeUnknown   = "unknown"
	typeNull      = "null"
	typeBoolean   = "boolean"
	typeNumber    = "number"
	typeString    = "string"
	typeDate      = "date"
	typeTime      = "time"
	typeTimestamp = "timestamp"
)

// inferredType describes the values of a node.
type inferredType struct {
	name    string
	sample  value
	items   []inferredType // the operands of a list or range
	literal *literal       // the node, if it is a literal
	// unguarded names an optional field that the preceding tests allow to be null.
	unguarded string
}

func inferFromSample(v value) inferredType {
	t := inferredType{name: strings.ToLower(v.class.String()), sample: v}
	switch {
	case v.isNumber():
		t.name = typeNumber
	case v.isText():
		t.name = typeString
	case v.class == classMatcher:
		t.name = typeBoolean
	case v.class == classByteBuffer:
		t.name = "bytes"
	}
	return t
}

// typeChecker infers types by applying each operation to sample values. It rejects or corrects
// the comparisons that Groovy evaluates to false for every row.
type typeChecker struct {
	*parser
	frame   *frame
	fields  map[string]bool // the fields read so far
	nonNull []binding       // the fields that cannot be null at the current node
}

// check returns the type of n. offset is the position of the enclosing operation.
func (c *typeChecker) check(n node, offset int) inferredType {
	switch n := n.(type) {
	case *literal:
		t := inferFromSample(n.value)
		t.literal = n
		return t
	case *binding:
		return c.checkField(n)
	case *operation:
		return c.checkOperation(n)
	case *fallback:
		left, right := c.check(n.left, offset), c.checkBranch(n.right, n.left, n.truthBeforeRight(), offset)
		if !n.toBoolean {
			return c.unify(left, right, offset)
		}
		if right.literal != nil && right.name != typeBoolean {
			c.failAt(offset, "a %s literal follows && or ||; repeat the comparison, or write FIELD in ['a', 'b']", right.name)
		}
		return inferFromSample(booleanValue(true))
	case *conditional:
		c.check(n.condition, offset)
		return c.unify(c.checkBranch(n.then, n.condition, true, offset), c.checkBranch(n.otherwise, n.condition, false, offset), offset)
	case *variable, *assignment, *block, *returnStatement: // a condition has no statements
	}
	return inferredType{name: typeUnknown}
}

func (c *typeChecker) checkField(b *binding) inferredType {
	s := c.row.Schema.Fields[b.field].Schema
	// The sample string is a valid number, and is long enough for most calls of substring.
	t := inferFromSample(value{class: typeOf(s).class, num: 1, bytes: []byte(strings.Repeat("0", 63) + "1")})
	switch s.Name {
	case MicroTimeName:
		t.name = typeTime
	case MicroTimestampName:
		t.name = typeTimestamp
	}
	if s.Optional && !slices.Contains(c.nonNull, *b) {
		t.unguarded = b.name
	}
	c.fields[b.name] = true
	return t
}

func (c *typeChecker) checkOperation(n *operation) inferredType {
	types := make([]inferredType, len(n.operands))
	for i, operand := range n.operands {
		types[i] = c.check(operand, n.start)
	}
	switch strings.TrimPrefix(n.operator, "?") {
	case "==", "!=", "<", "<=", ">", ">=":
		c.checkComparison(n, types[0], types[1])
		return inferFromSample(booleanValue(true))
	case "in", "!in":
		c.checkMembership(types[0], types[1], n.start)
		n.apply = predicateOperator((*frame).isInByValue, n.operator == "in")
		return inferFromSample(booleanValue(true))
	case "===", "!==", ".equals()":
		c.failAt(n.start, "%s depends on Java classes, so a contract's condition cannot use it; use == or !=", n.operator)
	case ".contains()", ".indexOf()":
		if types[0].items != nil && types[1].name != typeString {
			c.failAt(n.start, "%s depends on Java classes, so a contract's condition cannot use it; write FIELD in [a, b]", n.operator)
		}
	case "list", "..", "..<":
		t := c.applyToSamples(n, types)
		t.items = types
		return t
	case "+", "-":
		if (types[0].name == typeTime || types[0].name == typeTimestamp) && types[1].name == typeNumber {
			return inferredType{name: types[0].name, sample: c.applyToSamples(n, types).sample}
		}
	}
	return c.applyToSamples(n, types)
}

func (c *typeChecker) checkComparison(n *operation, a, b inferredType) {
	c.unify(a, b, n.start)
	if n.operator[0] == '>' {
		a, b = b, a
	}
	switch {
	case a.sample.class == classMatcher || b.sample.class == classMatcher:
		c.failAt(n.start, "cannot compare the result of =~; use it directly, or negate it with !")
	case n.operator == "==" || n.operator == "!=":
	case a.name == "bytes":
		c.failAt(n.start, "bytes have no order; use == or !=")
	case a.unguarded != "" && b.literal != nil:
		c.failAt(n.start, "unlike in SQL, this is true if the optional field %s is null; test it with != null or == null first", a.unguarded)
	}
}

func (c *typeChecker) checkMembership(item, container inferredType, offset int) {
	if v := &container.sample; !v.isSequence() && v.class != classRange && container.name != typeUnknown {
		c.failAt(offset, "the right side of in has the type %s; write a list as ['a', 'b']", container.name)
	}
	if container.sample.class == classRange && item.name == typeNumber && !item.sample.isIntegral() {
		c.failAt(offset, "a range contains only integers; use >= and <=")
	}
	for _, t := range container.items {
		c.unify(item, t, offset)
	}
	if container.items == nil && len(container.sample.items) > 0 {
		c.unify(item, inferFromSample(container.sample.items[0]), offset)
	}
}

// applyToSamples returns the type of an operation's result. The type is unknown if the operation
// fails only because of the samples' values.
func (c *typeChecker) applyToSamples(n *operation, types []inferredType) inferredType {
	samples := make([]value, len(types))
	for i, t := range types {
		samples[i] = t.sample
		if t.name == typeUnknown {
			return inferredType{name: typeUnknown}
		}
	}
	v, err := n.apply(c.frame, slices.Clone(samples))
	if err != nil && (!rowerror.Is(err) || errors.Is(err, errLimit)) {
		c.failAt(n.start, "%v; check the types of the operands", err)
	}
	if err != nil || v.isNull() {
		return inferredType{name: typeUnknown}
	}
	result := inferFromSample(v)
	for i, t := range types {
		if t.unguarded == "" {
			continue
		}
		withNull := slices.Clone(samples)
		withNull[i] = value{}
		if ifNull, err := n.apply(c.frame, withNull); err != nil {
			c.failAt(n.start, "this fails if the optional field %s is null; test it with != null first", t.unguarded)
		} else if ifNull.isNull() {
			result.unguarded = t.unguarded
		}
	}
	return result
}

// unify returns the common type of two values that are compared, or that are alternatives. It
// converts a literal to the type of the other value.
func (c *typeChecker) unify(a, b inferredType, offset int) inferredType {
	if a.name == typeNull || (a.literal != nil && b.name != typeNull) {
		a, b = b, a
	}
	example := map[string]string{
		typeBoolean: "true", typeNumber: "12.5", typeString: "'12'",
		typeDate: "'2024-01-31'", typeTime: "'23:59:00'", typeTimestamp: "'2024-01-31 23:59:00'",
	}[a.name]
	switch {
	case a.sample.class == classFloat && b.literal != nil && b.sample.class == classBigDecimal:
		b.literal.value = floatingValue(classFloat, b.sample.toFloat()) // otherwise no float32 equals 0.1
	case a.name == b.name, a.name == typeUnknown, b.name == typeUnknown, b.name == typeNull:
	case b.literal != nil && b.name == typeString && b.literal.convertToTemporal(a.name):
	case b.literal != nil && example != "":
		c.failAt(offset, "cannot compare a %s with this %s; write a value such as %s", a.name, b.name, example)
	default:
		c.failAt(offset, "the types %s and %s do not match; use values of one type", a.name, b.name)
	}
	return inferredType{name: a.name, sample: a.sample}
}

// convertToTemporal replaces a string with a date, time or timestamp, and reports whether it is one.
func (l *literal) convertToTemporal(typeName string) bool {
	layouts := map[string][]string{
		typeDate: {time.DateOnly}, typeTime: {time.TimeOnly},
		typeTimestamp: {time.DateOnly, time.DateTime, "2006-01-02T15:04:05", time.RFC3339},
	}
	for _, layout := range layouts[typeName] {
		t, err := time.Parse(layout, string(l.value.bytes))
		switch {
		case err != nil || t.Nanosecond()%1000 != 0:
			continue
		case typeName == typeDate:
			l.value = value{class: classDate, num: t.UnixMilli()}
		case typeName == typeTime:
			l.value = integralValue(classLong, t.AddDate(1970, 0, 0).UnixMicro())
		default:
			l.value = integralValue(classLong, t.UnixMicro())
		}
		return true
	}
	return false
}

// isInByValue is like isIn, but compares as == does. In Groovy, 1L is not in [1] or in 1..2.
func (f *frame) isInByValue(v, container *value) (bool, error) {
	if container.class != classRange {
		i, err := f.indexOfItem(container, v, (*frame).equal)
		return i >= 0, err
	}
	wide := value{class: classRange, flag: container.flag, items: f.reserve(2)}
	for i := range wide.items {
		wide.items[i] = integralValue(classLong, container.items[i].num)
	}
	return f.rangeContains(&wide, v)
}
