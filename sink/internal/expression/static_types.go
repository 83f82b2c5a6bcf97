package expression

// Groovy is dynamically typed, but its compiler knows the types of number literals, conversions
// and typed variables. These static types affect comparisons and conditional expressions. This
// file reproduces those effects.

// staticType is the numeric type that Groovy's compiler infers for an expression. The zero
// value stands for java.lang.Object: no numeric type is known.
type staticType struct {
	class     class
	primitive bool
}

func staticTypeNamed(name string) staticType {
	if c := numberTypes[name]; c != classNull && c != classBigDecimal {
		return staticType{class: c, primitive: isPrimitiveType(name)}
	}
	return staticType{}
}

func staticTypeOf(n node) staticType {
	switch n := n.(type) {
	case *literal:
		if n.value.isIntegral() || n.value.isFloating() {
			return staticType{class: n.value.class, primitive: true}
		}
	case *variable:
		return n.staticType
	case *operation:
		return n.staticType
	case *binding, *assignment, *fallback, *conditional, *block, *returnStatement:
	}
	return staticType{}
}

// applyWidening converts the result of n, which chooses a or b, to the wider of their numeric
// types. For example, "true ? 1 : 2L" is a Long. It returns n if no conversion is needed.
// Source: WideningCategories.lowestUpperBound.
func (p *parser) applyWidening(start int, n, a, b node) node {
	x, y := staticTypeOf(a).class, staticTypeOf(b).class
	if x == y || x == classNull || y == classNull {
		return n
	}
	return p.newOperation(start, keepingNull(numberValue(max(x, y))), n)
}

// primitiveOperator is like groovyOperator, for two operands of primitive types such as int or
// double. Groovy compares primitives differently from objects: -0.0 equals 0.0, and any
// comparison with NaN yields "greater".
func primitiveOperator(operator string) function {
	apply, holds := groovyOperator(operator), relationTable(operator)
	switch operator {
	case "==", "!=":
		holds = [4]bool{operator == "!=", operator == "==", operator == "!="}
	case "<", "<=", ">", ">=":
	default:
		return apply
	}
	return func(f *frame, args []value) (value, error) {
		a, b := &args[0], &args[1]
		if !a.isNumber() || !b.isNumber() || (!a.isFloating() && !b.isFloating()) {
			return apply(f, args)
		}
		return booleanValue(holds[min(compareFloats(a.toFloat(), b.toFloat()), 1)+1]), nil
	}
}
