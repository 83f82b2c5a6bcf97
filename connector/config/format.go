package config

import (
	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// parseFormat parses the properties that determine how records are encoded.
func (p *parser) parseFormat(c *Config) format.Config {
	v := p.v
	release := format.Release(v.Choice(releaseProperty))
	exact := p.parseExactValues()
	f := format.Config{
		TopicPrefix:        v.Text("topic.prefix"),
		TopicDelimiter:     v.Text("topic.delimiter"),
		Naming:             p.parseNaming(),
		Connector:          string(c.Flavor),
		Version:            release.Version(),
		Release:            release,
		KeepInt16:          p.int16Columns(release),
		KeyPrinter:         p.parsePrinter("key"),
		HeaderPrinter:      p.headerPrinter(),
		ValuePrinter:       p.parsePrinter("value"),
		Tombstones:         v.Bool("tombstones.on.delete"),
		ContextHeaders:     v.Bool("extended.headers.enabled"),
		TaskID:             "0",
		DecimalMode:        format.DecimalMode(v.Choice("decimal.handling.mode")),
		TimeMode:           format.TimeMode(v.Choice("time.precision.mode")),
		BinaryMode:         format.BinaryMode(v.Choice("binary.handling.mode")),
		BigintUnsignedMode: format.BigintUnsignedMode(v.Choice("bigint.unsigned.handling.mode")),
		SchemaNames:        format.NameMode(v.Choice("schema.name.adjustment.mode")),
		FieldNames:         format.NameMode(v.Choice("field.name.adjustment.mode")),
		TimeAdjuster:       v.Bool("enable.time.adjuster"),
		Query:              v.Bool("include.query"),
		Comments:           v.Bool("include.schema.comments"),
		Tags:               v.List("cdcd.context.headers"),
		Placeholder:        v.Text("unavailable.value.placeholder"),
		Skip:               p.skippedOperations(),
		SkipUnchanged:      v.Bool("skip.messages.without.change"),
		KeyColumns:         p.keyColumns(),
		KeysAsStreamed:     v.Bool("cdcd.snapshot.keys.as.streamed") || exact,
		ExactValues:        exact,
		LegacyKeys:         p.legacy,
		DecodeText:         binlog.DecodeText,
		Mappers:            p.parseMappers(c.Filter.lineage),
		Convert:            p.parseConverters(),
		Transforms:         p.parseTransforms(),
		Counted:            v.Bool("provide.transaction.metadata"),
		DeadLetterTopic:    v.Text(deadLetterProperty),
	}
	if f.FieldNames == format.NamesAsTheyAre && p.usesAvro() {
		f.FieldNames = format.NamesAvro
	}
	if c.Filter.columns.IsSet() {
		f.CaptureColumn = c.Filter.Column
	}
	hidden := len(v.Under("column.mask.")) + len(v.Under("column.truncate.to."))
	if f.Query && (hidden > 0 || c.Filter.columns.IsSet()) {
		p.warn("include.query", "source.query contains the original statements, including values of masked, truncated or excluded columns; "+
			"set include.query=false to keep them out of the topics")
	}
	return f
}

// parseExactValues parses cdcd.exact.values, and refuses the settings that contradict it.
func (p *parser) parseExactValues() bool {
	const name = "cdcd.exact.values"
	if !p.v.Bool(name) {
		return false
	}
	refuse := func(other string, conflicts bool) {
		if conflicts && p.v.Set(other) {
			p.fail(other, "this value conflicts with %s=true; remove one of the two properties", name)
		}
	}
	refuse("time.precision.mode", true)
	refuse("enable.time.adjuster", p.v.Bool("enable.time.adjuster"))
	refuse("decimal.handling.mode", p.v.Choice("decimal.handling.mode") == "double")
	refuse("bigint.unsigned.handling.mode", p.v.Choice("bigint.unsigned.handling.mode") == "long")
	if p.countTransforms("TimezoneConverter") > 0 {
		p.fail(name, "publishes times as plain strings, which TimezoneConverter would ignore; remove this property or that transform")
	}
	return true
}

// releaseProperty names the property that selects which Debezium release's record format cdcd
// reproduces.
const releaseProperty = "debezium.version"

// int16Columns parses cdcd.tinyint.int16.columns, and returns nil if the property is unset. The
// returned function reports whether a TINYINT column is published as int16, as in Debezium 3.6.
func (p *parser) int16Columns(release format.Release) func(schema.ID, string) bool {
	const name = "cdcd.tinyint.int16.columns"
	columns := p.v.Matcher(name)
	if columns == nil {
		return nil
	}
	if release == format.Debezium36 {
		p.warn(name, "has no effect: with "+releaseProperty+"=3.6 every TINYINT is an int16")
	}
	return func(id schema.ID, column string) bool { return columns.Match(id.String() + "." + column) }
}

// skippedOperations parses skipped.operations. As in Debezium, "r" is ignored: snapshot rows
// cannot be skipped this way.
func (p *parser) skippedOperations() (ops []event.Op) {
	for _, op := range p.v.List("skipped.operations") {
		if op != "none" && op != "r" {
			ops = append(ops, event.Op(op[0]))
		}
	}
	return ops
}
