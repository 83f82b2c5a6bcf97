package contract

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// bindCode returns the code of the first violation, or "".
func bindCode(t *testing.T, text, definition string) string {
	t.Helper()
	c := mustParse(t, text)[0]
	_, err := c.Bind(c.Sources[0], createTable(t, definition))
	if v, ok := errors.AsType[*Violation](err); ok {
		return v.Code
	}
	return ""
}

func TestBind_OnlyLosslessConversions(t *testing.T) {
	const small = "int32 int64 float32 float64 decimal(12,2) decimal(19,0) string"
	for columns, want := range map[string]string{
		"BOOL;TINYINT(1);TINYINT UNSIGNED": "boolean " + small, "BIT": "boolean " + small + " bytes", "YEAR;MEDIUMINT UNSIGNED": small,
		"INT": "int32 int64 float64 decimal(12,2) decimal(19,0) string", "INT UNSIGNED;INT ZEROFILL": "int64 float64 decimal(12,2) decimal(19,0) string",
		"BIGINT;DECIMAL(18)": "int64 decimal(19,0) string", "BIT(64)": "string bytes", "DECIMAL(19)": "decimal(19,0) string",
		"DECIMAL": "int64 decimal(12,2) decimal(19,0) string", "DECIMAL(11,1)": "decimal(12,2) string",
		"BIGINT UNSIGNED;DECIMAL(12,1);DECIMAL(4,3);TEXT;ENUM('a');SET('a');UUID;INET6": "string",
		"FLOAT": "float32 float64", "REAL;DOUBLE;FLOAT(30)": "float64", "JSON;LONGTEXT": "string json",
		"BLOB;POINT;CHAR(2) CHARACTER SET binary": "bytes", "DATE": "date timestamp", "TIME(6)": "time", "DATETIME;TIMESTAMP(6)": "timestamp",
	} {
		for column := range strings.SplitSeq(columns, ";") {
			got := slices.DeleteFunc(strings.Fields("boolean "+small+" bytes json date time timestamp"), func(typ string) bool {
				text := fmt.Sprintf("{topic: t, table: shop.orders, key: id, fields: [{name: id, type: int32}, {name: a, type: %q}]}", typ)
				return bindCode(t, text, "(id INT PRIMARY KEY, a "+column+" NOT NULL)") == CodeColumnType
			})
			if strings.Join(got, " ") != want {
				t.Errorf("%s: got %s, want %s", column, got, want)
			}
		}
	}
}

func TestBind_Keys(t *testing.T) {
	const text = "{topic: t, table: shop.orders, key: a, fields: [{name: a, type: string, from: [row_end, a]}]}"
	const period = "s TIMESTAMP(6) GENERATED ALWAYS AS ROW START, e TIMESTAMP(6) GENERATED ALWAYS AS ROW END, PERIOD FOR SYSTEM_TIME(s, e)"
	for _, c := range [][2]string{
		{"(id INT PRIMARY KEY, A INT NOT NULL INVISIBLE UNIQUE)"},
		{"(id INT, a INT AS (id + 1) STORED NOT NULL UNIQUE)"},
		{"(a TEXT NOT NULL, UNIQUE (a(5)))"},
		{"(a INT PRIMARY KEY) WITH SYSTEM VERSIONING"},
		{"(a INT PRIMARY KEY, " + period + ") WITH SYSTEM VERSIONING"},
		{"(a INT NOT NULL, KEY (a))", CodeKeyNotUnique},
		{"(a INT, b INT, PRIMARY KEY (a, b))", CodeKeyNotUnique},
		{"(a INT NOT NULL, b INT, UNIQUE (a, (b + 1)))", CodeKeyNotUnique},
		{"(a INT UNIQUE)", CodeColumnNullable},
		{"(a DECIMAL(5,2) PRIMARY KEY)", CodeColumnType},
		{"(b INT PRIMARY KEY)", CodeColumnMissing},
	} {
		if got := bindCode(t, text, c[0]); got != c[1] {
			t.Errorf("%q: got %q", c, got)
		}
	}
	if got := bindCode(t, strings.Replace(text, "orders", "Orders", 1), "(a INT PRIMARY KEY)"); got != CodeTableCase {
		t.Errorf("got %q for a name in another letter case", got)
	}
}

func TestBind_FirstExistingColumn(t *testing.T) {
	c := mustParse(t, orders)[0]
	got, err := c.Bind(c.Sources[0], createTable(t, "(amount BLOB, deleted BOOL NOT NULL, total INT NOT NULL, status TEXT NOT NULL, id INT PRIMARY KEY)"))
	if err != nil || !slices.Equal(got, []int{4, 2, 3, -1, 1}) {
		t.Errorf("got %v, %v", got, err)
	}
}
