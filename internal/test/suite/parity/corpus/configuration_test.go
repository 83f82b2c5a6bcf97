package corpus

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/oracle/golden"
)

const root = "../../../../../testdata/configurations/"

// configuration is a line of configurations.jsonl.
type configuration struct {
	ID      string            `json:"id"`
	Refused string            `json:"refused"` // what cdcd's refusal names; "" where it runs
	Config  map[string]string `json:"config"`
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(root + name)
	must(t, err)
	return content
}

func load(t *testing.T) (all []configuration) {
	t.Helper()
	for line := range bytes.Lines(readFile(t, "configurations.jsonl")) {
		var c configuration
		must(t, json.Unmarshal(line, &c))
		all = append(all, c)
	}
	return all
}

// The kinds of configurations that are recorded separately.
const (
	usual   = "mysql"
	mariaDB = "mariadb"
	seoul   = "seoul"  // the server is in the time zone that the configuration names
	outbox  = "outbox" // EventRouter takes every table for an outbox
	aws     = "aws"    // the account is in Secrets Manager
)

func (c configuration) kind() string {
	switch {
	case golden.IsMariaDB(c.Config):
		return mariaDB
	case slices.Contains(slices.Collect(maps.Values(c.Config)), "Asia/Seoul"):
		return seoul
	case c.Config["transforms"] == "outbox":
		return outbox
	case strings.HasPrefix(c.Config["database.user"], "${secretManager:"):
		return aws
	}
	return usual
}

// list returns the items of the lists that the properties hold.
func (c configuration) list(names ...string) (items []string) {
	for _, name := range names {
		items = append(items, strings.Fields(strings.NewReplacer(",", " ", `\`, "").Replace(c.Config[name]))...)
	}
	return items
}

// tables are those that the configuration names, and customers in each database that it names.
func (c configuration) tables() (tables []string) {
	for _, table := range c.list("table.include.list", "table.whitelist") {
		if !strings.Contains(table, ".") {
			table = cmp.Or(c.Config["database.name"], "shop") + "." + table
		}
		tables = append(tables, table)
	}
	for _, database := range c.list("database.include.list", "database.whitelist", "database.names") {
		tables = append(tables, database+".customers")
	}
	return tables
}

// group is configurations that run at the same time.
type group struct {
	name, kind string
	members    []configuration
}

const groupSize = 11

// groups divides the configurations that cdcd runs.
func groups(all []configuration) (list []group) {
	for _, kind := range []string{usual, seoul, outbox, mariaDB, aws} {
		some := slices.DeleteFunc(slices.Clone(all), func(c configuration) bool { return c.kind() != kind || c.Refused != "" })
		for i, members := range slices.Collect(slices.Chunk(some, groupSize)) {
			list = append(list, group{name: fmt.Sprint(kind, i+1), kind: kind, members: members})
		}
	}
	return list
}

// script returns a file of SQL, once for each table of the group.
func (g group) script(t *testing.T, step string) string {
	t.Helper()
	folder := "table/"
	if g.kind == outbox {
		folder = "outbox/"
	}
	var tables []string
	for _, c := range g.members {
		tables = append(tables, c.tables()...)
	}
	slices.Sort(tables)
	text := string(readFile(t, folder+step+".sql"))
	var script strings.Builder
	for _, name := range slices.Compact(tables) {
		database, table, _ := strings.Cut(name, ".")
		script.WriteString(strings.NewReplacer("$db", database, "$table", table).Replace(text))
	}
	return script.String()
}
