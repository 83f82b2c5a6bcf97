package column

import (
	"encoding/binary"
	"errors"

	"cdcd/digits"
)

// Value types of MySQL's binary JSON. Source: MySQL sql-common/json_binary.cc.
const (
	jsonSmallObject = 0x00
	jsonLargeObject = 0x01
	jsonSmallArray  = 0x02
	jsonLargeArray  = 0x03
	jsonLiteral     = 0x04
	jsonInt16       = 0x05
	jsonUint16      = 0x06
	jsonInt32       = 0x07
	jsonUint32      = 0x08
	jsonInt64       = 0x09
	jsonUint64      = 0x0a
	jsonDouble      = 0x0b
	jsonString      = 0x0c
	jsonOpaque      = 0x0f
)

// maxJSONDepth is the maximum nesting depth of a JSON column. Source: MySQL
// sql-common/json_syntax_check.h, JSON_DOCUMENT_MAX_DEPTH.
const maxJSONDepth = 100

var errJSON = errors.New("the binary JSON is malformed")

// appendJSON appends the text of a binary JSON document as Debezium formats it for binlog rows:
// no white space, keys in stored order, and numbers without exponents. The running time and the
// output size are linear in len(b), even for corrupt input. c.Exact selects the server's format.
func (c *Cursor) appendJSON(dst, b []byte) ([]byte, error) {
	j := jsonPrinter{mark: plainMark, exact: c.Exact}
	return j.printDocument(dst, b)
}

// appendEscapedJSON is like appendJSON, but escapes the text for embedding in a JSON string
// ([event.Escaped]). If the document contains invalid UTF-8 or a four-byte character, it
// appends nothing and returns false.
func (c *Cursor) appendEscapedJSON(dst, b []byte) ([]byte, bool, error) {
	j := jsonPrinter{mark: escapedMark, exact: c.Exact}
	out, err := j.printDocument(dst, b)
	if j.needsEncoder {
		return out[:len(dst)], false, err
	}
	return out, true, err
}

func (j *jsonPrinter) printDocument(dst, b []byte) ([]byte, error) {
	if len(b) == 0 {
		return dst, errJSON
	}
	j.dst, j.unclaimed = dst, len(b)
	err := j.printValue(b[0], b[1:])
	return j.dst, err
}

// jsonPrinter converts one binary JSON document to text.
type jsonPrinter struct {
	dst   []byte
	depth int
	mark  quoteMark
	exact bool // see Cursor.Exact
	// needsEncoder is set if a string contains invalid UTF-8 or a four-byte character. Escaping
	// the document must then be left to the Kafka record encoder.
	needsEncoder bool
	// unclaimed is the document's size minus the bytes consumed so far. Values in a valid
	// document do not overlap, so it becomes negative only if a corrupt document refers to the
	// same bytes twice. Such a document is rejected, because its text could grow without limit.
	unclaimed int
}

func (j *jsonPrinter) claimBytes(n int) error {
	if j.unclaimed -= n; j.unclaimed < 0 {
		return errJSON
	}
	return nil
}

// printValue prints the value of type t at the start of b.
func (j *jsonPrinter) printValue(t byte, b []byte) error {
	switch t {
	case jsonSmallObject, jsonLargeObject, jsonSmallArray, jsonLargeArray:
		return j.printContainer(t, b)
	case jsonLiteral:
		return j.printLiteral(b)
	case jsonInt16, jsonUint16, jsonInt32, jsonUint32, jsonInt64, jsonUint64, jsonDouble:
		return j.printNumber(t, b)
	case jsonString:
		return j.printString(b)
	case jsonOpaque:
		return j.printOpaque(b)
	default:
		return errJSON
	}
}

// jsonContainer is a binary JSON object or array. Its layout is: member count, size, key
// entries (objects only), value entries (type and offset), keys and values. The width field is
// the size of each count and offset, 2 or 4 bytes. Offsets are relative to b, which is the
// whole container.
type jsonContainer struct {
	b      []byte
	width  int
	n      int
	values int // offset in b of the first (type, offset) value entry
	object bool
}

func (j *jsonPrinter) printContainer(t byte, b []byte) error {
	var c jsonContainer
	if err := c.parseHeader(t, b); err != nil {
		return err
	}
	if j.depth++; j.depth > maxJSONDepth {
		return errJSON
	}
	if err := j.claimBytes(c.values + c.n*(1+c.width)); err != nil {
		return err
	}
	if err := j.printMembers(&c); err != nil {
		return err
	}
	j.depth--
	return nil
}

// parseHeader reads the header of a container and checks that it has room for
// its entries.
func (c *jsonContainer) parseHeader(t byte, b []byte) error {
	c.width, c.object = 2, t == jsonSmallObject || t == jsonLargeObject
	if t == jsonLargeObject || t == jsonLargeArray {
		c.width = 4
	}
	if len(b) < 2*c.width {
		return errJSON
	}
	c.b = b
	size := c.uintAt(c.width)
	if size > len(b) {
		return errJSON
	}
	c.b, c.n, c.values = b[:size], c.uintAt(0), 2*c.width
	if c.object {
		c.values += c.n * (c.width + 2)
	}
	if c.values+c.n*(1+c.width) > size {
		return errJSON
	}
	return nil
}

// uintAt reads an unsigned integer of c.width bytes at offset i in c.b.
func (c *jsonContainer) uintAt(i int) int {
	if c.width == 2 {
		return int(binary.LittleEndian.Uint16(c.b[i:]))
	}
	return int(binary.LittleEndian.Uint32(c.b[i:]))
}

// printMembers prints a JSON object or array. Keys, short strings and literals make up most of
// a document, so they are handled inline for speed.
func (j *jsonPrinter) printMembers(c *jsonContainer) error {
	separator, closing := bracketPair(c.object)
	b, dst := c.b, j.dst
	if c.n == 0 {
		dst = append(dst, separator)
	}
	for i := range c.n {
		dst = j.appendPunctuation(dst, separator)
		if c.object {
			start, n := c.keyAt(i)
			if j.unclaimed -= n; start+n > len(b) || j.unclaimed < 0 {
				return errJSON
			}
			dst = j.appendPunctuation(j.appendQuoted(dst, b, start, start+n), ':')
		}
		separator = ','
		t, at := c.valueAt(i)
		switch {
		case at >= len(b):
			return errJSON
		case t == jsonString && b[at] < 0x80:
			n := int(b[at])
			if j.unclaimed -= n; at+1+n > len(b) || j.unclaimed < 0 {
				return errJSON
			}
			dst = j.appendQuoted(dst, b, at+1, at+1+n)
		case t == jsonLiteral && b[at] <= 2:
			dst = appendLiteral(dst, b[at])
		default:
			j.dst = dst
			if err := j.printValue(t, b[at:]); err != nil {
				return err
			}
			dst = j.dst
		}
	}
	dst = append(dst, closing)
	j.dst = dst
	return nil
}

// valueAt returns the type of value i and its offset in c.b, which the caller must
// bounds-check. A small value is stored inline in the entry's offset field.
func (c *jsonContainer) valueAt(i int) (t byte, at int) {
	entry := c.values + i*(1+c.width)
	if t = c.b[entry]; t-jsonLiteral <= byte(c.width) { // literals and integers that fit in c.width bytes
		return t, entry + 1
	}
	return t, c.uintAt(entry + 1)
}

// keyAt returns the offset in c.b and the length of key i. The caller must bounds-check them.
func (c *jsonContainer) keyAt(i int) (start, n int) {
	entry := 2*c.width + i*(c.width+2)
	return c.uintAt(entry), int(binary.LittleEndian.Uint16(c.b[entry+c.width:]))
}

// bracketPair returns the delimiters of an object or array.
func bracketPair(object bool) (open, closing byte) {
	if object {
		return '{', '}'
	}
	return '[', ']'
}

func (j *jsonPrinter) printLiteral(b []byte) error {
	if len(b) == 0 || b[0] > 2 {
		return errJSON
	}
	j.dst = appendLiteral(j.dst, b[0])
	return nil
}

func appendLiteral(dst []byte, literal byte) []byte {
	switch literal {
	case 0:
		return append(dst, "null"...)
	case 1:
		return append(dst, "true"...)
	}
	return append(dst, "false"...)
}

// readVarint reads a length of at most five bytes, seven bits each, lowest first.
func readVarint(b []byte) (n int, rest []byte, err error) {
	for i := 0; i < len(b) && i < 5; i++ {
		n |= int(b[i]&0x7f) << (7 * i)
		if b[i]&0x80 == 0 {
			return n, b[i+1:], nil
		}
	}
	return 0, nil, errJSON
}

// readPayload returns the bytes of a length-prefixed string or opaque value.
func (j *jsonPrinter) readPayload(b []byte) ([]byte, error) {
	n, rest, err := readVarint(b)
	if err != nil || n > len(rest) {
		return nil, errJSON
	}
	return rest[:n], j.claimBytes(n)
}

func (j *jsonPrinter) printString(b []byte) error {
	s, err := j.readPayload(b)
	if err == nil {
		j.dst = j.appendQuoted(j.dst, s, 0, len(s))
	}
	return err
}

func (j *jsonPrinter) printInt(n int64) { j.dst = digits.AppendInt(j.dst, n) }
