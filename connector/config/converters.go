package config

import (
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Differences from Debezium:
//   - A selector of JdbcSinkDataTypesConverter that matches a column of the wrong type is an error;
//     Debezium writes a wrong value.
//   - selector.string decodes with the column's character set instead of UTF-8, and names utf8 as
//     utf8mb3.

// converter is a custom column converter. It returns the zero Conversion for a column that it
// does not handle.
type converter func(id schema.ID, c *schema.Column) (format.Conversion, error)

// parseConverters parses the custom converters. Each column uses the first converter that
// handles it.
// Source: CustomConverterRegistry.
func (p *parser) parseConverters() func(schema.ID, *schema.Column) (format.Conversion, error) {
	var list []converter
	for _, alias := range p.v.List("converters") {
		if c := p.parseConverter(alias); c != nil {
			list = append(list, c)
		}
	}
	if len(list) == 0 {
		return nil
	}
	return func(id schema.ID, c *schema.Column) (format.Conversion, error) {
		for _, convert := range list {
			if conversion, err := convert(id, c); err != nil || !conversion.IsZero() {
				return conversion, err
			}
		}
		return format.Conversion{}, nil
	}
}

// parseConverter parses one custom converter. It returns nil if the class is unknown.
func (p *parser) parseConverter(alias string) converter {
	class := p.v.Text(alias + ".type")
	name, ok := strings.CutPrefix(class, "io.debezium.connector.binlog.converters.")
	if !ok {
		name, ok = strings.CutPrefix(class, "io.debezium.connector.mysql.converters.")
		ok = ok && name != "ZeroDateFallbackConverter"
	}
	switch {
	case ok && name == "TinyIntOneToBooleanConverter":
		return p.tinyInt(alias)
	case ok && name == "JdbcSinkDataTypesConverter":
		return p.jdbcSink(alias)
	case ok && name == "ZeroDateFallbackConverter":
		return p.zeroDate(alias)
	}
	switch original := findOriginalDateClass(class); original {
	case "":
		p.fail(alias+".type", "unknown converter %q: cdcd does not run custom Java classes. "+
			"Use TinyIntOneToBooleanConverter, JdbcSinkDataTypesConverter or ZeroDateFallbackConverter in io.debezium.connector.binlog.converters, a Cast transform, or for dates as strings %s", class, flinkDates)
	case class:
		return p.parseDateConverter(alias, class)
	default: // unrelated classes share these names, and forks change the defaults
		p.fail(alias+".type", "unknown converter %q; if it is a copy of %s, use that class and set its patterns and time zone", class, original)
	}
	return nil
}

// parseSelector compiles a list of column patterns. It returns nil if the property is unset.
func (p *parser) parseSelector(name string) *java.Matcher {
	m, err := p.patterns.ParseMatcher(p.v.Text(name))
	if err != nil {
		p.fail(name, "%v", err)
	}
	return m
}

// isFalse reports whether a property is explicitly false. As in Java, any value other than
// "true" counts as false.
func (p *parser) isFalse(name string) bool {
	return p.v.Text(name) != "" && !strings.EqualFold(p.v.Text(name), "true")
}

func columnName(id schema.ID, c *schema.Column) string { return id.String() + "." + c.Name }

// tinyInt builds the converter from TINYINT(1) to boolean.
// Source: TinyIntOneToBooleanConverter.
func (p *parser) tinyInt(alias string) converter {
	columns, anyLength := p.parseSelector(alias+".selector"), p.isFalse(alias+".length.checker")
	return func(id schema.ID, c *schema.Column) (format.Conversion, error) {
		if c.Type != schema.TypeTinyInt || c.Zerofill || (!anyLength && c.Length != 1) || (columns != nil && !columns.Match(columnName(id, c))) {
			return format.Conversion{}, nil
		}
		return format.TinyIntToBoolean(), nil
	}
}

// jdbcSink builds the converter to types that suit the JDBC sink connector.
// Source: JdbcSinkDataTypesConverter.
func (p *parser) jdbcSink(alias string) converter {
	booleans, reals, texts := p.parseSelector(alias+".selector.boolean"), p.parseSelector(alias+".selector.real"), p.parseSelector(alias+".selector.string")
	bits := 64
	if p.isFalse(alias + ".treat.real.as.double") {
		bits = 32
	}
	return func(id schema.ID, c *schema.Column) (format.Conversion, error) {
		switch name := columnName(id, c); {
		case booleans.Match(name):
			return format.BooleanToInt16(), nil
		case reals.Match(name):
			return format.RealToFloat(bits), nil
		case texts.Match(name):
			return format.StringWithCharset(), nil
		}
		return format.Conversion{}, nil
	}
}

// zeroDate parses the options of ZeroDateFallbackConverter. cdcd does not reproduce one
// Debezium quirk: if a column's default is NULL or a zero date, Debezium replaces the first
// row's value with the fallback even if it is a valid date.
// Source: ZeroDateFallbackConverter.
func (p *parser) zeroDate(alias string) converter {
	columns := p.parseSelector(alias + ".selector")
	targets := p.v.List(alias + ".target.types")
	byType := map[schema.Type]format.Conversion{}
	for name, t := range zeroTypes {
		option := alias + ".fallback." + strings.ToLower(name)
		conversion, err := format.ZeroDate(t, p.v.Text(option))
		if err != nil {
			p.fail(option, "%v", err)
		}
		if targets == nil || slices.ContainsFunc(targets, func(target string) bool { return strings.EqualFold(target, name) }) {
			byType[t] = conversion
		}
	}
	byColumn := p.v.Under(alias + ".column.")
	return func(id schema.ID, c *schema.Column) (format.Conversion, error) {
		conversion, ok := byType[c.Type]
		if !ok || (columns != nil && !columns.Match(columnName(id, c))) {
			return format.Conversion{}, nil
		}
		if text, ok := byColumn[columnName(id, c)+".fallback"]; ok {
			return format.ZeroDate(c.Type, text)
		}
		return conversion, nil
	}
}

// zeroTypes maps type names to the column types that allow zero dates.
var zeroTypes = map[string]schema.Type{"DATE": schema.TypeDate, "DATETIME": schema.TypeDatetime, "TIMESTAMP": schema.TypeTimestamp}
