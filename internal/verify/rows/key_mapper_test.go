package rows

import (
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/verify/decode"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/shape"
)

// Each record key must select exactly the rows that produce it.
func TestKeyMapper_SelectsRowsOfKey(t *testing.T) {
	modes := []format.Config{
		{TimeMode: format.TimeAdaptive, TimeAdjuster: true, KeySchemas: true},
		{TimeMode: format.TimeConnect, DecimalMode: format.DecimalDouble, BinaryMode: format.BinaryHex},
		{TimeMode: format.TimeISOString, DecimalMode: format.DecimalString, BinaryMode: format.BinaryBase64, TimeAdjuster: true},
		{TimeMode: format.TimeMicroseconds, BinaryMode: format.BinaryBase64URL, BigintUnsignedMode: format.BigintUnsignedPrecise},
		{TimeMode: format.TimeNanoseconds, DecimalNumeric: true},
		{TimeMode: format.TimeStructured, TimeAdjuster: true, Release: format.Debezium37},
	}
	const unstructured = "adaptive_time_microseconds connect isostring microseconds nanoseconds"
	cases := []struct{ column, values, lossyModes string }{
		{"TINYINT", "-128|0|127", ""},
		{"BOOL", "1|2", unstructured + " structured"},
		{"INT ZEROFILL", "0|4294967295", ""},
		{"INT NULL DEFAULT 5", "NULL|5|6", ""},
		{"BIGINT", "-9223372036854775808|9223372036854775806|9223372036854775807", ""},
		{"BIGINT UNSIGNED", "0|18446744073709551614|18446744073709551615", ""},
		{"DECIMAL(9,2)", "-1.28|0|0.1|9999999.99", ""},
		{"DECIMAL(65,30)", "-1|123456789012345678901234567890.000000000000000000000000000001", "connect"},
		{"FLOAT", "0|1.2345678|1.2345679|-3e38", ""},
		{"FLOAT(7,2)", "0.1|-12345.67", ""},
		{"DOUBLE", "0|0.1|5e-324|-1.7e308", ""},
		{"DOUBLE(12,3)", "0.1|123456789.123", ""},
		{"REAL", "0.1", unstructured + " structured"},
		{"BIT(1)", "0|1", ""},
		{"BIT(64)", "0|1|256|18446744073709551615", ""},
		{"YEAR", "0|1901|2000|2155", ""},
		{"DATE", "'0099-01-01'|'1999-01-01'|'1969-12-31'|'9999-12-31'", ""},
		{"DATE", "'0000-00-00'|'2024-02-31'|'2024-00-01'|'2024-01-00'|'0000-03-01'|'2023-02-29'|'2024-02-29'|'1970-01-01'", ""},
		{"DATE NULL", "NULL|'0000-00-00'|'2024-02-31'|'1970-01-01'", ""},
		{"DATE DEFAULT '2020-02-02'", "'0000-00-00'|'2024-02-31'|'2020-02-02'|'1970-01-01'", ""},
		{"DATETIME(3)", "0|'2024-02-31 01:02:03.4'|'0000-00-00 01:00:00'|'1970-01-01'", "nanoseconds"},
		{"DATETIME", "'0001-01-01'|'1582-10-10'|'1582-10-20'|'9999-12-31 23:59:59'", "nanoseconds"},
		{"DATETIME(3)", "'1969-12-31 23:59:59.999'|'2024-02-29 01:02:03.120'", ""},
		{"DATETIME(6)", "'1969-12-31 23:59:59.999999'|'2024-02-29'", "connect"},
		{"TIMESTAMP(3) DEFAULT 0", "0|'1970-01-01 00:00:01'|'2038-01-19 03:14:07.120'", ""},
		{"TIME", "0|'24:00:00'|'48:00:00'|'-500:59:59'", ""},
		{"TIME(6)", "'-00:00:00.000001'|'12:00:00.5'", "connect"},
		{"CHAR(3) CHARSET latin1", "''|'é'|''''", ""},
		{"VARCHAR(9) CHARSET utf8mb4 NULL", "NULL|''|'a'|'A'|'a '|'😀'|'NULL'", ""},
		{"VARCHAR(9) CHARSET utf16", "'a'|'😀'", ""},
		{"TEXT CHARSET utf8mb3 NULL", "'a'|'é'", ""},
		{"BINARY(4)", "''|x'00ff'|'abcd'", ""},
		{"VARBINARY(9)", "''|x'00'|x'fbff'|'abcd'", ""},
		{"ENUM('2','1','a,b','')", "0|1|2|3|4", ""},
		{"SET('a','b','c')", "0|1|6", ""},
		{"UUID", "'123e4567-e89b-12d3-a456-426614174000'|'00000000-0000-0000-0000-000000000000'|'00123e45-67e8-1b12-d3a4-564266141741'", ""},
		{"INET4", "'0.0.0.0'|'10.0.0.0'", ""},
		{"INET6", "'::'|'::ffff:1.2.3.4'|'::1.2.3.4'|'1:0:2:3:4:5:6:0'", ""},
	}
	forEachFlavor(t, func(f *fixture) {
		for _, c := range cases {
			if f.db.info.Flavor == event.MySQL && (c.column == "UUID" || strings.HasPrefix(c.column, "INET")) {
				continue
			}
			if !strings.Contains(c.column, "NULL") {
				c.column += " NOT NULL PRIMARY KEY"
			}
			table := f.createTable("(k "+c.column+")", "INSERT INTO t VALUES ("+strings.ReplaceAll(c.values, "|", "),(")+")")
			for _, cfg := range modes {
				f.t.Run(c.column+"/"+string(cfg.TimeMode), func(t *testing.T) {
					checkMapping(t, table, cfg, !slices.Contains(strings.Fields(c.lossyModes), string(cfg.TimeMode)))
				})
			}
		}
	})
}

func TestKeyMapper_DatePatterns(t *testing.T) {
	const overlap = "0|FROM_UNIXTIME(1)|FROM_UNIXTIME(1730611800)|FROM_UNIXTIME(1730615400)" // 01:30 twice in New York
	zone, err := java.LoadZone("America/New_York")
	check(t, err)
	forEachFlavor(t, func(f *fixture) {
		for _, c := range []struct {
			column, pattern, values string
			mappable                bool
		}{
			{"DATE DEFAULT 0", "yyyy-dd-MM", "0|'1970-01-01'|'2024-01-02'|'2024-02-01'|'2024-02-31'|'2024-00-01'|'0099-01-01'", true},
			{"DATE", "yyyyMd", "'2024-01-11'|'2024-11-01'", false},
			{"DATETIME(3)", "EEE d MMMM y h:m:s.SSS a", "0|'1582-10-10'|'2024-05-01 12:00:00.001'|'2024-00-01 01:02:03.4'", true},
			{"DATETIME", "yyyy-MM-dd'T'hh:mm:ss", "'2024-01-01 05:00:00'|'2024-01-01 17:00:00'", false},
			{"TIMESTAMP DEFAULT 0", "yyyy-MM-dd HH:mm:ss", overlap, true},
			{"TIMESTAMP DEFAULT 0", "yyyyMMddHHmmssXXX", overlap, true},
			{"TIMESTAMP(3) DEFAULT 0", "yyyy-MM-dd'T'HH:mm:ssXXX", "'2024-01-01 05:00:00.5'", false},
			{"TIME(1)", "HHmmssS", "0|'12:00:00.5'|'24:00:00'|'-838:59:59'", true},
		} {
			pattern, err := java.CompileTimePattern(c.pattern, java.DayLetters+java.ClockLetters+java.OffsetLetters, false)
			check(f.t, err)
			table := f.createTable("(k "+c.column+" NOT NULL PRIMARY KEY)", "INSERT INTO t VALUES ("+strings.ReplaceAll(c.values, "|", "),(")+")")
			f.t.Run(c.pattern, func(t *testing.T) {
				checkMapping(t, table, format.Config{Convert: func(schema.ID, *schema.Column) (format.Conversion, error) {
					return format.DatePattern{Pattern: pattern, Zone: zone, ZeroAsEpoch: true}.Conversion(), nil
				}}, c.mappable)
			})
		}
	})
}

func checkMapping(t *testing.T, table *Table, cfg format.Config, mappable bool) {
	t.Helper()
	cfg.TopicPrefix, cfg.Connector, cfg.KeyColumns = "p", "mysql", func(*schema.Table) []int { return []int{0} }
	converter, _, err := decode.Open(t.Context(), &cfg)
	check(t, err)
	encoder, err := format.NewEncoder(cfg)
	check(t, err)
	templates, err := encoder.Templates(table.def)
	check(t, err)
	var field KeyField
	var decoder *decode.Decoder
	for _, template := range templates {
		if template.Op == event.Read || template.Op == event.Create {
			node := template.Key.Field("k")
			field.Schema, field.Sources = node.Schema, append(field.Sources, node.Source.(*shape.Column))
			decoder = converter.NewDecoder(decode.Expected, template.Key.Schema)
		}
	}
	mapper, err := NewKeyMapper(table.def, []KeyField{field})
	check(t, err)
	for encoded, want := range groupByRecordKey(t, table, encoder) {
		fields, err := decoder.Decode(t.Context(), []byte(encoded), nil)
		check(t, err)
		key, ok := mapper.Map([]decode.Value{fields[0].Value})
		if ok != mappable {
			t.Errorf("%s: mappable is %v", fields[0].Value, ok)
		} else if ok {
			var got []Key
			check(t, table.ReadKeys(t.Context(), []Key{key}, collectKeys(&got, 0)))
			slices.SortFunc(got, slices.Compare)
			slices.SortFunc(want, slices.Compare)
			if want = slices.CompactFunc(want, slices.Equal); !slices.EqualFunc(got, want, slices.Equal) {
				t.Errorf("%s: got rows %x, want %x", fields[0].Value, got, want)
			}
		}
	}
}

// groupByRecordKey returns the rows that produce each record key, in either reading.
func groupByRecordKey(t *testing.T, table *Table, encoder *format.Encoder) map[string][]Key {
	t.Helper()
	plan, err := encoder.Plan(table.def)
	check(t, err)
	groups := map[string][]Key{}
	var all, again []Key
	_, err = table.ReadRange(t.Context(), nil, func(b *Batch) error {
		check(t, collectKeys(&all, 0)(b))
		for _, reading := range []*event.Rows{b.Snapshot(), b.Streamed()} {
			var records format.Batch
			if reading != nil {
				_, err := plan.Append(&records, reading)
				check(t, err)
			}
			for i := range records.Records {
				groups[string(records.Key(i))] = append(groups[string(records.Key(i))], all[i])
			}
		}
		return nil
	})
	check(t, err)
	check(t, table.ReadKeys(t.Context(), all, collectKeys(&again, 0)))
	if len(groups) == 0 || len(again) != len(all) {
		t.Fatalf("%d rows have %d record keys, and %d were found by their values", len(all), len(groups), len(again))
	}
	return groups
}
