package hidetest

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Tables and columns take their names from small sets, so that they often return to an earlier one.
var (
	columnNames      = []string{"c0", "c1", "c2", "c3"}
	tableSuffixes    = []string{"_a", "_b", "_c"}
	databaseSuffixes = []string{"_home", "_away"}
)

// columnName is the qualified name of a hidden column, or of the column that a filter reads.
type columnName struct{ database, table, column string }

func (n columnName) qualifiedTable() string { return n.database + "." + n.table }
func (n columnName) tablePattern() string   { return regexp.QuoteMeta(n.qualifiedTable()) }
func (n columnName) columnPattern() string  { return n.tablePattern() + `\.` + n.column }

// method is a way to hide data.
type method struct {
	id        string // the prefix of its table's names, and the alias of its transform
	connector string
	property  string // a pattern for the properties that an error may name
	follows   bool   // a rename in the binlog must not stop the connector
	addRule   func(*table, properties)
}

// These methods need other rows or expectations.
const (
	includeList   = "included"
	filterScript  = "filtered"
	excludedTable = "uncaptured"
)

const connectTransforms = "org.apache.kafka.connect.transforms."

var methods = []method{
	{"excluded", "lists", "column.exclude.list", true, listColumns("column.exclude.list")},
	{"masked", "lists", "column.mask.with", true, listColumns("column.mask.with.8.chars")},
	{"hashed", "lists", "column.mask.hash", true, listColumns("column.mask.hash.v2.SHA-256.with.salt.pepper")},
	{"truncated", "lists", "column.truncate.to", true, listColumns("column.truncate.to.3.chars")},
	{includeList, "include", "column.include.list", true, includeOtherColumns},
	{"maskfield", "transforms", "(transforms|predicates).maskfield", false, transformFields("MaskField$Value", "fields")},
	{"replacefield", "transforms", "(transforms|predicates).replacefield", false, transformFields("ReplaceField$Value", "exclude")},
	{filterScript, "transforms", "transforms.filtered", false, filterRows},
	{excludedTable, "lists", "table.exclude.list", false, excludeTable},
	{"omitted", "contracts", "cdcd.contract|table.exclude.list", false, omitFromContract},
	{"contracted", "contracts", "column.mask.with", true, maskInContract},
}

type properties map[string]string

// add appends an item to a list.
func (p properties) add(name, separator, item string) {
	if p[name] != "" {
		p[name] += separator
	}
	p[name] += item
}

// joinNames formats the names in the table's rule, without duplicates.
func (tb *table) joinNames(separator string, format func(columnName) string) string {
	items := map[string]bool{}
	for _, name := range tb.configured {
		items[format(name)] = true
	}
	return strings.Join(slices.Sorted(maps.Keys(items)), separator)
}

func (tb *table) topicPattern() string {
	return tb.owner.name + `\.(` + tb.joinNames("|", columnName.tablePattern) + ")"
}

func listColumns(property string) func(*table, properties) {
	return func(tb *table, p properties) { p.add(property, ",", tb.joinNames(",", columnName.columnPattern)) }
}

func includeOtherColumns(tb *table, p properties) {
	p.add("column.include.list", ",", tb.joinNames(",", func(n columnName) string {
		return n.tablePattern() + `\.(id|note|body|duration|` + tb.listedSpare + ")"
	}))
}

func transformFields(class, option string) func(*table, properties) {
	return func(tb *table, p properties) {
		if p["transforms.unwrap.type"] == "" {
			p.add("transforms", ",", "unwrap")
			p["transforms.unwrap.type"] = "io.debezium.transforms.ExtractNewRecordState"
			p["transforms.unwrap.delete.tombstone.handling.mode"] = "rewrite-with-tombstone"
		}
		p.add("transforms", ",", tb.id)
		p["transforms."+tb.id+".type"] = connectTransforms + class
		p["transforms."+tb.id+"."+option] = tb.joinNames(",", func(n columnName) string { return n.column })
		p["transforms."+tb.id+".predicate"] = tb.id
		p.add("predicates", ",", tb.id)
		p["predicates."+tb.id+".type"] = connectTransforms + "predicates.TopicNameMatches"
		p["predicates."+tb.id+".pattern"] = tb.topicPattern()
	}
}

// filterRows drops unwrapped records. In JavaScript, a missing field passes the condition.
func filterRows(tb *table, p properties) {
	p.add("transforms", ",", tb.id)
	prefix := "transforms." + tb.id
	p[prefix+".type"], p[prefix+".language"] = "io.debezium.transforms.Filter", "jsr223.graal.js"
	p[prefix+".topic.regex"] = tb.topicPattern()
	p[prefix+".condition"] = tb.joinNames(" && ", func(n columnName) string { return "value." + n.column + " != 'private'" })
}

func excludeTable(tb *table, p properties) {
	p.add("table.exclude.list", ",", tb.joinNames(",", columnName.tablePattern))
}

func omitFromContract(tb *table, p properties) {
	excludeTable(tb, p)
	addContract(tb, p, tb.listedSpare)
}

// maskInContract covers every name of the table, because a contract's tables need the same masks.
func maskInContract(tb *table, p properties) {
	p.add("column.mask.with.8.chars", ",", tb.joinNames(",", func(n columnName) string { return `.*\.` + tb.id + `_.*\.` + n.column }))
	addContract(tb, p, columnNames...)
}

// addContract publishes some columns of the table, under each name that the table can have.
func addContract(tb *table, p properties, columns ...string) {
	var tables []string
	for _, database := range databaseSuffixes {
		for _, suffix := range tableSuffixes {
			tables = append(tables, tb.owner.name+database+"."+tb.id+suffix)
		}
	}
	fields := []string{"{name: id, type: int64}"}
	for i, column := range append([]string{"note", "body"}, columns...) {
		fields = append(fields, fmt.Sprintf("{name: f%d, type: string, optional: true, from: [%s, null]}", i, column))
	}
	p.add("cdcd.contracts", "---\n", fmt.Sprintf("topic: %s.%s_v1\ntable: [%s]\nkey: [id]\nfields: [%s]\n",
		tb.owner.name, tb.id, strings.Join(tables, ", "), strings.Join(fields, ", ")))
}
