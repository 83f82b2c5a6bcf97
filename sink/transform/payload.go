package transform

import (
	"bytes"
	"encoding/json"
	"errors"
	"iter"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"cdcd/internal/base/java"
)

// Limits of an outbox payload that is expanded. docs/reference/limits.md lists them.
const (
	maxPayloadDepth  = 1000    // Jackson's limit, which also applies to Debezium
	maxPayloadValues = 1 << 20 // values in the JSON text, or in the expanded record
	maxPayloadFields = 100_000 // fields in the inferred schema
	// maxPayloadNameBytes limits the total size of the field names in a record. The same limit
	// applies to the field paths in the inferred schema.
	maxPayloadNameBytes = 16 << 20
)

// payloadLimitError names the limit that a payload exceeds.
type payloadLimitError string

func (e payloadLimitError) Error() string { return string(e) }

const (
	errPayloadDepth  payloadLimitError = "1,000 levels of nesting"
	errPayloadValues payloadLimitError = "1,048,576 values"
	errPayloadFields payloadLimitError = "100,000 fields in the schema"
	errPayloadNames  payloadLimitError = "16 MiB of field names"
	errPayloadKeys   payloadLimitError = "JSON keys must stay unique after field.name.adjustment.mode is applied"
)

var errNotExpandable = errors.New("the payload is not a JSON object or array with consistent types")

// jsonDocument is a JSON text with the positions of its keys and values, in document order. It
// is used instead of encoding/json's tokenizer, which takes ten times the time and memory.
type jsonDocument struct {
	text   []byte
	tokens []jsonToken
	// repeated holds the token indexes of duplicate object keys. A key's first occurrence maps
	// to its last occurrence, whose value is used. Every later occurrence maps to 0 and is
	// skipped.
	repeated map[int32]int32
}

// jsonToken is a key or a value. The members of an object or array follow it.
type jsonToken struct {
	start, end int32 // byte offsets in the JSON; int32 suffices for a 1 GiB column
	next       int32 // index of the next token that is not nested in this one
}

// parseJSONDocument indexes the object or array at the start of text. Like Jackson, it
// ignores the text after that value.
func parseJSONDocument(text []byte) (jsonDocument, error) {
	if len(text) == 0 || (text[0] != '{' && text[0] != '[') {
		return jsonDocument{}, errNotExpandable
	}
	d := jsonDocument{text: text}
	var open []int // indexes of the unclosed objects and arrays
	keys := 0
	for at := 0; at < len(text); at++ {
		switch text[at] {
		case ' ', '\t', '\r', '\n', ',':
			continue
		case ':':
			keys++
			continue
		case '}', ']':
			d.tokens[open[len(open)-1]].next = int32(len(d.tokens))
			if open = open[:len(open)-1]; len(open) > 0 {
				continue
			}
			if !json.Valid(text[:at+1]) {
				return jsonDocument{}, errNotExpandable
			}
			err := d.check()
			return d, err
		case '{', '[':
			if open = append(open, len(d.tokens)); len(open) > maxPayloadDepth {
				return jsonDocument{}, errPayloadDepth
			}
		}
		end := endOfToken(text, at)
		d.tokens = append(d.tokens, jsonToken{start: int32(at), end: int32(end), next: int32(len(d.tokens) + 1)})
		// Count only values, not object keys. The number of keys is estimated from the colons.
		// Invalid JSON may have extra colons, so subtract at most half of the tokens.
		if len(d.tokens)-min(keys, len(d.tokens)/2) > maxPayloadValues {
			return jsonDocument{}, errPayloadValues
		}
		at = end - 1
	}
	return jsonDocument{}, errNotExpandable
}

// check finds repeated keys, and applies Jackson's limits to keys and scalars.
func (d *jsonDocument) check() error {
	const maxNumberDigits, maxKeyLength, maxStringLength = 1000, 50_000, 20_000_000
	for i := range int32(len(d.tokens)) {
		switch d.firstByte(i) {
		case '{':
			for key := i + 1; key < d.next(i); key = d.next(key + 1) {
				if d.isLongerThan(key, maxKeyLength) {
					return errNotExpandable
				}
			}
			d.findRepeatedKeys(i)
		case '"':
			if d.isLongerThan(i, maxStringLength) {
				return errNotExpandable
			}
		default:
			if raw := d.rawText(i); len(raw) > maxNumberDigits && countDigits(raw) > maxNumberDigits {
				return errNotExpandable
			}
		}
	}
	return nil
}

// isLongerThan reports whether string token i has more than limit UTF-16 units.
func (d *jsonDocument) isLongerThan(i int32, limit int) bool {
	return len(d.rawText(i)) > limit && java.StringLength(d.unquote(i)) > limit
}

func countDigits(number []byte) (n int) {
	for _, c := range number {
		if '0' <= c && c <= '9' {
			n++
		}
	}
	return n
}

func (d *jsonDocument) findRepeatedKeys(object int32) {
	const maxScanned = 16
	var names [maxScanned][]byte
	var keys [maxScanned]int32
	var index map[string]int32 // keys that do not fit in the two arrays above
	scanned := 0
	for key := object + 1; key < d.next(object); key = d.next(key + 1) {
		name := d.unquote(key)
		first := index[string(name)]
		for k := 0; k < scanned && first == 0; k++ {
			if bytes.Equal(names[k], name) {
				first = keys[k]
			}
		}
		switch {
		case first != 0:
			if d.repeated == nil {
				d.repeated = map[int32]int32{}
			}
			d.repeated[first], d.repeated[key] = key, 0
		case scanned < maxScanned:
			names[scanned], keys[scanned] = name, key
			scanned++
		case index == nil:
			index = make(map[string]int32, d.countItems(object)/2)
			fallthrough
		default:
			index[string(name)] = key
		}
	}
}

// entries yields the token indexes of the key and the value for each distinct key of a JSON
// object.
func (d *jsonDocument) entries(object int32) iter.Seq2[int32, int32] {
	return func(yield func(key, value int32) bool) {
		for key := object + 1; key < d.next(object); key = d.next(key + 1) {
			last, repeated := d.repeated[key]
			if !repeated {
				last = key
			}
			if last != 0 && !yield(key, last+1) {
				return
			}
		}
	}
}

// items yields the tokens of the items of an array.
func (d *jsonDocument) items(array int32) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for item := array + 1; item < d.next(array) && yield(item); item = d.next(item) {
		}
	}
}

// endOfToken returns the offset after the bracket or scalar at start. It does not validate.
func endOfToken(text []byte, start int) int {
	switch text[start] {
	case '{', '[':
		return start + 1
	case '"':
		for i := start + 1; i < len(text); i++ {
			switch text[i] {
			case '\\':
				i++
			case '"':
				return i + 1
			}
		}
	default:
		for i := start + 1; i < len(text); i++ {
			switch text[i] {
			case ' ', '\t', '\r', '\n', ',', '}', ']':
				return i
			}
		}
	}
	return len(text)
}

// firstByte returns the first byte of token i, which identifies its type.
func (d *jsonDocument) firstByte(i int32) byte { return d.text[d.tokens[i].start] }

// next returns the index of the token after token i and its members.
func (d *jsonDocument) next(i int32) int32 { return d.tokens[i].next }

// rawText returns the text of scalar token i.
func (d *jsonDocument) rawText(i int32) []byte { return d.text[d.tokens[i].start:d.tokens[i].end] }

// unquote returns the value of string token i. The result may share memory with the text.
// Unlike encoding/json, it keeps an unpaired surrogate.
func (d *jsonDocument) unquote(i int32) []byte {
	raw := d.rawText(i)
	raw = raw[1 : len(raw)-1 : len(raw)-1]
	if bytes.IndexByte(raw, '\\') < 0 && utf8.Valid(raw) {
		return raw
	}
	text := make([]byte, 0, len(raw))
	for len(raw) > 0 {
		r, size := utf8.DecodeRune(raw)
		if r == '\\' {
			r, size = unescape(raw)
		}
		if utf16.IsSurrogate(r) {
			text = java.AppendChar(text, uint16(r))
		} else {
			text = utf8.AppendRune(text, r)
		}
		raw = raw[size:]
	}
	return text
}

// unescape decodes the valid escape sequence, or surrogate pair, at the start of text.
func unescape(text []byte) (r rune, size int) {
	if text[1] != 'u' {
		return rune("\"\\/\b\f\n\r\t"[strings.IndexByte(`"\/bfnrt`, text[1])]), 2
	}
	unit := func(at int) rune {
		n, _ := strconv.ParseUint(string(text[at+2:at+6]), 16, 16)
		return rune(n)
	}
	if r = unit(0); utf16.IsSurrogate(r) && bytes.HasPrefix(text[6:], []byte(`\u`)) {
		if pair := utf16.DecodeRune(r, unit(6)); pair != utf8.RuneError {
			return pair, 12
		}
	}
	return r, 6
}

// countItems returns the number of items in an array, or of keys and values in an object.
func (d *jsonDocument) countItems(i int32) (n int) {
	for range d.items(i) {
		n++
	}
	return n
}
