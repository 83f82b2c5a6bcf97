package e2e

import (
	"encoding/json"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
)

// Every way to add a table logs a warning, and the commands that apply prints deliver the rows.
func TestAddedTables(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011, mysqltest.MySQL80, mysqltest.MariaDB118} {
		t.Run(string(v), func(t *testing.T) {
			if !daemontest.Everything() && (v == mysqltest.MySQL80 || v == mysqltest.MariaDB118) {
				t.Skip("runs only with CDCD_TEST_ALL=1")
			}
			testAddedTables(t, mysqltest.Shared(t, v))
		})
	}
}

func testAddedTables(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	const name = "it's mine"
	db, other, kafka := server.Database(t), server.Database(t), kafkatest.Fake(t)
	for _, table := range []string{"a", "rest", "recreated", "file"} {
		server.Exec(t, "CREATE TABLE "+db+"."+table+" (id INT PRIMARY KEY)")
	}
	odd := other + "." + schema.QuoteName(`it's "$x" \, (é).*`+"\u00a0x")
	server.Exec(t, "CREATE TABLE "+odd+" (id INT PRIMARY KEY)", "INSERT INTO "+odd+" VALUES (1)",
		"CREATE TABLE "+other+".keyless (id INT)", "INSERT INTO "+other+".keyless VALUES (2)")
	base := following(t, server, db+","+other, 7734, map[string]string{
		"name": name, "snapshot.mode": "initial", "schema.history.internal.store.only.captured.tables.ddl": "true",
		"transforms": "r", "transforms.r.type": "org.apache.kafka.connect.transforms.RegexRouter",
		"transforms.r.regex": "it\\." + other + ".*", "transforms.r.replacement": "added",
	})
	listing := func(tables string) map[string]string {
		props := maps.Clone(base)
		props["table.include.list"] = strings.NewReplacer("$d", db, "$o", other).Replace(tables)
		return props
	}
	d := newDaemon(t, kafka.Bootstrap(), listing("$d.a"))
	d.Start()
	d.streams(name)
	apply := func(tables string, flags ...string) string {
		t.Helper()
		text, _ := json.Marshal(map[string]any{"name": name, "config": listing(tables)})
		d.Write("apply.json", string(text))
		out, err := d.Command(append([]string{"connectors", "apply", filepath.Join(d.Dir, "apply.json")}, flags...)...)
		if err != nil {
			t.Fatal(out, err)
		}
		return out
	}
	warnings := func() int { return strings.Count(d.Log.String(), "the configuration adds tables") }
	warned := func(table string) {
		t.Helper()
		d.Until(20*time.Second, "a warning of "+table, func() bool { return strings.Contains(d.Log.String(), `["`+db+"."+table+`"]`) })
	}

	if out := apply(`$d\.(a|none)`) + apply(`$d.a,$o\..*`, "--dry-run"); strings.Count(out, "warning") != 1 || !strings.Contains(out, other+".keyless") || warnings() > 0 {
		t.Fatalf("an equivalent list and a dry run logged %d warnings and printed:\n%s", warnings(), out)
	}
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	out := apply(`$d.a,$o\..*`)
	_, commands, _ := strings.Cut(out, "then run:\n")
	if strings.Count(commands, "\n") != 2 {
		t.Fatalf("want an incremental and a blocking command:\n%s", out)
	}
	for command := range strings.Lines(commands) {
		d.Until(30*time.Second, "success of "+command, func() bool { // it fails until the connector has restarted
			sh := exec.CommandContext(t.Context(), "sh", "-c", command)
			sh.Env = append(os.Environ(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"))
			return sh.Run() == nil
		})
	}
	d.Until(30*time.Second, "the rows after "+out, func() bool {
		records, _ := kafka.Read(t.Context(), "added")
		var values strings.Builder
		for _, r := range records {
			values.Write(r.Value)
		}
		return strings.Contains(values.String(), `"after":{"id":1}`) && strings.Contains(values.String(), `"after":{"id":2}`)
	})

	d.Do(http.MethodPut, "/connectors/"+name+"/pause")
	if code, body := d.Configure(name, listing(`$d\.(a|rest)`)); code != http.StatusOK {
		t.Fatal(code, body)
	}
	warned("rest")

	if out, err := d.Command("connectors", "delete", name); err != nil {
		t.Fatal(out, err)
	}
	if out := apply(`$d\.(a|re.*)`); !strings.Contains(out, "published: "+db+".recreated\n") {
		t.Errorf("re-creating the connector printed:\n%s", out)
	}
	warned("recreated")

	d.Stop()
	d.Connector(name, listing(`$d\..*`))
	d.Start()
	warned("file")
}
