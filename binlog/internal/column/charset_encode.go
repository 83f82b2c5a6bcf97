package column

import (
	"unicode/utf8"

	"cdcd/schema"
)

// Literals are the character sets of a session, as ids of collations: 0 for one that its
// statement does not tell. It is a [schema.Encoder].
type Literals struct{ Client, Connection uint16 }

// Encode returns the bytes of a literal, whose text is that of the statement in UTF-8.
func (l Literals) Encode(literal string, asSent bool) ([]byte, bool) {
	client, _ := schema.CollationCharset(uint64(l.Client))
	connection, _ := schema.CollationCharset(uint64(l.Connection))
	if asSent || connection == "binary" {
		connection = client
	}
	if l.Client == 0 || client == "binary" { // the text was not converted
		return []byte(literal), true
	}
	cs, err := charsetNamed(connection)
	if err != nil { // of a newer server, where ASCII is ASCII
		return []byte(literal), isASCII([]byte(literal))
	}
	return cs.encode(literal)
}

// encode is the way back from UTF-8. It is not certain of a character that has several
// codes, none, or one of more than two bytes.
func (c *charset) encode(text string) ([]byte, bool) {
	if c.transcode == nil || c.ascii && isASCII([]byte(text)) {
		return []byte(text), true
	}
	codes := map[rune][]byte{} // nil for several
	note := func(code ...byte) {
		character := c.transcode(nil, code)
		r, size := utf8.DecodeRune(character)
		if size < len(character) || r == utf8.RuneError || r == '?' && code[0] != '?' {
			return
		}
		if _, again := codes[r]; again {
			code = nil
		}
		codes[r] = code
	}
	for a := range 1 << 8 {
		note(byte(a))
		for b := range 1 << 8 {
			note(byte(a), byte(b))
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
