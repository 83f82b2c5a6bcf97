package compare

import (
	"fmt"
	"math"
	"reflect"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/verify/topic"
)

func decimal(unscaled uint64) event.Value { return event.Value{Kind: event.Decimal, Num: unscaled} }

func day(n int) event.Value {
	return event.Value{Kind: event.Datetime, Num: event.Civil{Year: 2020, Month: 1, Day: n}.Pack()}
}

func TestCompare_Modify(t *testing.T) {
	for _, c := range []struct {
		from, to                  string
		old, converted, unrelated any
		needsHistory, reencodes   bool
	}{
		{"DECIMAL(9,3)", "DECIMAL(9,1)", decimal(1260), decimal(13), decimal(20), false, true},
		{"DATETIME", "DATETIME(6)", day(1), day(1), day(2), false, true},
		{"DATE", "DATETIME", day(1), day(1), day(2), false, true},
		{"INT", "VARCHAR(9)", 5, "5", "6", false, true},
		{"VARCHAR(9)", "INT", "05", 5, 6, false, true},
		{"VARCHAR(9)", "VARBINARY(9)", "abcd", "abcd", "x", false, true},
		{"VARCHAR(9)", "VARCHAR(2)", "abc", "ab", "a", true, false},
		{"DOUBLE", "INT", 1.6, 2, 3, false, true},
		{"INT DEFAULT 1", "INT DEFAULT 2", nil, nil, 3, false, false},
		{"INT", "INT NOT NULL", nil, 0, 3, false, false},
	} {
		for name, converter := range map[string]string{"json": "", "schemas": withSchemas, "avro": avro} {
			t.Run(name+"/"+c.from+" to "+c.to, func(t *testing.T) {
				f := newFixture(t, converter, "CREATE TABLE t (id INT PRIMARY KEY, v "+c.from+", n INT)")
				before := f.write("t", event.Create, 1, c.old, 1)[0]
				f.apply("ALTER TABLE t MODIFY v " + c.to)
				want, withOther := "outdated v", "different n"
				switch {
				case converter == "" && c.reencodes:
					want, withOther = "different v", "different v n"
				case c.to == "DATETIME(6)": // the record's schema has its unit
					want = "equal"
				}
				f.wantResult(want, before, 1, c.converted, 1)
				f.wantResult(withOther, before, 1, c.converted, 2)
				f.wantResult("different v", before, 1, c.unrelated, 1)
				f.wantResult("different v", f.write("t", event.Create, 1, c.unrelated, 1)[0], 1, c.converted, 1)
				f.history = nil
				if converter != "" && !c.needsHistory {
					f.wantResult(want, before, 1, c.converted, 1)
				}
			})
		}
	}
}

func TestCompare_Alter(t *testing.T) {
	for _, c := range []struct {
		changes, want string
		row           []any
	}{
		{"ADD c INT", "equal", []any{1, "a", 2, nil}},
		{"ADD c INT", "different qty", []any{1, "a", 3, nil}},
		{"ADD c INT", "different c", []any{1, "a", 2, 5}},
		{"ADD c INT NOT NULL", "outdated c", []any{1, "a", 2, 0}},
		{"ADD c CHAR(3) DEFAULT 'x '", "outdated c", []any{1, "a", 2, "x"}},
		{"ADD c INT DEFAULT 4;ADD d INT", "different c", []any{1, "a", 2, 5, nil}},
		{"ADD c INT DEFAULT 5;ALTER c SET DEFAULT 4", "outdated c", []any{1, "a", 2, 5}},
		{"ADD b INT DEFAULT 5;CHANGE b c INT", "outdated c", []any{1, "a", 2, 5}},
		{"ADD c INT AS (qty + 3)", "outdated c", []any{1, "a", 2, 5}},
		{"ADD c INT AUTO_INCREMENT UNIQUE", "outdated c", []any{1, "a", 2, 5}},
		{"ADD c DATETIME DEFAULT NOW()", "outdated c", []any{1, "a", 2, day(1)}},
		{"RENAME COLUMN name TO title", "different title", []any{1, "b", 2}},
		{"RENAME COLUMN name TO title", "unknown title", []any{1, nil, 2}},
		{"DROP qty;ADD n INT", "equal", []any{1, "a", nil}},
		{"RENAME COLUMN name TO x;ADD c INT FIRST;RENAME COLUMN x TO title", "different title", []any{nil, 1, "b", 2}},
		{"RENAME COLUMN name TO title, RENAME COLUMN qty TO n", "different n", []any{1, "a", 3}},
		{"CHANGE qty n VARCHAR(9) FIRST", "outdated n qty", []any{"2", 1, "a"}},
		{"CHANGE qty n VARCHAR(9) FIRST", "different n", []any{"3", 1, "a"}},
		{"DROP qty, ADD n INT", "outdated n qty", []any{1, "a", nil}},
		{"DROP qty;ADD n INT DEFAULT 7", "outdated n", []any{1, "a", 7}},
		{"DROP name", "equal", []any{1, 2}},
		{"RENAME COLUMN name TO title", "outdated title name", []any{1, "a", 2}},
		{"MODIFY name VARCHAR(40) FIRST", "equal", []any{"a", 1, 2}},
		{"MODIFY qty BIGINT", "different qty", []any{1, "a", 3}},
		{"DROP qty;ADD qty INT DEFAULT 7", "unknown qty", []any{1, "a", 7}},
		{"RENAME COLUMN qty TO old;ADD qty INT", "outdated old qty", []any{1, "a", 2, 0}},
		{"MODIFY id BIGINT", "equal", []any{1, "a", 2}},
		{"RENAME COLUMN id TO k", "outdated k id", []any{1, "a", 2}},
	} {
		for name, properties := range map[string]string{"json": "", "avro": avro, "unwrapped": withSchemas + unwrap + "u:add.fields=op"} {
			t.Run(name+"/"+c.changes, func(t *testing.T) {
				f := newFixture(t, properties, orders)
				r := f.write("t", event.Update, 1, "a", 2)[0]
				f.alter(c.changes)
				f.wantResult(c.want, r, c.row...)
			})
		}
	}
}

// An ALTER must not excuse a difference that it cannot have caused.
func TestCompare_UnrelatedAlter(t *testing.T) {
	single := event.Value{Kind: event.Float32, Num: uint64(math.Float32bits(1000))}
	for name, c := range map[string]struct {
		converter, column string
		before, after     string // the changes before and after the record
		unrecorded        bool
		record            any
		row               []any
		want              string
	}{
		"set to null":     {avro, "INT", "", "MODIFY v BIGINT", true, 5, []any{1, nil}, "different v"},
		"not the default": {withSchemas, "INT DEFAULT 1", "", "MODIFY v INT DEFAULT 2", true, 5, []any{1, nil}, "different v"},
		"another day":     {avro, "DATETIME", "", "MODIFY v DATETIME(6)", true, day(1), []any{1, day(2)}, "different v"},
		"not a number":    {withSchemas, "VARCHAR(9)", "", "MODIFY v INT", true, "x", []any{1, 5}, "unknown v"},
		"zero as a time":  {withSchemas, "DECIMAL(9,0)", "", "MODIFY v TIME", true, decimal(0), []any{1, event.Value{Kind: event.Time}}, "unknown v"},
		"retyped":         {"", "INT", "", "MODIFY v VARCHAR(9)", true, 5, []any{1, "5"}, "different v"},
		"renamed":         {"", "INT", "", "RENAME COLUMN v TO w", true, 5, []any{1, 6}, "unknown w"},
		"only renamed":    {"", "DECIMAL(4,1)", "", "RENAME COLUMN v TO w", true, decimal(5), []any{1, decimal(5)}, "outdated w v"},
		"date not null":   {"", "DATETIME", "", "MODIFY v DATETIME NOT NULL", false, nil, []any{1, day(1)}, "different v"},
		"float":           {"", "FLOAT", "", "MODIFY v DOUBLE", false, single, []any{1, 1000.009}, "different v"},
		"newer type":      {avro, "VARCHAR(30)", "MODIFY v DATETIME", "ADD c INT", false, day(1), []any{1, day(2), nil}, "different v"},
		"newer column":    {"", "INT", "DROP v;ADD v INT", "ADD c INT", false, 5, []any{1, 6, nil}, "unknown v"},
		"delimiters":      {javaString, "TEXT, n INT", "", "", false, "a,n=1,secret=2", []any{1, "a,n=1,other=2", nil}, "different (unknown)"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, c.converter, "CREATE TABLE t (id INT PRIMARY KEY, v "+c.column+")")
			f.alter(c.before)
			r := f.write("t", event.Create, 1, c.record, nil)[0]
			f.alter(c.after)
			if c.unrecorded {
				f.history = nil
			}
			f.wantResult(c.want, r, c.row...)
		})
	}
}

func TestCompare_AddedColumnInEachConverter(t *testing.T) {
	for _, properties := range []string{
		protobuf, protobuf + "value.converter.optional.for.nullables=true", avro, cloudEvents, "column.mask.with.3.chars=d.t.[a-d]",
		"column.mask.hash.SHA-256.with.salt.x=d.t.[a-d]", "column.truncate.to.1.chars=d.t.[a-d]", "decimal.handling.mode=string", unwrap,
	} {
		f := newFixture(t, properties, orders)
		r := f.write("t", event.Create, 1, "a", 2)[0]
		f.alter("ADD (a TEXT, b TEXT NOT NULL, c VARCHAR(9) DEFAULT 'xy', d ENUM('a','b') NOT NULL, e BOOL, f BOOL DEFAULT 2, g DOUBLE, h POINT, " +
			"i DECIMAL(4,1) DEFAULT 1.26, j DECIMAL(4,1) NOT NULL, k DATETIME, l JSON, m BLOB, n ENUM('a') DEFAULT 'A', o INT DEFAULT 1.5, p CHAR(1) DEFAULT 0x41)")
		want := "outdated b c d f i j n o p" // the others are NULL
		if strings.Contains(properties, "with.3.chars") {
			want = "outdated a b c d f i j n o p"
		}
		f.wantResult(want, r, 1, "a", 2, nil, "", "xy", "a", nil, 2, nil, nil, decimal(13), decimal(0), nil, nil, nil, "a", 2, "A")
	}
}

// A repair deletes a key whose values select no row.
func TestKeyValues_AmbiguousKey(t *testing.T) {
	const numbers = "bigint.unsigned.handling.mode=precise;key.converter.decimal.format=NUMERIC"
	for name, c := range map[string]struct {
		written, current, column, changes string
		value                             any
		mapped                            bool
	}{
		"widened":       {avro, avro, "INT", "MODIFY k BIGINT", 1, true},
		"to decimal":    {numbers, numbers, "INT", "MODIFY k BIGINT UNSIGNED", 1, true},
		"from decimal":  {numbers, numbers, "DECIMAL(9,0)", "MODIFY k INT", decimal(1), true},
		"named decimal": {avro, avro, "DECIMAL(9,0)", "MODIFY k INT", decimal(1), true},
		"from ENUM":     {"", "", "ENUM('a')", "MODIFY k CHAR(1)", event.Value{Kind: event.Enum, Num: 1}, true},
		"to date":       {"", "", "INT", "MODIFY k DATE", 1, false},
		"same unit":     {avro, avro, "DATETIME", "MODIFY k DATETIME(3)", day(1), true},
		"unit":          {avro, avro, "DATETIME", "MODIFY k DATETIME(6)", day(1), false},
		"unnamed unit":  {"", "", "DATETIME", "MODIFY k DATETIME(6)", day(1), false},
		"unnamed scale": {"", "", "DECIMAL(9,1)", "MODIFY k DECIMAL(9,2)", decimal(1), false},
		"time mode":     {withSchemas, withSchemas + "time.precision.mode=microseconds", "DATETIME", "", day(1), false},
		"replaced":      {"", "", "INT", "DROP PRIMARY KEY, ADD PRIMARY KEY (n);DROP k", 1, false},
		"null as zero":  {protobuf + "message.key.columns=d.t:k,n", protobuf + "message.key.columns=d.t:k,n", "INT", "", 1, false},
		"zero":          {protobuf, protobuf, "INT", "", 0, true},
	} {
		create := "CREATE TABLE t (k " + c.column + " PRIMARY KEY, n INT)"
		old, f := newFixture(t, c.written, create), newFixture(t, c.current, create)
		r := old.write("t", event.Create, c.value, nil)[0]
		f.schemas = old.schemas
		f.alter(c.changes)
		if values, mapped := f.comparer().KeyValues(t.Context(), r); mapped != c.mapped {
			t.Errorf("%s: got %v, %t", name, values, mapped)
		}
	}
}

func TestKey_AfterAlter(t *testing.T) {
	for change, want := range map[string]string{
		"RENAME COLUMN a TO x":                     `x="YWI=", b=1`,
		"DROP PRIMARY KEY, ADD PRIMARY KEY (b, a)": `b=1, a="YWI="`,
		"DROP PRIMARY KEY, ADD PRIMARY KEY (a, c)": "",
		"DROP PRIMARY KEY, ADD PRIMARY KEY (a)":    "",
	} {
		f := newFixture(t, "", "CREATE TABLE t (a BINARY(2), b INT, c INT, PRIMARY KEY (a, b))")
		r := f.write("t", event.Create, "ab", 1, 1)[0]
		f.apply("ALTER TABLE t " + change)
		c := f.comparer()
		old, current := f.digest(c, r), f.digest(c, f.write("t", event.Create, "ab", 1, 1)[0])
		_, mapped := c.KeyValues(t.Context(), r)
		if key := c.RecordKey(t.Context(), r); mapped != (want != "") || mapped != (old.Key == current.Key) || (mapped && key != want) || old.Encoding == current.Encoding {
			t.Errorf("%s: key %s has digests %v and %v; mapped is %v", change, key, old, current, mapped)
		}
	}
}

func TestCompare_ContractColumnAdded(t *testing.T) {
	f := newFixture(t, strings.Replace(entity, "optional", "from: [name, null], optional", 1)+"}", "CREATE TABLE t (id INT PRIMARY KEY)")
	r := f.write("t", event.Create, 1)[0]
	f.apply("ALTER TABLE t ADD name TEXT")
	f.wantResult("outdated name", r, 1, "a")
	f.wantResult("different name", f.write("t", event.Create, 1, "b")[0], 1, "a")
}

func TestCompare_IncompleteRecords(t *testing.T) {
	absent := event.Value{Kind: event.Absent}
	f := newFixture(t, "column.mask.hash.SHA-256.with.salt.x=d.t.name;"+unwrap+"r:type=ReplaceField$Value;r:renames=qty:n", orders)
	f.wantResult("different name qty", f.write("t", event.Update, 1, absent, absent)[0], 1, "a", 2)
	f.expectsPlaceholders = true
	f.wantResult("unknown name qty", f.write("t", event.Update, 1, absent, absent)[0], 1, "a", 2)
	r := f.write("t", event.Update, 1, absent, 2)[0]
	f.wantResult("different qty", r, 1, "a", 3)
	r.Headers = nil
	f.wantResult("unknown name", r, 1, "a", 2)

	f = newFixture(t, override, orders)
	f.wantResult("unknown name", f.write("t", event.Read, 1, nil, 2)[0], 1, "a", 2)
	f.wantResult("different name", f.write("t", event.Create, 1, nil, 2)[0], 1, "a", 2)

	f = newFixture(t, "s:type=EnforceRecordSize;s:max.bytes=6000;s:min.field.size=9", orders)
	long := strings.Repeat("a", 9000)
	f.wantResult("unknown name", f.write("t", event.Update, 1, long, 2)[0], 1, long, 2)
}

func TestCompare_DebeziumSpellings(t *testing.T) {
	for _, c := range []struct {
		column           string
		value            any
		equal, different string
	}{
		{"ENUM('a,b','c')", "a,b", `"a\\,b"`, `"c"`},
		{"TINYINT(1)", 5, "true", "1"},
		{"TINYINT", 5, "5", "true"},
		{"BOOL", 0, "0", "true"},
		{"FLOAT", 5.61, "5.610000133514404", "5.62"},
		{"TIMESTAMP(6)", event.Value{Kind: event.Timestamp, Num: 1.5e6}, `"1970-01-01T00:00:01.5Z"`, `"1970-01-01T00:00:01.6Z"`},
		{"JSON", `[1, "a b"]`, `"[1,\"a b\"]"`, `"[1,\"ab\"]"`},
	} {
		t.Run(c.column, func(t *testing.T) {
			f := newFixture(t, "", "CREATE TABLE t (id INT PRIMARY KEY, v "+c.column+")")
			for want, text := range map[string]string{"equal": c.equal, "different v": c.different} {
				value := `{"before":null,"after":{"id":1,"v":` + text + `},"source":{"version":"1.9.7.Final"},"op":"c","ts_ms":1,"transaction":null}`
				f.wantResult(want, &topic.Record{Key: []byte(`{"id":1}`), Value: []byte(value)}, 1, c.value)
			}
		})
	}
}

func TestCompare_ColumnExcludedLater(t *testing.T) {
	r := newFixture(t, "", orders).write("t", event.Create, 1, "a", 2)[0]
	newFixture(t, "column.exclude.list=d.t.name", orders).wantResult("different name", r, 1, "a", 2)
}

func TestCompare_FormerDeleteMode(t *testing.T) {
	old, f := newFixture(t, deleteMode+"rewrite;u:add.fields=op", orders), newFixture(t, unwrap, orders)
	f.wantResult("equal", old.write("t", event.Create, 1, "a", 2)[0], 1, "a", 2)
	if got := f.digest(f.comparer(), old.write("t", event.Delete, 1, "a", 2)[0]).Kind; got != Deleted {
		t.Errorf("the delete is of kind %d", got)
	}
}

func TestCompare_ShowsDecimalAsConsumersReadIt(t *testing.T) {
	f := newFixture(t, "", "CREATE TABLE t (id INT PRIMARY KEY, v DECIMAL(10,2))")
	r := f.write("t", event.Create, 1, decimal(1990))[0]
	f.alter("MODIFY v DECIMAL(12,4)")
	c := f.comparer()
	_, readings := f.expect(c, 1, decimal(199000))
	want := Result{Different, reasonEncoding, []Difference{{"v", "19.9", "0.199"}}}
	if got, err := c.Compare(t.Context(), readings, r); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestCompare_ParsesSchemaOnceForAllVersions(t *testing.T) {
	countAllocations := func(renames int) float64 {
		f := newFixture(t, withSchemas, "CREATE TABLE t (id INT PRIMARY KEY, c0 INT)")
		var records []*topic.Record
		for i := range renames {
			records = append(records, f.write("t", event.Create, 1, 2)[0])
			f.alter(fmt.Sprintf("RENAME COLUMN c%d TO c%d", i, i+1))
		}
		c := f.comparer()
		_, readings := f.expect(c, 1, 2)
		return testing.AllocsPerRun(renames-1, func() {
			if result, err := c.Compare(t.Context(), readings, records[0]); err != nil || result.Outcome != Outdated {
				t.Fatalf("got %+v, %v, want an outdated record", result, err)
			}
			records = records[1:]
		})
	}
	if few, many := countAllocations(4), countAllocations(40); many > 2*few {
		t.Errorf("a record needs %v allocations after 40 renames, and %v after 4", many, few)
	}
}

// A verification must not read the rows again for such records.
func TestDigest_SurvivesHarmlessDDL(t *testing.T) {
	for _, properties := range []string{"", withSchemas, avro, protobuf, unwrap} {
		f := newFixture(t, properties, orders)
		r := f.write("t", event.Create, 1, "a", 2)[0]
		f.alter("DROP name;ADD note TEXT")
		c := f.comparer()
		if row, _ := f.expect(c, 1, 2, nil); f.digest(c, r).Value != row.Value {
			t.Errorf("%q: the digests differ", properties)
		}
	}
}

func TestCompare_KeyOfAnotherColumnIsNotRenamed(t *testing.T) {
	f := newFixture(t, "", orders)
	r := f.write("t", event.Create, 1, "a", 2)[0]
	f.alter("DROP id, ADD n BIGINT PRIMARY KEY")
	if !f.comparer().HasFormerKey(t.Context(), r) {
		t.Error("the old key is read as a key of the new column")
	}
}
