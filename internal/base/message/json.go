package message

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// ExplainJSONError replaces an error of [json.Unmarshal], which may quote a password, with its
// position and advice.
func ExplainJSONError(text []byte, err error) error {
	if mismatch, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		line := 1 + bytes.Count(text[:min(int(mismatch.Offset), len(text))], []byte("\n"))
		return fmt.Errorf("line %d: a value has the wrong type or is out of range; put a string in double quotes", line)
	}
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return err
	}
	at := min(max(int(syntax.Offset)-1, 0), len(text))
	before, rest := text[:at], text[at:]
	line, column := 1+bytes.Count(before, []byte("\n")), 1+utf8.RuneCount(before[bytes.LastIndexByte(before, '\n')+1:])
	cause := `invalid character; check the commas and quotes, and write \" and \\ inside a string`
	found, _ := utf8.DecodeRune(rest)
	switch {
	case len(rest) == 0 || strings.HasPrefix(err.Error(), "unexpected end"):
		cause = "unexpected end of file"
	case strings.HasSuffix(err.Error(), "after top-level value") && (found == '{' || found == '['):
		cause = "unexpected second value; put multiple connectors in an array: [{…}, {…}]"
	case found == '`':
		cause = "unexpected `, probably from a Markdown code fence; remove the line"
	case found == '/' || found == '#':
		cause = "JSON does not allow comments"
	case found == '}' || found == ']':
		if bytes.HasSuffix(bytes.TrimSpace(before), []byte(",")) {
			cause = "JSON does not allow a trailing comma"
		}
	case strings.ContainsRune("“”„‟‘’«»'", found):
		cause = fmt.Sprintf("%c is not a JSON quotation mark: want \"", found)
	case found == '\u00a0':
		cause = "unexpected non-breaking space (U+00A0); use a regular space"
	}
	return fmt.Errorf("line %d, column %d: %s", line, column, cause)
}
