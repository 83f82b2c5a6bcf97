package differential

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/test/env/javatest"
	"cdcd/sink/shape"
)

func drawOutbox(c *testCase, class string) {
	c.columns = c.columns[:min(len(c.columns), 5)]
	c.key = []string{"id"}
	o := options{}
	c.drawPayloadColumn(o)
	c.addColumn(typed("aggregatetype", "VARCHAR(20)", "'other'", texts(event.String, pick(c, "order", "a.b", ""), pick(c, "order", "order", "order", "order", "x"))))
	c.columns[len(c.columns)-1].nullable = c.chance(10)
	c.addColumn(typed("aggregateid", "VARCHAR(20)", "'none'", texts(event.String, "k1", "", secret)))
	c.addColumn(typed("part", "INT", "3", numbers(event.Int, 0, 1, 2, 5)))
	c.maybe(20, o, "table.field.event.id", c.pickField(c.columnNames()), c.useColumn("fixed"))
	c.maybe(20, o, "table.field.event.key", c.pickField(c.columnNames()))
	c.maybe(10, o, "table.field.event.type", "kind")
	c.maybe(20, o, "table.field.event.timestamp", c.useColumn("created", "moment"), c.useColumn("created", "moment", "stamp", "big"))
	c.maybe(15, o, "table.field.event.schema.version", c.useColumn("n"), "id", "id", c.pickField(c.columnNames()))
	c.maybe(8, o, "route.by.field", "aggregateid", "aggregateid", c.pickField(c.columnNames()))
	if c.chance(25) {
		o["route.topic.regex"], o["route.topic.replacement"] = pick(c, "(?<routedByValue>.+)", "(o).*", " (.*) ", "(?!x)(.*)"), pick(c, "e.$1", " $1.events ", "all")
	}
	c.maybe(30, o, "route.tombstone.on.empty.payload", "true", "true", "false")
	c.maybe(20, o, "table.op.invalid.behavior", "warn", "error", "fatal")
	c.maybe(30, o, "table.field.additional.missing", "ignore", "ignore", "error")
	var placements []string
	for _, name := range c.pickFields(append(c.columnNames(), "missing", "part", "part")) {
		target := pick(c, "header", "envelope", " Envelope ")
		if name == "part" {
			target = "partition"
		}
		placements = append(placements, name+":"+target+pick(c, "", "", ":", ": x_"+name))
	}
	c.maybe(35, o, "table.fields.additional.placement", c.debeziumJoin(placements))
	c.maybe(10, o, "tracing.span.context.field", "trace")
	c.maybe(10, o, "tracing.operation.name", "read")
	c.maybe(10, o, "tracing.with.context.field.only", "true", "false")
	if c.chance(8) {
		c.addStep(partitionClass, options{"partition.payload.fields": "change.id", "partition.topic.num": "7"})
	}
	c.addStep(class, o)
	for range 5 {
		c.changes = append(c.changes, change{op: event.Create})
	}
	for i := range c.changes {
		c.changes[i].after = c.drawRow()
	}
}

func (c *testCase) drawPayloadColumn(o options) {
	name := pick(c, "payload", "payload", "payload", "body")
	if name != "payload" {
		o["table.field.event.payload"] = name
	}
	payloads := []string{pick(c, "", " \t", "\u00a0", "text", "5", "null", "{", " {}", "[]")}
	for range 12 {
		payloads = append(payloads, c.drawPayload())
	}
	switch n := c.IntN(100); {
	case n < 5:
		c.addColumn(typed(name, "BLOB", "", texts(event.Binary, payloads...)))
	default:
		c.addColumn(typed(name, "VARCHAR(9000)", `'{"d":1}'`, texts(event.String, payloads...)))
	}
	c.maybe(85, o, "table.expand.json.payload", "true")
	c.maybe(35, o, "table.json.payload.null.behavior", "optional_bytes", "optional_bytes", "ignore")
	c.maybe(35, o, "table.json.payload.empty.array.behavior", "optional_string", "optional_string", "ignore")
	c.maybe(15, o, "field.name.adjustment.mode", "avro", "avro_unicode", "none")
}

// drawPayload returns a JSON document, which is rarely invalid.
func (c *testCase) drawPayload() string {
	text := c.drawObjectType(0)()
	switch n := c.IntN(100); {
	case n < 4:
		return "[" + text + "]"
	case n < 7:
		return text + pick(c, " x", "}", "{}")
	case n < 9:
		return strings.Replace(text, pick(c, ",", ":", "}"), pick(c, "", ",,", "/**/"), 1)
	}
	return text
}

// jsonType draws JSON values that mostly have one schema.
type jsonType func() string

func (c *testCase) drawJSONType(depth int) jsonType {
	var usual jsonType
	switch n := c.IntN(100); {
	case n < 15 && depth < 4:
		usual = c.drawObjectType(depth + 1)
	case n < 45 && depth < 4:
		usual = c.drawArrayType(depth + 1)
	default:
		values := c.drawScalars()
		usual = func() string { return pick(c, values...) }
	}
	return func() string {
		switch n := c.IntN(100); {
		case n < 8:
			return "null"
		case n < 11:
			return pick(c, "{}", "[]", "[null]", "12345678901234567890", pick(c, c.drawScalars()...), pick(c, c.drawScalars()...))
		}
		return usual()
	}
}

func (c *testCase) drawScalars() []string {
	return pick(c,
		[]string{"0", "-0", "10", "2147483647", "-2147483648"},
		[]string{"2147483648", "-9223372036854775808"},
		[]string{"10.5", "1.0", "-0.0", "1e2", "1E-400", "1e999", "0.1234567890123456789"},
		[]string{`""`, `"` + secret + `"`, `"é\n\"\/\u0000"`, `"\ud83d\ude00😀"`, `"\ud83d \udc00"`},
		[]string{"true", "false"})
}

func (c *testCase) drawArrayType(depth int) jsonType {
	item := c.drawJSONType(depth)
	if c.chance(50) {
		item = c.drawObjectType(depth)
	}
	return func() string {
		items := make([]string, pick(c, 0, 1, 2, 2, 3))
		for i := range items {
			items[i] = item()
		}
		return "[" + c.join(items) + "]"
	}
}

func (c *testCase) drawObjectType(depth int) jsonType {
	keys, types := make([]string, 1+c.IntN(3)), []jsonType{}
	for i := range keys {
		keys[i] = pick(c, "a", "b", "c", "d", "e", "f", "g", `\u0061`)
		if c.chance(3) {
			keys[i] = pick(c, "", " ", "x-y", "x_y", "1", "é")
		}
		types = append(types, c.drawJSONType(depth))
	}
	return func() string {
		var members []string
		for i, key := range keys {
			if c.chance(93) {
				members = append(members, `"`+key+`":`+types[i]())
			}
		}
		return "{" + c.join(members) + "}"
	}
}

func outboxDifferences() []difference {
	hasEnvelope := func(m *mismatch) bool { return m.optionMatches("table.fields.additional.placement", `(?i)envelope`) }
	isVersioned := func(m *mismatch) bool {
		return hasEnvelope(m) && m.optionMatches("table.field.event.schema.version", "")
	}
	return []difference{
		{"`EventRouter` with several routes and with fields in the envelope", func(m *mismatch) bool {
			return hasEnvelope(m) && m.equalAfter(removeRouteFromName)
		}},
		{"`EventRouter` expands an array of objects with different fields", func(m *mismatch) bool {
			return m.optionMatches("table.expand.json.payload", "true") && m.equalAfter(sortItemFields)
		}},
		{"where `field.name.adjustment.mode` renames a payload field", func(m *mismatch) bool {
			p, ok := m.payloads(hasEnvelope(m))
			return ok && m.optionMatches("field.name.adjustment.mode", "avro") && p.hasRenamedKey() && p.isComplete(p.cdcd)
		}},
		{"items of an array differ below their own fields", func(m *mismatch) bool {
			p, ok := m.payloads(hasEnvelope(m))
			return ok && p.isComplete(p.cdcd) && (!p.isComplete(p.java) || hasConflictingItems(p.input))
		}},
		{"`EventRouter` gets payloads with different schemas for one `table.field.event.schema.version`", func(m *mismatch) bool {
			if !isVersioned(m) || !m.optionMatches("table.expand.json.payload", "true") {
				return false
			}
			p, ok := m.payloads(true)
			return (ok && p.java == nil && p.cdcd == nil) ||
				m.javaFailsWith(`(Invalid Java object for schema.*"payload"|Struct schemas do not match).*EventRouterDelegate.apply`)
		}},
		{"`table.field.event.schema.version` names a TINYINT, SMALLINT or BIGINT", func(m *mismatch) bool {
			return isVersioned(m) && m.javaFailsWith(`is not of type INT32.*EventRouterDelegate.apply`)
		}},
		{"`table.field.event.timestamp` of `EventRouter` is the epoch", func(m *mismatch) bool {
			if !m.optionMatches("table.field.event.timestamp", "") || len(m.java) != 1 || m.java[0].Timestamp == nil || *m.java[0].Timestamp != 0 {
				return false
			}
			rest := *m
			rest.java = slices.Clone(m.java)
			rest.java[0].Timestamp = nil
			return rest.equalAfter(strings.Clone) || slices.ContainsFunc(differences(), func(d difference) bool { return d.matches(&rest) })
		}},
		{"`table.fields.additional.placement` puts the payload column into the envelope", func(m *mismatch) bool {
			return m.optionMatches("table.fields.additional.placement", `(?i)\bpayload: ?envelope`) && m.javaFailsWith(`field name duplication payload`)
		}},
		{"`EventRouter` gets a truncate event", func(m *mismatch) bool {
			return m.change.op == event.Truncate && len(m.cdcd) == 0 && m.javaFailsWith(`Read Outbox Event`)
		}},
		{"`EventRouter` gets a NULL in a `route.by.field` column that has a default", func(m *mismatch) bool {
			return m.findStep("EventRouter") != nil && m.javaFailsWith(`NullPointerException.*RegexRouter.apply`) &&
				slices.ContainsFunc(m.columns, func(col column) bool {
					return col.hasDefault && col.name == cmp.Or(m.findStep("EventRouter")["route.by.field"], "aggregatetype")
				})
		}},
	}
}

var routeInName = regexp.MustCompile(`"name":"p\.shop\.t\.[^"]*\.?Value"`)

func removeRouteFromName(text string) string {
	return routeInName.ReplaceAllString(text, `"name":"Value"`)
}

// sortItemFields sorts the fields of the objects in an array of the payload, and of their schema.
func sortItemFields(text string) string {
	byField := func(a, b any) int {
		return strings.Compare(a.(jsonObject).get("field").(string), b.(jsonObject).get("field").(string))
	}
	return mapJSONLines(removeRouteFromName(text), func(v any) any {
		return walkJSON(v, false, func(o jsonObject, isItem bool) jsonObject {
			if items, ok := o.get("items").(jsonObject); ok && items.get("type") == "struct" && items.get("optional") == false {
				slices.SortFunc(items.get("fields").([]any), byField)
			}
			if isItem && o.get("field") == nil {
				slices.SortFunc(o, func(a, b jsonMember) int { return strings.Compare(a.Key, b.Key) })
			}
			return o
		})
	})
}

// outboxPayloads is a payload as the row has it, and as each side has published it.
type outboxPayloads struct {
	text              string
	input, java, cdcd any
	adjust            string // field.name.adjustment.mode
}

// payloads returns false unless both sides have published one event, and only its value differs.
func (m *mismatch) payloads(inEnvelope bool) (p outboxPayloads, ok bool) {
	o := m.findStep("EventRouter")
	if o["table.expand.json.payload"] != "true" || len(m.java) != 1 || !m.equalWithout(`  value: .*\n`) {
		return p, false
	}
	unwrap := func(r javatest.Record, path ...string) any {
		v := parseJSON(string(r.Value))
		for _, name := range path {
			parent, _ := v.(jsonObject)
			v = parent.get(name)
		}
		return v
	}
	var path []string
	if m.properties["value.converter.schemas.enable"] != "false" {
		path = append(path, "payload")
	}
	if inEnvelope {
		path = append(path, "payload")
	}
	p.text, _ = unwrap(m.input[len(m.input)-1], "payload", "after", cmp.Or(o["table.field.event.payload"], "payload")).(string)
	p.input, p.java, p.cdcd, p.adjust = parseJSON(p.text), unwrap(m.java[0], path...), unwrap(m.cdcd[0], path...), o["field.name.adjustment.mode"]
	return p, true
}

func (p *outboxPayloads) hasRenamedKey() (found bool) {
	walkJSON(p.input, false, func(o jsonObject, _ bool) jsonObject {
		found = found || slices.ContainsFunc(o, func(m jsonMember) bool { return shape.AdjustFieldName(p.adjust, m.Key) != m.Key })
		return o
	})
	return found
}

// isComplete reports whether a published payload is the original string, or has all its values.
func (p *outboxPayloads) isComplete(published any) bool {
	if text, ok := published.(string); ok {
		return text == p.text
	}
	return p.hasSameValues(p.input, published)
}

// hasSameValues compares two values. A null or an empty array equals a missing one.
func (p *outboxPayloads) hasSameValues(input, published any) bool {
	switch input := input.(type) {
	case jsonObject:
		o, ok := published.(jsonObject)
		for _, m := range input {
			name := shape.AdjustFieldName(p.adjust, m.Key)
			ok = ok && p.hasSameValues(m.Value, o.get(name))
			o = o.without(name)
		}
		return ok && !slices.ContainsFunc(o, func(m jsonMember) bool { return m.Value != nil })
	case []any:
		items, _ := published.([]any)
		return slices.EqualFunc(input, items, p.hasSameValues)
	case json.Number:
		number, _ := published.(json.Number)
		a, _ := input.Float64()
		b, err := number.Float64()
		return (err == nil && a == b) || (published == "Infinity" && math.IsInf(a, 1))
	}
	return input == published
}

// hasConflictingItems reports whether two objects of an array have, under one key, objects or
// arrays with different schemas. Debezium picks one of these schemas by its identity hash.
func hasConflictingItems(v any) bool {
	var children []any
	switch v := v.(type) {
	case jsonObject:
		for _, m := range v {
			children = append(children, m.Value)
		}
	case []any:
		children = v
		seen := map[string]string{}
		for _, item := range v {
			o, _ := item.(jsonObject)
			for _, m := range o {
				if s := typeSignature(m.Value); s[0] == '{' || s[0] == '[' {
					if seen[m.Key] = cmp.Or(seen[m.Key], s); seen[m.Key] != s {
						return true
					}
				}
			}
		}
	}
	return slices.ContainsFunc(children, hasConflictingItems)
}

func typeSignature(v any) string {
	var parts []string
	switch v := v.(type) {
	case jsonObject:
		for _, m := range v {
			parts = append(parts, m.Key+":"+typeSignature(m.Value))
		}
		return "{" + strings.Join(parts, ",") + "}"
	case []any:
		for _, item := range v {
			parts = append(parts, typeSignature(item))
		}
		return "[" + strings.Join(slices.Compact(parts), ",") + "]"
	}
	return fmt.Sprintf("%T", v)
}
