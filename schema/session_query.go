package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// dialectWords introduce valid DML syntax that the parser does not fully support.
var dialectWords = strings.Fields(`RETURNING JSON_TABLE JSON_VALUE LATERAL PORTION SYSTEM_TIME HISTORY PREVIOUS COLLATE CHARSET
	CHARACTER CAST CONVERT DUPLICATE SOUNDS ROLLUP OVER WITH FETCH LOAD ANALYZE EXCEPT INTERSECT ROW DATABASE POINT POLYGON ESCAPE`)

// maxParsedLiteral is the length above which a literal is replaced, because parsing copies it several
// times. A string that is an alias is shorter.
const maxParsedLiteral = 1024

// parseQuery parses DML. It returns nil and no error if the parser may lack the syntax.
func (s *Session) parseQuery(d DDL, tokens []token) (ast.StmtNode, error) {
	r, lenient := rewriter{mode: d.SQLMode}, !tokens[0].isAny("INSERT", "REPLACE") && indexKeywords(tokens, "INTO") >= 0
	for i, t := range tokens {
		hasPrefix := i > 0 && (t.kind == tokenString || t.kind == tokenNumber) && (strings.HasPrefix(tokens[i-1].text, "_") || tokens[i-1].is("@"))
		lenient = lenient || hasPrefix || t.isAny(dialectWords...)
		if len(t.text) > maxParsedLiteral && t.isLiteral() {
			t.text = "0x00" // valid as a string and as a number
		}
		r.writeTokens(t)
	}
	node, err := s.tracker.parse(r.out.String(), r.out.String())
	if err != nil && !lenient {
		return nil, fmt.Errorf("cannot parse the %s statement", strings.ToUpper(tokens[0].text))
	}
	return node, nil
}

// checkDML checks the syntax of a statement, and the tables and columns that it writes. It adds
// the tables to out.
func (s *Session) checkDML(d DDL, tokens []token, out *Outcome) error {
	node, err := s.parseQuery(d, tokens)
	if err != nil {
		return err
	}
	tables := rowEffects(tokens, d.Database).Tables
	written := s.permanentTables(tables)
	out.Written, out.Copies = append(out.Written, written...), s.findCopies(node)
	for _, id := range written {
		if err := s.checkReferenced(id); err != nil {
			return err
		}
	}
	if len(tables) != 1 || len(written) != 1 || s.tracker.Table(written[0]) == nil {
		return nil
	}
	var columns []*ast.ColumnName
	switch n := node.(type) {
	case *ast.InsertStmt:
		columns = n.Columns
	case *ast.UpdateStmt:
		for _, assignment := range n.List {
			columns = append(columns, assignment.Column)
		}
	}
	for _, c := range columns {
		if s.tracker.Table(written[0]).Column(c.Name.O) < 0 {
			return fmt.Errorf("table %s: unknown column %s", written[0], c.Name.O)
		}
	}
	return nil
}

// permanentTables returns the normalized names of the permanent tables among table references.
func (s *Session) permanentTables(references []ID) (tables []ID) {
	for _, id := range references {
		if id = s.tracker.normalizeID(id); !id.IsDatabase() && !s.temporary[id] && !equalFold(id.Name, "JSON_TABLE") {
			tables = append(tables, id)
		}
	}
	return tables
}

// createFromQuery applies CREATE TABLE ... SELECT as the plain CREATE TABLE that the server logs.
// The table becomes unknown unless each column is declared or copied from a known table.
func (s *Session) createFromQuery(d DDL, tokens []token, out *Outcome) error {
	_, rest := cutObjectType(tokens)
	id, n := nameAt(rest, d.Database)
	id, rest = s.tracker.normalizeID(id), rest[n:]
	head := tokens[:len(tokens)-len(rest)]
	declared, options, query := cutQuery(rest)
	if n == 0 || len(query) == 0 {
		return errSyntax
	}
	node, err := s.parseQuery(d, query)
	if err != nil {
		return err
	}
	selected, err := s.selectColumns(node, out)
	if err != nil {
		return err
	}
	items, known := mergeColumns(declared, selected, s.tracker.flavor)
	if !known {
		items = [][]token{lex("placeholder INT")}
	}
	plain := slices.Concat(head, lex("("), items[0])
	for _, item := range items[1:] {
		plain = append(append(plain, lex(",")...), item...)
	}
	if plain = slices.Concat(plain, lex(")"), options); len(sourceQuery(plain)) > 0 {
		return errSyntax
	}
	if err := s.runDDL(d, createTable, plain, out); err != nil || known || len(out.Changes) == 0 {
		return err
	}
	s.tracker.markUnknown(d, ErrDDL, slices.Values([]ID{id}))
	out.Changes, out.Copies, out.Unknown = nil, nil, []ID{id}
	return nil
}

func lex(text string) []token { return (&lexer{rest: text}).allTokens() }

// cutQuery splits the tokens after the table name of CREATE TABLE ... SELECT.
func cutQuery(tokens []token) (declared [][]token, options, query []token) {
	startsQuery := func(tokens []token) bool {
		i := slices.IndexFunc(tokens, func(t token) bool { return !t.is("(") })
		return i >= 0 && tokens[i].isAny("SELECT", "WITH", "TABLE", "VALUES") && !startsWith(tokens, "WITH", "SYSTEM")
	}
	if n := parenLen(tokens); n > 0 && !startsQuery(tokens) {
		declared, tokens = splitItems(tokens[1:n-1]), tokens[n:]
	}
	for len(tokens) > 0 && !startsQuery(tokens) {
		n := max(1, parenLen(tokens))
		if !tokens[0].isAny("AS", "IGNORE", "REPLACE") {
			options = append(options, tokens[:n]...)
		}
		tokens = tokens[n:]
	}
	return declared, options, tokens
}

// mergeColumns returns the items of the new table in the server's order: those that are only
// declared, then the selected columns. It returns false if a type is unknown.
func mergeColumns(declared [][]token, selected []Column, flavor Flavor) (items [][]token, known bool) {
	for _, c := range selected {
		i := slices.IndexFunc(declared, func(item []token) bool { return len(item) > 0 && !isKey(item) && equalFold(item[0].text, c.Name) })
		switch {
		case i >= 0:
			items = append(items, declared[i])
			declared = slices.Delete(declared, i, i+1)
			continue
		case c.Type == TypeUnknown:
			return nil, false
		case c.Type == TypeBool:
			c.TypeText, c.Length = "TINYINT", 1
		case c.Type == TypeBit && flavor != FlavorMariaDB: // MySQL resets the default and the comment
			c.Comment, c.Default = "", (Default{Kind: DefaultNull})
			if !c.Nullable {
				c.Default = Default{Kind: DefaultLiteral, Text: "b'0'"}
			}
		case c.AutoIncrement:
			c.AutoIncrement, c.Default = false, Default{Kind: DefaultLiteral, Text: "0"}
		}
		c.Generated, c.Invisible = false, false
		items = append(items, lex(c.definitionSQL()))
	}
	return append(declared, items...), len(selected) > 0
}

// selectColumns returns the result columns of a query, or nil if their names are unknown. Only a
// column that is copied from the query's only table has a type.
func (s *Session) selectColumns(node ast.StmtNode, out *Outcome) (columns []Column, err error) {
	query, ok := node.(*ast.SelectStmt)
	if !ok || query.Fields == nil {
		return nil, nil
	}
	var from *Table
	if name := onlyTable(query); name != nil {
		out.Copied = s.resolveName(name)
		if err := s.checkTable(out.Copied); err != nil {
			return nil, err
		}
		if !s.temporary[out.Copied] {
			from = s.tracker.Table(out.Copied)
		}
	}
	for _, f := range query.Fields.Fields {
		var c Column
		switch ref, isColumn := f.Expr.(*ast.ColumnNameExpr); {
		case f.WildCard != nil && from == nil:
			return nil, nil
		case f.WildCard != nil:
			columns = append(columns, slices.DeleteFunc(slices.Clone(from.Columns), func(c Column) bool { return c.Invisible || c.Implicit })...)
			continue
		case !isColumn:
		case from == nil:
			c.Name = ref.Name.Name.O
		case from.Column(ref.Name.Name.O) < 0:
			return nil, fmt.Errorf("unknown column %s", ref.Name.Name.O)
		default:
			c = from.Columns[from.Column(ref.Name.Name.O)]
		}
		c.Name = cmp.Or(f.AsName.O, c.Name)
		columns = append(columns, c)
	}
	return columns, nil
}

func (s *Session) resolveName(name *ast.TableName) ID {
	return s.tracker.normalizeID(ID{Database: cmp.Or(name.Schema.O, s.database), Name: name.Name.O})
}

// onlyTable returns the table of a query without joins and derived tables, or nil.
func onlyTable(query *ast.SelectStmt) (name *ast.TableName) {
	if query.From == nil || query.With != nil || query.From.TableRefs.Right != nil {
		return nil
	}
	if source, ok := query.From.TableRefs.Left.(*ast.TableSource); ok {
		name, _ = source.Source.(*ast.TableName)
	}
	return name
}
