package config

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/property"
	"cdcd/internal/test/env/doctest"
	"cdcd/sink/transform"
)

const optionsIntro = "# Transform options\n\n" +
	"This page lists the classes for the properties `transforms`, `predicates` and `converters`. [Transforms](transforms.md) has examples. " +
	"The options of `key.converter`, `value.converter` and `header.converter` are [connector properties](properties.md). Lists are separated by commas.\n"

const columnConverter = "column converter"

var optionSections = []struct{ kind, title, intro string }{
	{"transformation", "Transforms", "List a name of your choice in `transforms`. Set `transforms.NAME.type` to the class, and each option as `transforms.NAME.OPTION`. " +
		"You may omit the package, except for Kafka's `Filter`. Every transform also accepts `predicate`, the name of a [predicate](#predicates) " +
		"that selects the records to transform, and `negate=true`, which selects the other records."},
	{"predicate", "Predicates", "List a name in `predicates`. Set `predicates.NAME.type` to the class, and each option as `predicates.NAME.OPTION`."},
	{columnConverter, "Column converters", "List a name in `converters`. Set `NAME.type` to the full class name, and each option as `NAME.OPTION`. " +
		"A column uses the first converter that handles it. A selector is a list of regular expressions for `database.table.column`."},
}

// classSummaries is keyed by [classTitle].
var classSummaries = map[string]string{
	"ActivateTracingSpan":             "Copies a trace context from a column into headers. cdcd creates no spans.",
	"ByLogicalTableRouter":            "Merges the topics of several tables, such as shards.",
	"Cast":                            "Changes the types of fields.",
	"ContentBasedRouter":              "Chooses each record's topic with an expression.",
	"DropHeaders":                     "Removes headers.",
	"EnforceRecordSize":               "Truncates the text and binary columns of an oversized record.",
	"EventRouter":                     "Publishes each inserted or snapshot row of an outbox table as an event.",
	"ExtractChangedRecordState":       "Lists the changed and unchanged columns of an update in headers.",
	"ExtractField":                    "Replaces the key or value with one of its fields.",
	"ExtractNewRecordState":           "Replaces the change event with its row, and drops truncate events. The old name `UnwrapFromEnvelope` also works.",
	"ExtractSchemaToNewRecord":        "Adds the field `sourceSchema`, with the SQL types of the columns.",
	"Filter":                          "Keeps the records for which a condition is true.",
	"Filter (Kafka)":                  "Drops the records that its predicate selects, or all records if it has no predicate.",
	"Flatten":                         "Moves nested fields to the top level, with names such as `after.id`.",
	"GeometryFormatTransformer":       "Adds the SRID to a geometry's bytes, or removes it. POINT columns are unchanged.",
	"HasHeaderKey":                    "Selects the records that have a header.",
	"HeaderFrom":                      "Moves or copies fields into headers.",
	"HeaderToValue":                   "Moves or copies headers into the value.",
	"HoistField":                      "Wraps the key or value in a struct. A wrapped tombstone no longer deletes its key, so [exclude tombstones](transforms.md#transform-only-some-records).",
	"InsertField":                     "Adds fields. A field is optional unless you append `!` to its name.",
	"InsertHeader":                    "Adds a constant header.",
	"JdbcSinkDataTypesConverter":      "Gives columns the same type in snapshots and in the stream, for a JDBC sink.",
	"MaskField":                       "Replaces the values of top-level fields.",
	"MySqlDateTimeConverter":          "Publishes [dates and times as strings](date-converters.md), as darcytech's class does.",
	"MysqlDebeziumTimeConverter":      "Publishes [dates and times as strings](date-converters.md), as Flink CDC's class does.",
	"PartitionRouting":                "Chooses the partition from fields of the value instead of the key.",
	"ReadToInsertEvent":               "Changes the `op` of snapshot rows from `r` to `c`.",
	"RecordIsTombstone":               "Selects the records whose value is null.",
	"RegexRouter":                     "Renames topics.",
	"ReplaceField":                    "Removes or renames top-level fields.",
	"SchemaChangeEventFilter":         "Drops records of the schema change topic.",
	"SetSchemaMetadata":               "Sets the name or version of a schema.",
	"SwapGeometryCoordinates":         "Swaps X and Y in geometries, except in POINT columns.",
	"TimestampConverter":              "Converts a timestamp between strings, numbers and logical types.",
	"TimestampConverter (oryanmoshe)": "Publishes [dates and times as strings](date-converters.md), always in UTC.",
	"TimestampRouter":                 "Adds the record's timestamp to the topic name. An earlier transform must set it, as `EventRouter` does.",
	"TimezoneConverter":               "Converts DATETIME and TIMESTAMP columns to another time zone.",
	"TinyIntOneToBooleanConverter":    "Publishes `TINYINT(1)` as a boolean.",
	"ToLogicalTopicRouter":            "Merges the topics of several tables. It is Debezium 3.7's name for `ByLogicalTableRouter`.",
	"TopicNameMatches":                "Selects records by topic.",
	"ValueToKey":                      "Builds the key from fields of the value.",
	"VectorToJsonConverter":           "Converts VECTOR values to JSON strings.",
	"ZeroDateFallbackConverter":       "Replaces zero dates, such as `0000-00-00`, with null or a fixed value.",
}

// unlistedOptions have an effect, but the REST API does not offer them to UIs.
var unlistedOptions = map[string][]property.Definition{
	"ReplaceField": {
		{Name: "blacklist", Note: "old name of `exclude`"},
		{Name: "whitelist", Note: "old name of `include`"},
	},
	"ExtractNewRecordState": {
		{Name: "replace.null.with.default", Default: "true", Note: "whether to replace null with the field's default value"},
		{Name: "delete.handling.mode", Note: "old option, ignored with `debezium.version=3.7`: `drop` drops a delete, `none` writes a null value, and `rewrite` the old row; `drop` applies if only `drop.tombstones` is set"},
		{Name: "drop.tombstones", Note: "old option, ignored with `debezium.version=3.7`: `false` keeps the tombstone that follows a delete"},
	},
	"EventRouter": {{Name: "tracing.span.context.field", Default: "tracingspancontext", Note: "column whose trace context is copied into headers"}},
}

// omittedOptions belong to every transform, have no effect, or are refused.
var omittedOptions = []string{
	"type", "predicate", "negate", "offset.field", "debug",
	"logical.table.cache.size", "logical.destination.cache.size", "tracing.operation.name", "tracing.with.context.field.only",
}

// describeColumnConverters returns the classes of [parser.parseConverter], which are not Kafka
// Connect plugins.
func describeColumnConverters() (all []property.Plugin) {
	const pkg = "io.debezium.connector.binlog.converters."
	selector := property.Definition{Name: "selector", Note: "columns to convert; if unset, all of a matching type"}
	for class, options := range map[string][]property.Definition{
		pkg + "TinyIntOneToBooleanConverter": {
			selector,
			{Name: "length.checker", Default: "true", Note: "`false` converts a TINYINT of any display width"},
		},
		pkg + "JdbcSinkDataTypesConverter": {
			{Name: "selector.boolean", Note: "BOOLEAN columns to publish as `int16`"},
			{Name: "selector.real", Note: "REAL columns to publish as floating-point numbers of one size"},
			{Name: "treat.real.as.double", Default: "true", Note: "whether those REAL columns are `float64` instead of `float32`"},
			{Name: "selector.string", Note: "text columns whose schema names their character set"},
		},
		pkg + "ZeroDateFallbackConverter": {
			selector,
			{Name: "target.types", Default: "DATE,DATETIME,TIMESTAMP", Note: "column types to convert"},
			{Name: "fallback.date", Default: "NULL", Note: "replacement for a zero DATE, such as `2000-01-01`"},
			{Name: "fallback.datetime", Default: "NULL", Note: "replacement for a zero DATETIME, such as `2000-01-01 00:00:00`"},
			{Name: "fallback.timestamp", Default: "NULL", Note: "replacement for a zero TIMESTAMP, such as `2000-01-01T00:00:00Z`"},
			{Name: "column.DATABASE.TABLE.COLUMN.fallback", Note: "replacement for one column"},
		},
	} {
		all = append(all, property.Plugin{Class: class, Kind: columnConverter, Options: options})
	}
	for class := range dateClasses {
		all = append(all, property.Plugin{Class: class, Kind: columnConverter, Options: describeDateOptions(class)})
	}
	return all
}

func describeDateOptions(class string) (options []property.Definition) {
	c := dateClasses[class]
	suffix := map[string]string{darcytechDates: "; the default also writes the fraction, if there is one"}[class]
	alsoTimestamp := map[string]string{oryanmosheDates: " and TIMESTAMP"}[class]
	described := map[string]property.Definition{
		"format.date":                  {Default: c.date, Note: "[pattern](date-converters.md#patterns) for DATE"},
		"format.time":                  {Default: c.time, Note: "pattern for TIME" + suffix},
		"format.datetime":              {Default: c.datetime, Note: "pattern for DATETIME" + alsoTimestamp + suffix},
		"format.timestamp":             {Default: c.datetime, Note: "pattern for TIMESTAMP" + suffix},
		c.zoneOption:                   {Default: "UTC", Note: "time zone of TIMESTAMP values, such as `Asia/Shanghai`; `UTC+8` is eight hours ahead of UTC"},
		"format.default.value.convert": {Default: "true", Note: "whether a zero date becomes 1970-01-01 instead of null, in a NOT NULL column with a default"},
		"schema.name.prefix":           {Note: "start of schema names such as `PREFIX.date`; if unset, the class name and `.mysql`"},
	}
	for _, name := range slices.Concat([]string{"format.date", "format.time", "format.datetime"}, c.otherOptions, strings.Fields(c.zoneOption)) {
		d := described[name]
		if !slices.Contains(omittedOptions, name) {
			d.Name = name
			options = append(options, d)
		}
	}
	return options
}

// TestDocs generates docs/reference/transform-options.md. It fails if a class, or an option that
// the class reads, has no description.
func TestDocs(t *testing.T) {
	plugins := slices.Concat(property.Plugins(), describeColumnConverters())
	slices.SortFunc(plugins, func(a, b property.Plugin) int { return strings.Compare(classTitle(a), classTitle(b)) })
	parts := []string{optionsIntro}
	for _, section := range optionSections {
		parts = append(parts, fmt.Sprintf("\n## %s\n\n%s\n", section.title, section.intro))
		for _, p := range plugins {
			if p.Kind == section.kind && !strings.HasSuffix(p.Class, "$Key") {
				p.Options = slices.Concat(p.Options, unlistedOptions[classTitle(p)])
				checkDescribed(t, p)
				parts = append(parts, renderClass(p))
			}
		}
	}
	page := strings.Join(parts, "")
	source, err := os.ReadFile("converters.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`alias ?\+ ?"\.([a-z.]+)"`).FindAllStringSubmatch(string(source), -1) {
		if m[1] != "type" && !strings.Contains(page, "\n| `"+m[1]) {
			t.Errorf("the column converter option %s has no description", m[1])
		}
	}
	doctest.Check(t, "reference/transform-options.md", page)
}

func checkDescribed(t *testing.T, p property.Plugin) {
	t.Helper()
	if classSummaries[classTitle(p)] == "" {
		t.Errorf("%s has no summary", p.Class)
	}
	var err error
	o := transform.NewOptions(nil)
	switch p.Kind {
	case "transformation":
		_, err = transform.New(p.Class, o)
	case "predicate":
		_, err = transform.NewPredicate(p.Class, o)
	}
	if err != nil {
		t.Fatal(err)
	}
	notes := map[string]string{}
	// Options records the names that a constructor reads, but does not export them.
	for _, name := range reflect.ValueOf(o).Elem().FieldByName("known").MapKeys() {
		notes[name.String()] = ""
	}
	for _, d := range p.Options {
		notes[d.Name] = d.Note
	}
	for name, note := range notes {
		if note == "" && !slices.Contains(omittedOptions, name) {
			t.Errorf("%s: the option %s has no description", p.Class, name)
		}
	}
}

// classTitle returns a unique heading for a class.
func classTitle(p property.Plugin) string {
	name, _, _ := strings.Cut(p.Class[strings.LastIndexByte(p.Class, '.')+1:], "$")
	return name + map[string]string{"org.apache.kafka.connect.transforms.Filter": " (Kafka)", oryanmosheDates: " (oryanmoshe)"}[p.Class]
}

func renderClass(p property.Plugin) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n### %s\n\n%s\n\nClass: `%s`", classTitle(p), classSummaries[classTitle(p)], p.Class)
	if strings.HasSuffix(p.Class, "$Value") {
		b.WriteString(", or `$Key` for the key")
	}
	b.WriteString("\n")
	if len(p.Options) > 0 {
		b.WriteString("\n| option | default | meaning |\n|---|---|---|\n")
	}
	for _, d := range p.Options {
		switch {
		case d.Required:
			d.Default = "required"
		case d.Default != "":
			d.Default = "`" + d.Default + "`"
		}
		if slices.ContainsFunc(d.Choices, func(c string) bool { return !strings.Contains(d.Default+d.Note, "`"+c+"`") }) {
			d.Note += " (`" + strings.Join(d.Choices, "`, `") + "`)"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s |\n", d.Name, d.Default, d.Note)
	}
	return b.String()
}
