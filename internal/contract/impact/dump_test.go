package impact

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/internal/contract/sqlfiles"
	"cdcd/schema"
)

// The dumps are the unedited output of the tools. The second has no USE statement, as with dbmate.
func TestLoadDump(t *testing.T) {
	for file, database := range map[string]string{"testdata/mysqldump.sql": "", "testdata/mariadb-dump.sql": "shop"} {
		dump, err := sqlfiles.ReadDump(file, nil)
		if err != nil {
			t.Fatal(err)
		}
		tracker := schema.New()
		if err := LoadDump(tracker, dump, database); err != nil {
			t.Fatal(err)
		}
		got := map[string]int{}
		for _, table := range tracker.Tables() {
			got[table.ID.String()] = len(table.Columns)
		}
		if want := "map[shop.items:1 shop.log:1 shop.orders:4]"; fmt.Sprint(got) != want {
			t.Errorf("%s: got the column counts %v, want %s", file, got, want)
		}
	}
}

func TestLoadDump_Errors(t *testing.T) {
	for dump, want := range map[string]string{
		"BEGIN; CREATE TABLE t (id INT)": "m.sql:2:1: CREATE TABLE t: no database is selected",
		"SOURCE tables.sql":              "m.sql:1:1: SOURCE is not supported",
	} {
		if err := LoadDump(schema.New(), statements(dump), ""); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
