package differential

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"cdcd/event"
)

const (
	jsonConverter   = "org.apache.kafka.connect.json.JsonConverter"
	stringConverter = "org.apache.kafka.connect.storage.StringConverter"

	// The drawn table is shop.t, and its topic is p.shop.t.
	database, tableName, topicPrefix = "shop", "t", "p"
)

// generator draws the cases of one class.
type generator struct {
	class string
	// draw adds the steps of the chain, of which one has the class. It may also change the
	// properties, the columns and the key.
	draw func(c *testCase, class string)
	// uncovered lists options that never produce equal records, with the reason. The key ""
	// stands for the whole class.
	uncovered map[string]string
}

func generators() []generator {
	return slices.Concat(kafkaGenerators(), timeGenerators(), debeziumGenerators(), expressionGenerators())
}

// options are those of a transform or a predicate.
type options map[string]string

// step is a transform or a predicate.
type step struct {
	class   string
	options options
}

// change is a row change, a heartbeat or a schema change.
type change struct {
	op            event.Op
	before, after []event.Value
}

// The operations of changes that are not of a row.
const (
	opHeartbeat event.Op = 'h'
	opCreate    event.Op = 'C' // CREATE TABLE
	opDrop      event.Op = 'D' // DROP TABLE
	opDatabase  event.Op = 'B' // CREATE DATABASE
)

// testCase is everything that a seed determines.
type testCase struct {
	*rand.Rand

	seed       uint64
	properties map[string]string // other than those of steps and predicates
	javaOnly   map[string]string // added for Java, to compare a documented difference
	steps      []step
	predicates []step
	columns    []column
	key        []string
	changes    []change
}

func pick[T any](c *testCase, list ...T) T { return list[c.IntN(len(list))] }

func (c *testCase) chance(percent int) bool { return c.IntN(100) < percent }

// maybe sets an option to one of the values, in the given share of cases.
func (c *testCase) maybe(percent int, o options, name string, values ...string) {
	if c.chance(percent) {
		o[name] = pick(c, values...)
	}
}

// addStep appends a transform to the chain.
func (c *testCase) addStep(class string, o options) { c.steps = append(c.steps, step{class, o}) }

// findStep returns the options of the first step whose class contains name, or nil.
func (c *testCase) findStep(name string) options {
	for _, s := range c.steps {
		if strings.Contains(s.class, name) {
			return s.options
		}
	}
	return nil
}

// addColumn adds or replaces a column, with random nullability and default.
func (c *testCase) addColumn(col column) {
	col.nullable, col.hasDefault = c.chance(65), col.literal != "" && c.chance(50)
	c.columns = append(slices.DeleteFunc(c.columns, func(o column) bool { return o.name == col.name }), col)
}

// useColumn adds one of the named columns of allColumns, if it is missing, and returns its name.
func (c *testCase) useColumn(names ...string) string {
	name := pick(c, names...)
	hasName := func(col column) bool { return col.name == name }
	if !slices.ContainsFunc(c.columns, hasName) {
		c.addColumn(allColumns()[slices.IndexFunc(allColumns(), hasName)])
	}
	return name
}

func (c *testCase) columnNames() (names []string) {
	for _, col := range c.columns {
		names = append(names, col.name)
	}
	return names
}

func drawCase(seed uint64, g generator) *testCase {
	c := &testCase{Rand: rand.New(rand.NewPCG(seed, 0)), seed: seed, javaOnly: map[string]string{}}
	c.drawProperties()
	c.drawTable()
	g.draw(c, g.class)
	c.drawChanges()
	return c
}

func commonProperties() options {
	return options{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "debezium.version": "3.7", "topic.prefix": topicPrefix,
		"database.hostname": "127.0.0.1", "database.user": "cdcd", "database.server.id": "5", "skipped.operations": "none",
		"key.converter": jsonConverter, "value.converter": jsonConverter,
	}
}

func (c *testCase) drawProperties() {
	p := commonProperties()
	c.maybe(20, p, "decimal.handling.mode", "double", "string")
	c.maybe(45, p, "time.precision.mode", "connect", "connect", "connect", "isostring", "microseconds", "nanoseconds")
	c.maybe(10, p, "binary.handling.mode", "base64", "hex")
	c.maybe(30, p, "bigint.unsigned.handling.mode", "precise")
	c.maybe(70, p, "extended.headers.enabled", "false")
	c.maybe(10, p, "column.propagate.source.type", ".*")
	for _, side := range []string{"key", "value"} {
		c.maybe(25, p, side+".converter.schemas.enable", "false")
		c.maybe(50, p, side+".converter.replace.null.with.default", "false")
		c.maybe(15, p, side+".converter.decimal.format", "NUMERIC")
	}
	c.maybe(25, p, "header.converter", jsonConverter)
	c.properties = p
}

func (c *testCase) drawTable() {
	c.columns, c.key = []column{typed("id", "INT", "", numbers(event.Int, 1, 2, 3, 9, 100))}, []string{"id"}
	all := allColumns()
	share := pick(c, 15, 15, 15, 100)
	for _, col := range all {
		if c.chance(share) {
			c.addColumn(col)
		}
	}
	switch n := c.IntN(100); {
	case n < 8:
		c.key = nil
	case n < 50:
		c.key = append(c.key, c.useColumn("n", "big", "amount", "s", "digits", "day", "created", "stamp", "bin", "state"))
	}
}

func (c *testCase) drawChanges() {
	ops := []event.Op{event.Create, event.Create, event.Update, event.Delete, event.Read}
	if c.chance(25) {
		ops = append(ops, pick(c, event.Truncate, opHeartbeat, opCreate, opDrop, opDatabase))
	}
	for _, op := range ops {
		ch := change{op: op}
		if op == event.Update || op == event.Delete {
			ch.before = c.drawRow()
		}
		if op == event.Update || op == event.Create || op == event.Read {
			ch.after = c.drawRow()
		}
		if op == event.Update { // may change the key, or nothing
			kept := pick(c, 50, 80, 100)
			for i := range ch.after {
				if c.chance(kept) {
					ch.after[i] = ch.before[i]
				}
			}
		}
		c.changes = append(c.changes, ch)
	}
}

func (c *testCase) drawRow() (row []event.Value) {
	for _, col := range c.columns {
		v := pick(c, col.values...)
		if col.nullable && c.chance(25) {
			v = event.Value{Kind: event.Null}
		}
		row = append(row, v)
	}
	return row
}

func (c *testCase) createTable() string {
	var parts []string
	for _, col := range c.columns {
		parts = append(parts, col.sql())
	}
	return "CREATE TABLE " + tableName + " (" + strings.Join(parts, ", ") + ")"
}

// inputConfig returns the connector without transforms, with the converters that javatest reads.
func (c *testCase) inputConfig() map[string]string {
	config := maps.Clone(c.properties)
	maps.DeleteFunc(config, func(name, _ string) bool { return strings.Contains(name, ".converter") })
	for _, side := range []string{"key", "value", "header"} {
		config[side+".converter"], config[side+".converter.replace.null.with.default"] = jsonConverter, "false"
	}
	c.addKey(config)
	return config
}

// addKey uses message.key.columns, because a primary key cannot contain NULL.
func (c *testCase) addKey(config map[string]string) {
	if c.key != nil {
		config["message.key.columns"] = database + "." + tableName + ":" + strings.Join(c.key, ",")
	}
}

// config returns the connector. Its transforms are named t0, t1, ..., and its predicates p0, ...
func (c *testCase) config() map[string]string {
	config := maps.Clone(c.properties)
	for property, steps := range map[string][]step{"transforms": c.steps, "predicates": c.predicates} {
		var names []string
		for i, s := range steps {
			name := fmt.Sprint(property[:1], i)
			names = append(names, name)
			config[property+"."+name+".type"] = s.class
			for option, value := range s.options {
				config[property+"."+name+"."+option] = value
			}
		}
		if names != nil {
			config[property] = strings.Join(names, ",")
		}
	}
	c.addKey(config)
	return config
}

func (c *testCase) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "CDCD_SEED=%d\n%s\n", c.seed, c.createTable())
	config := c.config()
	for _, name := range slices.Sorted(maps.Keys(config)) {
		if _, common := commonProperties()[name]; !common || config[name] != commonProperties()[name] {
			fmt.Fprintf(&b, "  %s=%q\n", name, config[name])
		}
	}
	return b.String()
}
