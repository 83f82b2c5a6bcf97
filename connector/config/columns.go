package config

import (
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/base/java"
	"cdcd/internal/hide"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Differences from Debezium:
//   - A truncation that would override a mask, or column.propagate.source.type a hash, is an error;
//     Debezium publishes the clear value.
//   - If two properties of one kind match a column, the smaller number or first name wins, instead
//     of Java's hash order.
//   - A column that message.key.columns matches twice is in the key once; Debezium fails.

// parseMappers returns the column mappers (truncate, mask, propagate type, hash) in Debezium's
// order of precedence. Within one kind, Debezium uses hash map order; cdcd sorts by the length
// <N> in the property name, then by name.
// Source: ColumnMappers.create.
func (p *parser) parseMappers(lineage *hide.View) []format.Mapper {
	list := append(p.parseLengthMappers(lineage, "column.truncate.to.", math.MaxInt32, format.Truncate), p.parseLengthMappers(lineage, "column.mask.with.", maxVarcharLength, format.Mask)...)
	list = p.appendMapper(list, nil, "column.propagate.source.type", format.PropagateType())
	if types := p.v.Matcher("datatype.propagate.source.type"); types != nil {
		list = append(list, format.Mapper{
			Property: "datatype.propagate.source.type", Action: format.PropagateType(),
			Matches: func(id schema.ID, _, typeName string) bool { return types.Match(id.String() + "." + typeName) },
		})
	}
	return append(list, p.parseHashMappers(lineage)...)
}

// appendMapper appends a mapper that applies action to the columns listed in the named
// property, if it is set. If lineage is nil, the mapper does not follow a renamed column.
func (p *parser) appendMapper(list []format.Mapper, lineage *hide.View, name string, action format.Action) []format.Mapper {
	columns := p.v.Matcher(name)
	if columns == nil {
		return list
	}
	return append(list, format.Mapper{
		Property: property.PublicName(name), Action: action,
		Matches: func(id schema.ID, column, _ string) bool { return lineage.Matches(columns, id, column) },
	})
}

// maxVarcharLength is the maximum length of a VARCHAR, in characters.
const maxVarcharLength = 65535

// parseLengthMappers parses the properties named <prefix><N>.chars.
func (p *parser) parseLengthMappers(lineage *hide.View, prefix string, limit int, action func(int) format.Action) (list []format.Mapper) {
	names := map[int][]string{}
	for rest := range p.v.Under(prefix) {
		digits, ok := strings.CutSuffix(rest, ".chars")
		if !ok {
			continue // property.Parse has rejected the name
		}
		n, err := strconv.Atoi(digits)
		if err != nil || n > limit {
			p.fail(prefix+rest, "the length in the property name must be at most %d", limit)
			continue
		}
		names[n] = append(names[n], prefix+rest)
	}
	for _, n := range slices.Sorted(maps.Keys(names)) {
		for _, name := range slices.Sorted(slices.Values(names[n])) { // names can spell one length differently, such as 4 and 04
			list = p.appendMapper(list, lineage, name, action(n))
		}
	}
	return list
}

// hashName matches the part of a property name after "column.mask.hash.".
var hashName = regexp.MustCompile(`^(v2\.)?([^.]+)\.with\.salt\.(.+)$`)

// parseHashMappers parses the column.mask.hash properties. The v2 mappers come last.
func (p *parser) parseHashMappers(lineage *hide.View) []format.Mapper {
	const prefix = "column.mask.hash."
	kinds := map[bool][]format.Mapper{}
	for _, rest := range slices.Sorted(maps.Keys(p.v.Under(prefix))) {
		m := hashName.FindStringSubmatch(rest)
		if m == nil {
			continue // property.Parse has rejected the name
		}
		form, v2 := format.HashSerialized, m[1] != ""
		if v2 {
			form = format.HashPlain
		}
		action, err := format.Hash(form, m[2], m[3])
		if err != nil {
			p.fail(prefix+rest, "%v", err)
			continue
		}
		kinds[v2] = p.appendMapper(kinds[v2], lineage, prefix+rest, action)
	}
	return append(kinds[false], kinds[true]...)
}

// keyItem matches one item of message.key.columns.
// Source: Key.CustomKeyMapper.MSG_KEY_COLUMNS_PATTERN.
var keyItem = regexp.MustCompile(`^\s*[^:]+:[^:,]+(,[^:,]+)*\s*$`)

// keyColumns parses message.key.columns, a semicolon-separated list of "table:column,column"
// items. Tables and columns are regular expressions. Key columns are ordered by expression,
// then by their position in the table. An expression that matches nothing is ignored.
// Source: Key.CustomKeyMapper.getInstance.
func (p *parser) keyColumns() func(*schema.Table) []int {
	const name = "message.key.columns"
	if !p.v.Set(name) {
		return nil
	}
	var columns []*java.Matcher
	for item := range strings.SplitSeq(strings.TrimRight(p.v.Text(name), ";"), ";") {
		if !keyItem.MatchString(item) {
			p.fail(name, "%q: want <table>:<column>,<column>, with a semicolon between tables", item)
			continue
		}
		table, list, _ := strings.Cut(item, ":")
		for column := range strings.SplitSeq(list, ",") {
			m, err := p.patterns.ParseMatcher(table + "." + strings.TrimSpace(column))
			if err != nil {
				p.fail(name, "%v", err)
			}
			if p.patterns.Err() != nil {
				return nil
			}
			columns = append(columns, m)
		}
	}
	return func(t *schema.Table) []int { return matchColumns(columns, t) }
}

// matchColumns returns the indexes of the columns of t that match a regular expression, in the
// order of the expressions. A column that matches twice is returned once, whereas Debezium
// fails the task.
func matchColumns(columns []*java.Matcher, t *schema.Table) (key []int) {
	for _, m := range columns {
		for i := range t.Columns {
			if !t.Columns[i].Implicit && m.Match(t.ID.String()+"."+t.Columns[i].Name) && !slices.Contains(key, i) {
				key = append(key, i)
			}
		}
	}
	return key
}
