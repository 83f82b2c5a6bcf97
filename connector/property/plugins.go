package property

import (
	"slices"
	"strings"
)

// Plugin is a Kafka Connect plugin class that cdcd implements.
type Plugin struct {
	Class string
	Kind  string // source, transformation, predicate, converter, header_converter
	// Options lists the plugin's options, without a prefix such as transforms.<name>. An
	// option's description is in its Note field. For the properties of a source connector, call
	// [Describe] instead.
	Options []Definition
}

// The kinds of plugins, as Kafka Connect calls them.
const (
	source          = "source"
	transformation  = "transformation"
	predicate       = "predicate"
	converter       = "converter"
	headerConverter = "header_converter"
)

// Plugins returns all supported plugins, sorted by class name.
func Plugins() []Plugin {
	all := []Plugin{
		{"io.debezium.connector.mysql.MySqlConnector", source, nil},
		{"io.debezium.connector.mariadb.MariaDbConnector", source, nil},
	}
	all = slices.Concat(all, converterPlugins(), connectTransforms(), debeziumTransforms(), outboxPlugins(), predicatePlugins())
	slices.SortStableFunc(all, func(a, b Plugin) int { return strings.Compare(a.Class, b.Class) })
	return all
}

// Describe returns the plugin's options in display order.
func (p Plugin) Describe() (all []Described) {
	if p.Kind == source {
		return Describe()
	}
	for i, d := range p.Options {
		importance := "LOW"
		if d.Required {
			importance = "HIGH"
		}
		all = append(all, Described{d, "", i + 1, importance, d.helpText("")})
	}
	return all
}

// option declares a plugin's option. The REST API serves its description, and
// docs/reference/transform-options.md lists those of transforms and predicates.
func option(name string, t Type, def, description string) Definition {
	return supported(name, t, def).note(description)
}

// converterPlugins returns the supported key, value and header converters.
func converterPlugins() (all []Plugin) {
	for _, of := range []struct{ property, kind string }{{"value.converter", converter}, {"header.converter", headerConverter}} {
		for _, class := range tableIndex().exact[of.property].Works {
			if strings.Contains(class, ".") { // skip short aliases, to list each class once
				all = append(all, Plugin{class, of.kind, converterOptions(class)})
			}
		}
	}
	return all
}

// converterOptions returns the options of a converter class, without the value.converter
// prefix.
func converterOptions(class string) []Definition {
	const side = "value.converter"
	var rows []Definition
	switch name := class[strings.LastIndexByte(class, '.')+1:]; {
	case name == "JsonConverter":
		return []Definition{
			option("schemas.enable", Bool, "true", "whether each record includes its schema"),
			option("decimal.format", Choice, "BASE64", "encoding of decimal values").withChoices("BASE64", "NUMERIC"),
			option("replace.null.with.default", Bool, "true", "whether to replace null with the field's default value"),
		}
	case name == "BinaryDataConverter", class == byteBufferConverter:
		return []Definition{option("delegate.converter.type", Class, "", "converter class that serializes values that are not already bytes")}
	case class == glueConverter:
		rows = glueOptions(side)
	case name == "CloudEventsConverter":
		rows = cloudEventsOptions(side)
	case slices.Contains(basicConverters(), class), name == "SimpleHeaderConverter":
	default:
		rows = registryOptions(side, "value")
	}
	var own []Definition
	for _, d := range rows {
		if d.Support == Supported && !d.isPattern() {
			d.Name = strings.TrimPrefix(d.Name, side+".")
			own = append(own, d)
		}
	}
	return own
}

// keyValuePlugins returns the $Key and $Value variants of a transform.
func keyValuePlugins(class string, options ...Definition) []Plugin {
	class = "org.apache.kafka.connect.transforms." + class
	return []Plugin{{class + "$Key", transformation, options}, {class + "$Value", transformation, options}}
}

func connectTransforms() []Plugin {
	const pkg = "org.apache.kafka.connect.transforms."
	null := option("replace.null.with.default", Bool, "true", "whether to replace null with the field's default value")
	syntax := option("field.syntax.version", Choice, "V1", "with `V2`, dots select nested fields, as in `after.id`; with `V1`, they are part of the name").withChoices("V1", "V2")
	return slices.Concat(
		keyValuePlugins("ReplaceField", option("exclude", List, "", "fields to remove"), option("include", List, "", "fields to keep; all others are removed"),
			option("renames", List, "", "fields to rename, as `old:new` pairs"), null),
		keyValuePlugins("InsertField", option("topic.field", Text, "", "name of the field to insert with the record's topic name"), option("partition.field", Text, "", "name of the field to insert with the partition that an earlier transform has set"),
			option("timestamp.field", Text, "", "name of the field to insert with the timestamp that an earlier transform has set"),
			option("static.field", Text, "", "name of the field to insert with the constant from static.value"),
			option("static.value", Text, "", "constant to insert into the field named by static.field"), null),
		keyValuePlugins("HoistField", option("field", Text, "", "name of the single field of the new struct that wraps the record key or value").required()),
		keyValuePlugins("ExtractField", option("field", Text, "", "field whose value replaces the entire record key or value").required(), syntax, null),
		keyValuePlugins("HeaderFrom", option("fields", List, "", "fields to move or copy into record headers").required(), option("headers", List, "", "names of the headers to create, one for each listed field").required(),
			option("operation", Choice, "", "whether to move or copy the fields into record headers").withChoices("move", "copy").required(), null),
		keyValuePlugins("SetSchemaMetadata", option("schema.name", Text, "", "new name for the schema of the record key or value"), option("schema.version", Int, "", "new version number for the schema of the record key or value"), null),
		keyValuePlugins("Flatten", option("delimiter", Text, ".", "delimiter between the names of nested fields")),
		keyValuePlugins("MaskField", option("fields", List, "", "fields whose values are hidden by replacing them").required(), option("replacement", Text, "", "replacement for masked strings and numbers; if unset, the type's empty value, such as 0"), null),
		keyValuePlugins("Cast", option("spec", List, "", "`field:type` pairs, or one type for the entire key or value: `int8`, `int16`, `int32`, `int64`, `float32`, `float64`, `boolean` or `string`").required(), null),
		keyValuePlugins("TimestampConverter", option("target.type", Choice, "", "`string` uses `format`, and `unix` counts from 1970 in `unix.precision`; `Date`, `Time` and `Timestamp` are Kafka Connect's logical types").withChoices("string", "unix", "Date", "Time", "Timestamp").required(),
			option("field", Text, "", "field that contains the timestamp; empty for the entire key or value"),
			option("format", Text, "", "[date pattern](transforms.md#date-patterns) for parsing or writing strings, such as `yyyy-MM-dd`"),
			option("unix.precision", Choice, "milliseconds", "unit of the Unix timestamps that are read or written").withChoices("seconds", "milliseconds", "microseconds", "nanoseconds"), null),
		[]Plugin{
			{pkg + "RegexRouter", transformation, []Definition{option("regex", Text, "", "regular expression that must match the entire topic name").required(), option("replacement", Text, "", "new name for matching topics; `$1` inserts the first group").required()}},
			{pkg + "TimestampRouter", transformation, []Definition{option("topic.format", Text, "${topic}-${timestamp}", "new topic name; `${topic}` inserts the old name, and `${timestamp}` the record's timestamp"), option("timestamp.format", Text, "yyyyMMdd", "[date pattern](transforms.md#date-patterns) of the timestamp in the topic name")}},
			{pkg + "ValueToKey", transformation, []Definition{option("fields", List, "", "fields of the record value that form the new record key").required(), null}},
			{pkg + "InsertHeader", transformation, []Definition{option("header", Text, "", "name of the header to add to each record").required(), option("value.literal", Text, "", "value of the header, whose type is inferred: `007` is the number 7, `12:30` is 12, and `null` is null").required()}},
			{pkg + "DropHeaders", transformation, []Definition{option("headers", List, "", "headers to remove").required()}},
			{pkg + "Filter", transformation, nil},
		})
}

func debeziumTransforms() []Plugin {
	const pkg = "io.debezium.transforms."
	names := option("schema.name.adjustment.mode", Choice, "none", "replaces characters that Avro does not allow in schema names: `avro` with `_`, `avro_unicode` with `_uXXXX`").withChoices("none", "avro", "avro_unicode")
	router := []Definition{
		option("topic.regex", Text, "", "regular expression that must match the entire topic name").required(),
		option("topic.replacement", Text, "", "new name for matching topics; `$1` inserts the first group").required(),
		option("key.enforce.uniqueness", Bool, "true", "whether to add a key field that identifies the original topic; without it, rows of different tables can share a key"),
		option("key.field.name", Text, "", "name of the added key field; if unset, `__dbz__physicalTableIdentifier` in ByLogicalTableRouter and `__dbz__sourceIdentifier` in ToLogicalTopicRouter"),
		option("key.field.regex", Text, "", "regular expression for rewriting the original topic name before it is added to the record key"),
		option("key.field.replacement", Text, "", "value of the added key field if `key.field.regex` matches; `$1` inserts the first group"), names,
	}
	script := func(name, description string) []Definition {
		return []Definition{
			option("language", Text, "", "`jsr223.groovy` for Groovy, or `jsr223.graal.js` for JavaScript").required(),
			option(name, Text, "", description).required(),
			option("topic.regex", Text, "", "regular expression for the topics to which the transform applies; other records pass unchanged"),
			option("null.handling.mode", Choice, "keep", "whether a tombstone passes unchanged, is dropped, or is evaluated by the expression").withChoices("keep", "drop", "evaluate"),
		}
	}
	return []Plugin{
		{pkg + "ExtractNewRecordState", transformation, unwrapOptions()},
		{pkg + "ByLogicalTableRouter", transformation, router},
		{pkg + "ToLogicalTopicRouter", transformation, router},
		{pkg + "Filter", transformation, script("condition", "[expression](transforms.md#expressions) that returns true to keep a record, and false to drop it")},
		{pkg + "ContentBasedRouter", transformation, script("topic.expression", "[expression](transforms.md#expressions) that returns the topic name, or null to keep the topic")},
		{pkg + "ExtractChangedRecordState", transformation, []Definition{
			option("header.changed.name", Text, "", "header that lists the changed columns"),
			option("header.unchanged.name", Text, "", "header that lists the unchanged columns"),
		}},
		{pkg + "ExtractSchemaToNewRecord", transformation, []Definition{names}},
		{pkg + "HeaderToValue", transformation, []Definition{
			option("headers", List, "", "headers to move or copy into the record value").required(),
			option("fields", List, "", "fields to create or overwrite, one for each listed header; dots select nested fields").required(),
			option("operation", Choice, "", "whether to move or copy the headers into the record value").withChoices("move", "copy").required(),
		}},
		{pkg + "partitions.PartitionRouting", transformation, []Definition{
			option("partition.payload.fields", List, "", "fields to hash, such as `source.table` or `change.customer`; `change` means `after`, or `before` in a delete").required(),
			option("partition.topic.num", Int, "", "number of topic partitions across which records are distributed").required(),
			option("partition.hash.function", Choice, "java", "hash function that selects the partition: Java's `hashCode`, or MurmurHash3").withChoices("java", "murmur"),
		}},
		{pkg + "TimezoneConverter", transformation, []Definition{
			option("converted.timezone", Text, "", "time zone to convert timestamps to, such as `Europe/Paris` or `+08:00`").required(),
			option("include.list", List, "", "what to convert: `source:TABLE` or `topic:TOPIC`, each with an optional `:FIELD`; if unset, every table"),
			option("exclude.list", List, "", "what not to convert, written as in `include.list`; set only one of the two"),
		}},
		{pkg + "SchemaChangeEventFilter", transformation, []Definition{option("schema.change.event.exclude.list", List, "", "types of schema change events to drop: `CREATE`, `ALTER`, `DROP`, `TRUNCATE` or `DATABASE`").required()}},
		{pkg + "SwapGeometryCoordinates", transformation, []Definition{option("srids", List, "", "spatial reference IDs (SRIDs) of the geometries to change; if unset, 4326, 3857 and 4269")}},
		{pkg + "GeometryFormatTransformer", transformation, []Definition{option("format", Choice, "wkb", "format of the output with `debezium.version=3.7`, but of the input with 3.6; only `ewkb` includes the SRID").withChoices("wkb", "ewkb")}},
		{pkg + "VectorToJsonConverter", transformation, nil},
		{pkg + "EnforceRecordSize", transformation, []Definition{
			option("max.bytes", Int, "", "maximum record size in bytes, estimated as in Java's memory; the serialized size differs").required(),
			option("min.field.size", Int, "25000", "size below which a field is never truncated to fit the record into max.bytes"),
			option("compression.ratio", Text, "1.0", "expected compression ratio, applied to a record's size before it is compared with max.bytes"),
		}},
		{pkg + "tracing.ActivateTracingSpan", transformation, []Definition{option("tracing.span.context.field", Text, "tracingspancontext", "column that contains `traceparent` and `tracestate`, as `name=value` lines")}},
		{"io.debezium.connector.mysql.transforms.ReadToInsertEvent", transformation, nil},
	}
}

func unwrapOptions() []Definition {
	return []Definition{
		option("delete.tombstone.handling.mode", Choice, "tombstone", "what a delete becomes: nothing (`drop`), one null value (`tombstone`), the same without a schema (`delete-to-tombstone`), the old row with `__deleted` (`rewrite`), or that row and a tombstone (`rewrite-with-tombstone`)").withChoices("drop", "tombstone", "rewrite", "rewrite-with-tombstone", "delete-to-tombstone"),
		option("add.fields", List, "", "change event fields to add to the value, such as `op,source.ts_ms`; `field:name` renames one"),
		option("add.fields.prefix", Text, "__", "prefix for the names of the fields that add.fields adds"),
		option("add.headers", List, "", "change event fields to add as headers, written as in `add.fields`"),
		option("add.headers.prefix", Text, "__", "prefix for the names of the headers that add.headers adds"),
		option("route.by.field", Text, "", "column whose value is the name of the destination topic"),
		option("drop.fields.header.name", Text, "", "header that lists the fields to remove, such as one from ExtractChangedRecordState"),
		option("drop.fields.from.key", Bool, "false", "whether the fields removed through drop.fields.header.name are also removed from the record key"),
		option("drop.fields.keep.schema.compatible", Bool, "true", "whether drop.fields.header.name removes only optional fields, so that the schema stays compatible"),
	}
}

func outboxPlugins() []Plugin {
	return []Plugin{{"io.debezium.transforms.outbox.EventRouter", transformation, []Definition{
		option("table.field.event.id", Text, "id", "column that becomes the header `id`"),
		option("table.field.event.key", Text, "aggregateid", "column that becomes the record key; set it to an empty value for events without a key"),
		option("table.field.event.type", Text, "type", "has no effect, as in Debezium; publish the type with `table.fields.additional.placement`"),
		option("table.field.event.payload", Text, "payload", "column that becomes the record value"),
		option("table.field.event.timestamp", Text, "", "DATETIME column that becomes the record's timestamp; use the default `time.precision.mode`, without `cdcd.exact.values`; if unset, the change event's `ts_ms`"),
		option("table.field.event.schema.version", Text, "", "integer column that becomes the value's schema version, if a column has the placement `envelope`"),
		option("table.fields.additional.placement", List, "", "more columns to publish: `COLUMN:header`, `COLUMN:envelope` (a field beside `payload`) or `COLUMN:partition`, each with an optional `:NAME`"),
		option("table.field.additional.missing", Choice, "error", "whether a missing column of `table.fields.additional.placement` stops the connector or is ignored").withChoices("error", "ignore"),
		option("table.op.invalid.behavior", Choice, "warn", "`warn` and `error` skip updates of the outbox table, and log that once per table version; `fatal` stops the connector").withChoices("warn", "error", "fatal"),
		option("table.expand.json.payload", Bool, "false", "whether to expand a JSON payload into fields; it stays a string if a field's type differs among an array's items (`10` and `10.5`), or an integer exceeds 64 bits"),
		option("table.json.payload.null.behavior", Choice, "ignore", "whether a null in an expanded payload is omitted, or kept as an optional bytes field").withChoices("ignore", "optional_bytes"),
		option("table.json.payload.empty.array.behavior", Choice, "ignore", "whether an empty array in an expanded payload is omitted, or kept as an array of optional strings").withChoices("ignore", "optional_string"),
		option("field.name.adjustment.mode", Choice, "none", "replaces characters that Avro does not allow in an expanded payload's field names: `avro` with `_`, `avro_unicode` with `_uXXXX`").withChoices("none", "avro", "avro_unicode"),
		option("route.by.field", Text, "aggregatetype", "outbox table column whose value determines the destination topic"),
		option("route.topic.regex", Text, "(?<routedByValue>.*)", "regular expression applied to the value of route.by.field"),
		option("route.topic.replacement", Text, "outbox.event.${routedByValue}", "name of the destination topic; `${routedByValue}` inserts that group of `route.topic.regex`"),
		option("route.tombstone.on.empty.payload", Bool, "false", "whether an empty or NULL payload produces a tombstone"),
	}}}
}

func predicatePlugins() []Plugin {
	const pkg = "org.apache.kafka.connect.transforms.predicates."
	return []Plugin{
		{pkg + "TopicNameMatches", predicate, []Definition{option("pattern", Text, "", "regular expression that must match the entire topic name").required()}},
		{pkg + "HasHeaderKey", predicate, []Definition{option("name", Text, "", "name of the header that a record must have to match the predicate").required()}},
		{pkg + "RecordIsTombstone", predicate, nil},
	}
}
