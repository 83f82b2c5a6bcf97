package schema

import (
	"math/big"
	"strings"

	"cdcd/internal/base/sqlscan"
)

// stringValue returns the unescaped value of a string literal.
func (t token) stringValue(mode uint64) string {
	return sqlscan.Unescape(t.text, t.quote, mode&modeNoBackslashEscapes == 0)
}

// bytesValue returns the bytes of a hexadecimal or bit literal. It returns false for other tokens.
func (t token) bytesValue() (string, bool) {
	if t.kind != tokenNumber {
		return "", false
	}
	text := strings.ToLower(strings.TrimPrefix(t.text, "0"))
	bits := 4
	if strings.HasPrefix(text, "b") {
		bits = 1
	} else if !strings.HasPrefix(text, "x") {
		return "", false
	}
	digits := strings.Trim(text[1:], "'")
	n, ok := new(big.Int).SetString("0"+digits, 1<<bits)
	if !ok {
		return "", false
	}
	return string(n.FillBytes(make([]byte, (len(digits)*bits+7)/8))), true
}

// QuoteText returns s as a string literal that both the server and the parser accept.
func QuoteText(s string) string {
	return "'" + strings.ReplaceAll(strings.ReplaceAll(s, `\`, `\\`), `'`, `''`) + "'"
}

// QuoteName returns s as a backquoted identifier.
func QuoteName(s string) string { return "`" + strings.ReplaceAll(s, "`", "``") + "`" }
