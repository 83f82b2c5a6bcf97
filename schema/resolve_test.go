package schema_test

import (
	"errors"
	"strings"
	"testing"

	"cdcd/schema"
)

// sample is a table and the table map that fits it.
const sample = "CREATE TABLE t (id int unsigned NOT NULL, v varchar(10) CHARACTER SET latin1, e enum('a','é') NOT NULL," +
	" d decimal(5,2), ts datetime(3), b bit(9), PRIMARY KEY (e, id))"

func sampleMap() *schema.TableMap {
	return &schema.TableMap{
		ID: schema.ID{Database: "d", Name: "t"},
		Columns: []schema.WireColumn{
			{Type: 3},
			{Type: 15, Meta: 10, Nullable: true},
			{Type: 247, Meta: 1},
			{Type: 246, Meta: 5<<8 | 2, Nullable: true},
			{Type: 18, Meta: 3, Nullable: true},
			{Type: 16, Meta: 1<<8 | 1, Nullable: true},
		},
		Meta: &schema.Metadata{
			Unsigned:   []bool{true, false, false, false, false, false},
			Collations: []uint64{0, 8, 255, 0, 0, 0},
			Names:      []string{"id", "v", "e", "d", "ts", "b"},
			Members:    [][]string{nil, nil, {"a", "é"}, nil, nil, nil},
			Key:        []int{2, 0},
		},
	}
}

func TestResolve(t *testing.T) {
	tr := schema.New()
	apply(t, tr, sample)
	f := func(damage func(*schema.TableMap), want string) {
		t.Helper()
		m := sampleMap()
		damage(m)
		_, err := tr.Resolve(m)
		switch {
		case want == "" && err != nil:
			t.Error(err)
		case want != "" && (!errors.Is(err, schema.ErrMismatch) || !strings.HasSuffix(err.Error(), want)):
			t.Errorf("got %v, want %s", err, want)
		}
	}
	f(func(*schema.TableMap) {}, "")
	f(func(m *schema.TableMap) { m.Meta = nil }, "")
	f(func(m *schema.TableMap) { m.Meta = &schema.Metadata{} }, "")
	f(func(m *schema.TableMap) { m.Columns = m.Columns[:5] }, "column count is 5 in the binlog but 6 in the definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[0].Type = 8 }, "column id: binlog type 8 with metadata 0 does not match type INT in the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[1].Meta = 30 }, "column v: binlog type 15 with metadata 30 does not match type VARCHAR in the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[2].Meta = 2 }, "does not match type ENUM in the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[3].Meta++ }, "does not match type DECIMAL in the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[4].Meta = 0 }, "does not match type DATETIME in the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[5].Meta = 1 << 8 }, "does not match type BIT in the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[0].Nullable = true }, "column id: nullable in the binlog but NOT NULL in the definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Columns[1].Nullable = false }, "column v: NOT NULL in the binlog but nullable in the definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Meta.Unsigned[0] = false }, "column id: the signedness differs from the table definition stored by cdcd (unsigned in the binlog: false)")
	f(func(m *schema.TableMap) { m.Meta.Collations[1] = 33 }, "column v: the character set is utf8mb3 in the binlog but latin1 in the definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Meta.Collations[1] = 9999 }, "") // of a newer server
	f(func(m *schema.TableMap) { m.Meta.Names[1] = "w" }, "column v: the name in the binlog is w, which differs from the table definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Meta.Members[2] = []string{"é", "a"} }, "column e: ENUM or SET label 1 differs between the binlog and the definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Meta.Members[2] = []string{"a"} }, "column e: the ENUM or SET label count is 1 in the binlog but 2 in the definition stored by cdcd")
	f(func(m *schema.TableMap) { m.Meta.Key = []int{0, 2} }, "the primary key is on columns [0 2] in the binlog but [2 0] in the definition stored by cdcd (the first column is 0)")
	f(func(m *schema.TableMap) { m.Meta.Key = nil }, "the primary key is on columns [] in the binlog but [2 0] in the definition stored by cdcd (the first column is 0)")
}

// MariaDB logs every column as nullable for the optional side of an outer join. Any other
// difference in nullability still reveals DDL that is not in the binlog.
func TestResolve_OuterJoin(t *testing.T) {
	f := func(flavor schema.Flavor, want error, nullable ...bool) {
		t.Helper()
		tr := schema.New(schema.WithFlavor(flavor))
		apply(t, tr, "CREATE TABLE t (id INT PRIMARY KEY, a INT NOT NULL, b INT)")
		m := &schema.TableMap{ID: inD("t")}
		for _, n := range nullable {
			m.Columns = append(m.Columns, schema.WireColumn{Type: schema.WireLong, Nullable: n})
		}
		if _, err := tr.Resolve(m); !errors.Is(err, want) {
			t.Errorf("nullable %v: got %v, want %v", nullable, err, want)
		}
	}
	f(schema.FlavorMariaDB, nil, true, true, true)
	f(schema.FlavorMariaDB, schema.ErrMismatch, false, true, true)
	f(schema.FlavorMariaDB, schema.ErrMismatch, false, false, false)
	f(schema.FlavorMariaDB, schema.ErrMismatch, true, true, true, true)
	f(schema.FlavorMySQL, schema.ErrMismatch, true, true, true)
}

// TestResolve_UTF8: MariaDB's utf8 may be utf8mb3 or utf8mb4, and its statements do not
// say which.
func TestResolve_UTF8(t *testing.T) {
	tr := schema.New(schema.WithFlavor(schema.FlavorMariaDB))
	apply(t, tr, "CREATE TABLE t (v varchar(10), c char(3), b varbinary(30)) CHARACTER SET utf8")
	f := func(varchar, char uint16, collation, binary uint64, fits bool) {
		t.Helper()
		_, err := tr.Resolve(&schema.TableMap{
			ID: schema.ID{Database: "d", Name: "t"},
			Columns: []schema.WireColumn{
				{Type: 15, Meta: varchar, Nullable: true}, {Type: 254, Meta: char, Nullable: true}, {Type: 15, Meta: 30, Nullable: true},
			},
			Meta: &schema.Metadata{Collations: []uint64{collation, collation, binary}},
		})
		if fits != (err == nil) {
			t.Errorf("VARCHAR of %d bytes, collations %d and %d: %v", varchar, collation, binary, err)
		}
	}
	f(30, 9, 33, 63, true)
	f(40, 12, 45, 63, true)
	f(20, 9, 33, 63, false)
	f(30, 9, 8, 63, false)
	f(30, 9, 33, 9999, false) // no collation of text is of bytes
}

func TestResolve_UnknownTable(t *testing.T) {
	if _, err := schema.New().Resolve(sampleMap()); !errors.Is(err, schema.ErrUnknownTable) {
		t.Error(err)
	}
}

func TestCollationCharset(t *testing.T) {
	f := func(id uint64, want string) {
		t.Helper()
		if got, ok := schema.CollationCharset(id); got != want || ok != (want != "") {
			t.Errorf("%d: %q %t", id, got, ok)
		}
	}
	f(0, "")
	f(8, "latin1")
	f(63, "binary")
	f(76, "utf8mb3")
	f(99, "cp1250")
	f(100, "")
	f(255, "utf8mb4")
	f(324, "")
	f(611, "utf8mb4") // utf8mb4_general1400_as_ci
	f(767, "utf32")
	f(768, "")
	f(1024, "")
	f(1032, "latin1") // latin1_swedish_nopad_ci
	f(2304, "utf8mb4")
	f(4096, "")
}
