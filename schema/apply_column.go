package schema

import (
	"fmt"
	"math"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// buildColumn converts a parsed column definition to a [Column], given the table's default
// character set and collation.
func (f *applier) buildColumn(def *ast.ColumnDef, table encoding) (Column, error) {
	n, err := f.findNote(def)
	if err != nil {
		return Column{}, err
	}
	c := n.column
	c.Name = def.Name.Name.O
	c.Nullable = !n.rowTime && (c.Type != TypeTimestamp || !f.ddl.ImplicitTimestamps || n.nullWritten)
	for _, o := range def.Options {
		if err := c.applyOption(o); err != nil {
			return c, err
		}
	}
	if f.ddl.Printed && f.ddl.Group == "" { // SHOW CREATE TABLE omits the NULL of an AUTO_INCREMENT column
		c.Nullable = c.Nullable || (c.AutoIncrement && !n.nullWritten)
	}
	c.Nullable = c.Nullable && !n.primary // even if IF NOT EXISTS skips the key
	if c.Generated && !n.rowTime && f.tracker.flavor == FlavorMariaDB {
		c.Nullable = true // MariaDB's generated columns are always nullable
	}
	if err = f.resolveColumnEncoding(&c, n, table); err == nil && n.rawLabels != nil {
		err = f.decodeLabels(&c, n.rawLabels)
	}
	if err != nil {
		return c, fmt.Errorf("column %s: %w", c.Name, err)
	}
	c.Default = f.defaultOf(&c, n)
	if c.mayHavePrintedLabels() {
		c.UnknownLabels, c.ExactLabels = f.ddl.Printed, !f.ddl.Printed
	}
	return c, nil
}

// findNote returns a column's type and attributes. Before parsing, rewriteColumn replaced them
// with a placeholder COMMENT, which findNote looks up.
func (f *applier) findNote(def *ast.ColumnDef) (*columnNote, error) {
	for _, o := range def.Options {
		if o.Tp != ast.ColumnOptionComment {
			continue
		}
		if n, ok := f.src.lookupNote(stringLiteral(o.Expr)); ok {
			return n, nil
		}
	}
	return nil, fmt.Errorf("%w: cannot parse the definition of column %s", ErrDDL, def.Name.Name.O)
}

// stringLiteral returns the value of a string literal, or "" for any other expression.
func stringLiteral(e ast.ExprNode) string {
	if v, ok := e.(ast.ValueExpr); ok {
		return v.GetString()
	}
	return ""
}

// applyOption applies a column attribute.
func (c *Column) applyOption(o *ast.ColumnOption) error {
	switch o.Tp {
	case ast.ColumnOptionNotNull:
		c.Nullable = false
	case ast.ColumnOptionNull:
		c.Nullable = true
	case ast.ColumnOptionAutoIncrement:
		c.AutoIncrement, c.Nullable = true, false
	case ast.ColumnOptionGenerated:
		c.Generated = true
	case ast.ColumnOptionComment, ast.ColumnOptionCheck: // the COMMENT is rewriteColumn's placeholder
	default:
		return fmt.Errorf("%w: unsupported attribute of column %s", ErrDDL, c.Name)
	}
	return nil
}

// resolveColumnEncoding sets the character set and collation of a column that the statement defines.
//
// CONVERT TO CHARACTER SET overrides the column's own clause, unless that names no character set,
// as BINARY, COLLATE DEFAULT and COLLATE uca1400_ai_ci do. These then apply to the new one.
func (f *applier) resolveColumnEncoding(c *Column, n *columnNote, table encoding) error {
	written := &n.charset
	if written.charset == "" && written.collation == "default" && f.tracker.hasContextualCollations() {
		table.collation = ""
	}
	err := c.resolveEncoding(written, table)
	if err == nil && f.src.convert != nil {
		if written.charset == "" && strings.HasPrefix(written.collation, "uca1400_") {
			table.collation = canonicalCollation(written.collation, table.charset)
		}
		f.convertColumn(c, table)
	}
	if n.binary && c.Type.isCharacter() && (f.src.convert == nil || f.keepsBinaryAttribute(n)) {
		c.Collation = f.binaryCollation(c)
	}
	return err
}

// keepsBinaryAttribute reports whether a column's BINARY attribute survives CONVERT TO CHARACTER SET.
// It does not if the server's parser merges it with another clause into one collation.
func (f *applier) keepsBinaryAttribute(n *columnNote) bool {
	switch {
	case f.tracker.hasContextualCollations():
		return n.charset.charset == "" && (n.charset.collation == "" || n.charset.collation == "default")
	case f.tracker.flavor == FlavorMariaDB:
		return true
	case f.tracker.serverOlderThan(8, 0, 0):
		return !n.charsetShorthand
	}
	return n.charset.charset == ""
}

// binaryCollation returns the collation that the BINARY attribute selects for c.
func (f *applier) binaryCollation(c *Column) string {
	switch {
	case c.Charset == "binary":
		return "binary"
	case strings.HasSuffix(c.Collation, "_bin") && f.tracker.hasContextualCollations(): // such as utf8mb4_nopad_bin
		return c.Collation
	}
	return c.Charset + "_bin"
}

// resolveEncoding sets the character set and collation from the column's clause or the table's
// default.
func (c *Column) resolveEncoding(written *charsetClause, table encoding) error {
	if !c.Type.isCharacter() {
		c.applyForeignCollation(written)
	}
	if !c.Type.isCharacter() {
		return nil
	}
	e, err := written.resolve(table, table)
	if err == nil && e.charset == unknownCharset {
		err = fmt.Errorf("%w: the default character set is unknown", ErrDDL)
	}
	if err == nil {
		c.setEncoding(e)
	}
	return err
}

// convertColumn applies CONVERT TO CHARACTER SET to a column. MariaDB converts JSON like any
// other text type.
func (f *applier) convertColumn(c *Column, e encoding) {
	switch {
	case c.Charset == "binary": // an ENUM or SET, which is kept like the other binary types
	case f.tracker.flavor != FlavorMariaDB || c.Type != TypeJSON:
		c.setEncoding(e)
	case e.charset == "binary":
		c.Type, c.Charset, c.Collation = TypeLongBlob, "", ""
	default:
		c.Charset, c.Collation = e.charset, e.collation
	}
}

// keepOversized turns an oversized VARCHAR into MEDIUMTEXT before it is converted to a character set in
// which it would fit. Such a column is tracked as written, although the server stores it as text.
func (f *applier) keepOversized(c *Column, e encoding) {
	limit := math.MaxUint16
	if f.tracker.flavor == FlavorMariaDB {
		limit = maxMariaDBVarchar
	}
	if c.Type == TypeVarchar && c.maxBytes() > limit && c.Length*charsetWidth(e.charset) <= limit {
		c.Type, c.TypeText, c.Length = TypeMediumText, "MEDIUMTEXT", -1
	}
}

// textTypes maps the binary types to the names of their text counterparts.
var textTypes = map[Type]string{
	TypeBinary: "CHAR", TypeVarbinary: "VARCHAR", TypeTinyBlob: "TINYTEXT", TypeBlob: "TEXT", TypeMediumBlob: "MEDIUMTEXT", TypeLongBlob: "LONGTEXT",
}

// applyForeignCollation applies a COLLATE that does not belong to the implied character set of a binary
// or JSON column. MariaDB then stores text in the collation's character set.
func (c *Column) applyForeignCollation(written *charsetClause) {
	e, err := written.resolve(encoding{}, encoding{})
	switch {
	case err != nil, e.charset == "", e.charset == "binary":
	case c.Type == TypeJSON && e.charset != "utf8mb4":
		c.Charset, c.Collation = e.charset, e.collation
	case c.Type.isBinary():
		c.Type, c.TypeText = typeNames[textTypes[c.Type]], textTypes[c.Type]
	}
}

// setEncoding sets the character set and collation of a text, ENUM or SET column. It ignores
// other types.
func (c *Column) setEncoding(e encoding) {
	if !c.Type.isCharacter() {
		return
	}
	if e.charset == "binary" {
		c.Type = c.Type.binaryType()
	}
	c.Charset, c.Collation = "", ""
	if c.Type.isCharacter() {
		c.Charset, c.Collation = e.charset, e.collation
	}
}
