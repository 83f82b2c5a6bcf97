package mysqlsim

import (
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// evaluator computes an expression for a row.
type evaluator func(catalog.Row) catalog.Value

// scope resolves the names in an expression.
type scope struct {
	session   *Session
	table     string
	columns   []string
	partial   bool // the real table has more columns
	aggregate *aggregate
}

// aggregate holds the input of a query's aggregate functions.
type aggregate struct {
	used bool
	rows []catalog.Row
}

// evaluate computes an expression without columns.
func (s *Session) evaluate(e *syntax.Expr) catalog.Value {
	if e.Kind == syntax.Literal {
		return e.Value
	}
	return scope{session: s}.compile(e)(nil)
}

func constant(v catalog.Value) evaluator { return func(catalog.Row) catalog.Value { return v } }

func (sc scope) compile(e *syntax.Expr) evaluator {
	switch e.Kind {
	case syntax.Literal:
		return constant(e.Value)
	case syntax.Star: // in COUNT(*)
		return constant(catalog.Int(1))
	case syntax.Variable:
		return constant(sc.session.readVariable(e.Name, e.Global))
	case syntax.Column:
		return sc.compileColumn(e)
	case syntax.Subquery:
		rows := sc.session.query(e.Query, false).rows
		if len(rows) == 0 {
			return constant(catalog.Value{})
		}
		if len(rows) > 1 {
			sqlerr.Raise(mysql.ER_SUBQUERY_NO_1_ROW)
		}
		return constant(rows[0][0])
	case syntax.Call:
	}
	args := make([]evaluator, len(e.Args))
	for i, arg := range e.Args {
		args[i] = sc.compile(arg)
	}
	return sc.compileCall(e.Name, args)
}

func (sc scope) compileColumn(e *syntax.Expr) evaluator {
	i := slices.IndexFunc(sc.columns, func(name string) bool { return strings.EqualFold(name, e.Name) })
	if i < 0 && sc.partial {
		panic(sqlerr.Unsupported("column %s of %s", e.Name, sc.table))
	}
	if i < 0 || (e.Qualifier != "" && e.Qualifier != sc.table) {
		sqlerr.Raise(mysql.ER_BAD_FIELD_ERROR, e.Name, "field list")
	}
	return func(row catalog.Row) catalog.Value { return row[i] }
}

// compileCondition compiles an optional WHERE clause. A nil row never matches.
func (sc scope) compileCondition(e *syntax.Expr) func(catalog.Row) bool {
	if e == nil {
		return func(row catalog.Row) bool { return row != nil }
	}
	condition := sc.compile(e)
	return func(row catalog.Row) bool { return row != nil && condition(row).IsTrue() }
}

// compileOrder compiles ORDER BY, which may refer to a selected item by name or number.
func (sc scope) compileOrder(order []syntax.Order, items []syntax.Assignment) func(a, b catalog.Row) int {
	keys := make([]evaluator, len(order))
	for i, o := range order {
		keys[i] = sc.compile(resolveItem(o.Expr, items))
	}
	return func(a, b catalog.Row) int {
		for i, key := range keys {
			if c := sc.session.server.dialect.Compare(key(a), key(b)); c != 0 {
				if order[i].Descending {
					return -c
				}
				return c
			}
		}
		return 0
	}
}

func resolveItem(e *syntax.Expr, items []syntax.Assignment) *syntax.Expr {
	for i, item := range items {
		if e.Value == catalog.Int(i+1) || (e.Kind == syntax.Column && e.Qualifier == "" && strings.EqualFold(e.Name, item.Name)) {
			return item.Expr
		}
	}
	if e.Value.IsInt() {
		sqlerr.Raise(mysql.ER_BAD_FIELD_ERROR, e.Value, "order clause")
	}
	return e
}

func (sc scope) expandStars(items []syntax.Assignment) []syntax.Assignment {
	if items[0].Expr.Kind != syntax.Star {
		return items
	}
	var expanded []syntax.Assignment
	for _, name := range sc.columns {
		expanded = append(expanded, syntax.Assignment{Name: name, Expr: &syntax.Expr{Kind: syntax.Column, Name: name}})
	}
	return append(expanded, items[1:]...)
}
