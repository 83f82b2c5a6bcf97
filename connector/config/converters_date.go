package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/internal/base/java"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Differences from Debezium:
//   - The references are Flink CDC 3.5.0, darcytech's commit 5271353 and oryanmoshe 1.2.4. Earlier
//     oryanmoshe releases name their schemas.
//   - A column's default is the same in every time.precision.mode. As in Java, enable.time.adjuster
//     applies only to defaults, and Flink CDC's class shifts a DATETIME default to its zone.
//   - Dates before 15 October 1582 keep their value. oryanmoshe converts them to the Julian
//     calendar, and Flink CDC adds ten days to 5 to 14 October in snapshots.
//   - A NOT NULL column that the before image omits is null, or the placeholder if a default could
//     replace null.

// The third-party converters that publish dates and times as strings.
const (
	darcytechDates  = "com.darcytech.debezium.converter.MySqlDateTimeConverter"
	oryanmosheDates = "oryanmoshe.kafka.connect.util.TimestampConverter"
	flinkDates      = "io.debezium.connector.mysql.converters.MysqlDebeziumTimeConverter"
)

// dateClass holds the options and defaults of a date converter.
type dateClass struct {
	date, time, datetime string // the default patterns
	zoneOption           string // "" if the zone is always UTC
	otherOptions         []string
}

var dateClasses = map[string]dateClass{
	darcytechDates:  {"yyyy-MM-dd", "HH:mm:ss", "yyyy-MM-dd'T'HH:mm:ss", "format.timestamp.zone", []string{"format.timestamp"}},
	oryanmosheDates: {"YYYY-MM-dd", "HH:mm:ss.SSS", "yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", "", []string{"debug"}},
	flinkDates: {
		"yyyy-MM-dd", "HH:mm:ss", "yyyy-MM-dd HH:mm:ss", "format.timezone",
		[]string{"format.timestamp", "format.default.value.convert", "schema.name.prefix"},
	},
}

// parseDateConverter parses the options of a class in dateClasses.
func (p *parser) parseDateConverter(alias, class string) converter {
	defaults := dateClasses[class]
	p.warnOfDateOptions(alias, class)
	d := format.DatePattern{Zone: time.UTC}
	if defaults.zoneOption != "" {
		d.Zone = p.parseDateZone(alias + "." + defaults.zoneOption)
	}
	byType := map[schema.Type]format.Conversion{}
	for _, t := range []struct {
		column                 schema.Type
		name, pattern, letters string
	}{
		{schema.TypeDate, "date", defaults.date, java.DayLetters},
		{schema.TypeTime, "time", defaults.time, java.ClockLetters},
		{schema.TypeDatetime, "datetime", defaults.datetime, java.DayLetters + java.ClockLetters},
		{schema.TypeTimestamp, "timestamp", defaults.datetime, java.DayLetters + java.ClockLetters + java.OffsetLetters},
	} {
		option := alias + ".format." + t.name
		switch class {
		case darcytechDates:
			d.Pattern = p.parseDatePattern(option, t.pattern, t.letters, class)
			if !p.v.Set(option) && t.column != schema.TypeDate {
				d.Pattern = d.Pattern.WithISOFraction()
			}
			if d.Pattern.HasAny(java.OffsetLetters) {
				p.warnOfDifference(option, "the Java class fails on X, x and Z in a pattern; cdcd writes the offset from UTC")
			}
			d.SchemaName, d.OmitDefault = "com.darcytech.debezium."+t.name+".string", t.column != schema.TypeDate
		case oryanmosheDates: // formats every value as an instant in UTC
			if t.column == schema.TypeDate {
				t.letters += java.ClockLetters
			}
			if t.column != schema.TypeTimestamp { // which keeps the pattern of DATETIME
				d.Pattern = p.parseDatePattern(option, t.pattern, t.letters+java.OffsetLetters, class)
			}
		case flinkDates:
			d.Pattern = p.parseDatePattern(option, t.pattern, t.letters, class)
			d.SchemaName = cmp.Or(p.v.Text(alias+".schema.name.prefix"), class+".mysql") + "." + t.name
			d.ZeroAsEpoch = !p.isFalse(alias + ".format.default.value.convert")
		}
		byType[t.column] = d.Conversion()
	}
	return func(_ schema.ID, c *schema.Column) (format.Conversion, error) { return byType[c.Type], nil }
}

// warnOfDateOptions warns about options that have no effect, and about values that the Java class loses.
func (p *parser) warnOfDateOptions(alias, class string) {
	c := dateClasses[class]
	known := slices.Concat([]string{"format.date", "format.time", "format.datetime"}, strings.Fields(c.zoneOption), c.otherOptions)
	for _, option := range slices.Sorted(maps.Keys(p.v.Under(alias + "."))) {
		// An alias such as "time" is also the prefix of connector properties.
		if name := alias + "." + option; option != "type" && !slices.Contains(known, option) && !isConnectorProperty(name) {
			p.warn(property.PublicName(name), "unknown option, which has no effect; this converter has "+strings.Join(known, ", "))
		}
	}
	if p.v.Set("time.precision.mode") {
		p.warn("time.precision.mode", "has no effect, because a date converter formats all dates and times")
	}
	switch {
	case class == darcytechDates:
		p.warnOfDifference(alias+".type", "the Java class can write null for DATETIME and TIMESTAMP in snapshots; cdcd writes the values")
	case class == oryanmosheDates:
		p.warnOfDifference(alias+".type", "the Java class can write null for TIME, midnight for a time without seconds, and the previous day for DATE; cdcd writes the values")
		p.warnOfDifference(alias+".type", "the Java class misreads some column defaults and, before version 1.2.4, names its schemas. "+
			"cdcd does neither, so record keys that include such a schema will change")
	case !p.v.Set(alias + ".format.time"):
		p.warnOfDifference(alias+".format.time", "is not set, so the Java class writes null for every TIME; cdcd uses HH:mm:ss")
	}
}

func isConnectorProperty(name string) bool {
	return slices.ContainsFunc(property.Table(), func(s property.Section) bool {
		return slices.ContainsFunc(s.Rows, func(d property.Definition) bool { return d.Name == name })
	})
}

func (p *parser) parseDateZone(option string) *time.Location {
	if !p.v.Set(option) {
		p.warnOfDifference(option, "is not set, so cdcd writes TIMESTAMP values in UTC; set it to the time zone of Debezium's JVM")
		return time.UTC
	}
	zone, err := java.LoadZone(strings.TrimSpace(p.v.Text(option)))
	if err != nil {
		p.fail(option, "%v", err)
		return time.UTC
	}
	return zone
}

// parseDatePattern compiles the option's pattern, or text if the option is not set.
func (p *parser) parseDatePattern(option, text, letters, class string) java.TimePattern {
	if p.v.Set(option) {
		text = p.v.Text(option)
	}
	if class == darcytechDates {
		text = strings.TrimSpace(text)
	}
	pattern, err := java.CompileTimePattern(text, letters, class == oryanmosheDates)
	if err != nil {
		p.fail(option, "%v", err)
	}
	if pattern.HasAny("Y") {
		p.warnOfDifference(option, "YYYY is Java's week-based year, which turns 2024-12-30 into 2025-12-30; cdcd writes the calendar year, so set a pattern with yyyy")
	}
	if pattern.ChangesMillis() {
		p.warnOfDifference(option, "the Java class writes S as a number of milliseconds, and cdcd as a fraction; they agree only for SSS")
	}
	if pattern.HasNames() {
		p.warnOfDifference(option, "the Java class writes MMM, E and a in the JVM's locale; cdcd uses US English")
	}
	if pattern.HasAny("h") && !pattern.HasAny("aH") {
		p.warn(option, "hh writes 17:00 as 05:00; use HH, or add the letter a")
	}
	return pattern
}

// findOriginalDateClass returns the date converter that has the name of class in any package, or "".
func findOriginalDateClass(class string) string {
	for original := range dateClasses {
		if strings.HasSuffix(strings.ToLower("."+class), strings.ToLower(original[strings.LastIndexByte(original, '.'):])) {
			return original
		}
	}
	return ""
}

// checkConverterLevel refuses a date converter while the cluster may have nodes that do not know it.
func checkConverterLevel(r property.References, props property.Map, level int) error {
	if level >= 4 {
		return nil
	}
	aliases, _ := r.Resolve(props["converters"]) // Parse reports a reference that cannot be resolved
	for alias := range strings.SplitSeq(aliases, ",") {
		name := strings.TrimSpace(alias) + ".type"
		class, _ := r.Resolve(props[name])
		if _, ok := dateClasses[class]; ok {
			return property.Error{Name: name, Text: "this converter needs release 0.4 on all nodes; upgrade them, then run: cdcd cluster finalize"}
		}
	}
	return nil
}
