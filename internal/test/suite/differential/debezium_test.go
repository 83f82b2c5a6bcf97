package differential

import (
	"encoding/binary"
	"regexp"
	"slices"
	"strings"

	"cdcd/event"
)

const (
	debeziumTransforms = "io.debezium.transforms."
	changedClass       = debeziumTransforms + "ExtractChangedRecordState"
	headerToValueClass = debeziumTransforms + "HeaderToValue"
	partitionClass     = debeziumTransforms + "partitions.PartitionRouting"
	timezoneClass      = debeziumTransforms + "TimezoneConverter"
	logicalRouterClass = debeziumTransforms + "ByLogicalTableRouter"
)

func debeziumGenerators() []generator {
	return []generator{
		{class: unwrapClass, draw: drawUnwrap},
		{class: debeziumTransforms + "outbox.EventRouter", draw: drawOutbox},
		{class: logicalRouterClass, draw: drawLogicalRouter},
		{class: debeziumTransforms + "ToLogicalTopicRouter", draw: drawLogicalRouter},
		{class: changedClass, draw: drawChangedState},
		{class: debeziumTransforms + "ExtractSchemaToNewRecord", draw: drawSourceSchema},
		{class: headerToValueClass, draw: drawHeaderToValue},
		{class: partitionClass, draw: drawPartitionRouting},
		{class: timezoneClass, draw: drawTimezone},
		{class: debeziumTransforms + "SchemaChangeEventFilter", draw: drawSchemaChangeFilter},
		{class: debeziumTransforms + "EnforceRecordSize", draw: drawRecordSize},
		{class: debeziumTransforms + "SwapGeometryCoordinates", draw: drawGeometry},
		{class: debeziumTransforms + "GeometryFormatTransformer", draw: drawGeometry},
		{class: debeziumTransforms + "VectorToJsonConverter", draw: drawVector},
		{class: debeziumTransforms + "tracing.ActivateTracingSpan", draw: drawTracing},
		{class: "io.debezium.connector.mysql.transforms.ReadToInsertEvent", draw: func(c *testCase, class string) { c.addStep(class, nil) }},
	}
}

// dropColumns removes columns, also from the key.
func (c *testCase) dropColumns(names ...string) {
	c.columns = slices.DeleteFunc(c.columns, func(col column) bool { return slices.Contains(names, col.name) })
	c.key = slices.DeleteFunc(c.key, func(name string) bool { return slices.Contains(names, name) })
}

// maybeDropImage sometimes removes before from the envelope.
func (c *testCase) maybeDropImage() {
	if c.chance(10) {
		c.addStep(kafkaTransforms+"ReplaceField$Value", options{"exclude": "before"})
	}
}

// debeziumJoin joins a list, sometimes with a trailing comma.
func (c *testCase) debeziumJoin(items []string) string {
	return c.join(items) + pick(c, "", "", "", "", ",")
}

func (c *testCase) drawReferences() string {
	names := []string{
		"op", "table", "ts_ms", "ts_us", "ts_ns", "source.ts_ms", "snapshot", "gtid", "source.row", "thread", "query", "id", "total_order",
		"transaction.id", "source.op", "before.op", "lsn", "after." + pick(c, c.columnNames()...), "before." + pick(c, c.columnNames()...),
	}
	if c.chance(10) {
		names = append(names, "before", "source", "nowhere.x")
	}
	items := c.pickFields(names)
	for i := range items {
		items[i] += pick(c, "", "", "", ":", ":a"+items[i], ": b"+items[i])
	}
	return c.debeziumJoin(items)
}

func drawUnwrap(c *testCase, class string) {
	o := c.nullOptions()
	c.maybe(80, o, "delete.tombstone.handling.mode", "drop", "tombstone", "rewrite", "rewrite-with-tombstone", "rewrite-with-tombstone", "delete-to-tombstone")
	for _, option := range []string{"add.fields", "add.headers"} {
		c.maybe(50, o, option, c.drawReferences())
		c.maybe(25, o, option+".prefix", "x_", "_ ", "")
	}
	if c.chance(25) {
		c.addColumn(typed("route", "VARCHAR(20)", "'other'", texts(event.String, "a", "b.c", "", " ", "\x01")))
		o["route.by.field"] = pick(c, "route", "route", "route", "route", "", "__deleted", c.pickField(c.columnNames()))
	}
	if c.chance(10) {
		c.addStep(logicalRouterClass, options{"topic.regex": "(.*)", "topic.replacement": "all"})
	}
	if c.chance(40) {
		o["drop.fields.header.name"] = pick(c, "d", "d", "d", " d", "")
		c.maybe(50, o, "drop.fields.from.key", "true", "true", "false")
		c.maybe(50, o, "drop.fields.keep.schema.compatible", "false", "false", "true")
		for range pick(c, 1, 1, 2) {
			c.addDropHeader()
		}
	}
	c.addStep(class, o)
}

// addDropHeader adds a step that lists fields in the header d.
func (c *testCase) addDropHeader() {
	if c.chance(60) {
		c.addStep(changedClass, options{pick(c, "header.unchanged.name", "header.changed.name"): "d"})
		return
	}
	names := c.pickFields(slices.Concat(c.columnNames(), c.key, []string{"__op", "__deleted"}))
	c.addStep(kafkaTransforms+"InsertHeader", options{"header": "d", "value.literal": pick(c, `["`+strings.Join(names, `","`)+`"]`, `["id"]`, "id")})
}

func drawLogicalRouter(c *testCase, class string) {
	o := options{"topic.regex": c.drawTopicPattern() + pick(c, "", "", "", " "), "topic.replacement": pick(c, "$1", "all-$1", "1$0", "all", "a_b")}
	c.maybe(30, o, "key.enforce.uniqueness", "false", "true", " FALSE")
	c.maybe(30, o, "key.field.name", "shard", "shard ", "id")
	if c.chance(40) {
		o["key.field.regex"], o["key.field.replacement"] = c.drawTopicPattern()+pick(c, "", "", " "), pick(c, "$1", " x$1 ", "é")
		c.maybe(10, o, "key.field.regex", "", " ")
	}
	c.maybe(40, o, "schema.name.adjustment.mode", "avro", "avro_unicode", "none")
	c.maybe(20, o, "logical.destination.cache.size", "1", "100")
	if class == logicalRouterClass {
		c.maybe(20, o, "logical.table.cache.size", "1", "100")
	}
	c.maybeDropImage()
	if c.chance(15) {
		c.addUnwrap()
	}
	c.addStep(class, o)
}

func drawChangedState(c *testCase, class string) {
	o := options{}
	c.maybe(80, o, "header.changed.name", "changed", "changed", " c ", "", "h")
	c.maybe(60, o, "header.unchanged.name", "same", " ", "h")
	switch n := c.IntN(100); {
	case n < 10:
		c.addUnwrap()
	case n < 20:
		c.addStep(logicalRouterClass, options{"topic.regex": "(.*)", "topic.replacement": "all"})
	}
	c.addStep(class, o)
}

func drawSourceSchema(c *testCase, class string) {
	c.maybe(90, c.properties, pick(c, "column", "datatype")+".propagate.source.type", ".*")
	o := options{}
	c.maybe(50, o, "schema.name.adjustment.mode", "avro", "avro_unicode", "none")
	c.addStep(class, o)
}

func drawHeaderToValue(c *testCase, class string) {
	c.properties["extended.headers.enabled"] = "true"
	headers := []string{"__debezium.context.runId", "__debezium.context.taskId", "__debezium.newkey"}
	fields := []string{"f", "g", "h", "a.x", "a.y", "b.x"}
	var special [][2]string // a header with a field that exists, or that Debezium cannot create
	if c.chance(50) {
		c.addStep(changedClass, options{"header.changed.name": "changed"})
		headers = append(headers, "changed", "changed")
	}
	if c.chance(60) {
		column := pick(c, "id", c.useColumn("s", "n", "amount", "day", "bin"))
		c.addStep(unwrapClass, options{
			"add.headers":                    "op,source.ts_ms:ts,after." + column + ":column" + pick(c, "", ",table:op"),
			"delete.tombstone.handling.mode": pick(c, "rewrite", "rewrite-with-tombstone", "tombstone"), replaceNull: "false",
		})
		headers = append(headers, "__op", "__ts", "__column", "__column")
		special = [][2]string{{"__column", column}, {"__column", column}, {"__op", "s"}, {"__column", pick(c, "id", "s")}, {"__ts", pick(c, "id.x", "c.d.e")}}
	} else {
		fields = append(fields, "source.x")
		special = [][2]string{{headers[0], pick(c, "op", "source.name")}, {headers[0], pick(c, "after.x", "source.z.x")}}
	}
	headers, fields = c.pickFields(headers), c.pickFields(fields)
	if c.chance(35) {
		pair := pick(c, special...)
		headers, fields = pair[:1], pair[1:]
	}
	count := min(len(headers), len(fields))
	c.addStep(class, options{"headers": c.debeziumJoin(headers[:count]), "fields": c.join(fields[:count]), "operation": pick(c, "move", "copy", "COPY")})
}

func (c *testCase) drawPartitionOptions() options {
	paths := []string{"source.table", "source.snapshot", "source.gtid", "op", "ts_ms", "transaction.id", "change", "op.x", "change.place.x"}
	for _, name := range c.columnNames() {
		paths = append(paths, "change."+name, pick(c, "change.", "change . ", "after.", "before.")+name)
	}
	o := options{"partition.payload.fields": c.debeziumJoin(c.pickFields(paths)), "partition.topic.num": pick(c, "1", "7", "1000", "1000003")}
	c.maybe(60, o, "partition.hash.function", "murmur", "murmur", " MURMUR", "java", "other")
	return o
}

func drawPartitionRouting(c *testCase, class string) {
	var values []string
	for range 8 {
		values = append(values, string([]rune("aß€😀 0123456789ÿ abcdefghijklmnopqrstuvwxyz€")[c.IntN(6):6+c.IntN(38)]))
	}
	c.addColumn(typed("full name", "VARCHAR(60)", "'é'", texts(event.String, values...)))
	c.maybeDropImage()
	if c.chance(10) {
		c.addStep(class, c.drawPartitionOptions())
	}
	c.addStep(class, c.drawPartitionOptions())
}

func drawTimezone(c *testCase, class string) {
	zones := []string{"+05:30", "-08:00", "+00:00", "-00:00:30", "+18:00", "+01:02:03", "UTC", "America/Los_Angeles", "Europe/London", "Australia/Lord_Howe", "Asia/Kathmandu"}
	fields := []string{
		c.useColumn("created", "moment"), c.useColumn("stamp"), "after.stamp", "before.created", "source.ts_ms", "source.ts_us", "source.ts_ns", "day", "ts_ms",
	}
	first := pick(c, "source:t", "source:t", "topic:p.shop.t", "source:other", "topic:t", "SOURCE:t", "Topic:p.shop.t") + pick(c, "", ":"+pick(c, fields...))
	items := []string{pick(c, first, first, first, pick(c, "t:", "p.shop.t:")+pick(c, fields...))}
	for range c.IntN(3) {
		items = append(items, pick(c, "t:"+pick(c, fields...), "p.shop.t:"+pick(c, fields...), "t", "source:t", "topic:p.shop.t", "source"))
	}
	o := options{"converted.timezone": pick(c, zones...)}
	c.maybe(75, o, pick(c, "include.list", "exclude.list"), c.debeziumJoin(items))
	c.maybeDropImage()
	if c.chance(10) {
		c.addStep(class, options{"converted.timezone": pick(c, zones...)})
	}
	c.addStep(class, o)
}

func drawSchemaChangeFilter(c *testCase, class string) {
	c.addStep(class, options{"schema.change.event.exclude.list": c.debeziumJoin(c.pickFields([]string{"CREATE", "ALTER", "DROP", "TRUNCATE", "DATABASE"}))})
	for _, op := range []event.Op{opCreate, opDrop, opDatabase} {
		c.changes = append(c.changes, change{op: op})
	}
}

func drawRecordSize(c *testCase, class string) {
	c.useColumn("text")
	c.useColumn("lob", "s")
	if c.chance(90) {
		c.dropColumns("amount", "fine", "total", "huge", "bits")
	}
	o := options{"max.bytes": pick(c, "1", "2200", "2400", "2600", "2800", " 3000", "3300", "4000", "100000")}
	c.maybe(90, o, "min.field.size", "0", "3", "10", "250")
	c.maybe(40, o, "compression.ratio", "0.9", " 1.1 ", "1e0")
	c.maybeDropImage()
	c.addStep(class, o)
}

// collection returns a geometry that consists of others.
func collection(srid, kind uint32, members ...string) string {
	b := []byte(geometry(srid, kind, nil))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(members)))
	for _, member := range members {
		b = append(b, member[4:]...)
	}
	return string(b)
}

// maybeUnwrap sometimes makes the row, or one of its columns, the value.
func (c *testCase) maybeUnwrap(column string) {
	if c.chance(30) {
		c.addUnwrap()
		if c.chance(15) {
			c.addStep(kafkaTransforms+"ExtractField$Value", options{"field": column})
		}
	}
}

func drawGeometry(c *testCase, class string) {
	srid := pick[uint32](c, 0, 4326, 4326, 3857, 4269, 2154)
	point, line, polygon := geometry(srid, 1, nil, 1, 2), geometry(srid, 2, []uint32{2}, 1, 2, 3, 4), geometry(srid, 3, []uint32{1, 4}, 0, 0, 0, 1, 2, 1, 0, 0)
	c.addColumn(typed("shape", "GEOMETRY", "", texts(event.Geometry, point, line, polygon, collection(srid, 4, point, point), collection(srid, 5, line, line),
		collection(srid, 6, polygon, polygon), collection(srid, 7), collection(srid, 7, point, collection(srid, 7, line), collection(srid, 4, point)))))
	c.maybeUnwrap("shape")
	if c.chance(25) {
		c.addStep(debeziumTransforms+"GeometryFormatTransformer", options{"format": "ewkb"})
	}
	o := options{}
	if strings.HasSuffix(class, "Coordinates") {
		c.maybe(50, o, "srids", "2154", "0, 04326,", "+3857,4269", "x")
	} else {
		c.maybe(80, o, "format", "ewkb", "EWKB", "wkb")
	}
	c.addStep(class, o)
}

func drawVector(c *testCase, class string) {
	c.maybeUnwrap(c.useColumn("embedding"))
	c.addStep(class, nil)
}

const traceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// drawTracing can compare only rows without a trace context, because the JVM has no OpenTelemetry.
func drawTracing(c *testCase, class string) {
	o := options{}
	c.maybe(90, o, "tracing.with.context.field.only", "true")
	c.maybe(30, o, "tracing.span.context.field", "trace")
	c.maybe(30, o, "tracing.operation.name", "read")
	c.addColumn(typed(pick(c, "tracingspancontext", "trace"), "TEXT", "", texts(event.String, "traceparent="+traceParent)))
	c.addStep(class, o)
}

// optionMatches reports whether any step has the option, with a value that contains a match.
func (m *mismatch) optionMatches(name, pattern string) bool {
	return slices.ContainsFunc(m.steps, func(s step) bool {
		value, ok := s.options[name]
		return ok && regexp.MustCompile(pattern).MatchString(value)
	})
}

// equalWithout reports whether the records are equal except for the matches of a pattern.
func (m *mismatch) equalWithout(pattern string) bool {
	return m.equalAfter(func(text string) string { return regexp.MustCompile(pattern).ReplaceAllString(text, "") })
}

func debeziumDifferences() []difference {
	return slices.Concat(outboxDifferences(), headerToValueDifferences(), []difference{
		{"`ActivateTracingSpan` without OpenTelemetry", func(m *mismatch) bool {
			return m.javaFailsWith("tracing libraries not available") && len(m.cdcd) == len(m.input)
		}},
		{"`EnforceRecordSize` gets an oversized record with a DECIMAL or a BIT column", func(m *mismatch) bool {
			return m.javaFailsWith(`class (java.math.BigDecimal|\[B) cannot be cast .*findTruncatableFields`)
		}},
		{"`VectorToJsonConverter` gets a value that is not a struct", func(m *mismatch) bool {
			return m.javaFailsWith(`Only Struct objects supported for \[Value should be a struct\]`)
		}},
		{"`PartitionRouting` hashes a struct", func(m *mismatch) bool {
			hashesIdentity := slices.ContainsFunc(m.steps, func(s step) bool {
				pattern := `(place|area|bits) *(,|$)`
				if strings.Contains(strings.ToLower(s.options["partition.hash.function"]), "murmur") {
					pattern = `(place|area) *(,|$)`
				}
				return regexp.MustCompile(pattern).MatchString(s.options["partition.payload.fields"])
			})
			return hashesIdentity && m.equalAfter(func(text string) string {
				return regexp.MustCompile(`partition \d+`).ReplaceAllString(text, "partition")
			})
		}},
		{"`add.fields` or `add.headers` of `ExtractNewRecordState` names a struct", func(m *mismatch) bool {
			const namesStruct = `(^|,) *(before|source|(before|after)\.(place|area)) *(:|,|$)`
			if !m.optionMatches("add.fields", namesStruct) && !m.optionMatches("add.headers", namesStruct) {
				return false
			}
			return m.javaFailsWith(`Struct schemas do not match|Mismatching schema`) || m.equalAfter(removeAddedStructFields)
		}},
		{"names a column that has a dot in its name", func(m *mismatch) bool {
			return (m.optionMatches("add.fields", `\.odd\.name`) || m.optionMatches("add.headers", `\.odd\.name`)) &&
				m.equalAfter(func(text string) string { return removeAddedStructFields(oddReference.ReplaceAllString(text, "")) })
		}},
		{"`route.by.field` names a binary column", func(m *mismatch) bool {
			return m.optionMatches("route.by.field", "^(bin|fixed|lob|payload|body)$") && m.javaFailsWith(`is not of type STRING`)
		}},
		{"`drop.fields.header.name` with `delete-to-tombstone`", func(m *mismatch) bool {
			return m.optionMatches("delete.tombstone.handling.mode", "delete-to-tombstone") && m.javaFailsWith(`NullPointerException.*getFieldsToDropFromSchema`)
		}},
	})
}

// oddReference matches the field or header that a reference to the column odd.name adds.
var oddReference = regexp.MustCompile(`,\{"type":"int32","optional":true,("parameters":\{[^}]*\},)?"field":"[^"]*(before|after)[._]odd[._]name"\}|` +
	`,"[^"]*(before|after)[._]odd[._]name":\w+|  header .*(before|after)[._]odd[._]name.*\n`)

// removeAddedStructFields removes the fields from each schema of a row or a geometry that is
// optional. Debezium omits them from an added struct.
func removeAddedStructFields(text string) string {
	return mapJSONLines(text, func(v any) any {
		return walkJSON(v, false, func(o jsonObject, _ bool) jsonObject {
			if o.get("type") == "struct" && o.get("optional") == true {
				return o.without("fields")
			}
			return o
		})
	})
}

func headerToValueDifferences() []difference {
	optionalAfter := strings.NewReplacer(`"optional":false,"name":"p.shop.t.Value","field":"after"`, `"optional":true,"name":"p.shop.t.Value","field":"after"`).Replace
	return []difference{
		{"`HeaderToValue` inserts into `before` or `after`", func(m *mismatch) bool {
			return m.optionMatches("fields", `after\.x`) && (m.equalAfter(optionalAfter) ||
				(m.change.op != event.Create && m.change.op != event.Read && m.javaFailsWith(`null value for field that is required`)))
		}},
		{"`HeaderToValue` overwrites a field with a header of another type", func(m *mismatch) bool {
			o := m.findStep(headerToValueClass)
			return o != nil && (m.javaFailsWith(`(Invalid Java object for schema|null used for required field).*ConnectRecordUtil|Decimal value has mismatching scale`) ||
				m.overwritesWithNull(o))
		}},
		{"`HeaderToValue` must create a struct below the top level", func(m *mismatch) bool {
			return m.optionMatches("fields", `c\.d\.e|source\.z\.x`) && m.equalAfter(removeFields("c", "z"))
		}},
		{"`HeaderToValue` puts a repeated header into a new struct", func(m *mismatch) bool {
			return m.optionMatches("add.headers", "table:op") && m.javaFailsWith(`field name duplication.*ConnectRecordUtil.buildNewSchema`)
		}},
		{"`HeaderToValue` lists a header that only some records of a table have", func(m *mismatch) bool {
			return m.optionMatches("headers", `newkey`) && (m.javaFailsWith(`is not a valid field name.*ConnectRecordUtil|null value for field that is required`) ||
				(len(m.input) == 3 && m.optionMatches("fields", `\b[abc]\.`) && m.equalAfter(removeFields("a", "b", "c"))))
		}},
	}
}

// overwritesWithNull reports whether HeaderToValue has put a null column into another column, and
// only that column differs. Debezium accepts a null of any type.
func (m *mismatch) overwritesWithNull(o options) bool {
	i := slices.Index(strings.Split(strings.ReplaceAll(o["headers"], " ", ""), ","), "__column")
	if i < 0 || m.javaError+m.cdcdError != "" {
		return false
	}
	field := strings.TrimSpace(strings.Split(o["fields"], ",")[i])
	return slices.Contains(m.columnNames(), field) && strings.Contains(describe(m.cdcd), `"`+field+`":null`) && m.equalAfter(removeFields(field))
}

// removeFields returns a normalization that removes fields from values and their schemas.
func removeFields(names ...string) func(string) string {
	remove := func(o jsonObject, _ bool) jsonObject {
		for i, member := range o {
			if fields, ok := member.Value.([]any); ok && member.Key == "fields" {
				o[i].Value = slices.DeleteFunc(fields, func(f any) bool { return slices.Contains(names, f.(jsonObject).get("field").(string)) })
			}
		}
		return slices.DeleteFunc(o, func(m jsonMember) bool { return slices.Contains(names, m.Key) })
	}
	return func(text string) string {
		return mapJSONLines(text, func(v any) any { return walkJSON(v, false, remove) })
	}
}
