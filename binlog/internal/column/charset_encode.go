package column

import (
	"unicode/utf8"

	"cdcd/schema"
)

// Literals recovers the original bytes of string literals in DDL. It holds the session's
// character_set_client and character_set_connection as collation ids, or 0 if not logged. It
// implements [schema.Encoder].
type Literals struct{ Client, Connection uint16 }

// Encode converts a literal from UTF-8 back to the connection character set, or to the client
// character set if asSent is true. It reports whether that succeeded.
func (l Literals) Encode(literal string, asSent bool) ([]byte, bool) {
	client, _ := schema.CollationCharset(uint64(l.Client))
	connection, _ := schema.CollationCharset(uint64(l.Connection))
	if asSent || connection == "binary" {
		connection = client
	}
	if l.Client == 0 || client == "binary" { // the statement was never converted to UTF-8
		return []byte(literal), true
	}
	cs, err := charsetNamed(connection)
	if err != nil { // assume that an unknown character set is ASCII-compatible
		return []byte(literal), isASCII([]byte(literal))
	}
	return cs.encode(literal)
}

// Decode converts the bytes of a hexadecimal literal from the named character set to UTF-8.
func (Literals) Decode(charset, text string) (string, error) { return ToUTF8(charset, text) }

// Stores reports whether the named character set certainly contains all characters of text.
func (Literals) Stores(charset, text string) bool {
	c, err := charsetNamed(charset)
	if err != nil {
		return false
	}
	_, ok := c.encode(text)
	return ok
}

// encode converts text from UTF-8 to character set c. It returns false unless every character
// has exactly one encoding in c. Only encodings of one or two bytes are supported.
func (c *charset) encode(text string) ([]byte, bool) {
	if c.transcode == nil || (c.ascii && isASCII([]byte(text))) {
		return []byte(text), true
	}
	codes := map[rune][]byte{} // each character's encoding; nil if it has more than one
	addCode := func(code ...byte) {
		character := c.transcode(nil, code)
		r, size := utf8.DecodeRune(character)
		if size < len(character) || r == utf8.RuneError || (r == '?' && code[0] != '?') {
			return
		}
		if _, duplicate := codes[r]; duplicate {
			code = nil
		}
		codes[r] = code
	}
	for a := range 1 << 8 {
		addCode(byte(a))
		for b := range 1 << 8 {
			addCode(byte(a), byte(b))
		}
	}
	var out []byte
	for _, r := range text {
		code := codes[r]
		if code == nil {
			return nil, false
		}
		out = append(out, code...)
	}
	return out, true
}
