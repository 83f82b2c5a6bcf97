package differential

import (
	"encoding/binary"
	"math"
	"strings"

	"cdcd/event"
)

// secret is a row value that no error may contain.
const secret = "Lovelace"

// column is a column of the drawn table.
type column struct {
	name, sqlType string
	values        []event.Value // other than NULL
	literal       string        // a possible DEFAULT clause, or ""

	nullable, hasDefault bool
}

func (c column) sql() string {
	text := "`" + c.name + "` " + c.sqlType + " NOT NULL"
	if c.nullable {
		text = strings.Replace(text, " NOT NULL", " NULL", 1)
	}
	if c.hasDefault {
		text += " DEFAULT " + c.literal
	}
	return text
}

func numbers(kind event.Kind, list ...int64) (values []event.Value) {
	for _, n := range list {
		values = append(values, event.Value{Kind: kind, Num: uint64(n)})
	}
	return values
}

func texts(kind event.Kind, list ...string) (values []event.Value) {
	for _, s := range list {
		values = append(values, event.Value{Kind: kind, Bytes: []byte(s)})
	}
	return values
}

func floats(kind event.Kind, list ...float64) (values []event.Value) {
	for _, f := range list {
		v := event.Value{Kind: kind, Num: math.Float64bits(f)}
		if kind == event.Float32 {
			v.Num = uint64(math.Float32bits(float32(f)))
		}
		values = append(values, v)
	}
	return values
}

// civils returns the zero date and edge dates, with the time of day of at.
func civils(kind event.Kind, at event.Civil) []event.Value {
	values := numbers(kind, 0)
	for _, date := range [][3]int{{2024, 3, 10}, {2024, 11, 3}, {1969, 12, 31}, {1970, 1, 1}, {2000, 2, 29}, {1883, 1, 1}, {9999, 12, 31}, {1000, 1, 1}} {
		at.Year, at.Month, at.Day = date[0], date[1], date[2]
		values = append(values, event.Value{Kind: kind, Num: at.Pack()})
	}
	return values
}

// geometry returns a value as MySQL stores it: the SRID, then little-endian WKB.
func geometry(srid, kind uint32, counts []uint32, coordinates ...float64) string {
	le := binary.LittleEndian
	b := le.AppendUint32(append(le.AppendUint32(nil, srid), 1), kind)
	for _, n := range counts {
		b = le.AppendUint32(b, n)
	}
	for _, c := range coordinates {
		b = le.AppendUint64(b, math.Float64bits(c))
	}
	return string(b)
}

func typed(name, sqlType, literal string, values []event.Value) column {
	return column{name: name, sqlType: sqlType, literal: literal, values: values}
}

// allColumns returns a column of every type.
func allColumns() []column {
	return []column{
		typed("flag", "TINYINT(1)", "1", numbers(event.Int, 0, 1)),
		typed("tiny", "TINYINT", "-1", numbers(event.Int, -128, 0, 5, 127)),
		typed("small", "SMALLINT", "7", numbers(event.Int, -32768, 0, 5, 300)),
		typed("medium", "MEDIUMINT UNSIGNED", "7", numbers(event.Uint, 0, 5, 16777215)),
		typed("n", "INT", "7", numbers(event.Int, 0, 1, 5, 7, -1, 65, math.MaxInt32, math.MinInt32)),
		typed("big", "BIGINT", "5000000000", numbers(event.Int, math.MinInt64, math.MaxInt64, -1, 0, 5, 1704103200123)),
		typed("huge", "BIGINT UNSIGNED", "1", numbers(event.Uint, -1, 0, 5)),
		typed("ratio", "FLOAT", "0.1", floats(event.Float32, 0, 0.1, 0.5, 1.5, -2.75, 5, 3e38)),
		typed("weight", "DOUBLE", "2.5", floats(event.Float64, 0, 0.1, -0.5, 5, 300.99, 1e-7, 5e9, 1e300)),
		typed("amount", "DECIMAL(10,2)", "9.99", numbers(event.Decimal, 1250, 500, 75, -1, -1275, 0, 9999999999)),
		typed("fine", "DECIMAL(12,9)", "0", numbers(event.Decimal, 0, 1, -20, 5000000000)),
		typed("total", "DECIMAL(20,2)", "1", texts(event.BigDecimal, "\x80\x00\x00\x01\x00\x00\x00\x02\x32", "\x7f\xff\xff\xff\xff\xff\xff\xfe\xff", "\xbb\x9a\xc9\xff\x3b\x9a\xc9\xff\x63")),
		typed("one", "BIT(1)", "b'1'", numbers(event.Bit, 0, 1)),
		typed("bits", "BIT(12)", "b'101'", numbers(event.Bit, 0, 0xabc)),
		typed("state", "ENUM('new','paid')", "'new'", numbers(event.Enum, 0, 1, 2)),
		typed("labels", "SET('a','b')", "'a'", numbers(event.Set, 0, 1, 3)),
		typed("year", "YEAR", "2020", numbers(event.Year, 0, 2024)),
		typed("day", "DATE", "'2020-01-02'", civils(event.Date, event.Civil{})),
		typed("hour", "TIME(6)", "'01:02:03'", numbers(event.Time, 0, 36_672_000_001, 86_399_999_000, -1_000_000)),
		typed("created", "DATETIME(3)", "'2020-01-01 00:00:00'", civils(event.Datetime, event.Civil{Hour: 2, Minute: 30, Us: 120_000})),
		typed("moment", "DATETIME(6)", "'2020-01-01 10:00:00.5'", civils(event.Datetime, event.Civil{Hour: 23, Minute: 59, Second: 59, Us: 999_999})),
		typed("stamp", "TIMESTAMP(3)", "CURRENT_TIMESTAMP(3)", numbers(event.Timestamp, 0, 1_704_103_200_123_000, 1_710_063_000_000_000, 1_730_622_600_100_000)),
		typed("s", "VARCHAR(40)", "'dflt'", texts(event.String, "", " ", "a", "A", "5", "true", "TRUE ", "paid", secret, " x.y ", "ÄßİΣ", "2024-01-01 10:00:00")),
		typed("digits", "CHAR(24)", "'12'", texts(event.String, "0", "5", "-7", "+5", "007", " 5", "1.5", "1e3", "300", "5000000000", "1.5f", "0x10", "1_0", "NaN", "inf", "٣")),
		typed("text", "TEXT", "", texts(event.String, "", "é\"\\\n😀", secret, strings.Repeat("long ", 60))),
		typed("bin", "VARBINARY(8)", "'x'", texts(event.Binary, "", "ab", "\x00\xff\"")),
		typed("fixed", "BINARY(4)", "", texts(event.Binary, "ab", "abcd")),
		typed("lob", "BLOB", "", texts(event.Binary, "", strings.Repeat("\x80b", 100))),
		typed("doc", "JSON", "", texts(event.JSON, `{"a":[1,"x\"y"]}`, "null", "5")),
		typed("place", "POINT", "", texts(event.Geometry, geometry(0, 1, nil, 1, 2), geometry(4326, 1, nil, 10.5, -20))),
		typed("area", "GEOMETRY", "", texts(event.Geometry, geometry(0, 1, nil, 1, 2), geometry(4326, 1, nil, 3, 4),
			geometry(3857, 2, []uint32{2}, 1, 2, 3, 4), geometry(4326, 3, []uint32{1, 4}, 0, 0, 0, 1, 2, 1, 0, 0))),
		typed("embedding", "VECTOR(2)", "", texts(event.Vector, "\x00\x00\x80\x3f\x00\x00\x00\x40")),
		typed("odd.name", "INT", "", numbers(event.Int, 1, 2)),
	}
}
