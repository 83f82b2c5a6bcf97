package schema

import (
	"encoding/hex"
	"strings"
	"unicode/utf8"
)

// Encoder encodes literals in the character sets of the session that ran a statement.
type Encoder interface {
	// Encode returns a string literal's bytes in character_set_connection, or in
	// character_set_client if asSent is true. It returns false if the bytes cannot be
	// determined.
	Encode(literal string, asSent bool) ([]byte, bool)
}

// modeEmptyStringIsNull is the bit of MariaDB's sql_mode=EMPTY_STRING_IS_NULL.
const modeEmptyStringIsNull = 1 << 32

// defaultOf returns the default of a column. For a binary column, the server encodes a string
// default in the MySQL session's character set. If that encoding differs from the UTF-8 one,
// defaultOf returns the bytes as a hexadecimal literal.
func (f *applier) defaultOf(c *Column, n *columnNote) Default {
	d := n.column.Default
	if d.Quoted && d.Text == "" && f.ddl.SQLMode&modeEmptyStringIsNull != 0 && f.tracker.flavor != FlavorMySQL {
		return Default{Kind: DefaultNull}
	}
	if d.Kind != DefaultLiteral || !d.Quoted {
		return d
	}
	tokens, text := n.literal, ""
	for _, t := range tokens {
		if t.kind == tokenString {
			text += t.stringValue(f.ddl.SQLMode)
		}
	}
	if text != d.Unescaped() {
		d.Value = text
	}
	if !c.Type.isBinary() {
		return d
	}
	// With a character set introducer, as in _latin1 'a', the server keeps the bytes that the
	// client sent instead of converting them.
	introduced := tokens[0].kind == tokenWord
	stored, certain := []byte(text), true
	if f.ddl.Literals != nil {
		stored, certain = f.ddl.Literals.Encode(text, introduced)
	}
	switch {
	case !certain:
		return Default{Kind: DefaultExpression}
	case string(stored) == text && utf8.ValidString(text):
		return d
	}
	return Default{Kind: DefaultLiteral, Text: "0x" + strings.ToUpper(hex.EncodeToString(stored))}
}
