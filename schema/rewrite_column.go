package schema

import (
	"fmt"
	"strconv"
	"strings"
)

// columnNote holds the type and attributes from a column definition or an ALTER COLUMN clause.
// They are removed from the statement before parsing, because the TiDB parser would reject or
// normalize them.
type columnNote struct {
	// column holds the type, length, scale, ENUM or SET labels, flags such as UNSIGNED,
	// default, SRID and visibility.
	column  Column
	charset charsetClause
	// binary is the attribute BINARY. charsetShorthand means that ASCII or UNICODE names the character set.
	binary, charsetShorthand bool
	literal                  []token // the tokens of the DEFAULT value
	// rawLabels holds the indexes of the labels that are hexadecimal or bit literals. Their bytes
	// are in the column's character set.
	rawLabels []int
	// primary, unique and references report the keys that the definition declares.
	primary, unique, references bool
	constraint                  string // the name in the last CONSTRAINT clause
	// nullWritten means that the definition has an explicit NULL or NOT NULL.
	nullWritten bool
	rowTime     bool // MariaDB's AS ROW START or END, which implies NOT NULL
	rowEnd      bool // the column is declared AS ROW END
	versioned   bool // WITH SYSTEM VERSIONING, which also makes the table versioned
	visibility  bool // the clause is ALTER COLUMN SET VISIBLE or INVISIBLE
}

// rewriteColumn replaces a column definition with a placeholder of type int that the TiDB
// parser accepts. The real type and attributes are saved in r.notes. The placeholder's COMMENT
// identifies that entry.
func (r *rewriter) rewriteColumn(tokens []token) error {
	size := columnLen(tokens)
	if size == 0 {
		return errSyntax
	}
	name := tokens[size-1].text
	tokens = tokens[size-1:]
	r.writeRaw(QuoteName(name))
	var n columnNote
	used, err := r.readType(&n, tokens[1:])
	if err != nil {
		return fmt.Errorf("column %s: %w", name, err)
	}
	kept := n.extractAttributes(tokens[1+used:])
	r.versionedColumn = r.versionedColumn || n.versioned
	r.addInlineKeys(name, &n)
	if n.rowEnd {
		r.rowEnd = name
	}
	r.writeRaw("int COMMENT " + r.addNote(n))
	r.writeTokens(kept...)
	return nil
}

// addInlineKeys adds the keys in the definition of a column to r.keys.
func (r *rewriter) addInlineKeys(column string, n *columnNote) {
	add := func(kind string, ix Index) {
		ix.Columns = []string{column}
		r.keys = append(r.keys, declaredKey{Index: ix, kind: kind, inline: true, ifNotExists: r.conditional})
	}
	if n.unique && (!n.primary || r.flavor != FlavorMariaDB) {
		add("UNIQUE", Index{Unique: true})
	}
	if n.primary {
		add("PRIMARY", Index{Name: primary, Unique: true})
	}
	if n.references {
		add("FOREIGN", Index{Name: n.constraint, Foreign: true})
	}
}

// extractAttributes moves the column attributes that the TiDB parser would reject or normalize,
// such as CHARACTER SET and DEFAULT, into n. It returns the remaining tokens.
func (n *columnNote) extractAttributes(tokens []token) []token {
	n.setImpliedAttributes()
	var kept []token
	if n.column.TypeText == "SERIAL" {
		kept = append(kept, autoIncrement)
	}
	for len(tokens) > 0 {
		if startsWith(tokens, "SERIAL", "DEFAULT", "VALUE") { // its position matters, because it overrides an earlier NULL
			n.unique, kept, tokens = true, append(kept, autoIncrement), tokens[3:]
			continue
		}
		if used := n.readAttribute(tokens); used > 0 {
			tokens = tokens[min(used, len(tokens)):]
			continue
		}
		kept, tokens = append(kept, tokens[0]), tokens[1:]
		if kept[len(kept)-1].is("AFTER") && len(tokens) > 0 && tokens[0].isName() {
			kept, tokens = append(kept, token{kind: tokenName, text: tokens[0].text}), tokens[1:]
		}
		if size := parenLen(tokens); size > 0 && kept[len(kept)-1].isAny("AS", "CHECK") {
			kept = append(kept, placeholderExpr...)
			tokens = tokens[size:]
		}
	}
	if n.column.Type == TypeYear { // the servers accept and ignore these
		n.column.Unsigned, n.column.Zerofill = false, false
	}
	return kept
}

var autoIncrement = token{kind: tokenWord, text: "AUTO_INCREMENT", gap: true}

// readKeyAttribute parses an attribute that declares a key or a constraint, and returns the
// number of tokens consumed.
func (n *columnNote) readKeyAttribute(tokens []token) int {
	switch {
	case startsWith(tokens, "PRIMARY", "KEY"):
		n.primary = true
		return 2
	case startsWith(tokens, "KEY"):
		n.primary = true
		return 1
	case startsWith(tokens, "UNIQUE", "KEY"):
		n.unique = true
		return 2
	case startsWith(tokens, "UNIQUE"):
		n.unique = true
		return 1
	case startsWith(tokens, "REFERENCES") && nameLen(tokens[1:]) > 0:
		n.references = true
		used := 1 + nameLen(tokens[1:])
		return used + parenLen(tokens[used:])
	case startsWith(tokens, "CONSTRAINT", "CHECK"), startsWith(tokens, "CONSTRAINT", "REFERENCES"), startsWith(tokens, "ENFORCED"):
		return 1
	case startsWith(tokens, "CONSTRAINT") && columnLen(tokens[1:]) > 0:
		used := 1 + columnLen(tokens[1:])
		if startsWith(tokens[used:], "REFERENCES") {
			n.constraint = tokens[used-1].text
		}
		return used
	case startsWith(tokens, "MATCH") && n.references, startsWith(tokens, "NOT", "ENFORCED"):
		return 2
	}
	return 0
}

// placeholderExpr is "(1)". It replaces generated-column and CHECK expressions before parsing,
// because their content is not needed.
var placeholderExpr = []token{{kind: tokenOp, text: "("}, {kind: tokenNumber, text: "1"}, {kind: tokenOp, text: ")"}}

// setImpliedAttributes sets the attributes that type names such as SERIAL and NCHAR imply.
func (n *columnNote) setImpliedAttributes() {
	c := &n.column
	if c.TypeText == "SERIAL" {
		c.Unsigned, n.unique = true, true
	}
	if strings.HasPrefix(c.TypeText, "N") && c.Type.isCharacter() {
		n.charset.charset = "utf8mb3" // NATIONAL, NCHAR, NVARCHAR
	}
}

// readAttribute stores the leading column attribute in n and returns the number of tokens
// consumed. It returns 0 if the first token should be left for the TiDB parser.
func (n *columnNote) readAttribute(tokens []token) int {
	c := &n.column
	if used := n.charset.read(tokens); used > 0 {
		return used
	}
	if used := n.readCharsetShorthand(tokens); used > 0 {
		return used
	}
	if used := n.readKeyAttribute(tokens); used > 0 {
		return used
	}
	switch {
	case startsWith(tokens, "DEFAULT"):
		size := c.Default.read(tokens[1:])
		n.literal = tokens[1 : 1+size]
		return 1 + size
	case startsWith(tokens, "ON"):
		return n.readOnClause(tokens)
	case startsWith(tokens, "UNSIGNED"):
		c.Unsigned = true
	case startsWith(tokens, "ZEROFILL"):
		c.Zerofill, c.Unsigned = true, true
	case startsWith(tokens, "SIGNED"):
	case tokens[0].isAny("VISIBLE", "INVISIBLE"):
		c.Invisible = tokens[0].is("INVISIBLE")
	case startsWith(tokens, "COMMENT") && len(tokens) > 1:
		// Keep the escape sequences, to match Debezium, which removes only the outer quotes.
		c.Comment = tokens[1].text
		c.EmptyComment = c.Comment == ""
		return 2
	case startsWith(tokens, "SRID"), startsWith(tokens, "REF_SYSTEM_ID"):
		return n.readSRID(tokens)
	case startsWith(tokens, "NULL"):
		n.nullWritten = true
		return 0
	default:
		return n.readOtherAttribute(tokens)
	}
	return 1
}

// readOnClause parses ON UPDATE CURRENT_TIMESTAMP, or skips a foreign key's ON UPDATE or ON
// DELETE action.
func (n *columnNote) readOnClause(tokens []token) int {
	if len(tokens) < 3 || !tokens[1].isAny("UPDATE", "DELETE") {
		return 0
	}
	if now := nowLen(tokens[2:]); now > 0 {
		n.column.OnUpdate = true
		return 2 + now
	}
	if tokens[2].isAny("SET", "NO") {
		return 4
	}
	return 3
}

// readCharsetShorthand parses the attributes ASCII, UNICODE, BYTE and BINARY.
func (n *columnNote) readCharsetShorthand(tokens []token) int {
	c := &n.column
	if !c.Type.isCharacter() {
		return 0
	}
	switch {
	case startsWith(tokens, "ASCII"):
		n.charset.charset, n.charsetShorthand = "latin1", true
	case startsWith(tokens, "UNICODE"):
		n.charset.charset, n.charsetShorthand = "ucs2", true
	case startsWith(tokens, "BYTE"):
		n.charset.charset = "binary"
	case startsWith(tokens, "BINARY"):
		n.binary = true
	default:
		return 0
	}
	return 1
}

func (n *columnNote) readSRID(tokens []token) int {
	i := 1
	if len(tokens) > 1 && tokens[1].is("=") {
		i = 2
	}
	if i >= len(tokens) {
		return 0
	}
	id, err := strconv.ParseUint(tokens[i].text, 10, 32)
	if err != nil {
		return 0
	}
	n.column.SRID = uint32(id)
	return i + 1
}

// readRowTime parses AS ROW START or AS ROW END, which mark the period columns of a MariaDB
// system-versioned table.
func (n *columnNote) readRowTime(tokens []token) int {
	n.column.Generated, n.rowTime, n.rowEnd = true, true, startsWith(tokens[2:], "END")
	return 3
}

// readOtherAttribute parses the attributes for generated columns, system versioning and
// storage, which do not affect how values are decoded. It returns the number of tokens
// consumed.
func (n *columnNote) readOtherAttribute(tokens []token) int {
	switch {
	case startsWith(tokens, "GENERATED", "ALWAYS", "AS"):
		return 2 // drop GENERATED ALWAYS; the parser needs only AS
	case startsWith(tokens, "AS", "ROW"):
		return n.readRowTime(tokens)
	case startsWith(tokens, "PERSISTENT"), startsWith(tokens, "STORED"), startsWith(tokens, "VIRTUAL"):
		n.column.Generated = true
		return 1
	case startsWith(tokens, "WITH", "SYSTEM", "VERSIONING"):
		n.versioned = true
		return 3
	case startsWith(tokens, "WITHOUT", "SYSTEM", "VERSIONING"):
		return 3
	case startsWith(tokens, "MASKING", "POLICY"):
		return 3
	case startsWith(tokens, "NOT", "SECONDARY"), len(tokens) > 1 && tokens[0].isAny("COLUMN_FORMAT", "STORAGE"):
		return 2
	case startsWith(tokens, "WITH", "COMPRESSION_DICTIONARY"): // Percona Server only
		return 3
	case startsWith(tokens, "ENABLE"): // NOT NULL ENABLE, Oracle syntax that MariaDB accepts
		return 1
	case startsWith(tokens, "COMPRESSED", "="):
		return 3
	case startsWith(tokens, "COMPRESSED"):
		return 1
	}
	return engineOption(tokens)
}
