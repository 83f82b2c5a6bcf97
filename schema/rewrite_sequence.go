package schema

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// createSequence rewrites MariaDB's CREATE SEQUENCE as the CREATE TABLE that it stands for. It
// keeps the value type and the table options that are part of a definition.
func (r *rewriter) createSequence(tokens []token) error {
	if !hasSubject(tokens) {
		return errSyntax
	}
	options := r.writeCreateTable(tokens)
	r.sequence = true
	if err := r.rewriteItems(sequenceItems(sequenceType(options))); err != nil {
		return err
	}
	if i := indexAny(options, "ENGINE", "COMMENT", "DEFAULT", "CHARACTER", "CHAR", "CHARSET", "COLLATE"); i >= 0 {
		r.rewriteOptions(options[i:])
	}
	return nil
}

// sequenceType returns the type in the AS clause of a sequence's options, or "" if there is none.
func sequenceType(options []token) string {
	at := indexKeywords(options, "AS")
	if at < 0 || at+1 == len(options) {
		return ""
	}
	if indexKeywords(options, "UNSIGNED") >= 0 {
		return options[at+1].text + " UNSIGNED"
	}
	return options[at+1].text
}

// sequenceItems returns the column list of a sequence with the given value type, or with the
// default type for "".
func sequenceItems(valueType string) []token {
	valueType = cmp.Or(valueType, "BIGINT")
	types := []string{valueType, valueType, valueType, valueType, "BIGINT", "BIGINT UNSIGNED", "TINYINT(1) UNSIGNED", "BIGINT"}
	items := make([]string, len(types))
	for i, name := range sequenceColumns {
		items[i] = fmt.Sprintf("%s %s NOT NULL", name, types[i])
	}
	return lex("(" + strings.Join(items, ",") + ")")
}

// sequenceOption parses MariaDB's SEQUENCE table option. SEQUENCE=1 turns a table into a
// sequence, and SEQUENCE=0 or SEQUENCE=DEFAULT does the reverse.
func (r *rewriter) sequenceOption(tokens []token) int {
	n := valueLen(tokens[1:])
	value := tokens[n]
	if n == 0 || (value.kind != tokenNumber && !value.is("DEFAULT")) {
		return 0
	}
	whole, _, _ := strings.Cut(value.text, ".")
	number, _ := strconv.ParseUint(whole, 0, 64)
	r.sequence, r.notSequence = number != 0, number == 0
	return n + 1
}
