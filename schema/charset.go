package schema

import (
	"fmt"
	"slices"
	"strings"
)

// read parses a leading CHARACTER SET or COLLATE clause into c. It returns the number of tokens
// consumed, or 0 if there is no such clause.
func (c *charsetClause) read(tokens []token) int {
	n := 0
	if startsWith(tokens, "DEFAULT") {
		n = 1
	}
	field := &c.charset
	switch rest := tokens[n:]; {
	case startsWith(rest, "CHARACTER", "SET"), startsWith(rest, "CHAR", "SET"):
		n += 2
	case startsWith(rest, "CHARSET"):
		n++
	case startsWith(rest, "COLLATE"):
		n++
		field = &c.collation
	default:
		return 0
	}
	if n < len(tokens) && tokens[n].is("=") {
		n++
	}
	if n >= len(tokens) || tokens[n].kind == tokenOp || tokens[n].kind == tokenNumber {
		return 0
	}
	*field = strings.ToLower(tokens[n].text)
	return n + 1
}

// charsets lists the character sets of MySQL and MariaDB. Source: INFORMATION_SCHEMA of MySQL
// 5.6-9.x and MariaDB 10.11-11.4.
var charsets = strings.Fields(`armscii8 ascii big5 binary cp1250 cp1251 cp1256 cp1257 cp850 cp852 cp866 cp932
	dec8 eucjpms euckr filename gb18030 gb2312 gbk geostd8 greek hebrew hp8 keybcs2 koi8r koi8u latin1 latin2
	latin5 latin7 macce macroman sjis swe7 tis620 ucs2 ujis utf16 utf16le utf32 utf8mb3 utf8mb4`)

// unknownCharset is the default character set of a database or table if it cannot be determined. A
// text column that would inherit it is an error.
const unknownCharset = "unknown"

// charsetName returns the server's canonical name of a character set, or an error if the
// character set is unknown.
func charsetName(s string) (string, error) {
	if s == "utf8" {
		s = "utf8mb3"
	}
	if !slices.Contains(charsets, s) {
		return "", fmt.Errorf("unknown character set %q", s)
	}
	return s, nil
}

// charsetOf returns the character set of a collation. MariaDB's uca1400_* collation names do
// not include one, so for those it returns the fallback argument.
func charsetOf(collation, fallback string) (string, error) {
	if strings.HasPrefix(collation, "uca1400_") {
		return fallback, nil
	}
	charset, _, _ := strings.Cut(collation, "_")
	return charsetName(charset)
}

// encoding is a character set and a collation. An empty collation means the server's default
// for the character set.
type encoding struct{ charset, collation string }

// resolve returns the character set and collation that the clause selects. The base argument
// applies if the clause has no character set, and the parent argument for CHARACTER SET
// DEFAULT. In ALTER TABLE, for example, they are the table's and the database's encodings.
func (c *charsetClause) resolve(base, parent encoding) (encoding, error) {
	e := base
	var err error
	switch c.charset {
	case "":
	case "default":
		e = parent
	default:
		e = encoding{}
		if e.charset, err = charsetName(c.charset); err != nil {
			return e, err
		}
	}
	return c.applyCollation(e)
}

// applyCollation applies the clause's collation to e.
func (c *charsetClause) applyCollation(e encoding) (encoding, error) {
	if c.collation == "" || c.collation == "default" {
		return e, nil
	}
	charset, err := charsetOf(c.collation, e.charset)
	if err == nil && c.charset != "" && charset != e.charset {
		err = fmt.Errorf("collation %q does not belong to character set %q", c.collation, e.charset)
	}
	return encoding{charset, canonicalCollation(c.collation, charset)}, err
}

// canonicalCollation returns a collation's name as recent servers print it.
func canonicalCollation(name, charset string) string {
	if rest, ok := strings.CutPrefix(name, "utf8_"); ok {
		return "utf8mb3_" + rest
	}
	if strings.HasPrefix(name, "uca1400_") {
		return charset + "_" + name
	}
	return name
}
