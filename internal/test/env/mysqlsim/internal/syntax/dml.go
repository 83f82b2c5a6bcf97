package syntax

import (
	"cmp"
	"math"
	"strings"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

func (p *parser) query() Query {
	q := p.queryTerm()
	for p.accept("UNION ALL") {
		enclosed := p.peek("(")
		q = append(q, p.queryTerm()...)
		if last := q[len(q)-1]; !enclosed && (last.Order != nil || last.Limit != math.MaxInt) {
			panic(sqlerr.Unsupported("ORDER BY or LIMIT of a UNION"))
		}
	}
	return q
}

func (p *parser) queryTerm() Query {
	if p.accept("(") {
		q := p.query()
		p.expect(")")
		return q
	}
	p.expect("SELECT SQL_NO_CACHE", "SELECT")
	s := &Select{Items: commaList(p, p.selectItem)}
	if p.acceptAny("FROM DUAL", "FROM") == "FROM" {
		p.from(s)
	}
	s.Filter = p.filter()
	s.ForUpdate = p.accept("FOR UPDATE")
	return Query{s}
}

func (p *parser) selectItem() Assignment {
	if p.peek("DISTINCT") {
		panic(p.unexpected())
	}
	start := p.start
	e := p.expr()
	name := strings.TrimSpace(p.input[start:p.start])
	if e.Kind == Column {
		name = e.Name
	}
	return Assignment{Name: cmp.Or(p.alias(), name), Expr: e}
}

func (p *parser) alias() string {
	if p.accept("AS") || p.kind == quotedToken || (p.kind == wordToken && !p.peek("FROM", "WHERE", "ORDER", "LIMIT", "UNION", "FORCE", "USE", "FOR")) {
		return p.identifier()
	}
	return ""
}

func (p *parser) from(s *Select) {
	if p.peek("(") {
		s.Derived = p.queryTerm()
	} else {
		s.Table = p.tableName()
	}
	s.Alias = cmp.Or(p.alias(), s.Table.Table)
	if p.acceptAny("FORCE INDEX (", "USE INDEX (") != "" {
		s.Index = p.identifier()
		p.expect(")")
	}
}

func (p *parser) filter() Filter {
	f := Filter{Limit: math.MaxInt}
	if p.accept("WHERE") {
		f.Where = p.expr()
	}
	if p.accept("ORDER BY") {
		f.Order = commaList(p, func() Order { return Order{p.expr(), p.acceptAny("ASC", "DESC") == "DESC"} })
	}
	if p.accept("LIMIT") {
		f.Limit = p.integer()
		if p.accept("OFFSET") {
			f.Offset = p.integer()
		} else if p.accept(",") {
			f.Offset = f.Limit
			f.Limit = p.integer()
		}
	}
	return f
}

func (p *parser) insert() *Insert {
	s := &Insert{Table: p.tableName()}
	if p.peek("(") {
		s.Columns = parenthesized(p, p.identifier)
	}
	if p.accept("VALUES") {
		s.Values = commaList(p, func() []*Expr { return parenthesized(p, p.expr) })
	} else {
		s.Query = p.query()
	}
	return s
}

func (p *parser) update() *Update {
	s := &Update{Table: p.tableName()}
	p.expect("SET")
	s.Set = commaList(p, func() Assignment {
		name := p.identifier()
		p.expect("=")
		return Assignment{Name: name, Expr: p.expr()}
	})
	s.Filter = p.filter()
	return s
}
