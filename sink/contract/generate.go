package contract

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cdcd/schema"
	"cdcd/sink/shape"
)

// Generate returns the text of a first contract for t. It publishes the columns that include
// accepts, or all columns if include is nil. An empty topic selects DATABASE.TABLE.v1.
func Generate(t *schema.Table, topic string, include func(column string) bool) ([]byte, error) {
	if topic == "" {
		if strings.ContainsFunc(t.ID.String(), func(r rune) bool { return r > unicode.MaxASCII }) {
			return nil, fmt.Errorf("cannot derive a topic from table %s, because topic names are ASCII; pass --topic", t.ID)
		}
		topic = shape.AdjustTopic(t.ID.String(), false) + ".v1"
	}
	var (
		fields   strings.Builder
		required []int
	)
	names := deriveFieldNames(t, include)
	for i := range t.Columns {
		c := &t.Columns[i]
		if names[i] == "" {
			continue
		}
		fields.WriteString(formatField(names[i], c))
		if !c.Nullable {
			required = append(required, i)
		}
	}
	if required == nil {
		return nil, fmt.Errorf("table %s has no included NOT NULL column for the contract's key; add or include a primary key", t.ID)
	}
	key, kind := findUniqueKey(t, required), ""
	if key == nil {
		key, kind = required[:1], "# No unique key is published. Choose a key above: records with the same key stay in order.\nkind: stream\n"
	}
	var keyNames []string
	for _, i := range key {
		keyNames = append(keyNames, quoteYAML(names[i]))
	}
	table := t.ID.String()
	if !tableNamePattern.MatchString(table) || strings.Contains(table, "`") {
		table = schema.Backquoted(t.ID)
	}
	text := fmt.Appendf(nil, `topic: %s
table: %s
key: [%s]
%s# Remove the fields that consumers do not need. Later you can append optional fields, but not
# remove or change any. Numeric types leave room to widen the columns.
fields:
%s`, quoteYAML(topic), quoteYAML(table), strings.Join(keyNames, ", "), kind, &fields)
	contracts, err := Parse("contract", text)
	if err == nil {
		_, err = contracts[0].Bind(contracts[0].Sources[0], t)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot generate a contract for table %s: %w", t.ID, err)
	}
	return text, nil
}

// deriveFieldNames returns the field name of each column, or "" if it is not published. Columns with
// valid names are named first, so that a derived name does not displace them.
func deriveFieldNames(t *schema.Table, include func(column string) bool) []string {
	used, names := nameSet{}, make([]string, len(t.Columns))
	for _, valid := range []bool{true, false} {
		for i := range t.Columns {
			if c := &t.Columns[i]; namePattern.MatchString(c.Name) == valid && !c.Implicit && (include == nil || include(c.Name)) {
				names[i] = used.derive(c.Name)
			}
		}
	}
	return names
}

func formatField(name string, c *schema.Column) string {
	line := fmt.Sprintf("  - {name: %s, type: %s", quoteYAML(name), quoteYAML(suggestType(c).String()))
	if name != c.Name {
		line += ", from: " + quoteYAML(c.Name)
	}
	if c.Nullable {
		line += ", optional: true"
	}
	if suggestType(c).Kind == Boolean && c.Type != schema.TypeBit {
		return line + "} # use int32 if the column contains values other than 0 and 1\n"
	}
	return line + "}\n"
}

// suggestType returns a type that still holds column c after the usual widening.
func suggestType(c *schema.Column) Type {
	t := narrowestType(c)
	switch {
	case c.Type == schema.TypeBool, c.Type == schema.TypeTinyInt && c.Length == 1, magnitudeBits(c) == 1:
		t.Kind = Boolean
	case c.Type == schema.TypeInt, c.Type == schema.TypeMediumInt:
		t.Kind = Int64
	case t.Kind == Float32:
		t.Kind = Float64
	case c.Type == schema.TypeDecimal:
		// 18 digits fit in 64 bits, and 38 are the limit of many consumers.
		steps := []int{18, 38, maxPrecision}
		i, _ := slices.BinarySearch(steps[:2], t.Precision)
		t.Precision = steps[i]
	}
	return t
}

var (
	accents     = regexp.MustCompile(`\pM`)
	nonWord     = regexp.MustCompile(`\W+`)
	plainScalar = regexp.MustCompile(`^[A-Za-z_][\w.-]*$`)
)

// derive returns a valid, unused field name for a column, and adds it to the set.
func (s nameSet) derive(column string) string {
	base := strings.Trim(nonWord.ReplaceAllString(accents.ReplaceAllString(norm.NFD.String(column), ""), "_"), "_")
	if !namePattern.MatchString(base) || isLiteral(base) {
		base = strings.TrimSuffix("field_"+base, "_")
	}
	name := base
	for n := 2; s[foldName(name)] != ""; n++ {
		name = base + "_" + strconv.Itoa(n)
	}
	s[foldName(name)] = name
	return name
}

// quoteYAML quotes s if necessary. It escapes "${", which starts a reference in a configuration.
func quoteYAML(s string) string {
	if plainScalar.MatchString(s) && !isLiteral(strings.ToLower(s)) {
		return s
	}
	return strings.ReplaceAll(strconv.Quote(s), "${", `\x24{`)
}
