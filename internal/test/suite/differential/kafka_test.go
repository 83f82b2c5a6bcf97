package differential

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"
)

const (
	kafkaTransforms = "org.apache.kafka.connect.transforms."
	unwrapClass     = "io.debezium.transforms.ExtractNewRecordState"
	replaceNull     = "replace.null.with.default"
)

func kafkaGenerators() []generator {
	var list []generator
	for _, side := range []string{"$Key", "$Value"} {
		list = append(list,
			generator{class: "Cast" + side, draw: drawCast},
			generator{class: "ExtractField" + side, draw: drawExtractField},
			generator{class: "Flatten" + side, draw: drawFlatten},
			generator{class: "HeaderFrom" + side, draw: drawHeaderFrom},
			generator{class: "HoistField" + side, draw: drawHoistField},
			generator{class: "InsertField" + side, draw: drawInsertField, uncovered: map[string]string{"offset.field": "refused: it is for sinks"}},
			generator{class: "MaskField" + side, draw: drawMaskField},
			generator{class: "ReplaceField" + side, draw: drawReplaceField},
			generator{class: "SetSchemaMetadata" + side, draw: drawSetSchemaMetadata})
	}
	list = append(list,
		generator{class: "ValueToKey", draw: drawValueToKey},
		generator{class: "InsertHeader", draw: drawInsertHeader},
		generator{class: "DropHeaders", draw: drawDropHeaders},
		generator{class: "RegexRouter", draw: drawRegexRouter},
		generator{class: "Filter", draw: func(c *testCase, _ string) { drawPredicate(c, kafkaTransforms+"predicates.RecordIsTombstone") }},
		generator{class: "predicates.TopicNameMatches", draw: drawPredicate},
		generator{class: "predicates.HasHeaderKey", draw: drawPredicate},
		generator{class: "predicates.RecordIsTombstone", draw: drawPredicate})
	for i := range list {
		list[i].class = kafkaTransforms + list[i].class
	}
	return list
}

// addUnwrap adds ExtractNewRecordState, which passes on rows, null values or tombstones.
func (c *testCase) addUnwrap() {
	o := options{}
	c.maybe(60, o, "delete.tombstone.handling.mode", "drop", "rewrite", "delete-to-tombstone")
	c.maybe(60, o, replaceNull, "false")
	c.addStep(unwrapClass, o)
}

// prepareStruct adds the steps that usually precede a transform of the class, and returns the
// fields of the key or value that it gets.
func (c *testCase) prepareStruct(class string) []string {
	switch {
	case strings.HasSuffix(class, "$Key") && c.key != nil:
		return c.key
	case strings.HasSuffix(class, "$Key"):
		return []string{"id"}
	case c.chance(12):
		return []string{"op", "ts_ms", "after", "before", "source", "transaction"}
	case c.chance(10):
		c.addStep(kafkaTransforms+"ExtractField$Value", options{"field": "after"})
	default:
		c.addUnwrap()
	}
	return c.columnNames()
}

// prepareScalar makes one of the fields the whole key or value.
func (c *testCase) prepareScalar(class, field string) {
	o := options{"field": field}
	c.maybe(50, o, replaceNull, "false")
	c.addStep(kafkaTransforms+"ExtractField"+class[strings.IndexByte(class, '$'):], o)
}

// pickField returns one of the fields, or rarely a missing one.
func (c *testCase) pickField(fields []string) string {
	if c.chance(4) {
		return "missing"
	}
	return pick(c, fields...)
}

// pickFields returns one to three different fields.
func (c *testCase) pickFields(fields []string) (picked []string) {
	for range 1 + c.IntN(3) {
		if name := c.pickField(fields); !slices.Contains(picked, name) {
			picked = append(picked, name)
		}
	}
	return picked
}

func (c *testCase) join(items []string) string { return strings.Join(items, pick(c, ",", ",", " , ")) }

// addKafkaStep adds a step. Some options get the blanks that a properties file may have.
func (c *testCase) addKafkaStep(class string, o options) {
	if c.chance(10) {
		for name, value := range o {
			o[name] = " " + value + "\t"
		}
	}
	c.addStep(class, o)
	if len(c.steps) == 1 && !strings.HasSuffix(class, "$Value") && c.chance(25) { // does the tombstone get the headers of its delete?
		c.addStep(changedClass, options{"header.changed.name": "changed"})
	}
}

// nullOptions returns options that may keep NULL in place of a default.
func (c *testCase) nullOptions() options {
	o := options{}
	c.maybe(50, o, replaceNull, "false", "false", "true")
	return o
}

func drawCast(c *testCase, class string) {
	types := []string{"int8", "int16", "int32", "int64", "float32", "float64", "boolean", "string", "string", "STRING"}
	c.useColumn("digits", "amount", "s", "total", "huge")
	fields, o := c.prepareStruct(class), c.nullOptions()
	if c.chance(20) {
		c.prepareScalar(class, pick(c, fields...))
		o["spec"] = pick(c, types...)
	} else {
		var items []string
		for _, name := range c.pickFields(fields) {
			items = append(items, name+pick(c, ":", ":", " : ")+pick(c, types...))
		}
		o["spec"] = c.join(items)
	}
	c.addKafkaStep(class, o)
}

func drawExtractField(c *testCase, class string) {
	o := c.nullOptions()
	if strings.HasSuffix(class, "$Value") && c.chance(40) {
		name := c.pickField(c.columnNames())
		o["field.syntax.version"] = pick(c, "V2", "v2")
		o["field"] = pick(c, "after.", "before.", "`after`.") + pick(c, name, "`"+name+"`", name+".x", name+".", "`"+name)
		c.maybe(15, o, "field", "source.snapshot", "source.gtid", "source", "transaction.id", "op")
	} else {
		o["field"] = c.pickField(c.prepareStruct(class))
		c.maybe(20, o, "field.syntax.version", "V1", "V2")
	}
	c.addKafkaStep(class, o)
	side := strings.ToLower(class[strings.IndexByte(class, '$')+1:])
	c.maybe(25, c.properties, side+".converter", stringConverter)
}

func drawFlatten(c *testCase, class string) {
	if c.chance(40) {
		c.prepareStruct(class)
	}
	if c.chance(20) {
		c.addStep(strings.Replace(class, "Flatten", "HoistField", 1), options{"field": "w"})
	}
	o := options{}
	c.maybe(60, o, "delimiter", "_", "", "::")
	c.addKafkaStep(class, o)
}

func drawHeaderFrom(c *testCase, class string) {
	fields, o := c.pickFields(c.prepareStruct(class)), c.nullOptions()
	if c.chance(10) {
		fields = append(fields, fields[0])
	}
	var headers []string
	for _, name := range fields {
		headers = append(headers, pick(c, "h", "h_"+name, name))
	}
	o["fields"], o["headers"], o["operation"] = c.join(fields), c.join(headers), pick(c, "move", "copy")
	c.addKafkaStep(class, o)
}

func drawHoistField(c *testCase, class string) {
	fields := c.prepareStruct(class)
	if c.chance(30) {
		c.prepareScalar(class, pick(c, fields...))
	}
	c.addKafkaStep(class, options{"field": pick(c, "w", "a.b", "id")})
	if c.chance(20) {
		c.addStep(class, options{"field": "outer"})
	}
}

func drawInsertField(c *testCase, class string) {
	fields, o := c.prepareStruct(class), c.nullOptions()
	for _, kind := range []string{"topic", "partition", "timestamp", "static"} {
		c.maybe(40, o, kind+".field", kind, kind, kind+"?", kind+"?", kind, kind+"!")
		c.maybe(3, o, kind+".field", kind+"??", pick(c, fields...), "")
	}
	c.maybe(2, o, "offset.field", "offset")
	c.maybe(90, o, "static.value", "eu", "", "5", "a b")
	c.addKafkaStep(class, o)
}

func drawMaskField(c *testCase, class string) {
	o := c.nullOptions()
	o["fields"] = c.join(c.pickFields(c.prepareStruct(class)))
	c.maybe(60, o, "replacement", "***", "0", "7", "1.5", "9.99", "-300", "1e3", "5000000000", "true", "+1", ".5", "1e-3")
	c.addKafkaStep(class, o)
}

func drawReplaceField(c *testCase, class string) {
	fields, o := c.prepareStruct(class), c.nullOptions()
	for _, name := range []string{"exclude", "include", "blacklist", "whitelist"} {
		c.maybe(25, o, name, c.join(c.pickFields(fields)), c.join(c.pickFields(fields)), "")
	}
	var renames []string
	for _, name := range c.pickFields(fields) {
		renames = append(renames, name+pick(c, ":", ":", ":", ": ")+pick(c, "x", name+"_2", name+"_2", name+"_2", pick(c, fields...)))
	}
	c.maybe(60, o, "renames", c.join(renames))
	c.addKafkaStep(class, o)
	for old, name := range map[string]string{"blacklist": "exclude", "whitelist": "include"} { // cdcd still applies them alone
		if _, ok := o[name]; !ok && o[old] != "" {
			c.javaOnly[fmt.Sprintf("transforms.t%d.%s", slices.IndexFunc(c.steps, func(s step) bool { return s.class == class }), name)] = o[old]
		}
	}
}

func drawSetSchemaMetadata(c *testCase, class string) {
	fields := c.prepareStruct(class)
	if c.chance(20) {
		c.prepareScalar(class, pick(c, fields...))
	}
	o := c.nullOptions()
	c.maybe(70, o, "schema.name", "a.b.Name", "Name", "")
	c.maybe(60, o, "schema.version", "0", "3", "-1")
	c.addKafkaStep(class, o)
}

func drawValueToKey(c *testCase, class string) {
	o := c.nullOptions()
	o["fields"] = c.join(c.pickFields(c.prepareStruct(class)))
	c.addKafkaStep(class, o)
}

// drawLiteral returns a header literal, which Kafka Connect parses as a typed value.
func (c *testCase) drawLiteral(depth int) string {
	var items []string
	switch n := c.IntN(100); {
	case n < 12 && depth < 2:
		for range c.IntN(3) {
			items = append(items, c.drawLiteral(depth+1))
		}
		return "[" + c.join(items) + "]"
	case n < 24 && depth < 2:
		for _, key := range []string{`"a"`, `"b"`}[:c.IntN(3)] {
			items = append(items, key+pick(c, ":", ": ")+c.drawLiteral(depth+1))
		}
		return "{" + c.join(items) + "}"
	case n < 34:
		return c.drawLiteral(depth+1) + pick(c, ",", ":", " ", "-", "}") + c.drawLiteral(depth+1)
	}
	return pick(c, "cdc", "a b", `"q"`, `"a\"b"`, `"x:y"`, "", "null", "true", "false", "TRUE", "5", "007", "+5", "-0", "300", "70000", "5000000000",
		"1.50", "1.0", "0.1", "1e3", "1e30", "1e60", "1e400", "3.14159265358979", "99999999999999999999", "1.2.3", "10.0.0.1", "v1", "-x", "1e", "é",
		"2024-03-10", "10:11:12.000Z", "2024-03-10T10:11:12.123Z", "2024-03-10T00:00:00.000Z", `"2024-03-10"`, "2024-13-45", "1-2-3-4-55", "12:30")
}

func drawInsertHeader(c *testCase, class string) {
	c.addKafkaStep(class, options{"header": "h", "value.literal": c.drawLiteral(0)})
	if c.chance(30) {
		c.addStep(unwrapClass, options{"delete.tombstone.handling.mode": "drop"})
		c.addStep("io.debezium.transforms.HeaderToValue", options{"headers": "h", "fields": "f", "operation": "copy"})
	}
}

func drawDropHeaders(c *testCase, class string) {
	c.properties["extended.headers.enabled"] = "true"
	c.addKafkaStep(class, options{"headers": c.join(c.pickFields([]string{"__debezium.context.runId", "__debezium.context.taskId", "__debezium.newkey", "__debezium.oldkey"}))})
}

func (c *testCase) drawTopicPattern() string {
	return pick(c, `(.*)\.t`, `(.*)`, `p\.(shop)\..*`, `(shop)`, `^(?!.*heartbeat)(.*)`, `([^.]++)\..*`, `(?i)(P)\..*`, `(p|p\.shop\.t)`, `((?!\.shop).)*`)
}

func drawRegexRouter(c *testCase, class string) {
	c.addKafkaStep(class, options{"regex": c.drawTopicPattern(), "replacement": pick(c, "$1", "x-$1", "$0.copy", "fixed", `a\.b`, "a b")})
}

func drawPredicate(c *testCase, class string) {
	o := options{}
	switch {
	case strings.HasSuffix(class, "TopicNameMatches"):
		o["pattern"] = c.drawTopicPattern() + pick(c, "", "", " ")
	case strings.HasSuffix(class, "HasHeaderKey"):
		o["name"] = pick(c, "__debezium.newkey", "__debezium.context.runId", " __debezium.context.taskId ", "none")
	case c.chance(50):
		c.addUnwrap()
		if c.chance(50) {
			c.prepareScalar("$Value", c.useColumn("n", "s"))
		}
	}
	c.predicates = append(c.predicates, step{class, o})
	filter := options{"predicate": "p0"}
	c.maybe(50, filter, "negate", "true", "false")
	c.addStep(kafkaTransforms+"Filter", filter)
}

// isBlank reports whether the step of a class has one of the options, without a value.
func (m *mismatch) isBlank(class string, names ...string) bool {
	o := m.findStep(class)
	return slices.ContainsFunc(names, func(name string) bool { value, ok := o[name]; return ok && strings.TrimSpace(value) == "" })
}

var uncastableValue = regexp.MustCompile(`Value \((.*?)\) was out of range`)

func kafkaDifferences() []difference {
	return []difference{
		{"a tombstone or a null key reaches `MaskField`, `ValueToKey` or `HeaderFrom`", func(m *mismatch) bool {
			return m.javaFailsWith(`Only (Map|Struct) objects supported.* for \[(mask fields|copying fields from value to key|header \w+)\], found: null`)
		}},
		{"`SetSchemaMetadata` gets a key or value that is not a struct", func(m *mismatch) bool {
			return m.javaFailsWith(`Cannot list fields on non-struct type.*SetSchemaMetadata`)
		}},
		{"a required field is null after a transform, and has a default or the converter writes no schema", func(m *mismatch) bool {
			return m.javaFailsWith(`null used for required|null value for field that is required`) &&
				(!m.writesSchemas() || requiredWithDefault.MatchString(describe(m.cdcd)))
		}},
		{"`MaskField` on a DECIMAL", func(m *mismatch) bool {
			return m.findStep("MaskField") != nil && (m.javaFailsWith("Decimal value has mismatching scale") || m.equalAfter(normalizeDecimals) ||
				strings.Contains(m.cdcdError, "the replacement does not fit a DECIMAL"))
		}},
		{"`MaskField` with a `replacement` on a date or time", func(m *mismatch) bool {
			return m.javaFailsWith(`Cannot mask value of type class java.util.Date with custom`)
		}},
		{"`Cast` of a string with blanks around an integer", func(m *mismatch) bool {
			return m.javaFailsWith(`Value \( +5\) was out of range`)
		}},
		{"`Cast` of a string whose default", func(m *mismatch) bool {
			value := uncastableValue.FindStringSubmatch(m.javaError)
			return m.cdcdError == "" && value != nil && strings.Contains(describe(m.input), `"default":"`+value[1]+`"`)
		}},
		{"`Cast` of a whole DECIMAL, date or time", func(m *mismatch) bool {
			spec, ok := m.findStep("Cast$")["spec"]
			return ok && !strings.Contains(spec, ":") && m.javaFailsWith(`Invalid type for (Decimal|Date|Time)|Invalid default value`)
		}},
		{"`StringConverter` gets a BIT or a geometry", func(m *mismatch) bool {
			return m.equalAfter(func(text string) string { return arrayAddress.ReplaceAllString(text, "[B@0") })
		}},
		{"dates before 15 October 1582", func(m *mismatch) bool {
			return m.equalAfter(strings.NewReplacer("Wed Dec 27 ", "Wed Jan 01 ", " UTC 999", " UTC 1000").Replace)
		}},
		{"`HoistField` gets a tombstone or a null key, and", func(m *mismatch) bool {
			hoist := slices.IndexFunc(m.steps, func(s step) bool { return strings.Contains(s.class, "HoistField") })
			return hoist >= 0 && slices.ContainsFunc(m.steps[hoist:], func(s step) bool { return s.class != m.steps[hoist].class }) &&
				m.differsOnlyInNulls()
		}},
		{"a list or map in `value.literal` of `InsertHeader`", func(m *mismatch) bool {
			return strings.IndexAny(strings.TrimSpace(m.findStep("InsertHeader")["value.literal"]), "[{") == 0 &&
				(m.properties["header.converter"] != "" || m.findStep("HeaderToValue") != nil) && m.cdcdError == "" && stringOfLiteral.MatchString(describe(m.cdcd))
		}},
		{"`HeaderToValue` gets the header of `InsertHeader` with the literal `null`", func(m *mismatch) bool {
			return m.findStep("InsertHeader") != nil && m.javaFailsWith(`fieldSchema for field \w+ cannot be null`)
		}},
		{"a target of `renames` in `ReplaceField`", func(m *mismatch) bool {
			return m.cdcdError == "" && m.renamesAmbiguously()
		}},
		{"an empty `schema.name` of `SetSchemaMetadata`", func(m *mismatch) bool {
			return m.isBlank("SetSchemaMetadata", "schema.name") && m.equalAfter(strings.NewReplacer(`,"name":""`, "").Replace)
		}},
		{"an empty field name of `InsertField`", func(m *mismatch) bool {
			return m.isBlank("InsertField", "topic.field", "partition.field", "timestamp.field", "static.field") &&
				(m.javaFailsWith("fieldName cannot be null") || strings.Contains(m.javaRefused, "No value specified for static field"))
		}},
	}
}

var (
	arrayAddress        = regexp.MustCompile(`\[B@[0-9a-f]+`)
	requiredWithDefault = regexp.MustCompile(`"optional":false(,"\w+":("[^"]*"|\d+|\{[^}]*\}))*,"default":`)
	stringOfLiteral     = regexp.MustCompile(`"(payload|f)":"[\[{]`)
	decimalNumber       = regexp.MustCompile(`":-?\d+(\.\d+)?(E[+-]\d+)?`)
)

// normalizeDecimals prints the numbers in JSON objects as fractions, which have no scale.
func normalizeDecimals(text string) string {
	return decimalNumber.ReplaceAllStringFunc(text, func(member string) string {
		number, _ := new(big.Rat).SetString(member[len(`":`):])
		return `":` + number.String()
	})
}

// writesSchemas reports whether the keys and the values both have a schema.
func (m *mismatch) writesSchemas() bool {
	return !slices.ContainsFunc([]string{"key", "value"}, func(side string) bool {
		return m.properties[side+".converter"] != jsonConverter || m.properties[side+".converter.schemas.enable"] == "false"
	})
}

// renamesAmbiguously reports whether ReplaceField has a target that is also a column or another
// target. Kafka Connect finds the source of a field by its new name.
func (m *mismatch) renamesAmbiguously() bool {
	names := append(m.columnNames(), "op", "ts_ms", "after", "before", "source", "transaction")
	for pair := range strings.SplitSeq(m.findStep("ReplaceField")["renames"], ",") {
		from, to, _ := strings.Cut(strings.TrimSpace(pair), ":")
		if to != from && slices.Contains(names, to) {
			return true
		}
		names = append(names, to)
	}
	return false
}

// differsOnlyInNulls reports whether the records are equal, except for keys and values that
// are null in cdcd's.
func (m *mismatch) differsOnlyInNulls() bool {
	if m.javaError+m.cdcdError != "" || len(m.java) != len(m.cdcd) {
		return false
	}
	java := slices.Clone(m.java)
	for i, r := range m.cdcd {
		if r.Key == nil {
			java[i].Key = nil
		}
		if r.Value == nil {
			java[i].Value = nil
		}
	}
	return shortenFloats(describe(java)) == shortenFloats(describe(m.cdcd))
}
