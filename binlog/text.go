package binlog

import (
	"fmt"
	"unicode/utf8"

	"cdcd/binlog/internal/column"
	"cdcd/schema"
)

// DecodeText converts text from the named MySQL character set to UTF-8, in the same way as
// column values. It returns false if the character set is unknown or the result is not valid
// UTF-8.
func DecodeText(charsetName string, text []byte) (string, bool) {
	decoded, err := column.ToUTF8(charsetName, string(text))
	if err != nil {
		return "", false
	}
	return decoded, utf8.ValidString(decoded)
}

// toUTF8 converts a statement from its session's character_set_client.
func toUTF8(collation uint16, text string) (string, error) {
	if collation == 0 {
		return text, nil
	}
	name, ok := schema.CollationCharset(uint64(collation))
	if !ok {
		return "", fmt.Errorf("statement has an unknown character set: collation id %d", collation)
	}
	if name == "binary" {
		return text, nil
	}
	return column.ToUTF8(name, text)
}
