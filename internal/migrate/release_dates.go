package migrate

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/schema"
)

const (
	flinkDates      = "MysqlDebeziumTimeConverter"
	darcytechDates  = "MySqlDateTimeConverter"
	oryanmosheDates = "TimestampConverter"
)

// dateConverter is a third-party class that formats dates and times.
type dateConverter struct {
	class    string
	target   options // includes --set
	debezium options // the options of the Java class
}

// dateChanges returns the differences between cdcd and the Java class of the first date converter,
// which leaves no columns for another. docs/reference/date-converters.md lists the common ones.
func (m *move) dateChanges() []releaseChange {
	onDebezium := m.source.config
	if m.ToDebezium {
		onDebezium = m.config
	}
	for alias := range strings.SplitSeq(m.config["converters"], ",") {
		o := options{props: m.config, prefix: strings.TrimSpace(alias) + "."}
		switch class := simpleName(o.get("type")); class {
		case flinkDates, darcytechDates, oryanmosheDates:
			d := dateConverter{class, o, options{props: onDebezium, prefix: o.prefix}}
			return slices.Concat(d.commonChanges(), d.zoneChanges(), d.classChanges())
		}
	}
	return nil
}

func (d dateConverter) commonChanges() []releaseChange {
	return []releaseChange{
		d.newChange(keyImpact, "writes YYYY as the week-based year", d.matchPattern(func(p java.TimePattern) bool { return p.HasAny("Y") })),
		d.newChange(keyImpact, "writes S as a number of milliseconds", d.matchPattern(java.TimePattern.ChangesMillis)),
		d.newChange(keyImpact, "writes MMM, E and a in the JVM's locale", d.matchPattern(java.TimePattern.HasNames)),
		d.newChange(schemaImpact, "may misread column defaults with this time.precision.mode", func(o options, c tableColumn) bool {
			const mode = "time.precision.mode"
			return o.get(mode) != "" && !o.is(mode, "adaptive_time_microseconds") && c.hasSchemaDefault()
		}),
		d.newChange(minorImpact, "changes invalid dates, and times outside a day", func(_ options, c tableColumn) bool {
			return c.inKey && c.Type != schema.TypeTimestamp
		}),
	}
}

func (d dateConverter) zoneChanges() []releaseChange {
	option, ok := map[string]string{flinkDates: "format.timezone", darcytechDates: "format.timestamp.zone"}[d.class]
	if !ok || d.target.get(option) != "" {
		return nil
	}
	text := " in the JVM's time zone, and cdcd in UTC; keep the current zone with --set " + d.target.prefix + option + "=ZONE"
	return []releaseChange{
		d.newChange(keyImpact, "writes TIMESTAMP"+text, hasType(schema.TypeTimestamp)),
		d.newChange(schemaImpact, "writes the default of a DATETIME"+text, func(_ options, c tableColumn) bool {
			return d.class == flinkDates && c.Type == schema.TypeDatetime && c.hasSchemaDefault()
		}),
	}
}

func (d dateConverter) classChanges() []releaseChange {
	hasDateAndTime := hasType(schema.TypeDatetime, schema.TypeTimestamp)
	nullTime := d.newChange(keyImpact, "writes null for TIME", hasType(schema.TypeTime))
	switch {
	case d.class == darcytechDates:
		return []releaseChange{
			d.newChange(keyImpact, "can write null in snapshots", hasDateAndTime),
			d.newChange(keyImpact, "fails on X, x and Z", d.matchPattern(func(p java.TimePattern) bool { return p.HasAny(java.OffsetLetters) })),
		}
	case d.class == oryanmosheDates: // these block every type, so the differences in schemas need no rows
		return []releaseChange{
			nullTime,
			d.newChange(keyImpact, "can write midnight for a time without seconds", hasDateAndTime),
			d.newChange(keyImpact, "writes the previous day if the JVM's time zone is behind UTC", hasType(schema.TypeDate)),
		}
	case d.debezium.get("format.time") == "":
		return []releaseChange{nullTime}
	}
	return nil
}

func (d dateConverter) newChange(i impact, text string, matches func(options, tableColumn) bool) releaseChange {
	return releaseChange{
		text: "the Java class " + d.class + " " + text, impact: i,
		column: func(o options, c tableColumn) bool { return matches(o, c) && c.hasDatePattern() },
	}
}

// matchPattern matches columns by the pattern that the Java class uses for them.
func (d dateConverter) matchPattern(matches func(java.TimePattern) bool) func(options, tableColumn) bool {
	get, simple := d.debezium.get, d.class == oryanmosheDates
	texts := map[schema.Type]string{
		schema.TypeDate: get("format.date"), schema.TypeTime: get("format.time"),
		schema.TypeDatetime: get("format.datetime"), schema.TypeTimestamp: get("format.timestamp"),
	}
	if simple { // no other default pattern differs
		texts[schema.TypeDate], texts[schema.TypeTimestamp] = cmp.Or(texts[schema.TypeDate], "YYYY-MM-dd"), texts[schema.TypeDatetime]
	}
	return func(_ options, c tableColumn) bool {
		p, err := java.CompileTimePattern(texts[c.Type], java.DayLetters+java.ClockLetters+java.OffsetLetters, simple)
		return err == nil && matches(p) // cdcd refuses an unsupported pattern, unless --set replaces it
	}
}

// hasDatePattern reports whether a date converter formats the column.
func (c tableColumn) hasDatePattern() bool {
	if c.format.Convert == nil {
		return false
	}
	conversion, err := c.format.Convert(c.table.ID, c.Column)
	return err == nil && conversion.IsDatePattern()
}

func (c tableColumn) hasSchemaDefault() bool {
	return c.Default.Kind == schema.DefaultLiteral || c.Default.Kind == schema.DefaultNow
}
