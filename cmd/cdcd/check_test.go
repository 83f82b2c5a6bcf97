package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const wholeConnector = `{"name": "NAME", "config": {"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "db", "database.user": "u", "database.server.id": "7",
	"value.converter": "org.apache.kafka.connect.json.JsonConverter", "database.password": "${file:/not/here:password}" MORE}}`

// checks runs cdcd check on a folder with connectors that have more properties each.
func checks(t *testing.T, connectors map[string]string, flags ...string) (out string, err error) {
	t.Helper()
	dir := t.TempDir()
	for name, more := range connectors {
		text := strings.NewReplacer("NAME", name, "MORE", more).Replace(wholeConnector)
		if err := os.WriteFile(filepath.Join(dir, name+".json"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var b strings.Builder
	err = run(t.Context(), append([]string{"check", dir}, flags...), &b, &b)
	return b.String(), err
}

// TestCheck has one line a connector. What a reference leads to is not needed.
func TestCheck(t *testing.T) {
	out, err := checks(t, map[string]string{
		"a": "", "b": `, "unheard.of": "x"`, "c": `, "tasks.max": "4", "errors.tolerance": "all"`, "d": `, "errors.tolerance": "all"`,
		"e": `, "database.port": "${env:CDCD_NOT_SET}", "snapshot.mode": "${env:CDCD_NOT_SET}", "value.converter.schemas.enable": "${dir:/x:y}"`,
		"f": `, "database.ssl.truststore.password": "${nobody:x}"`,
		"g": `, "schema.history.internal.producer.sasl.jaas.config": "${nobody:x}"`,
	})
	want := `a: runs
b: runs with warnings: unheard.of: unknown property, which has no effect
c: refused: tasks.max: "4": must be 1
d: runs. Differs from Debezium: errors.tolerance: "all" has no effect: cdcd skips rejected rows only if cdcd.dead.letter.topic is set; otherwise it stops and reports the position and table
e: runs
f: refused: database.ssl.truststore.password: ${…}: unknown provider`
	if !strings.HasPrefix(out, want) || !strings.HasSuffix(out, "\ng: runs\n") {
		t.Errorf("it says\n%s", out)
	}
	if err == nil || exitCode(err) != 1 || err.Error() != "2 of 7 connectors would not run" {
		t.Error(err)
	}
	if out, err := checks(t, map[string]string{"a": ""}); err != nil {
		t.Errorf("%s, %v", out, err)
	}
}

func TestCheck_JSON(t *testing.T) {
	out, err := checks(t, map[string]string{"a": `, "errors.tolerance": "all", "topic.prefix": "p", "unheard.of": "x", "tasks.max": "4"`}, "--output", "json")
	var all []checkResult
	if json.Unmarshal([]byte(out), &all) != nil || len(all) != 1 || exitCode(err) != 1 {
		t.Fatalf("%s, %v", out, err)
	}
	if c := all[0]; c.Connector != "a" || filepath.Base(c.File) != "a.json" || c.Result != "refused" || len(c.Errors) != 1 || len(c.Warnings) != 2 || len(c.Differences) != 1 {
		t.Errorf("%+v", c)
	}
	if out, err := checks(t, nil, "--output", "json"); out != "[]\n" || err != nil {
		t.Errorf("an empty folder: %s, %v", out, err)
	}
}

// TestCheck_Worker: the section of cdcd.yaml counts where it is named, and its lack is said.
func TestCheck_Worker(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	f.write("cdcd.yaml", `node: {id: n1, data: ./data}
http: {listen: "127.0.0.1:0"}
cluster: {name: c, listen: "127.0.0.1:0"}
kafka: {bootstrap.servers: "127.0.0.1:1"}
connectors: {directory: ., formats: all}
`+"worker: {value.converter: org.apache.kafka.connect.json.JsonConverter}\n")
	f.write("shop.properties", "connector.class=MySql\ntopic.prefix=p\ndatabase.hostname=db\ndatabase.user=u\ndatabase.server.id=7\n")
	for flags, want := range map[string]string{"": "shop: runs. Differs from Debezium: value.converter: not set", "--config " + filepath.Join(f.path, "cdcd.yaml"): "shop: runs\n"} {
		var out strings.Builder
		if err := run(t.Context(), append([]string{"check", filepath.Join(f.path, "shop.properties")}, strings.Fields(flags)...), &out, &out); err != nil || !strings.HasPrefix(out.String(), want) {
			t.Errorf("%s: %s, %v", flags, out.String(), err)
		}
	}
}

func TestCheck_WatchedFileWithoutConnector(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	f.write("shop.yaml", "config: {connector.class: MySql}\n")
	for watch, refused := range map[string]bool{"true": true, "false": false} {
		f.write("cdcd.yaml", `{node: {id: n1, data: d}, http: {listen: "127.0.0.1:0"}, cluster: {name: c, listen: "127.0.0.1:0"},
  kafka: {bootstrap.servers: "127.0.0.1:1"}, connectors: {directory: ., formats: all, watch: `+watch+"}}")
		var out strings.Builder
		err := run(t.Context(), []string{"check", "--config", filepath.Join(f.path, "cdcd.yaml"), f.path}, &out, &out)
		if (err != nil) != refused || strings.Contains(out.String(), `needs "name"`) != refused {
			t.Errorf("watch: %s: %s, %v", watch, out.String(), err)
		}
	}
}

func TestCheck_WatchedFileWithOneDuplicate(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	const config = ", config: {connector.class: MySql, database.hostname: 127.0.0.1, database.user: u, database.server.id: 1, topic.prefix: p}}\n"
	f.write("a.yaml", "{name: twice"+config)
	f.write("b.yaml", "{name: twice"+config+"---\n{name: once"+config)
	f.write("cdcd.yaml", `{node: {id: n1, data: d}, http: {listen: "127.0.0.1:0"}, cluster: {name: c, listen: "127.0.0.1:0"},
  kafka: {bootstrap.servers: "127.0.0.1:1"}, connectors: {directory: ., formats: all, watch: true}}`)
	for _, path := range []string{f.path, filepath.Join(f.path, "b.yaml")} {
		var out, stderr strings.Builder
		var all []checkResult
		_ = run(t.Context(), []string{"check", "--json", "--config", filepath.Join(f.path, "cdcd.yaml"), path}, &out, &stderr)
		err := json.Unmarshal([]byte(out.String()), &all)
		if n := len(all); err != nil || n < 2 || all[n-2].Result != resultRefused || all[n-1].Result == resultRefused {
			t.Errorf("%s: %+v, %v", path, all, err)
		}
	}
}

// TestCheck_Misuse has an exit code of its own, so that CI tells it from a refusal.
func TestCheck_Misuse(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.yaml")
	if err := os.WriteFile(path, []byte("a: 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]int{"check": 2, "check --no x": 2, "check /not/there": 2, "check --output xml " + path: 2, "check --config /not/there " + path: 2, "check --connect " + path: 2, "check " + path: 1, "status --no": 1} {
		var out strings.Builder
		if err := run(t.Context(), strings.Fields(line), &out, &out); err == nil || exitCode(err) != want {
			t.Errorf("cdcd %s: %v, exit code %d", line, err, exitCode(err))
		}
	}
}

func TestCheck_FileThatTheDaemonIgnores(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	f.write("shop.properties", "connector.class=MySql\ntopic.prefix=p\ndatabase.hostname=db\ndatabase.user=u\ndatabase.server.id=7\n")
	f.write("flat.json", `{"connector.class":"MySql","topic.prefix":"q","database.hostname":"db","database.user":"u","database.server.id":"8"}`)
	for connectors, want := range map[string]bool{".": true, "{directory: ., formats: all}": false, "elsewhere": false} {
		f.write("cdcd.yaml", `node: {id: n1, data: ./data}
http: {listen: "127.0.0.1:0"}
cluster: {name: c, listen: "127.0.0.1:0"}
kafka: {bootstrap.servers: "127.0.0.1:1"}
connectors: `+connectors)
		var out strings.Builder
		err := run(t.Context(), []string{"check", "--config", filepath.Join(f.path, "cdcd.yaml"), f.path}, &out, &out)
		if (err != nil) != want || strings.Contains(out.String(), "shop: refused: the daemon ignores shop.properties") != want ||
			strings.Contains(out.String(), "flat: refused: the daemon rejects ") != want {
			t.Errorf("connectors: %s: %s, %v", connectors, &out, err)
		}
	}
}

func TestCheck_PublishedTopics(t *testing.T) {
	const contract = `, "cdcd.contracts": "{topic: orders.v1, table: shop.orders, key: [id], fields: [{name: id, type: int64}]}"`
	out, err := checks(t, map[string]string{"a": contract + `, "table.exclude.list": ".*"`, "b": contract})
	if want := "a: runs\n  published topics: orders.v1\nb: runs with warnings: cdcd.contracts: no include or exclude list"; err != nil || !strings.HasPrefix(out, want) {
		t.Errorf("%s, %v", out, err)
	}
}

func TestCheck_DebeziumServer(t *testing.T) {
	for _, sink := range []string{"kafka\ndebezium.sink.kafka.producer.bootstrap.servers=k:9092", "pulsar\ndebezium.sink.pulsar.client.serviceUrl=pulsar://p:6650"} {
		for port, want := range map[string]string{
			"3306":                                "are not imported",
			"x":                                   "p: refused: debezium.source.database.port (line 3): ",
			"1\ndebezium.format.schemas.enable=x": "(line 4)",
		} {
			text := strings.Join([]string{
				"debezium.sink.type=" + sink, "database.port=" + port,
				"connector.class=MySql", "topic.prefix=p", "database.hostname=db", "database.user=u", "database.server.id=7",
			}, "\ndebezium.source.")
			path := filepath.Join(t.TempDir(), "application.properties")
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			if err := run(t.Context(), []string{"check", path}, &out, &out); (err == nil) != (port == "3306") || strings.Count(out.String(), want) != 1 {
				t.Errorf("%s: got %s, %v; want %s", sink, &out, err, want)
			}
		}
	}
}
