package impact

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"cdcd/internal/contract/sqlfiles"
	"cdcd/schema"
)

// The files are the output of the clients of MySQL 9.7 and MariaDB 10.11.
func TestLoadDump_ClientOutput(t *testing.T) {
	const loaded = "map[audit:2 orders:3] <nil>"
	for name, want := range map[string]string{
		"mysql-ansi": loaded, "mariadb-ansi": loaded, "mysql-stderr": loaded,
		"mysql-vertical": loaded, "mariadb-vertical": loaded, "mysql-vvv": loaded,
		"mariadb-failed": "1:1: this line is an error", "mysql-batch": `with \G`, "mysql-table": `with \G`,
	} {
		text, err := os.ReadFile("testdata/dumps/" + name + ".sql")
		if err != nil {
			t.Fatal(err)
		}
		for _, newline := range []string{"\n", "\r\n"} {
			tracker, columns := schema.New(), map[string]int{}
			statements, err := sqlfiles.ReadDump(sqlfiles.Stdin, strings.NewReader(strings.ReplaceAll(string(text), "\n", newline)))
			if err == nil {
				err = LoadDump(tracker, statements, "shop")
			}
			for _, table := range tracker.Versions() {
				if len(table.Columns) > 0 {
					columns[table.ID.Name] = len(table.Columns)
				}
			}
			if got := fmt.Sprint(columns, err); !strings.Contains(got, want) {
				t.Errorf("%s with %q: got %s, want %s", name, newline, got, want)
			}
		}
	}
}

func TestReadDump_Prompts(t *testing.T) {
	for command, accepted := range map[string]bool{`SHOW CREATE TABLE t\G`: true, `SHOW CREATE TABLE other.t\G`: false, "USE other": false} {
		text := "mysql> " + command + "\nCreate Table: CREATE TABLE t (id INT)\nmysql> exit\n"
		if _, err := sqlfiles.ReadDump(sqlfiles.Stdin, strings.NewReader(text)); (err == nil) != accepted {
			t.Errorf("%s: got %v", command, err)
		}
	}
}
