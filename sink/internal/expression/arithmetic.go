package expression

import (
	"errors"
	"math"
	"math/big"

	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
)

var errDivisionByZero = rowerror.Mark(problem.New("expression.invalid-value", "division by zero"))

// calculate applies +, -, *, / or % to two numbers as Groovy does. The result is a Double if
// either operand is floating-point. Otherwise division returns a BigDecimal, and the other
// operators return the wider operand type, at least Integer. Integer and Long wrap around on
// overflow.
// Source: org.codehaus.groovy.runtime.typehandling.NumberMath.
func (f *frame) calculate(operator byte, a, b *value) (value, error) {
	if err := f.chargeDecimalWork(a, b); err != nil {
		return value{}, err
	}
	wider := max(a.class, b.class, classInteger)
	switch {
	case wider >= classFloat:
		return doubleValue(calculateFloats(operator, a.toFloat(), b.toFloat())), nil
	case (operator == '/' || operator == '%') && !groovyTruth(b):
		return value{}, errDivisionByZero
	case operator == '/':
		return divideDecimals(a, b).toValue(classBigDecimal)
	case wider == classBigInteger && operator == '%': // Groovy uses BigInteger.mod here
		if b.toDecimal().Unscaled.Sign() < 0 {
			return value{}, rowerror.Mark(errors.New("the right operand of % must be positive for a BigInteger"))
		}
		return bigNumber(wider, new(big.Int).Mod(a.toDecimal().Unscaled, b.toDecimal().Unscaled), 0), nil
	case wider >= classBigInteger:
		return calculateDecimals(operator, a.toDecimal(), b.toDecimal()).toValue(wider)
	}
	switch operator {
	case '+':
		return integralValue(wider, a.num+b.num), nil
	case '-':
		return integralValue(wider, a.num-b.num), nil
	case '*':
		return integralValue(wider, a.num*b.num), nil
	}
	return integralValue(wider, a.num%b.num), nil
}

func calculateFloats(operator byte, x, y float64) float64 {
	switch operator {
	case '+':
		return x + y
	case '-':
		return x - y
	case '*':
		return x * y
	case '/':
		return x / y
	}
	return math.Mod(x, y)
}

// groovyNegate implements unary minus. The result has the same Java type as the operand.
func groovyNegate(_ *frame, args []value) (value, error) {
	switch v := &args[0]; {
	case v.isIntegral():
		return integralValue(v.class, -v.num), nil
	case v.isFloating():
		return floatingValue(v.class, -v.toFloat()), nil
	case v.isNumber():
		return bigNumber(v.class, new(big.Int).Neg(v.toDecimal().Unscaled), int(v.scale)), nil
	case v.class == classList:
		return value{}, unsupportedFor(*v)
	}
	return value{}, undefinedFor(args...)
}

func absMethod(f *frame, args []value) (value, error) {
	v := &args[0]
	switch {
	case !v.isNumber():
		return value{}, undefinedFor(args...)
	case v.isIntegral():
		v.class = max(v.class, classInteger)
	}
	if math.Signbit(v.toFloat()) {
		return groovyNegate(f, args)
	}
	return *v, nil
}

func intdivMethod(_ *frame, args []value) (value, error) {
	a, b := &args[0], &args[1]
	switch {
	case max(a.class, b.class) == classBigInteger:
		return value{}, unsupportedFor(args...)
	case !a.isIntegral() || !b.isIntegral():
		return value{}, undefinedFor(args...)
	case b.num == 0:
		return value{}, errDivisionByZero
	}
	return integralValue(max(a.class, b.class, classInteger), a.num/b.num), nil
}
