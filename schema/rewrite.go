package schema

import (
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/base/sqlscan"
)

// The parser comes from TiDB. It supports only TiDB's types and character sets, and it
// evaluates literals. It rejects spatial types, most character sets and much MariaDB syntax.
// Each statement is therefore rewritten before parsing. Anything that the parser would reject
// or normalize is parsed here and saved separately. The complete rules are:
//
//  1. Comments are removed, executable comments are unwrapped, and names and strings are
//     requoted so that parsing does not depend on sql_mode.
//  2. In a column definition, the type and its attributes, character set, collation, DEFAULT,
//     ON UPDATE, SRID, visibility and engine-specific attributes become "int COMMENT
//     '<notePrefix>n'", where n is the index of the columnNote that holds them
//     (rewrite_column.go).
//  3. ALTER COLUMN … SET … becomes SET DEFAULT '<notePrefix>n'.
//  4. The character set and collation of a table or database, and CONVERT TO CHARACTER SET,
//     become an option that has no effect.
//  5. Expressions of generated columns and CHECK constraints become 1.
//  6. All names are quoted, because the parser reserves other words than the servers.
//  7. Keys and periods are parsed entirely here (rewrite_key.go, rewrite_period.go).
//  8. Partition clauses, table options other than ENGINE and COMMENT, START TRANSACTION, WAIT,
//     ONLINE, ALGORITHM, LOCK, ORDER BY and OR REPLACE are removed. So are table qualifiers of
//     column names, and any IF EXISTS that the parser does not support.
//  9. CREATE SEQUENCE becomes CREATE TABLE with the columns of a sequence.
//
// Everything else is passed to the parser, and is an error if the parser rejects it.

// notePrefix marks a string literal as a placeholder for a column's type and attributes; see
// columnNote. The prefix is stripped from the strings of the original statement, so that they
// cannot be mistaken for placeholders.
const notePrefix = "\x01cdcd:"

// rewritten is a DDL statement converted to syntax that the TiDB parser accepts, together with
// the clauses that were removed from it.
type rewritten struct {
	text  string
	notes []columnNote
	// charset holds the CHARACTER SET and COLLATE options of the table or database.
	charset charsetClause
	// convert holds the CONVERT TO CHARACTER SET clause, or nil.
	convert         *charsetClause
	replace         bool   // the statement has OR REPLACE
	ifExists        bool   // ALTER or RENAME TABLE has IF EXISTS
	versioned       bool   // WITH or ADD SYSTEM VERSIONING, on the table
	versionedColumn bool   // WITH SYSTEM VERSIONING, on a column
	rowEnd          string // the column declared AS ROW END
	dropVersioning  bool   // the statement has DROP SYSTEM VERSIONING
	period          bool   // the statement has PERIOD FOR SYSTEM_TIME
	sequence        bool   // SEQUENCE=1 makes the table a MariaDB sequence
	notSequence     bool   // SEQUENCE=0 makes a MariaDB sequence a table
	upgrade         bool   // ALTER DATABASE … UPGRADE DATA DIRECTORY NAME

	keys           []declaredKey
	periods        []Index // MariaDB PERIOD FOR clauses, represented as indexes
	droppedPeriods []string
	optional       []string // columns and indexes named with IF EXISTS
	// toTable is the table that CONVERT PARTITION ... TO TABLE creates. fromTable is the table
	// that CONVERT TABLE ... TO PARTITION removes.
	toTable, fromTable ID

	// unlogged describes the rows that ALTER TABLE adds or removes without row events, as DROP
	// PARTITION does. Its Table field is not set.
	unlogged  UnloggedChange
	exchanged ID // t in EXCHANGE PARTITION ... WITH TABLE t
}

// isOptional reports whether a column or index was named with IF EXISTS.
func (r *rewritten) isOptional(name string) bool {
	return slices.ContainsFunc(r.optional, func(s string) bool { return equalFold(s, name) })
}

// charsetClause holds the names in a CHARACTER SET and a COLLATE clause, as written. Either
// name may be empty. The character set may be "default".
type charsetClause struct{ charset, collation string }

// rewriter converts one DDL statement to syntax that the TiDB parser accepts.
type rewriter struct {
	rewritten
	out    strings.Builder
	mode   uint64
	flavor Flavor
	// conditional means that the current column clause has IF [NOT] EXISTS, which its keys inherit.
	conditional bool
	oracle      bool // the statement ran on MariaDB with sql_mode=ORACLE
}

// writeTokens copies tokens to the output, normalizing only their quoting.
func (r *rewriter) writeTokens(tokens ...token) {
	for _, t := range tokens {
		switch t.kind {
		case tokenName:
			r.writeRaw(QuoteName(t.text))
		case tokenString:
			r.writeRaw(QuoteText(strings.ReplaceAll(t.stringValue(r.mode), notePrefix, "")))
		case tokenOp:
			if t.gap {
				r.out.WriteByte(' ')
			}
			r.out.WriteString(t.text)
		case tokenWord, tokenNumber:
			if t.isAny(lateReserved...) {
				r.writeRaw(QuoteName(t.text))
			} else {
				r.writeWord(t)
			}
		case tokenEnd:
		}
	}
}

// lateReserved lists words that the TiDB parser reserves but that MySQL 5.6 or MariaDB allows
// as identifiers. They are quoted even where the rewriter does not know that a name stands.
var lateReserved = strings.Fields(`ARRAY CUME_DIST CURRENT_ROLE DATABASE DENSE_RANK EXCEPT FIRST_VALUE GENERATED GROUPS
	ILIKE INTERSECT LAG LAST_VALUE LATERAL LEAD NTH_VALUE NTILE OF OPTION OVER PERCENT_RANK RANK RECURSIVE ROW ROWS
	ROW_NUMBER STORED TABLESAMPLE TIDB_CURRENT_TSO UNTIL VIRTUAL WINDOW`)

// writeName quotes and writes the possibly qualified name at the start of tokens. It returns the
// remaining tokens.
func (r *rewriter) writeName(tokens []token) []token {
	n := nameLen(tokens)
	for _, t := range tokens[:n] {
		if t.isName() {
			t.kind = tokenName
		}
		r.writeTokens(t)
	}
	return tokens[n:]
}

// writeWord writes a word or number. It adds no space if the token directly follows an
// operator, as in @a or -1.
func (r *rewriter) writeWord(t token) {
	if s := r.out.String(); t.gap || (s != "" && sqlscan.IsWordByte(s[len(s)-1])) {
		r.out.WriteByte(' ')
	}
	r.out.WriteString(t.text)
}

// writeRaw writes s, preceded by a space unless the output ends with a dot.
func (r *rewriter) writeRaw(s string) {
	if !strings.HasSuffix(r.out.String(), ".") {
		r.out.WriteByte(' ')
	}
	r.out.WriteString(s)
}

// noop is a table option with no effect. It replaces a clause that is removed before parsing,
// so that the statement stays syntactically valid.
const noop = "AVG_ROW_LENGTH=0"

// addNote saves a column's type and attributes, and returns a string literal to put in the
// statement in their place. After parsing, lookupNote retrieves them by that literal.
func (r *rewriter) addNote(n columnNote) string {
	r.notes = append(r.notes, n)
	return QuoteText(notePrefix + strconv.Itoa(len(r.notes)-1))
}

// lookupNote returns the column type and attributes for s, the value of a placeholder literal
// from addNote.
func (r *rewritten) lookupNote(s string) (*columnNote, bool) {
	digits, ok := strings.CutPrefix(s, notePrefix)
	if !ok {
		return nil, false
	}
	n, err := strconv.Atoi(digits)
	if err != nil || n < 0 || n >= len(r.notes) {
		return nil, false
	}
	return &r.notes[n], true
}

// cutItem splits tokens at the first top-level comma or unmatched closing parenthesis.
func cutItem(tokens []token) (item, rest []token) {
	depth := 0
	for i, t := range tokens {
		if depth += depthDelta(t); depth < 0 || (depth == 0 && t.is(",")) {
			return tokens[:i], tokens[i:]
		}
	}
	return tokens, nil
}

// parenLen returns the number of tokens in a leading parenthesized expression, or 0 if there is
// none.
func parenLen(tokens []token) int {
	if i := closingParen(tokens); i > 0 && i < len(tokens) {
		return i + 1
	}
	return 0
}

// startsWith reports whether tokens begin with the given keywords.
func startsWith(tokens []token, keywords ...string) bool {
	if len(tokens) < len(keywords) {
		return false
	}
	for i, k := range keywords {
		if !tokens[i].is(k) {
			return false
		}
	}
	return true
}

// indexKeywords returns the index of the first occurrence of the keyword sequence outside
// parentheses, or -1.
func indexKeywords(tokens []token, keywords ...string) int {
	for i := 0; i < len(tokens); i++ {
		if n := parenLen(tokens[i:]); n > 0 {
			i += n - 1
		} else if startsWith(tokens[i:], keywords...) {
			return i
		}
	}
	return -1
}

// indexAny returns the index of the first token that is one of words, or -1. Unlike
// indexKeywords, it also searches inside parentheses.
func indexAny(tokens []token, words ...string) int {
	return slices.IndexFunc(tokens, func(t token) bool { return t.isAny(words...) })
}

func containsAny(tokens []token, words ...string) bool { return indexAny(tokens, words...) >= 0 }

// skipAny returns tokens without the leading tokens that are among words.
func skipAny(tokens []token, words ...string) []token {
	for len(tokens) > 0 && tokens[0].isAny(words...) {
		tokens = tokens[1:]
	}
	return tokens
}

// nameLen returns the number of tokens in a leading, possibly qualified name.
func nameLen(tokens []token) int {
	switch {
	case len(tokens) == 0 || !tokens[0].isName():
		return 0
	case len(tokens) >= 3 && tokens[1].is(".") && tokens[2].isName():
		return 3
	}
	return 1
}
