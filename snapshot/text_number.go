package snapshot

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/schema"
)

var (
	errNumber = errors.New("invalid number for the column type in the snapshot query's result")
	errMember = errors.New("the value is not a member of the ENUM or SET in the table definition stored by cdcd")
)

func (c *textColumn) compileInt(def *schema.Column) {
	switch def.Type {
	case schema.TypeBool, schema.TypeTinyInt:
		c.size = 1
	case schema.TypeSmallInt:
		c.size = 2
	case schema.TypeMediumInt:
		c.size = 3
	case schema.TypeInt:
		c.size = 4
	default:
		c.size = 8
	}
	c.decode = decodeInt
	if def.Unsigned || def.Zerofill {
		c.decode = decodeUint
	}
}

func decodeInt(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	negative := len(text) > 0 && text[0] == '-'
	if negative {
		text = text[1:]
	}
	n, ok := parseUint(text)
	limit := uint64(1) << (8*c.size - 1)
	if negative {
		limit++ // the negative range is larger by one
	}
	if !ok || n >= limit {
		return errNumber
	}
	if negative {
		n = -n
	}
	*v = event.Value{Kind: event.Int, Num: n}
	return nil
}

func decodeUint(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	n, ok := parseUint(text)
	if !ok || n > math.MaxUint64>>(64-8*c.size) {
		return errNumber
	}
	*v = event.Value{Kind: event.Uint, Num: n}
	return nil
}

// parseUint parses decimal digits with any number of leading zeros.
func parseUint(text []byte) (n uint64, ok bool) {
	const last = math.MaxUint64 / 10
	for _, b := range text {
		digit := uint64(b - '0')
		if digit > 9 || (n >= last && (n > last || digit > math.MaxUint64%10)) {
			return 0, false
		}
		n = n*10 + digit
	}
	return n, len(text) > 0
}

// maxFloatLength is the largest p for which FLOAT(p) is single precision.
const maxFloatLength = 24

// compileFloat chooses the decoder for a FLOAT or DOUBLE column. The server rounds a FLOAT to
// six digits, which matches Debezium's snapshots. It returns a DOUBLE at full precision.
func (c *textColumn) compileFloat(def *schema.Column) {
	c.decode = decodeFloat64
	if def.Type == schema.TypeFloat && (def.Length <= maxFloatLength || def.Scale >= 0) {
		c.decode = decodeFloat32
	}
}

// withFloats adds t's FLOAT columns to a copy of the list of columns that are read at full
// precision. A REAL is a FLOAT in the SQL mode REAL_AS_FLOAT.
func withFloats(t *schema.Table, exact []int) []int {
	exact = slices.Clone(exact)
	for i := range t.Columns {
		if c := &t.Columns[i]; (c.Type == schema.TypeFloat || (c.Type == schema.TypeReal && c.Scale < 0)) && !slices.Contains(exact, i) {
			exact = append(exact, i)
		}
	}
	return exact
}

func decodeFloat32(_ *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	f, ok := parseFloat(text, 32)
	if !ok {
		return errNumber
	}
	*v = event.Value{Kind: event.Float32, Num: uint64(math.Float32bits(float32(f)))}
	return nil
}

func decodeFloat64(_ *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	f, ok := parseFloat(text, 64)
	if !ok {
		return errNumber
	}
	*v = event.Value{Kind: event.Float64, Num: math.Float64bits(f)}
	return nil
}

// parseFloat parses the server's number format. It rejects the other forms that
// strconv.ParseFloat accepts.
func parseFloat(text []byte, bits int) (float64, bool) {
	for _, b := range text {
		if b-'0' > 9 && b != '.' && b != '-' && b != '+' && b != 'e' {
			return 0, false
		}
	}
	f, err := strconv.ParseFloat(string(text), bits)
	return f, err == nil
}

// compileBit chooses the decoder for a BIT column, which the server sends as big-endian bytes.
func (c *textColumn) compileBit(def *schema.Column) error {
	bits := max(def.Length, 1)
	if bits > 64 {
		return fmt.Errorf("%w: BIT(%d)", errColumnType, bits)
	}
	c.size, c.decode = (bits+7)/8, decodeBit
	return nil
}

func decodeBit(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	if len(text) != c.size {
		return errLength
	}
	n := uint64(0)
	for _, b := range text {
		n = n<<8 | uint64(b)
	}
	*v = event.Value{Kind: event.Bit, Num: n}
	return nil
}

// compileMembers chooses the decoder for an ENUM or SET column. It normally selects the numeric
// value, because labels are ambiguous: an empty label looks like an invalid value, and
// character set conversion may alter a label.
//
// If a label in the table definition contains "?", it selects the label instead. The definition
// may then be wrong, because SHOW CREATE TABLE prints "?" for characters outside the Basic
// Multilingual Plane.
func (c *textColumn) compileMembers(def *schema.Column) {
	if hasUncertainLabels(def) {
		c.decode, c.kind = decodeBytes, event.String
		return
	}
	c.selectMemberNumber(def)
}

func hasUncertainLabels(def *schema.Column) bool {
	return slices.ContainsFunc(def.Members, func(label string) bool { return strings.Contains(label, "?") })
}

// selectMemberNumber selects the numeric value of an ENUM or SET.
func (c *textColumn) selectMemberNumber(def *schema.Column) {
	c.expression = "CAST(" + c.expression + " AS UNSIGNED)"
	c.members, c.decode = len(def.Members), decodeEnum
	if def.Type == schema.TypeSet {
		c.decode = decodeSet
	}
}

func decodeEnum(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	n, ok := parseUint(text)
	if !ok || n > uint64(c.members) {
		return errMember
	}
	*v = event.Value{Kind: event.Enum, Num: n}
	return nil
}

func decodeSet(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	n, ok := parseUint(text)
	if !ok || n>>uint(c.members) != 0 {
		return errMember
	}
	*v = event.Value{Kind: event.Set, Num: n}
	return nil
}
