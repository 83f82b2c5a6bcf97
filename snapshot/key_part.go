package snapshot

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/schema"
)

// keyPart formats the values of one key column as SQL literals and compares them.
type keyPart struct {
	column int
	typ    schema.Type
	// name is the quoted column name. It includes the table name, because a SELECT alias may
	// shadow the bare name.
	name string
	// literal formats a value as an SQL literal that compares like the column's own values. It
	// returns false if that is not possible.
	literal func(v *event.Value) (string, bool)
	// values is the number of possible values of a small ENUM or SET, and 0 otherwise. The
	// server uses an index on such a column only for equality, so ranges are written as IN
	// lists.
	values      int
	avoidsLess  bool // see keyCodec.forMySQL56
	anySettings bool // see withAnySettings
	// compare orders two literals. It is nil if only the server can compare them.
	compare func(a, b string) int
	// between returns an SQL literal between low and high at which to split a key range. Its
	// last argument is the attempt number, which selects among up to splitTries candidates.
	between func(low, high string, try int) string
	// selectExpr is the SELECT expression that reads the column. The quote function converts
	// its result to an SQL literal.
	selectExpr string
	quote      func(text string) string
}

// newKeyPart prepares column i of t. It returns false if the type does not support range reads.
func newKeyPart(t *schema.Table, i int) (keyPart, bool) {
	def := &t.Columns[i]
	p := keyPart{column: i, typ: def.Type, name: schema.QuoteName(t.ID.Name) + "." + schema.QuoteName(def.Name)}
	switch def.Type {
	case schema.TypeBool, schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt, schema.TypeYear:
		p.initInteger(p.name + "+0")
	case schema.TypeBit:
		p.initInteger("CAST(" + p.name + " AS UNSIGNED)")
	case schema.TypeEnum, schema.TypeSet:
		p.initInteger("CAST(" + p.name + " AS UNSIGNED)")
		return p, p.initEnumOrSet(def)
	case schema.TypeDecimal:
		p.initDecimal(def)
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		p.initFloat()
		// The server rounds a FLOAT(M,D) or DOUBLE(M,D) when it is read but not when it is
		// compared, so its values cannot serve as range bounds.
		return p, def.Scale < 0
	case schema.TypeDate, schema.TypeDatetime, schema.TypeTimestamp, schema.TypeTime:
		p.initTemporal(def)
	case schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText:
		// An index on a TEXT column holds only a prefix of each value. If the collation ignores
		// some characters, equal strings can have different prefixes, so a range scan would
		// miss rows.
		p.initString(def)
		return p, false
	case schema.TypeChar, schema.TypeVarchar:
		p.initString(def)
		// With a NO PAD collation, MariaDB compares a CHAR without trailing spaces but indexes
		// it with them, so a range scan would miss rows.
		return p, def.Type != schema.TypeChar || !strings.Contains(def.Collation, "_nopad_")
	case schema.TypeBinary, schema.TypeVarbinary, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		p.initBinary(def)
	case schema.TypeUUID:
		p.initUUID()
	case schema.TypeInet4, schema.TypeInet6:
		p.initQuoted(func(v *event.Value) (string, bool) { return string(v.Bytes), v.Kind == event.String })
		p.between = betweenAddresses
	default:
		return p, false
	}
	return p, true
}

// initInteger configures a column whose literals are integers.
func (p *keyPart) initInteger(selectExpr string) {
	p.selectExpr, p.quote = selectExpr, asIs
	p.compare, p.between = compareNumbers, betweenNumbers
	p.literal = func(v *event.Value) (string, bool) {
		if v.Kind == event.Int {
			return strconv.FormatInt(v.Int64(), 10), true
		}
		unsigned := []event.Kind{event.Uint, event.Bit, event.Enum, event.Set, event.Year}
		return strconv.FormatUint(v.Num, 10), slices.Contains(unsigned, v.Kind)
	}
}

// initEnumOrSet configures an ENUM or SET key column. Its literals are member numbers, because
// the server sorts by number but compares labels as strings. It returns false for a SET of more
// than 53 members, because the server compares a SET as a double, which would lose bits.
func (p *keyPart) initEnumOrSet(def *schema.Column) bool {
	// Both limits are in bits. A double represents integers of up to 53 bits exactly. A key
	// range becomes an IN list if the column has at most 2^8 possible values.
	const exact, listed = 53, 8
	values := len(def.Members) + 1
	if def.Type == schema.TypeSet {
		values = 1 << min(len(def.Members), exact)
	}
	if values <= 1<<listed {
		p.values = values
	}
	return def.Type != schema.TypeSet || len(def.Members) <= exact
}

// comparisonSQL returns the condition that compares the column with a literal.
func (p *keyPart) comparisonSQL(operator, literal string) string {
	if condition := p.portableSQL(operator, literal); condition != "" {
		return condition
	}
	if p.avoidsLess && operator == "<" {
		return p.name + " <= " + literal + " AND STRCMP(" + p.name + ", " + literal + ") < 0"
	}
	n, err := strconv.Atoi(literal)
	if p.values == 0 || operator == "=" || err != nil {
		return p.name + " " + operator + " " + literal
	}
	first, last := 0, p.values-1
	switch operator {
	case ">":
		first = n + 1
	case ">=":
		first = n
	case "<":
		last = n - 1
	case "<=":
		last = n
	}
	if first > last {
		return "FALSE"
	}
	list := make([]string, 0, last-first+1)
	for i := first; i <= last; i++ {
		list = append(list, strconv.Itoa(i))
	}
	return p.name + " IN (" + strings.Join(list, ",") + ")"
}

func asIs(text string) string { return text }

// compareNumbers compares two decimal strings. They must have the same number of fractional
// digits and no leading zeros.
func compareNumbers(a, b string) int {
	minusA, minusB := strings.HasPrefix(a, "-"), strings.HasPrefix(b, "-")
	switch {
	case minusA && minusB:
		a, b = b, a
	case minusA:
		return -1
	case minusB:
		return 1
	}
	return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b))
}

// initFloat configures a floating-point column. Its literals are exact doubles, because the
// server prints only six digits of a FLOAT.
func (p *keyPart) initFloat() {
	p.selectExpr = p.name + "+0e0"
	p.quote = func(text string) string {
		f, _ := strconv.ParseFloat(text, 64)
		return formatFloat(f)
	}
	p.between = betweenFloats
	p.compare = func(a, b string) int {
		x, _ := strconv.ParseFloat(a, 64)
		y, _ := strconv.ParseFloat(b, 64)
		return cmp.Compare(x, y)
	}
	p.literal = func(v *event.Value) (string, bool) {
		f := v.Float()
		return formatFloat(f), (v.Kind == event.Float32 || v.Kind == event.Float64) && !math.IsNaN(f) && !math.IsInf(f, 0)
	}
}

// formatFloat formats a literal with an exponent. Without one the server would parse it as a
// DECIMAL, which has too few digits.
func formatFloat(f float64) string { return strconv.FormatFloat(f+0, 'e', -1, 64) } // +0 turns -0 into 0

// initString configures a string column. Its literals are UTF-8, which the server converts to
// the column's character set, so the column's collation and index apply.
func (p *keyPart) initString(def *schema.Column) {
	p.selectExpr, p.quote = "HEX(CONVERT("+p.name+" USING utf8mb4))", func(digits string) string {
		return "_utf8mb4 x'" + strings.ToLower(digits) + "'"
	}
	// Generate only ASCII split points unless the column is utf8mb4, because they must be valid
	// in its character set.
	maxSize := int64(asciiRanks)
	if def.Charset == "utf8mb4" {
		maxSize = unicode.MaxRune + asciiRanks
	}
	p.between = func(low, high string, try int) string { return betweenStrings(low, high, try, maxSize) }
	p.literal = func(v *event.Value) (string, bool) {
		return p.quote(hex.EncodeToString(v.Bytes)), v.Kind == event.String && utf8.Valid(v.Bytes)
	}
}

// initBinary configures a binary key column. BINARY literals are padded with zero bytes to the
// column's length, because the server pads stored values but not the literals compared with
// them.
func (p *keyPart) initBinary(def *schema.Column) {
	padded := 0
	if def.Type == schema.TypeBinary && def.Length != 0 {
		padded = max(def.Length, 1)
	}
	p.selectExpr, p.quote = "HEX("+p.name+")", func(digits string) string { return "x'" + strings.ToLower(digits) + "'" }
	// The x'...' literals can be compared as strings: the closing quote sorts before every hex
	// digit, so a prefix sorts first.
	p.compare, p.between = strings.Compare, betweenBytes
	p.literal = func(v *event.Value) (string, bool) {
		return p.quote(hex.EncodeToString(v.Bytes) + strings.Repeat("00", max(padded-len(v.Bytes), 0))), v.Kind == event.Binary
	}
}

// initQuoted configures a column whose literals are quoted strings that need no escaping.
func (p *keyPart) initQuoted(text func(v *event.Value) (string, bool)) {
	p.selectExpr, p.quote = p.name, func(text string) string { return "'" + text + "'" }
	p.literal = func(v *event.Value) (string, bool) {
		s, ok := text(v)
		return p.quote(s), ok
	}
}

// initUUID configures a MariaDB UUID column, which does not sort in byte order.
func (p *keyPart) initUUID() {
	p.between = betweenUUIDs
	p.initQuoted(func(v *event.Value) (string, bool) {
		const size = 16
		ok := v.Kind == event.Binary && len(v.Bytes) <= size
		return formatUUID(padZeros(bytes.Clone(v.Bytes), size)), ok
	})
}

func formatUUID(b []byte) string {
	s := hex.EncodeToString(b)
	return s[:8] + "-" + s[8:12] + "-" + s[12:16] + "-" + s[16:20] + "-" + s[20:]
}
