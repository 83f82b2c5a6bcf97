package connector

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// fieldDefaults returns the defaults in the schemas of a printed record's key and row.
func fieldDefaults(t *testing.T, line []byte) (key, row map[string]string) {
	t.Helper()
	type field struct {
		Field   string
		Default any
		Fields  []field
	}
	var record struct{ Key, Value struct{ Schema field } }
	if err := json.Unmarshal(line, &record); err != nil || len(record.Value.Schema.Fields) == 0 {
		t.Fatalf("%v: %s", err, line)
	}
	defaults := func(f field) map[string]string {
		all := map[string]string{}
		for _, column := range f.Fields {
			all[column.Field], _ = column.Default.(string)
		}
		return all
	}
	return defaults(record.Key.Schema), defaults(record.Value.Schema.Fields[0])
}

// A default in hex is published as the text that the server stores, whether the definition
// comes from SHOW CREATE TABLE or from the binlog.
func TestTextDefault_Hex(t *testing.T) {
	t.Parallel()
	f := func(version mysqltest.Version, streamed bool, definitions ...string) {
		t.Helper()
		server := mysqltest.Shared(t, version)
		db := server.Database(t)
		var columns, selected []string
		for i, d := range definitions {
			columns, selected = append(columns, fmt.Sprintf("c%d %s", i, d)), append(selected, fmt.Sprintf("CONVERT(c%d USING utf8mb4)", i))
		}
		create := func() {
			server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, "+strings.Join(columns, ", ")+") CHARSET utf8mb4", "INSERT INTO "+db+".t (id) VALUES (1)")
		}
		begun := create
		if !streamed {
			create()
			begun = nil
		}
		l := newLive()
		l.run(t, liveConfig(t, server, db+".t", "snapshot.mode", "initial", "value.converter.schemas.enable", "true"), 1, "", begun)
		stored, err := mysqltest.Query(t.Context(), server.DB(t), "SELECT "+strings.Join(selected, ", ")+" FROM "+db+".t")
		if err != nil {
			t.Fatal(err)
		}
		_, got := fieldDefaults(t, l.out.Bytes())
		for i, d := range definitions {
			if got, want := got[fmt.Sprint("c", i)], stored[0][i].String; got != want {
				t.Errorf("%s, %s: the default is %q, want %q", version, d, got, want)
			}
		}
	}
	f(mysqltest.MySQL97, false, `VARCHAR(5) DEFAULT 'a😀''\\'`, "CHAR(5) DEFAULT '😀'", "VARCHAR(5) CHARSET utf16 DEFAULT 'a😀'",
		"CHAR(5) CHARSET utf16le DEFAULT '😀'", "CHAR(5) CHARSET utf32 DEFAULT '😀'", "VARCHAR(5) CHARSET gb18030 DEFAULT '😀'",
		"ENUM('a','😀') DEFAULT '😀'", "SET('a','😀') DEFAULT 'a,😀'", "VARCHAR(5) CHARSET cp1250 DEFAULT 0x8141", "VARCHAR(9) DEFAULT '0x41'")
	f(mysqltest.MariaDB118, false, "TEXT DEFAULT 0xF09F9880", "TINYTEXT CHARSET latin1 DEFAULT x'E9'", "JSON DEFAULT 0x5B5D",
		"ENUM('a','b') CHARSET binary DEFAULT 'b'")
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB118} {
		f(version, true, "VARCHAR(5) DEFAULT 0xF09F9880", "CHAR(5) DEFAULT x'412020'", "VARCHAR(5) CHARSET utf16 DEFAULT 0x41",
			"VARCHAR(5) CHARSET utf32 DEFAULT 0x1F600", "VARCHAR(5) CHARSET latin1 DEFAULT 0xE9", "ENUM('a','b') DEFAULT 0x62")
	}
}

// With legacy keys, only a key column keeps its default in hex.
func TestTextDefault_LegacyKeys(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (k VARCHAR(5) DEFAULT '😀' PRIMARY KEY, v VARCHAR(5) DEFAULT '😀') CHARSET utf8mb4", "INSERT INTO "+db+".t VALUES ('a', NULL)")
	for keys, want := range map[string]string{"auto": "😀", "0.2": "0xF09F9880"} {
		l := newLive()
		l.run(t, liveConfig(t, server, db+".t", "snapshot.mode", "initial", "value.converter.schemas.enable", "true", "cdcd.key.compatibility", keys), 1, "", nil)
		if key, row := fieldDefaults(t, l.out.Bytes()); key["k"] != want || row["v"] != "😀" || !strings.Contains(l.out.String(), `"v":"\uD83D\uDE00"`) {
			t.Errorf("%s: %s", keys, l.out.String())
		}
		warnings := l.logs.FilterMessageSnippet("published in hex").All()
		if warned := len(warnings) == 1 && strings.HasSuffix(warnings[0].Message, ": "+db+".t.k (VARCHAR)"); warned != (keys == "0.2") {
			t.Errorf("%s: warnings %v", keys, warnings)
		}
	}
}

func TestTextDefault_LegacyKeyFromValueWarns(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (k INT PRIMARY KEY, v VARCHAR(5) DEFAULT '😀') CHARSET utf8mb4", "INSERT INTO "+db+".t VALUES (1, NULL)")
	l := newLive()
	l.run(t, liveConfig(t, server, db+".t", "snapshot.mode", "initial", "cdcd.key.compatibility", "0.2", "transforms", "u,k",
		"transforms.u.type", "ExtractNewRecordState", "transforms.k.type", "ValueToKey", "transforms.k.fields", "v"), 1, "", nil)
	if l.logs.FilterMessageSnippet("published in hex").Len() != 1 {
		t.Errorf("no warning for the key of %s", l.out.String())
	}
}
