package snapshot

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	jis "golang.org/x/text/encoding/japanese"

	"cdcd/event"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// ErrInvalidKey means that rows cannot be selected by the given columns or values.
var ErrInvalidKey = errors.New("invalid row key")

// The next steps for an ErrInvalidKey.
const (
	adviceStaleKey = "; if the table was altered, retry when the connector has caught up"
	adviceOtherKey = "; repair the table with a snapshot instead"
)

const (
	nullLiteral    = "NULL"
	invalidLiteral = "INVALID" // stands for every invalid date, and is not SQL
)

// KeySet identifies rows by the exact values of some columns, regardless of their collation. It
// is immutable.
type KeySet struct {
	table    *schema.Table
	columns  []int
	parts    []keyPart
	charsets []string // the character set in which each part is compared
	merges   []bool   // whether all invalid dates of each part are one value
	keys     []Key
	index    map[string]int // the first position of each key in keys
}

// NewKeySet validates keys, which may come from an untrusted source. Each has one value for
// each given column of t. If one is [repair.InvalidDates], the invalid dates of that column are equal in
// all keys. An error wraps ErrInvalidKey, and contains no value.
func NewKeySet(t *schema.Table, columns []int, keys [][]event.Value) (*KeySet, error) {
	if len(columns) == 0 {
		return nil, fmt.Errorf("%w: table %s: the repair or verification names no key columns to select its rows", ErrInvalidKey, t.ID)
	}
	s := &KeySet{table: t, columns: columns, index: make(map[string]int, len(keys))}
	for n, i := range columns {
		if i < 0 || i >= len(t.Columns) || slices.Contains(columns[:n], i) {
			return nil, fmt.Errorf("%w: table %s: unknown or repeated key column in a repair or verification"+adviceStaleKey, ErrInvalidKey, t.ID)
		}
		p, ordered := newKeyPart(t, i)
		if p.literal == nil {
			return nil, fmt.Errorf("%w: table %s: cannot select rows by column %s of type %s"+adviceOtherKey, ErrInvalidKey, t.ID, t.Columns[i].Name, t.Columns[i].TypeText)
		}
		if hasUncertainLabels(&t.Columns[i]) && !slices.Contains(t.Key, i) { // rows contain its labels, not its numbers
			return nil, fmt.Errorf("%w: table %s: cannot select rows by column %s, because an ENUM or SET label contains '?', which may stand for another character"+adviceOtherKey, ErrInvalidKey, t.ID, t.Columns[i].Name)
		}
		if !ordered && p.compare != nil { // the server compares the bare number inexactly
			p.name = p.selectExpr
		}
		s.parts = append(s.parts, p)
		s.merges = append(s.merges, p.hasDate() && p.typ != schema.TypeTimestamp &&
			slices.ContainsFunc(keys, func(k []event.Value) bool { return n < len(k) && repair.IsInvalidDates(k[n]) }))
	}
	for _, values := range keys {
		if err := s.addKey(values); err != nil {
			return nil, err
		}
	}
	for n := range s.parts {
		charset := t.Columns[columns[n]].Charset
		// A scan fails on a value of t.Key that does not convert back. Such a column therefore keeps its
		// index, unless a valid character of the key may be stored with another code.
		ambiguous := hasSeveralEncodings
		if slices.Contains(t.Key, columns[n]) {
			ambiguous = hasDuplicateCharacter
		}
		if slices.ContainsFunc(s.keys, func(k Key) bool { return ambiguous(charset, k[n]) }) {
			s.parts[n].name, charset = "CONVERT("+s.parts[n].name+" USING utf8mb4)", "utf8mb4" // cannot use an index
		}
		s.charsets = append(s.charsets, charset)
	}
	return s, nil
}

// IsConverted reports whether a lookup converts a column, and so uses neither its index nor its collation.
func (s *KeySet) IsConverted() bool {
	for n, i := range s.columns {
		if s.charsets[n] != s.table.Columns[i].Charset {
			return true
		}
	}
	return false
}

// hasSeveralEncodings reports whether different strings of a character set may convert to a literal.
// Converting the literal back would then select only one of them.
func hasSeveralEncodings(charset, literal string) bool {
	switch charset {
	case "", "utf8mb4", "utf8mb3", "utf8", "ucs2", "utf16", "utf16le", "utf32", "latin1":
		return false
	}
	text := Key{literal}.Plain()
	switch charset {
	case "cp932", "eucjpms":
		if !isASCII(text) {
			return true
		}
	case "armscii8":
		return strings.ContainsAny(text, "'(),-.?")
	}
	return strings.ContainsAny(text, "?\\~\uFFFD") // unassigned codes, and the duplicates in sjis and ujis
}

// hasDuplicateCharacter reports whether a literal contains a character that may have several codes.
func hasDuplicateCharacter(charset, literal string) bool {
	switch charset {
	case "cp932", "eucjpms":
		return strings.ContainsAny(Key{literal}.Plain(), cp932Extensions())
	case "sjis", "ujis":
		return strings.ContainsAny(Key{literal}.Plain(), `\~`)
	case "armscii8":
		return strings.ContainsAny(Key{literal}.Plain(), "'(),-.")
	}
	return false
}

// cp932Extensions returns the characters of the NEC and IBM extensions of cp932. They include
// every character that has several codes, in eucjpms too.
var cp932Extensions = sync.OnceValue(func() string {
	all := []rune{'\uFF5E'} // has two codes only in eucjpms
	decoder := jis.ShiftJIS.NewDecoder()
	for _, lead := range []byte{0x87, 0xED, 0xEE, 0xFA, 0xFB, 0xFC} {
		for trail := byte(0x40); trail <= 0xFC; trail++ {
			text, _ := decoder.Bytes([]byte{lead, trail}) // an unassigned code becomes U+FFFD
			r, _ := utf8.DecodeRune(text)
			all = append(all, r)
		}
	}
	return string(all)
})

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

func (s *KeySet) addKey(values []event.Value) error {
	if len(values) != len(s.parts) {
		return fmt.Errorf("%w: table %s: a key to repair or verify has %d values for %d key columns"+adviceStaleKey, ErrInvalidKey, s.table.ID, len(values), len(s.parts))
	}
	key := make(Key, len(values))
	for n := range values {
		def := &s.table.Columns[s.columns[n]]
		var ok bool
		if key[n], ok = s.formatLiteral(n, &values[n]); !ok || (key[n] != invalidLiteral && !isValidKeyValue(def, &values[n])) {
			return fmt.Errorf("%w: table %s: a key to repair or verify has a value that does not fit the type of column %s"+adviceStaleKey, ErrInvalidKey, s.table.ID, def.Name)
		}
	}
	if _, repeated := s.index[key.mapKey()]; !repeated {
		s.index[key.mapKey()] = len(s.keys)
	}
	s.keys = append(s.keys, key)
	return nil
}

func (s *KeySet) formatLiteral(part int, v *event.Value) (string, bool) {
	if v.Kind == event.Null {
		return nullLiteral, true
	}
	if s.merges[part] && (v.Kind == event.Date || v.Kind == event.Datetime) && !event.UnpackCivil(v.Num).IsDate() {
		return invalidLiteral, true
	}
	return s.parts[part].literal(v)
}

// isValidKeyValue checks what keyPart.literal assumes of a value from the server.
func isValidKeyValue(def *schema.Column, v *event.Value) bool {
	switch v.Kind {
	case event.Date, event.Datetime, event.Timestamp:
		t, _ := civilOf(v)
		return t.Year >= 0 && t.Year <= 9999 && t.Month <= 12 && t.Hour < 24 && t.Minute < 60 && t.Second < 60 && t.Us < microsPerSecond
	case event.Time:
		limit := ((maxTimeHours + 1) * time.Hour).Microseconds()
		return -limit < v.Int64() && v.Int64() < limit
	case event.String:
		if def.Type == schema.TypeInet4 || def.Type == schema.TypeInet6 { // these literals are not escaped
			address, err := netip.ParseAddr(string(v.Bytes))
			return err == nil && address.Zone() == ""
		}
	}
	return true
}

// Index returns the position of the first key that a snapshot or binlog row has, or -1.
func (s *KeySet) Index(row []event.Value) int {
	key := make(Key, len(s.parts))
	for n, i := range s.columns {
		var ok bool
		if key[n], ok = s.formatLiteral(n, &row[i]); !ok {
			return -1
		}
	}
	if i, ok := s.index[key.mapKey()]; ok {
		return i
	}
	return -1
}

// condition returns an SQL condition for some keys of the set. It also selects the rows that are
// equal only in a column's collation.
func (s *KeySet) condition(keys []Key) string {
	var alternatives, list []string
	for _, key := range keys {
		if len(key) == 1 && key[0] != nullLiteral && s.dateCondition(0, key[0]) == "" {
			list = append(list, s.convertLiteral(0, key[0]))
			continue
		}
		terms := make([]string, len(key))
		for n, literal := range key {
			terms[n] = cmp.Or(s.dateCondition(n, literal), s.parts[n].name+" <=> "+s.convertLiteral(n, literal))
		}
		alternatives = append(alternatives, strings.Join(terms, " AND "))
	}
	if len(list) > 0 {
		alternatives = append(alternatives, s.parts[0].name+" IN ("+strings.Join(list, ",")+")")
	}
	if len(alternatives) == 0 {
		return "FALSE"
	}
	return strings.Join(alternatives, " OR ")
}

// dateCondition returns the condition for a date that has no usable literal, and otherwise "".
func (s *KeySet) dateCondition(part int, literal string) string {
	if literal != invalidLiteral {
		return s.parts[part].portableSQL("=", literal)
	}
	// Depending on sql_mode, each function may return NULL for an invalid date.
	return fmt.Sprintf("%[1]s+0 >= 0 AND (YEAR(%[1]s) > 0 AND DAYOFMONTH(%[1]s) BETWEEN 1 AND DAYOFMONTH(LAST_DAY(%[1]s))) IS NOT TRUE", s.parts[part].name)
}

// convertLiteral converts a string to its column's character set. The server's implicit
// conversion would fail the whole query if that set lacks one of the characters.
func (s *KeySet) convertLiteral(part int, literal string) string {
	def := &s.table.Columns[s.columns[part]]
	if charset := s.charsets[part]; charset == "" || charset == "utf8mb4" || isASCII(Key{literal}.Plain()) {
		return literal
	}
	literal = "CONVERT(" + literal + " USING " + def.Charset + ")"
	if def.Collation != "" {
		literal += " COLLATE " + def.Collation
	}
	return literal
}

// NewLookup returns a reader of the rows that have one of the keys, for [ChunkReader.Scan].
func NewLookup(keys *KeySet) (*ChunkReader, error) {
	i, err := NewScan(keys.table)
	if err != nil {
		return nil, err
	}
	i.keys = keys
	i.filterByKeys(keys)
	return i, nil
}

// filterByKeys restricts the rows of i to those of keys, which differs from i.keys at most in its SQL.
func (i *ChunkReader) filterByKeys(keys *KeySet) {
	i.filter, i.keyCondition = keys.condition(keys.keys), keys.condition
}
