package ddlfuzz_test

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/test/env/sqlgen"
)

// oracle converts the results of SELECT and the fields of records to a common text form. It uses
// only information_schema and the documented record format, and no code of cdcd.
type oracle struct {
	snapshot bool // the records are snapshot rows
	// omitsGenerated is a limit: MariaDB 11.8 logs generated columns only for inserts.
	omitsGenerated bool
	// hasReal is a limit: a REAL is published as a FLOAT32. information_schema shows it as a DOUBLE,
	// so the limit applies to every DOUBLE of a sequence that declares a REAL.
	hasReal bool
}

const (
	null     = "NULL"
	excluded = "(excluded)"
)

// expected converts selected rows.
func (o oracle) expected(st *sqlgen.State, selected content) content {
	out := content{}
	for _, tb := range st.Tables {
		out[tb.Key()] = map[string]int{}
		if o.excludesAll(tb) {
			continue
		}
		for row, n := range selected[tb.Key()] {
			values := strings.Split(row, separator)
			for i := range values {
				switch {
				case o.excludes(tb, i):
					values[i] = excluded
				case values[i] != null:
					values[i] = o.expectedValue(&tb.Columns[i], values[i])
				}
			}
			out[tb.Key()][strings.Join(values, separator)] += n
		}
	}
	return out
}

func (o oracle) excludes(tb *sqlgen.Table, i int) bool {
	return o.omitsGenerated && !o.snapshot && tb.Generated(i)
}

// excludesAll reports whether the deletes of a table have empty images, which cannot be counted.
func (o oracle) excludesAll(tb *sqlgen.Table) bool {
	for i := range tb.Columns {
		if !o.excludes(tb, i) {
			return false
		}
	}
	return true
}

func (o oracle) expectedValue(c *sqlgen.Column, s string) string {
	switch c.DataType {
	case "tinyint":
		return truthIfBool(c, s)
	case "year":
		return yearText(s)
	case "float", "double":
		return o.floatText(c, s)
	case "date", "datetime", "timestamp":
		return o.expectedInstant(c, s)
	case "time":
		return expectedDuration(s)
	case "enum", "set":
		_, labels, _ := strings.Cut(s, ":")
		return labelText(string(fromHex(labels)))
	case "uuid":
		return uuidText(s)
	case "json":
		return jsonText(c, s)
	case "longtext":
		return longText(c, s)
	case "point":
		return cmp.Or(s, originPoint)
	}
	if s == "" && !sqlgen.Keyable(c.DataType) && c.DataType != "vector" {
		return emptyCollection
	}
	return s
}

// These are limits: they replace the empty value that ALTER TABLE stores in a new spatial NOT NULL column.
const (
	emptyCollection = "00000000010700000000000000"
	originPoint     = "00000000010100000000000000000000000000000000000000"
)

// longText applies a limit: an empty string in a JSON NOT NULL column is published as {}. MariaDB shows
// that column as a LONGTEXT.
func longText(c *sqlgen.Column, hexadecimal string) string {
	if !c.Nullable && c.Collation == "utf8mb4_bin" && hexadecimal == "7B7D" {
		return ""
	}
	return hexadecimal
}

// truthIfBool ignores the magnitude of a TINYINT(1), because information_schema does not show
// whether it was declared as BOOLEAN, which is published as true or false.
func truthIfBool(c *sqlgen.Column, s string) string {
	if c.ColumnType == "tinyint(1)" && s != "0" {
		return "1"
	}
	return s
}

// yearText applies a limit: YEAR 0 is 1900 in the stream and 2000 in a snapshot.
func yearText(s string) string {
	if s == "0" || s == "1900" {
		return "2000"
	}
	return s
}

// floatText applies a limit: a snapshot has the digits that the server prints, which are six for a
// FLOAT, and D decimals for the size (M,D).
func (o oracle) floatText(c *sqlgen.Column, s string) string {
	f, err := strconv.ParseFloat(s, 64)
	var m, d int
	if _, sizeErr := fmt.Sscanf(c.ColumnType, c.DataType+"(%d,%d)", &m, &d); o.snapshot && sizeErr == nil && err == nil {
		f, err = strconv.ParseFloat(strconv.FormatFloat(f, 'f', d, 64), 64)
	}
	switch {
	case err != nil:
		return "?" + s
	case f == 0:
		return "0"
	case c.DataType == "double" && !o.hasReal:
		return strconv.FormatFloat(f, 'g', -1, 64)
	case o.snapshot:
		return strconv.FormatFloat(float64(float32(f)), 'e', 5, 64)
	}
	return strconv.FormatFloat(float64(float32(f)), 'g', -1, 32)
}

// uuidText applies a limit: the stream shifts a UUID that ends in zero bytes.
func uuidText(s string) string { return upperHex(bytes.Trim(fromHex(s), "\x00")) }

// jsonText applies a limit: SELECT returns a JSON null for an empty value, which the stream
// publishes as {} or, in a nullable column, as NULL.
func jsonText(c *sqlgen.Column, canonical string) string {
	switch {
	case !c.Nullable && canonical == "{}":
		return "null"
	case c.Nullable && canonical == "null":
		return null
	}
	return canonical
}

// labelText applies a limit: the stream keeps the trailing spaces of labels. It also drops an empty
// label of a SET, which the server prints without a comma.
func labelText(s string) string {
	var out []string
	for l := range strings.SplitSeq(s, ",") {
		if l = strings.TrimRight(l, " "); l != "" {
			out = append(out, l)
		}
	}
	return strconv.Quote(strings.Join(out, ","))
}

// expectedInstant returns microseconds since 1970. Limit: an invalid date is published as NULL or,
// in a NOT NULL column, as the default.
func (o oracle) expectedInstant(c *sqlgen.Column, s string) string {
	for _, text := range []string{s, strings.Trim(c.Default.String, "'")} {
		if t, err := time.Parse(time.DateTime, text+" 00:00:00"[:9*min(1, max(0, 11-len(text)))]); err == nil {
			return strconv.FormatInt(t.UnixMicro(), 10)
		}
		if c.Nullable {
			return null
		}
	}
	return "0"
}

func expectedDuration(s string) string {
	parts := strings.Split(s, ":")
	d, err := time.ParseDuration(parts[0] + "h" + parts[1] + "m" + parts[2] + "s")
	if err != nil {
		return "?" + s
	}
	return strconv.FormatInt(d.Microseconds(), 10)
}

func fromHex(s string) []byte {
	b, err := hex.DecodeString(s)
	if err != nil {
		return []byte("?" + s)
	}
	return b
}

func fromBase64(v any) []byte {
	b, err := base64.StdEncoding.DecodeString(fmt.Sprint(v))
	if err != nil {
		return fmt.Append(nil, "?", v)
	}
	return b
}

// row converts the fields of a record, which must be the table's columns.
func (o oracle) row(tb *sqlgen.Table, fields map[string]any) ([]string, error) {
	if fields == nil {
		return nil, nil
	}
	if got, want := slices.Sorted(maps.Keys(fields)), slices.Sorted(slices.Values(tb.Names())); !slices.Equal(got, want) {
		return nil, fmt.Errorf("table %v: the record has the fields %q, want %q", tb.Key(), got, want)
	}
	out := make([]string, len(tb.Columns))
	for i := range out {
		switch c := &tb.Columns[i]; {
		case o.excludes(tb, i):
			out[i] = excluded
		case fields[c.Name] == nil:
			out[i] = null
		default:
			out[i] = o.publishedValue(c, fields[c.Name])
		}
	}
	return out, nil
}

func (o oracle) publishedValue(c *sqlgen.Column, v any) string {
	s := fmt.Sprint(v)
	switch v := v.(type) {
	case bool:
		return map[bool]string{false: "0", true: "1"}[v]
	case map[string]any:
		return geometryText(v)
	case []any:
		return vectorText(v)
	case json.Number:
		return o.publishedNumber(c, s)
	}
	switch c.DataType {
	case "decimal":
		return s
	case "bit":
		b := fromBase64(s)
		slices.Reverse(b)
		return new(big.Int).SetBytes(b).String()
	case "timestamp":
		if t, err := time.Parse(time.RFC3339Nano, s); err == nil {
			return strconv.FormatInt(t.UnixMicro(), 10)
		}
	case "enum", "set":
		return labelText(s)
	case "json":
		return jsonText(c, canonicalJSON(s))
	case "uuid":
		return uuidText(strings.ReplaceAll(s, "-", ""))
	case "binary":
		if b := fromBase64(s); len(b) == sqlgen.LengthOf(c) {
			return withoutZeros(upperHex(b))
		}
		return "(wrong length) " + s
	case "varbinary", "tinyblob", "blob", "mediumblob", "longblob":
		return upperHex(fromBase64(s))
	}
	if c.Charset == "ascii" { // SELECT returns "?" for other bytes, which only a generated column can store
		s = strings.ReplaceAll(s, "\uFFFD", "?")
	}
	if c.DataType == "longtext" {
		return longText(c, upperHex([]byte(s)))
	}
	return upperHex([]byte(s))
}

func (o oracle) publishedNumber(c *sqlgen.Column, s string) string {
	n, _ := strconv.ParseInt(s, 10, 64) // used only for types that are integers
	switch c.DataType {
	case "tinyint":
		return truthIfBool(c, s)
	case "year":
		return yearText(s)
	case "float", "double":
		return o.floatText(c, s)
	case "date":
		return strconv.FormatInt(n*86400e6, 10)
	case "datetime":
		if sqlgen.LengthOf(c) <= 3 {
			return strconv.FormatInt(n*1000, 10)
		}
	}
	return s
}

func geometryText(v map[string]any) string {
	srid, _ := strconv.ParseUint(fmt.Sprint(v["srid"]), 10, 32) // null means 0
	return upperHex(append(binary.LittleEndian.AppendUint32(nil, uint32(srid)), fromBase64(v["wkb"])...))
}

func vectorText(v []any) string {
	var b []byte
	for _, x := range v {
		f, err := strconv.ParseFloat(fmt.Sprint(x), 32)
		if err != nil {
			return fmt.Sprint("?", v)
		}
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(float32(f)))
	}
	return upperHex(b)
}
