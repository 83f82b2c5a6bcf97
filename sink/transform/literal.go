package transform

import (
	"cmp"
	"errors"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If a list or map in value.literal of InsertHeader is empty, mixes types or has keys that are
//     not strings, it has no complete schema. It becomes the string that SimpleHeaderConverter
//     would write.

// maxLiteralDepth limits the nesting of lists and maps in InsertHeader's value.literal.
const maxLiteralDepth = 100

var (
	errNotTyped    = errors.New("cannot parse the literal as a type other than string")
	errLiteralDate = problem.New("config.literal", "the literal contains an invalid date or time, which Kafka Connect would silently change")
	errLiteralSize = problem.New("config.literal", "the literal is nested too deeply, or contains a number that is too large")
	errLiteralMix  = problem.New("config.literal", "the literal mixes dates or times with numbers in one list or map, which is not supported")
)

// typedLiteral is a parsed literal. The zero value is null.
type typedLiteral struct {
	schema *shape.Schema
	value  shape.Value
	// text is the string form of a list or map whose members have no common schema. If it is
	// set, the value field is unused.
	text string
}

// parseLiteral returns the value that Kafka Connect infers from a string, or nil for null. A list
// or map without a common schema becomes the string that SimpleHeaderConverter writes for it.
// Source: org.apache.kafka.connect.data.Values.parseString.
func parseLiteral(literal string) (*shape.Node, error) {
	p := literalParser{tokens: splitLiteral(literal)}
	l, err := p.parse(0)
	switch {
	case errors.Is(err, errNotTyped):
		return stringNode(literal), nil
	case err != nil || l.schema == nil:
		return nil, err
	case l.text != "":
		return stringNode(l.text), nil
	}
	return constantNode(l.schema, l.value), nil
}

var literalToken = regexp.MustCompile(`(?s)[:,{}\[\]"]|(?:\\.?|[^:,{}\[\]"\\])+`)

// splitLiteral splits at unescaped delimiters, which are tokens too.
func splitLiteral(literal string) []string { return literalToken.FindAllString(literal, -1) }

type literalParser struct{ tokens []string }

// accept consumes the next token if it equals the given one, and reports whether it did. It
// first skips whitespace tokens, but never the final token.
func (p *literalParser) accept(token string) bool {
	for len(p.tokens) > 1 && java.Trim(p.tokens[0]) == "" {
		p.tokens = p.tokens[1:]
	}
	if len(p.tokens) == 0 || java.Trim(p.tokens[0]) != token {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

// parse reads one value. Like Kafka Connect, it ignores any tokens that follow a top-level
// number, list or map.
func (p *literalParser) parse(depth int) (typedLiteral, error) {
	wordAllowed := depth > 0 || len(p.tokens) == 1
	switch {
	case depth > maxLiteralDepth:
		return typedLiteral{}, errLiteralSize
	case depth > 0 && p.accept(`"`):
		return p.parseQuoted()
	case wordAllowed && p.accept("null"):
		return typedLiteral{}, nil
	case wordAllowed && p.accept("true"):
		return scalarLiteral(shape.Flag(true)), nil
	case wordAllowed && p.accept("false"):
		return scalarLiteral(shape.Flag(false)), nil
	case p.accept("["):
		return p.parseList(depth + 1)
	case p.accept("{"):
		return p.parseMap(depth + 1)
	case len(p.tokens) == 0:
		return typedLiteral{}, errNotTyped
	}
	token := java.Trim(p.tokens[0])
	for _, count := range []int{5, 1} { // the colons of a time split it into five tokens
		if count > len(p.tokens) || token == "" || token[0] < '0' || token[0] > '9' {
			continue
		}
		if l, err := parseTemporal(token + strings.Join(p.tokens[1:count], "")); !errors.Is(err, errNotTyped) {
			p.tokens = p.tokens[count:]
			return l, err
		}
	}
	p.tokens = p.tokens[1:]
	return parseNumber(token)
}

func scalarLiteral(v shape.Value) typedLiteral {
	return typedLiteral{schema: shape.Plain(v.Kind), value: v}
}

func (p *literalParser) parseQuoted() (typedLiteral, error) {
	var content strings.Builder
	for len(p.tokens) > 0 && !p.accept(`"`) {
		content.WriteString(p.tokens[0])
		p.tokens = p.tokens[1:]
	}
	if l, err := parseTemporal(content.String()); !errors.Is(err, errNotTyped) {
		return l, err
	}
	return scalarLiteral(shape.Text(content.String())), nil
}

func (p *literalParser) parseList(depth int) (typedLiteral, error) {
	var items []typedLiteral
	for closed := p.accept("]"); !closed; closed = p.accept("]") {
		item, err := p.parse(depth)
		if err != nil {
			return item, err
		}
		items = append(items, item)
		if p.accept("]") {
			break
		}
		if !p.accept(",") {
			return item, errNotTyped
		}
	}
	s, err := alignLiterals(items)
	if s == nil {
		return typedLiteral{schema: shape.Plain(shape.Array), text: "[" + joinLiterals(items, ",") + "]"}, err
	}
	list := typedLiteral{schema: shape.ArrayOf(s), value: shape.List()}
	for _, item := range items {
		list.value.Items = append(list.value.Items, item.value)
	}
	return list, nil
}

func (p *literalParser) parseMap(depth int) (typedLiteral, error) {
	var keys, values []typedLiteral
	for !p.accept("}") {
		key, err := p.parse(depth)
		if err != nil || key.schema == nil || !p.accept(":") {
			return key, cmp.Or(err, errNotTyped)
		}
		value, err := p.parse(depth)
		if err != nil {
			return value, err
		}
		keys, values = append(keys, key), append(values, value)
		p.accept(",")
	}
	keySchema, err := alignLiterals(keys)
	var valueSchema *shape.Schema
	if keySchema != nil {
		valueSchema, err = alignLiterals(values)
	}
	var entries []typedLiteral // alternating keys and values; a repeated key keeps its last value
	positions := map[string]int{}
	for i, key := range keys {
		if at, ok := positions[key.String()]; ok {
			entries[at+1] = values[i]
			continue
		}
		positions[key.String()], entries = len(entries), append(entries, key, values[i])
	}
	if valueSchema == nil || keySchema.Kind != shape.String {
		return typedLiteral{schema: shape.Plain(shape.Map), text: "{" + joinLiterals(entries, ",:") + "}"}, err
	}
	m := typedLiteral{schema: &shape.Schema{Kind: shape.Map, Keys: keySchema, Items: valueSchema}, value: shape.Value{Kind: shape.Map}}
	for _, e := range entries {
		m.value.Items = append(m.value.Items, e.value)
	}
	return m, nil
}

// alignLiterals converts numbers to the widest of their types, and returns the common schema
// of the literals, or nil.
func alignLiterals(list []typedLiteral) (*shape.Schema, error) {
	var common *shape.Schema
	hasNull, uniform := false, true
	for _, l := range list {
		switch s := l.schema; {
		case s == nil:
			hasNull = true
			continue
		case common == nil:
			common = s
		case s.Name != common.Name && max(s.Kind, common.Kind) <= shape.Float64:
			return nil, errLiteralMix
		case max(s.Kind, common.Kind) <= shape.Float64:
			common = slices.MaxFunc([]*shape.Schema{s, common}, func(a, b *shape.Schema) int { return int(a.Kind) - int(b.Kind) })
		case s.Kind != common.Kind:
			return nil, nil
		default:
			uniform = uniform && reflect.DeepEqual(s, common)
		}
		uniform = uniform && l.text == ""
	}
	switch {
	case common != nil && hasNull: // the common schema is not optional, so it cannot hold a null
		return nil, errNotTyped
	case common == nil || !uniform:
		return nil, nil
	}
	for i, l := range list {
		if l.schema.Kind != common.Kind {
			list[i].value, _ = castValue(l.value, l.schema, common.Kind) // casts between numbers cannot fail
			list[i].schema = common
		}
	}
	return common, nil
}

// joinLiterals joins the literals, cycling through the separators from the second one. With
// ",:", a list of alternating keys and values becomes k:v,k:v.
func joinLiterals(list []typedLiteral, separators string) string {
	var b strings.Builder
	for i, l := range list {
		if i > 0 {
			b.WriteByte(separators[i%len(separators)])
		}
		b.WriteString(l.String())
	}
	return b.String()
}

// String returns the literal as SimpleHeaderConverter writes it inside a list.
func (l typedLiteral) String() string {
	if l.schema == nil || l.text != "" {
		return cmp.Or(l.text, "null")
	}
	write, _ := plain.Simple{}.Writer("", shape.ArrayOf(l.schema))
	list := write(nil, new(shape.List(l.value)))
	return string(list[1 : len(list)-1])
}

var exponentNumber = regexp.MustCompile(`^[+-]?[\d.]+([eE][+-]?\d+)?$`)

// parseNumber returns the narrowest integer, or else a FLOAT32, a FLOAT64 or a decimal.
func parseNumber(token string) (typedLiteral, error) {
	d, ok := java.ParseDecimal(token)
	switch {
	case strings.HasPrefix(token, "."):
		return typedLiteral{}, errNotTyped
	case !ok && exponentNumber.MatchString(token) && strings.Count(token, ".") < 2 && len(token) > len("-."):
		return typedLiteral{}, errLiteralSize
	case !ok:
		return typedLiteral{}, errNotTyped
	}
	if whole, exact := d.Rescale(0); exact && whole.Unscaled.IsInt64() {
		for kind := shape.Int8; ; kind++ {
			if v := castInt(d.Int64(), kind); v.Int64() == d.Int64() {
				return scalarLiteral(v), nil
			}
		}
	}
	for _, kind := range []shape.Kind{shape.Float32, shape.Float64} {
		if f := d.Float(bitSize(kind)); d.Scale != 0 && !math.IsInf(f, 0) {
			return scalarLiteral(shape.Real(kind, f)), nil
		}
	}
	if d.Scale != 0 || len(d.Bytes()) > maxDecimalBytes {
		return typedLiteral{}, errLiteralSize
	}
	return typedLiteral{schema: shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "0"}), value: shape.Raw(d.Bytes())}, nil
}

// These patterns match strings that SimpleDateFormat may accept as a date or a time.
var (
	lenientDate = regexp.MustCompile(`^\s*-?\pN+(E-?\d+)?-\s*-?\pN+(E-?\d+)?-\s*-?\pN`)
	lenientTime = regexp.MustCompile(`\pN:.*\pN:.*\pN\..*\pNZ`)
)

// parseTemporal parses a date, a time or a timestamp, which Kafka Connect distinguishes by
// length.
func parseTemporal(token string) (typedLiteral, error) {
	const date, clock = "2006-01-02", "15:04:05.000Z"
	token = strings.ReplaceAll(token, `\:`, ":")
	length, isDate, isTime := java.StringLength([]byte(token)), lenientDate.MatchString(token), lenientTime.MatchString(token)
	s, unit := shape.Logical(shape.Int64, shape.TimestampName), int64(1)
	switch {
	case length == len(date) && isDate:
		token, s, unit = token+"T00:00:00.000Z", shape.Logical(shape.Int32, shape.DateName), millisPerDay
	case length == len(clock) && isTime:
		token, s = "1970-01-01T"+token, shape.Logical(shape.Int32, shape.TimeName)
	case length != len(date+"T"+clock) || !isDate || !isTime:
		return typedLiteral{}, errNotTyped
	}
	at, err := time.Parse(date+"T"+clock, token)
	if err != nil || at.Year() < 1583 { // Java uses the Julian calendar before 1583
		return typedLiteral{}, errLiteralDate
	}
	return typedLiteral{schema: s, value: shape.Integer(s.Kind, at.UnixMilli()/unit)}, nil
}
