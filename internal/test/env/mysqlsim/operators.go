package mysqlsim

import (
	"cmp"
	"slices"
	"strings"
	"unicode"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

func (sc scope) compileCall(name string, args []evaluator) evaluator {
	d := sc.session.server.dialect
	switch name {
	case "AND", "OR":
		return compileLogical(name == "OR", args)
	case "=", "<", ">", "<=", ">=", "<>", "!=":
		return compileComparison(d, name, args[0], args[1])
	case "<=>":
		return func(row catalog.Row) catalog.Value { return catalog.Bool(d.Compare(args[0](row), args[1](row)) == 0) }
	case "IN":
		return compileIn(d, args[0], args[1:])
	case "IF":
		return func(row catalog.Row) catalog.Value {
			if args[0](row).IsTrue() {
				return args[1](row)
			}
			return args[2](row)
		}
	case "IFNULL", "COALESCE":
		return func(row catalog.Row) (v catalog.Value) {
			for _, arg := range args {
				v = cmp.Or(v, arg(row))
			}
			return v
		}
	case "COUNT", "MIN", "MAX":
		sc.aggregate.used = true
		return func(catalog.Row) catalog.Value { return sc.aggregate.compute(d, name, args[0]) }
	}
	f, values := sc.session.lookupFunction(name), make(catalog.Row, len(args))
	return func(row catalog.Row) catalog.Value {
		for i, arg := range args {
			if values[i] = arg(row); values[i].IsNull() {
				return catalog.Value{}
			}
		}
		return f(values)
	}
}

// compileLogical compiles AND or OR. One operand with the decisive truth value determines the result.
func compileLogical(decisive bool, args []evaluator) evaluator {
	return func(row catalog.Row) catalog.Value {
		outcome := catalog.Bool(!decisive)
		for _, arg := range args {
			if v := arg(row); v.IsNull() {
				outcome = v
			} else if v.IsTrue() == decisive {
				return catalog.Bool(decisive)
			}
		}
		return outcome
	}
}

func compileComparison(d catalog.Dialect, operator string, left, right evaluator) evaluator {
	if operator == "!=" {
		operator = "<>"
	}
	less, equal, greater := strings.Contains(operator, "<"), strings.Contains(operator, "="), strings.Contains(operator, ">")
	return func(row catalog.Row) catalog.Value {
		a, b := left(row), right(row)
		if a.IsNull() || b.IsNull() {
			return catalog.Value{}
		}
		c := d.Compare(a, b)
		return catalog.Bool((less && c < 0) || (equal && c == 0) || (greater && c > 0))
	}
}

func compileIn(d catalog.Dialect, left evaluator, list []evaluator) evaluator {
	return func(row catalog.Row) catalog.Value {
		a, outcome := left(row), catalog.Bool(false)
		for _, item := range list {
			if b := item(row); a.IsNull() || b.IsNull() {
				outcome = catalog.Value{}
			} else if d.Compare(a, b) == 0 {
				return catalog.Bool(true)
			}
		}
		return outcome
	}
}

func (a *aggregate) compute(d catalog.Dialect, name string, arg evaluator) catalog.Value {
	var values catalog.Row
	for _, row := range a.rows {
		if v := arg(row); !v.IsNull() {
			values = append(values, v)
		}
	}
	switch {
	case name == "COUNT":
		return catalog.Int(len(values))
	case len(values) == 0:
		return catalog.Value{}
	case name == "MIN":
		return slices.MinFunc(values, d.Compare)
	}
	return slices.MaxFunc(values, d.Compare)
}

// calculate applies an arithmetic operator.
func calculate(operator string, a, b int64) catalog.Value {
	var n int64
	var overflow bool
	switch {
	case operator == "+":
		n, overflow = a+b, (a+b > a) != (b > 0)
	case operator == "-":
		n, overflow = a-b, (a-b < a) != (b > 0)
	case operator == "*":
		n, overflow = a*b, a != 0 && a*b/a != b
	case b == 0:
		return catalog.Value{}
	case operator == "DIV":
		n = a / b
	default:
		n = a % b
	}
	if overflow {
		sqlerr.Raise(mysql.ER_DATA_OUT_OF_RANGE, "BIGINT", operator)
	}
	return catalog.Int(n)
}

func matchLike(text, pattern []rune) bool {
	switch {
	case len(pattern) == 0:
		return len(text) == 0
	case pattern[0] == '%':
		return matchLike(text, pattern[1:]) || (len(text) > 0 && matchLike(text[1:], pattern))
	case len(text) == 0:
		return false
	case pattern[0] == '_':
		return matchLike(text[1:], pattern[1:])
	case pattern[0] == '\\' && len(pattern) > 1:
		pattern = pattern[1:]
	}
	return unicode.ToLower(text[0]) == unicode.ToLower(pattern[0]) && matchLike(text[1:], pattern[1:])
}
