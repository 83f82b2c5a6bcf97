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

// maxJSONDepth is how deep arrays and objects nest in a JSON column.
// Source: MySQL sql-common/json_syntax_check.h, JSON_DOCUMENT_MAX_DEPTH.
const maxJSONDepth = 100

var errJSON = errors.New("the binary JSON is malformed")

// appendJSON appends the text of a binary JSON document as Debezium prints it
// in the stream: no white space, keys as stored, numbers in plain notation.
// Time and output are linear in the size of b, whatever it holds.
func appendJSON(dst, b []byte) ([]byte, error) {
	j := jsonText{mark: plainMark}
	return j.document(dst, b)
}

// appendEscapedJSON is appendJSON for a document that is [event.Escaped]. It appends nothing, and
// returns false, where that cannot be.
func appendEscapedJSON(dst, b []byte) ([]byte, bool, error) {
	j := jsonText{mark: escapedMark}
	out, err := j.document(dst, b)
	if j.needsPrinter {
		return out[:len(dst)], false, err
	}
	return out, true, err
}

func (j *jsonText) document(dst, b []byte) ([]byte, error) {
	if len(b) == 0 {
		return dst, errJSON
	}
	j.dst, j.unclaimed = dst, len(b)
	err := j.value(b[0], b[1:])
	return j.dst, err
}

// jsonText prints one document.
type jsonText struct {
	dst   []byte
	depth int
	mark  quoteMark
	// needsPrinter tells that a string has a character that is left to the printer of records.
	needsPrinter bool
	// unclaimed is the bytes of the document that no value has used yet. Since
	// values do not overlap, a document that goes below zero refers to some
	// twice, and could unfold into any size.
	unclaimed int
}

func (j *jsonText) claim(n int) error {
	if j.unclaimed -= n; j.unclaimed < 0 {
		return errJSON
	}
	return nil
}

// value prints the value of type t at the start of b.
func (j *jsonText) value(t byte, b []byte) error {
	switch t {
	case jsonSmallObject, jsonLargeObject, jsonSmallArray, jsonLargeArray:
		return j.container(t, b)
	case jsonLiteral:
		return j.literal(b)
	case jsonInt16, jsonUint16, jsonInt32, jsonUint32, jsonInt64, jsonUint64, jsonDouble:
		return j.number(t, b)
	case jsonString:
		return j.text(b)
	case jsonOpaque:
		return j.opaque(b)
	default:
		return errJSON
	}
}

// jsonContainer is an object or array: its number of members and its size,
// then for objects where each key is, then the type of each value and where it
// is, then keys and values. Numbers and offsets have width bytes; offsets count
// from the start of b, which is all of the container.
type jsonContainer struct {
	b      []byte
	width  int
	n      int
	values int // where the value entries start
	object bool
}

func (j *jsonText) container(t byte, b []byte) error {
	var c jsonContainer
	if err := c.open(t, b); err != nil {
		return err
	}
	if j.depth++; j.depth > maxJSONDepth {
		return errJSON
	}
	if err := j.claim(c.values + c.n*(1+c.width)); err != nil {
		return err
	}
	if err := j.members(&c); err != nil {
		return err
	}
	j.depth--
	return nil
}

// open reads the header of a container and checks that it has room for
// its entries.
func (c *jsonContainer) open(t byte, b []byte) error {
	c.width, c.object = 2, t == jsonSmallObject || t == jsonLargeObject
	if t == jsonLargeObject || t == jsonLargeArray {
		c.width = 4
	}
	if len(b) < 2*c.width {
		return errJSON
	}
	c.b = b
	size := c.offset(c.width)
	if size > len(b) {
		return errJSON
	}
	c.b, c.n, c.values = b[:size], c.offset(0), 2*c.width
	if c.object {
		c.values += c.n * (c.width + 2)
	}
	if c.values+c.n*(1+c.width) > size {
		return errJSON
	}
	return nil
}

// offset reads the number of c.width bytes at i.
func (c *jsonContainer) offset(i int) int {
	if c.width == 2 {
		return int(binary.LittleEndian.Uint16(c.b[i:]))
	}
	return int(binary.LittleEndian.Uint32(c.b[i:]))
}

// members prints a container. Keys, short strings and literals, which most of a document is,
// take no call but that of quote.
func (j *jsonText) members(c *jsonContainer) error {
	separator, shut := brackets(c.object)
	b, dst := c.b, j.dst
	if c.n == 0 {
		dst = append(dst, separator)
	}
	for i := range c.n {
		if c.object {
			start, n := c.keyAt(i)
			if j.unclaimed -= n; start+n > len(b) || j.unclaimed < 0 {
				return errJSON
			}
			dst = append(j.quote(append(dst, separator), b, start, start+n), ':')
		} else {
			dst = append(dst, separator)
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
			dst = j.quote(dst, b, at+1, at+1+n)
		case t == jsonLiteral && b[at] <= 2:
			dst = appendLiteral(dst, b[at])
		default:
			j.dst = dst
			if err := j.value(t, b[at:]); err != nil {
				return err
			}
			dst = j.dst
		}
	}
	dst = append(dst, shut)
	j.dst = dst
	return nil
}

// valueAt returns the type of value i and where it is said to be: it stands in its entry if it
// fits there.
func (c *jsonContainer) valueAt(i int) (t byte, at int) {
	entry := c.values + i*(1+c.width)
	if t = c.b[entry]; t-jsonLiteral <= byte(c.width) { // up to numbers of that size
		return t, entry + 1
	}
	return t, c.offset(entry + 1)
}

// keyAt tells where key i is said to be: its entry has an offset, and a length of two bytes.
func (c *jsonContainer) keyAt(i int) (start, n int) {
	entry := 2*c.width + i*(c.width+2)
	return c.offset(entry), int(binary.LittleEndian.Uint16(c.b[entry+c.width:]))
}

// brackets are what a container stands in.
func brackets(object bool) (open, shut byte) {
	if object {
		return '{', '}'
	}
	return '[', ']'
}

func (j *jsonText) literal(b []byte) error {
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

// varint reads a length of at most five bytes, seven bits each, lowest first.
func varint(b []byte) (n int, rest []byte, err error) {
	for i := 0; i < len(b) && i < 5; i++ {
		n |= int(b[i]&0x7f) << (7 * i)
		if b[i]&0x80 == 0 {
			return n, b[i+1:], nil
		}
	}
	return 0, nil, errJSON
}

// payload takes the bytes of a string or opaque value.
func (j *jsonText) payload(b []byte) ([]byte, error) {
	n, rest, err := varint(b)
	if err != nil || n > len(rest) {
		return nil, errJSON
	}
	return rest[:n], j.claim(n)
}

func (j *jsonText) text(b []byte) error {
	s, err := j.payload(b)
	if err == nil {
		j.dst = j.quote(j.dst, s, 0, len(s))
	}
	return err
}

// itoa prints a number.
func (j *jsonText) itoa(n int64) { j.dst = digits.AppendInt(j.dst, n) }
