package generated

import (
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/base/sqlscan"
	"cdcd/schema"
)

// Virtual lists the indexes of virtual columns by their dependencies, including those through other
// virtual columns. A list may contain too many columns.
type Virtual struct {
	Configured []int // depend on time_zone, or on a part of sql_mode that affects no stored column
	Padded     []int // depend on sql_mode=PAD_CHAR_TO_FULL_LENGTH
	Volatile   []int // can differ in every query, as with MariaDB's NOW() or RAND()
}

// These patterns match the code of an expression, which has neither names nor strings.
var (
	temporalCode = regexp.MustCompile(`(?i)date|time|year|quarter|month|week|day|hour|minute|second|convert_tz`)
	volatileCode = regexp.MustCompile(`(?i)@|\w\(\)|\b(rand|random_bytes|current_timestamp|curtime|sysdate|utc_time|utc_timestamp|(des_)?encrypt)\(`)
	constantCall = regexp.MustCompile(`(?i)\b(pi|json_array|json_object)\(\)`)
)

// Exists reports whether a table has a generated column, which may be virtual.
func Exists(t *schema.Table) bool {
	return slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Generated })
}

// Analyze classifies the virtual columns of t, given its SHOW CREATE TABLE.
func Analyze(t *schema.Table, create string) (v Virtual) {
	if !Exists(t) {
		return v
	}
	for _, d := range parseVirtualColumns(create) { // an expression can use only earlier generated columns
		column := t.Column(d.name)
		if column < 0 {
			continue
		}
		configured, padded := temporalCode.MatchString(d.code) || isTemporal(&t.Columns[column]), false
		volatile := volatileCode.MatchString(constantCall.ReplaceAllString(d.code, ""))
		for _, name := range d.inputs {
			if i := t.Column(name); i >= 0 {
				c := &t.Columns[i]
				subtractsUnsigned := c.Unsigned && strings.Contains(d.code, " - ") // see NO_UNSIGNED_SUBTRACTION
				configured = configured || isTemporal(c) || subtractsUnsigned || slices.Contains(v.Configured, i)
				padded = padded || c.Type == schema.TypeChar || slices.Contains(v.Padded, i)
				volatile = volatile || slices.Contains(v.Volatile, i)
			}
		}
		v = Virtual{appendIf(configured, v.Configured, column), appendIf(padded, v.Padded, column), appendIf(volatile, v.Volatile, column)}
	}
	return v
}

// FindDerived returns the virtual columns of t that depend on some columns, given its SHOW CREATE TABLE.
func FindDerived(t *schema.Table, create string, columns []int) (derived []int) {
	isAffected := func(name string) bool {
		return slices.Contains(columns, t.Column(name)) || slices.Contains(derived, t.Column(name))
	}
	for _, d := range parseVirtualColumns(create) {
		column := t.Column(d.name)
		derived = appendIf(column >= 0 && slices.ContainsFunc(d.inputs, isAffected), derived, column)
	}
	return derived
}

func appendIf(condition bool, columns []int, column int) []int {
	if condition {
		return append(columns, column)
	}
	return columns
}

func isTemporal(c *schema.Column) bool {
	return c.Type == schema.TypeDate || c.Type == schema.TypeDatetime || c.Type == schema.TypeTimestamp || c.Type == schema.TypeTime
}

// definition is a virtual column of SHOW CREATE TABLE.
type definition struct {
	name   string
	code   string   // the expression without its names and strings
	inputs []string // the names in the expression
}

// parseVirtualColumns parses the lines of the form "`name` type GENERATED ALWAYS AS (expression) VIRTUAL".
func parseVirtualColumns(create string) (columns []definition) {
	var d definition
	depth := 0
	for rest := create; rest != ""; {
		n := max(sqlscan.Word(rest), 1)
		if rest[0] == '`' || rest[0] == '\'' {
			n, _ = sqlscan.Quoted(rest, true)
		}
		token := rest[:n]
		rest = rest[n:]
		switch {
		case token[0] == '`':
			name := strings.ReplaceAll(strings.TrimSuffix(token[1:], "`"), "``", "`")
			d.code += "?"
			if depth == 1 {
				d = definition{name: name}
			} else {
				d.inputs = append(d.inputs, name)
			}
		case token[0] == '\'':
			d.code += "?"
		case depth == 1 && token == "AS":
			d.code = ""
		case depth == 1 && token == "VIRTUAL":
			columns = append(columns, d)
		default:
			depth += strings.Count(token, "(") - strings.Count(token, ")")
			d.code += token
		}
	}
	return columns
}
