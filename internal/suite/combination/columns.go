package combination

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"

	"cdcd/event"
)

// column is a column definition with the values that its rows may contain, other than NULL.
type column struct {
	name, definition string
	values           []event.Value
}

func (c column) isNullable() bool { return !strings.Contains(c.definition, "NOT NULL") }

func (c column) definitionSQL() string { return "`" + c.name + "` " + c.definition }

func hasColumn(columns []column, name string) bool {
	return slices.ContainsFunc(columns, func(c column) bool { return c.name == name })
}

func numericValues(kind event.Kind, list ...int64) (values []event.Value) {
	for _, n := range list {
		values = append(values, event.Value{Kind: kind, Num: uint64(n)})
	}
	return values
}

func byteValues(kind event.Kind, list ...string) (values []event.Value) {
	for _, s := range list {
		values = append(values, event.Value{Kind: kind, Bytes: []byte(s)})
	}
	return values
}

// dateValues returns three dates, one of them zero, at the given hour.
func dateValues(kind event.Kind, hour int) []event.Value {
	return numericValues(kind, 0, int64(event.Civil{Year: 2024, Month: 3, Day: 10, Hour: hour}.Pack()), int64(event.Civil{Year: 1969, Month: 12, Day: 31, Hour: hour}.Pack()))
}

// encodePoint returns a POINT as MySQL stores it: the SRID, then little-endian WKB.
func encodePoint(srid uint32, x, y float64) string {
	b := append(binary.LittleEndian.AppendUint32(nil, srid), 1, 1, 0, 0, 0)
	return string(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, math.Float64bits(x)), math.Float64bits(y)))
}

// commonColumns are in every table, so that transforms can name them.
func commonColumns() []column {
	return []column{
		{"id", "INT NOT NULL", numericValues(event.Int, 1, 2, 3, 4, 5, 6, 7, 8, 9, 100)},
		{"name", "VARCHAR(20) DEFAULT 'none' COMMENT 'a name'", byteValues(event.String, "ada", "bob", "5", "")},
		{"qty", "INT", numericValues(event.Int, 0, 7, -1, math.MaxInt32)},
		{"created", "DATETIME(3) NOT NULL", dateValues(event.Datetime, 10)},
	}
}

func outboxColumns() []column {
	return []column{
		{"aggregatetype", "VARCHAR(20) NOT NULL", byteValues(event.String, "order", "customer")},
		{"aggregateid", "VARCHAR(20) NOT NULL", byteValues(event.String, "1", "2")},
		{"type", "VARCHAR(20)", byteValues(event.String, "created", "paid")},
		{"tracingspancontext", "VARCHAR(200)", byteValues(event.String, "traceparent=00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\n", "")},
		{"payload", "TEXT", byteValues(event.String,
			`{"status":"paid","total":12.5}`, `{"status":"new","n":5000000000,"ok":true}`, `{"a":null,"b":[],"c":{}}`, `{"a":{"b":{"c":1}},"d":{"b":"x"}}`,
			`{"items":[{"q":1},{"q":2,"r":"x"}]}`, `{"mixed":[{"q":1},{"q":"x"}]}`, `{"l":[[1],[2,null]]}`, `{"odd-name":1}`, `[1,2]`, `not JSON`, ``)},
	}
}

// extraColumns returns the optional columns, which cover the various MySQL types. Each
// generated table contains a few of them.
func extraColumns() []column {
	return []column{
		{"flag", "TINYINT(1) DEFAULT 1", numericValues(event.Int, 0, 1)},
		{"tiny", "TINYINT NOT NULL", numericValues(event.Int, -128, 127)},
		{"small", "SMALLINT UNSIGNED DEFAULT 7", numericValues(event.Uint, 0, 65535)},
		{"big", "BIGINT", numericValues(event.Int, math.MinInt64, 5)},
		{"huge", "BIGINT UNSIGNED", numericValues(event.Uint, -1, 5)},
		{"ratio", "FLOAT DEFAULT 0.1", numericValues(event.Float32, 0, int64(math.Float32bits(1.5)), int64(math.Float32bits(3e38)))},
		{"weight", "DOUBLE", numericValues(event.Float64, 0, int64(math.Float64bits(0.1)), int64(math.Float64bits(1e300)))},
		{"amount", "DECIMAL(10,2) DEFAULT 9.99", numericValues(event.Decimal, 1250, -1, 0)},
		{"total", "DECIMAL(20,2) NOT NULL", byteValues(event.BigDecimal, "\x80\x00\x00\x01\x00\x00\x00\x02\x32", "\x7f\xff\xff\xff\xff\xff\xff\xfe\xff")},
		{"one", "BIT(1)", numericValues(event.Bit, 0, 1)},
		{"bits", "BIT(12)", numericValues(event.Bit, 0, 0xabc)},
		{"state", "ENUM('new','paid') DEFAULT 'new'", numericValues(event.Enum, 0, 1, 2)},
		{"labels", "SET('a','b')", numericValues(event.Set, 0, 3)},
		{"year", "YEAR", numericValues(event.Year, 0, 2024)},
		{"day", "DATE", dateValues(event.Date, 0)},
		{"hour", "TIME(6)", numericValues(event.Time, 0, 36_672_000_001, -1_000_000)},
		{"moment", "DATETIME(6) DEFAULT '2020-01-01 00:00:00'", dateValues(event.Datetime, 23)},
		{"stamp", "TIMESTAMP(3) NULL DEFAULT CURRENT_TIMESTAMP(3)", numericValues(event.Timestamp, 0, 1_704_103_200_123_000)},
		{"text", "TEXT", byteValues(event.String, "", "é\"\\\n😀", strings.Repeat("long ", 60))},
		{"bin", "VARBINARY(8) DEFAULT 'x'", byteValues(event.Binary, "", "\x00\xff\"")},
		{"fixed", "BINARY(4) NOT NULL", byteValues(event.Binary, "ab", "abcd")},
		{"doc", "JSON", byteValues(event.JSON, `{"a":[1,"x\"y"]}`, "null")},
		{"place", "POINT", byteValues(event.Geometry, encodePoint(0, 1, 2), encodePoint(4326, 10.5, -20))},
		{"area", "GEOMETRY", byteValues(event.Geometry, encodePoint(0, 1, 2), encodePoint(4326, 3, 4))},
		{"embedding", "VECTOR(2)", byteValues(event.Vector, "\x00\x00\x80\x3f\x00\x00\x00\x40")},
		{"odd-name", "INT", numericValues(event.Int, 1)},
	}
}
