package schema

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// ColumnRef identifies a column by its index in a table.
type ColumnRef struct {
	Table ID
	Index int
}

// ColumnCopy is an assignment of one column's values to another column.
type ColumnCopy struct{ From, To ColumnRef }

// findCopies returns the columns that UPDATE or INSERT ... SELECT copies. It ignores subqueries.
func (s *Session) findCopies(node ast.StmtNode) (copies []ColumnCopy) {
	add := func(sources, targets []ColumnRef) {
		for _, from := range sources {
			for _, to := range targets {
				copies = append(copies, ColumnCopy{from, to})
			}
		}
	}
	switch n := node.(type) {
	case *ast.UpdateStmt:
		tables := s.resolveTables(n.TableRefs.TableRefs)
		for _, a := range n.List {
			add(tables.findSources(a.Expr), tables.findColumns(a.Column.Table.O, a.Column.Name.O))
		}
	case *ast.InsertStmt:
		query, ok := n.Select.(*ast.SelectStmt)
		if !ok || query.From == nil || query.Fields == nil {
			return nil
		}
		into := s.resolveTables(n.Table.TableRefs)
		all := into.findColumns("", "")
		for i, sources := range s.resolveTables(query.From.TableRefs).findFieldSources(query.Fields.Fields) {
			if i < len(n.Columns) {
				add(sources, into.findColumns("", n.Columns[i].Name.O))
			} else if i < len(all) {
				add(sources, all[i:i+1])
			}
		}
	}
	return copies
}

// findGeneratedCopies returns the columns that the generated columns in a DDL statement copy. t is
// the resulting table.
func (s *Session) findGeneratedCopies(d DDL, tokens []token, t *Table) (copies []ColumnCopy) {
	target := -1 // the generated column that was named last
	for i, tok := range tokens {
		if c := t.Column(tok.text); c >= 0 && tok.isName() && t.Columns[c].Generated {
			target = c
		}
		if target < 0 || !tok.is("AS") {
			continue
		}
		node, _ := s.parseQuery(d, append(lex("DO"), tokens[i+1:][:parenLen(tokens[i+1:])]...)) // expressions are not validated
		if do, ok := node.(*ast.DoStmt); ok {
			for _, from := range (queryTables{{t.ID.Name, t}}).findSources(do.Exprs[0]) {
				copies = append(copies, ColumnCopy{from, ColumnRef{t.ID, target}})
			}
		}
	}
	return copies
}

// queryTables holds the known, permanent tables of a FROM clause.
type queryTables []struct {
	alias string
	table *Table
}

func (s *Session) resolveTables(node ast.ResultSetNode) queryTables {
	switch n := node.(type) {
	case *ast.Join:
		return append(s.resolveTables(n.Left), s.resolveTables(n.Right)...)
	case *ast.TableSource:
		if name, ok := n.Source.(*ast.TableName); ok {
			if t := s.tracker.Table(s.resolveName(name)); t != nil && !s.temporary[t.ID] {
				return queryTables{{cmp.Or(n.AsName.O, name.Name.O), t}}
			}
		}
	}
	return nil
}

// findColumns returns the columns that alias.name refers to. An empty argument is a wildcard.
func (tables queryTables) findColumns(alias, name string) (columns []ColumnRef) {
	for _, t := range tables {
		for i, c := range t.table.Columns {
			if (alias == "" || equalFold(alias, t.alias)) && (equalFold(name, c.Name) || (name == "" && !c.Invisible && !c.Implicit)) {
				columns = append(columns, ColumnRef{t.table.ID, i})
			}
		}
	}
	return columns
}

// findFieldSources returns the sources of each result column of a query.
func (tables queryTables) findFieldSources(fields []*ast.SelectField) (sources [][]ColumnRef) {
	for _, f := range fields {
		if f.WildCard != nil {
			sources = slices.AppendSeq(sources, slices.Chunk(tables.findColumns(f.WildCard.Table.O, ""), 1))
		} else {
			sources = append(sources, tables.findSources(f.Expr))
		}
	}
	return sources
}

var copyingFunctions = strings.Fields("coalesce concat concat_ws convert ifnull json_array json_object lower ltrim nullif replace rtrim trim upper")

// findSources returns the columns whose values remain readable in the result of an expression.
func (tables queryTables) findSources(expr ast.ExprNode) (columns []ColumnRef) {
	switch e := expr.(type) {
	case *ast.ColumnNameExpr:
		return tables.findColumns(e.Name.Table.O, e.Name.Name.O)
	case *ast.ParenthesesExpr:
		return tables.findSources(e.Expr)
	case *ast.FuncCastExpr:
		return tables.findSources(e.Expr)
	case *ast.FuncCallExpr:
		if slices.Contains(copyingFunctions, e.FnName.L) {
			for _, arg := range e.Args {
				columns = append(columns, tables.findSources(arg)...)
			}
		}
	}
	return columns
}
