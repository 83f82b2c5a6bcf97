package textfile

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

// ErrEncoding means that a file is neither UTF-8 nor UTF-16.
var ErrEncoding = errors.New("not in UTF-8: save the file in UTF-8")

// Decode returns text as UTF-8 without a byte-order mark. It detects UTF-16 by its byte-order
// mark or by a zero byte in the first character. Text in any other encoding is returned
// unchanged.
func Decode(text []byte) []byte {
	if rest, marked := bytes.CutPrefix(text, []byte("\xef\xbb\xbf")); marked {
		return rest
	}
	if len(text) < 2 || len(text)%2 != 0 {
		return text
	}
	order := unicode.LittleEndian
	switch {
	case text[0] == 0xff && text[1] == 0xfe, text[0] != 0 && text[1] == 0:
	case text[0] == 0xfe && text[1] == 0xff, text[0] == 0 && text[1] != 0:
		order = unicode.BigEndian
	default:
		return text
	}
	out, err := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Bytes(text)
	if err != nil {
		return text
	}
	return out
}

// Check returns an [ErrEncoding] if text is not valid UTF-8. The error contains the number of
// the first invalid line.
func Check(text []byte) error {
	if utf8.Valid(text) {
		return nil
	}
	line := 1
	for l := range bytes.Lines(text) {
		if !utf8.Valid(l) {
			break
		}
		line++
	}
	return fmt.Errorf("line %d is %w", line, ErrEncoding)
}
