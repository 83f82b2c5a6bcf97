package combination

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

const null = "NULL"

// column is a column definition with the values that its rows may contain, other than NULL.
type column struct {
	name, definition string
	values           []string // SQL literals
}

func (c column) isNullable() bool { return !strings.Contains(c.definition, "NOT NULL") }

func (c column) definitionSQL() string { return "`" + c.name + "` " + c.definition }

func hasColumn(columns []column, name string) bool {
	return slices.ContainsFunc(columns, func(c column) bool { return c.name == name })
}

func parseInt(literal string) int64 {
	n, _ := strconv.ParseInt(literal, 10, 64) // the literals of integer columns are valid
	return n
}

func numbers(list string) []string { return strings.Fields(list) }

func texts(list ...string) (literals []string) {
	for _, s := range list {
		literals = append(literals, "'"+strings.ReplaceAll(s, `\`, `\\`)+"'")
	}
	return literals
}

func binaries(list ...string) (literals []string) {
	for _, s := range list {
		literals = append(literals, fmt.Sprintf("x'%x'", s))
	}
	return literals
}

// encodePoint returns a POINT as MySQL stores it: the SRID, then little-endian WKB.
func encodePoint(srid uint32, x, y float64) string {
	b := append(binary.LittleEndian.AppendUint32(nil, srid), 1, 1, 0, 0, 0)
	return string(binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, math.Float64bits(x)), math.Float64bits(y)))
}

// commonColumns are in every table, so that transforms can name them.
func commonColumns() []column {
	return []column{
		{"id", "INT NOT NULL", numbers("1 2 3 4 5 6 7 8 9 100")},
		{"name", "VARCHAR(20) DEFAULT 'none' COMMENT 'a name'", texts("ada", "bob", "5", "")},
		{"qty", "INT", numbers("0 7 -1 2147483647")},
		{"created", "DATETIME(3) NOT NULL", texts("0000-00-00 00:00:00", "2024-03-10 10:00:00", "1969-12-31 10:00:00")},
	}
}

func outboxColumns() []column {
	return []column{
		{"aggregatetype", "VARCHAR(20) NOT NULL", texts("order", "customer")},
		{"aggregateid", "VARCHAR(20) NOT NULL", texts("1", "2")},
		{"type", "VARCHAR(20)", texts("created", "paid")},
		{"tracingspancontext", "VARCHAR(200)", texts("traceparent=00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\n", "")},
		{"payload", "TEXT", texts(
			`{"status":"paid","total":12.5}`, `{"status":"new","n":5000000000,"ok":true}`, `{"a":null,"b":[],"c":{}}`, `{"a":{"b":{"c":1}},"d":{"b":"x"}}`,
			`{"items":[{"q":1},{"q":2,"r":"x"}]}`, `{"mixed":[{"q":1},{"q":"x"}]}`, `{"l":[[1],[2,null]]}`, `{"odd-name":1}`, `[1,2]`, `not JSON`, ``)},
	}
}

// extraColumns returns the optional columns, which cover the various MySQL types. Each
// generated table contains a few of them.
func extraColumns() []column {
	return []column{
		{"flag", "TINYINT(1) DEFAULT 1", numbers("0 1")},
		{"tiny", "TINYINT NOT NULL", numbers("-128 127")},
		{"small", "SMALLINT UNSIGNED DEFAULT 7", numbers("0 65535")},
		{"big", "BIGINT", numbers("-9223372036854775808 5")},
		{"huge", "BIGINT UNSIGNED", texts("18446744073709551615", "5")},
		{"ratio", "FLOAT DEFAULT '0.1'", texts("0", "1.5", "3e38")},
		{"weight", "DOUBLE", texts("0", "0.1", "1e300")},
		{"amount", "DECIMAL(10,2) DEFAULT '9.99'", texts("12.50", "-0.01", "0.00")},
		{"total", "DECIMAL(20,2) NOT NULL", texts("1000000002.50", "-1.00")},
		{"one", "BIT(1)", binaries("\x00", "\x01")},
		{"bits", "BIT(12)", binaries("\x00\x00", "\x0a\xbc")},
		{"state", "ENUM('new','paid') DEFAULT 'new'", texts("", "new", "paid")},
		{"labels", "SET('a','b')", texts("", "a,b")},
		{"year", "YEAR", texts("0000", "2024")},
		{"day", "DATE", texts("0000-00-00", "2024-03-10", "1969-12-31")},
		{"hour", "TIME(6)", texts("00:00:00", "10:11:12.000001", "-00:00:01")},
		{"moment", "DATETIME(6) DEFAULT '2020-01-01 00:00:00'", texts("0000-00-00 00:00:00", "2024-03-10 23:00:00", "1969-12-31 23:00:00")},
		{"stamp", "TIMESTAMP(3) NULL DEFAULT CURRENT_TIMESTAMP(3)", texts("0000-00-00 00:00:00", "2024-01-01 10:00:00.123")},
		{"text", "TEXT", texts("", "é\"\\\n😀", strings.Repeat("long ", 60))},
		{"bin", "VARBINARY(8) DEFAULT 'x'", binaries("", "\x00\xff\"")},
		{"fixed", "BINARY(4) NOT NULL", binaries("ab", "abcd")},
		{"doc", "JSON", texts(`{"a": [1, "x\"y"]}`, "null")},
		{"place", "POINT", binaries(encodePoint(0, 1, 2), encodePoint(4326, 10.5, -20))},
		{"area", "GEOMETRY", binaries(encodePoint(0, 1, 2), encodePoint(4326, 3, 4))},
		{"embedding", "VECTOR(2)", binaries("\x00\x00\x80\x3f\x00\x00\x00\x40")},
		{"odd-name", "INT", numbers("1")},
	}
}
