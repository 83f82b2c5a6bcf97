package compare

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"cdcd/event"
)

// listTypedValues returns a column definition and a value for each kind of conversion.
func listTypedValues() (columns []string, values []any) {
	number := func(kind event.Kind, n uint64) event.Value { return event.Value{Kind: kind, Num: n} }
	data := func(kind event.Kind, s string) event.Value { return event.Value{Kind: kind, Bytes: []byte(s)} }
	for i, c := range []struct {
		definition string
		value      any
	}{
		{"INT PRIMARY KEY", -1},
		{"INT DEFAULT 7", nil},
		{"INT", nil},
		{"TINYINT(1)", 2},
		{"BIGINT UNSIGNED", number(event.Uint, 1<<63)},
		{"FLOAT", number(event.Float32, 0x3f8ccccd)},
		{"DOUBLE", 1.1},
		{"DECIMAL(10,2)", number(event.Decimal, 12345)},
		{"BIT(1)", number(event.Bit, 1)},
		{"BIT(12)", number(event.Bit, 0x123)},
		{"ENUM('a','b')", number(event.Enum, 2)},
		{"SET('a','b')", number(event.Set, 3)},
		{"YEAR", number(event.Year, 2020)},
		{"TIME(6)", number(event.Time, 3_723_000_004)},
		{"TIMESTAMP(3) NULL", number(event.Timestamp, 1e15+1000)},
		{"DATE", number(event.Date, event.Civil{Year: 2020, Month: 2, Day: 29}.Pack())},
		{"DATETIME(6)", number(event.Datetime, event.Civil{Year: 1969, Month: 2, Day: 3, Hour: 4}.Pack())},
		{"DATETIME", number(event.Datetime, 0)},
		{"VARCHAR(9)", "é\"\n"},
		{"BINARY(4)", data(event.Binary, "\xff")},
		{"BLOB", data(event.Binary, "\x00\xfe")},
		{"JSON", data(event.JSON, `{"b": [1.0], "a": null}`)},
		{"POINT", data(event.Geometry, "\x00\x00\x00\x00\x01\x01"+strings.Repeat("\x00", 19))},
	} {
		columns, values = append(columns, fmt.Sprintf("c%d %s", i, c.definition)), append(values, c.value)
	}
	return columns, values
}

// The test records the digests of a new version. Those of an existing one must never change.
func TestDigestVersion_ChangesWithDigests(t *testing.T) {
	columns, values := listTypedValues()
	var got strings.Builder
	for _, converter := range [][2]string{{"json", ""}, {"schemas", withSchemas}, {"avro", avro}, {"protobuf", protobuf}, {"string", javaString}} {
		for _, properties := range []string{
			"", deleteMode + "rewrite;", "skipped.operations=none;column.exclude.list=d.t.c2;column.mask.hash.SHA-256.with.salt.x=d.t.c18;",
			"decimal.handling.mode=string;time.precision.mode=connect;binary.handling.mode=hex;bigint.unsigned.handling.mode=precise;",
		} {
			f := newFixture(t, properties+converter[1], "CREATE TABLE t ("+strings.Join(columns, ", ")+")")
			c := f.comparer()
			row, _ := f.expect(c, values...)
			digests := []Digest{row}
			for _, op := range []event.Op{event.Create, event.Delete} {
				for _, r := range f.write("t", op, values...) {
					digests = append(digests, f.digest(c, r), Digest{Value: f.verbatim})
				}
			}
			if row.Kind != Live {
				t.Errorf("%s %s: the row has the digest %v", converter[0], properties, row)
			}
			fmt.Fprintf(&got, "%.8x %s %q\n", sha256.Sum256(fmt.Append(nil, digests, SlotOf(digests[1].Encoding, 2))), converter[0], properties)
		}
	}
	path := fmt.Sprintf("testdata/digests-%d.txt", DigestVersion)
	want, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && os.WriteFile(path, []byte(got.String()), 0o600) == nil {
		t.Fatalf("recorded %s; commit it, and delete that of the previous version", path)
	}
	if err != nil || got.String() != string(want) {
		t.Errorf("the digests differ from %s; raise DigestVersion (error: %v)\n%s", path, err, &got)
	}
}
