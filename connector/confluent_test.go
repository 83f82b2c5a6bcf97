package connector

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/golden"
	"cdcd/sink/printer/avro"
)

const confluentDir = "../testdata/confluent"

type confluentCase struct {
	Name   string
	Config map[string]string
}

type confluentSchema struct {
	Case, Subject, Schema string
	Releases              []string
}

// TestConfluentSchemas compares the registered schemas with those of Confluent's converters.
// The README in testdata/confluent describes the cases.
func TestConfluentSchemas(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	recordings := map[string]golden.Case{}
	for _, family := range []string{"chains", "edges", "types"} {
		recordings[family] = recordFamily(t, server, family)
	}
	want := map[string][]confluentSchema{}
	for _, s := range readConfluentLines[confluentSchema](t, "schemas.jsonl.gz") {
		want[s.Case] = append(want[s.Case], s)
	}
	cases := readConfluentLines[confluentCase](t, "cases.jsonl")
	if len(cases) == 0 || len(cases) != len(want) {
		t.Fatalf("%d cases, but schemas of %d", len(cases), len(want))
	}
	for _, c := range cases {
		t.Run(c.Name, func(t *testing.T) {
			family, _, _ := strings.Cut(c.Name, "_")
			got, stopped := registerSchemas(t, recordings[family], c.Config)
			for _, s := range want[c.Name] {
				if strings.HasPrefix(c.Name, "chains_h2v_after_") && strings.HasSuffix(s.Subject, "-value") {
					// Debezium's schema is wrong here. Ours must have the added field.
					if !strings.Contains(strings.Join(got[s.Subject], ""), `"x"`) {
						t.Errorf("%s lacks the field x: %s", s.Subject, got[s.Subject])
					}
					continue
				}
				if !containsSchema(got[s.Subject], s) {
					t.Errorf("%s lacks a schema of %v; the replay ended with %v\nwant %s\n got %s",
						s.Subject, s.Releases, stopped, s.Schema, strings.Join(got[s.Subject], "\n got "))
				}
			}
		})
	}
}

func containsSchema(registered []string, want confluentSchema) bool {
	return slices.ContainsFunc(registered, func(text string) bool {
		if !slices.Contains(want.Releases, "8.3.1") {
			text = avro.WidenFloatDefaults(text)
		}
		if strings.HasPrefix(want.Subject, "p.e.defs-") {
			return maskHexDefaults(text) == maskHexDefaults(want.Schema)
		}
		return text == want.Schema
	})
}

var (
	// hexDefaultField matches the fields s1 and b1 up to their last default, in Avro or JSON Schema.
	hexDefaultField = regexp.MustCompile(`"name":"[sb]1",.*?,"default":` + jsonString + `|"[sb]1":\{.*?"default":` + jsonString)
	stringDefault   = regexp.MustCompile(`default":` + jsonString)
)

const jsonString = `"(?:[^"\\]|\\.)*"`

func maskHexDefaults(schema string) string {
	return hexDefaultField.ReplaceAllStringFunc(schema, func(field string) string {
		return stringDefault.ReplaceAllString(field, `default":""`)
	})
}

// recordFamily runs the SQL of a family. It returns the table definitions as the server shows
// them after the setup, and the binlog of the other statements.
func recordFamily(t *testing.T, server *mysqltest.Server, family string) golden.Case {
	t.Helper()
	db := server.DB(t)
	query := func(statement string) [][]string {
		t.Helper()
		rows, err := mysqltest.Query(t.Context(), db, statement)
		if err != nil {
			t.Fatal(err)
		}
		values := make([][]string, len(rows))
		for i, row := range rows {
			for _, v := range row {
				values[i] = append(values[i], v.String)
			}
		}
		return values
	}
	runFile := func(name string) {
		t.Helper()
		text, err := os.ReadFile(filepath.Join(confluentDir, family+name))
		if err != nil {
			t.Fatal(err)
		}
		server.Exec(t, string(text))
	}
	c := golden.Case{Name: family, Dir: t.TempDir(), Start: 4}
	define := func(database, ddl string) {
		t.Helper()
		record, err := json.Marshal(map[string]any{"databaseName": database, "ddl": ddl, "position": map[string]bool{"snapshot": true}})
		if err != nil {
			t.Fatal(err)
		}
		c.Records = append(c.Records, golden.Record{Value: new(string(record))})
	}
	server.DropDatabases(t)
	runFile("-setup.sql")
	for _, database := range query("SELECT schema_name FROM information_schema.schemata WHERE schema_name IN ('x', 'e', 'my-shop', 'types')") {
		define(database[0], query("SHOW CREATE DATABASE `" + database[0] + "`")[0][1])
		for _, table := range query("SHOW TABLES FROM `" + database[0] + "`") {
			define(database[0], query("SHOW CREATE TABLE `" + database[0] + "`.`" + table[0] + "`")[0][1])
		}
	}
	server.Exec(t, "FLUSH BINARY LOGS")
	c.BinlogFile = query("SHOW BINARY LOG STATUS")[0][0]
	runFile("-run.sql")
	binlog, err := server.ReadBinlog(c.BinlogFile)
	if err == nil {
		err = os.Mkdir(filepath.Join(c.Dir, "binlog"), 0o700)
	}
	if err == nil {
		err = os.WriteFile(filepath.Join(c.Dir, "binlog", c.BinlogFile), binlog, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// registerSchemas replays a recording with a case's properties. It returns the registered schemas
// by subject, and the error that stopped the replay.
func registerSchemas(t *testing.T, recording golden.Case, properties map[string]string) (map[string][]string, error) {
	t.Helper()
	var mu sync.Mutex
	registered := map[string][]string{}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /subjects/{subject}/versions", func(w http.ResponseWriter, r *http.Request) {
		var body struct{ Schema string }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		registered[r.PathValue("subject")] = append(registered[r.PathValue("subject")], body.Schema)
		_, _ = io.WriteString(w, `{"id":1}`)
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	recording.Config = shop("topic.prefix", "p", "debezium.version", "3.7",
		"key.converter.schema.registry.url", server.URL, "value.converter.schema.registry.url", server.URL)
	maps.Copy(recording.Config, properties)
	cfg, _, err := config.Parse(recording.Name, recording.Config)
	if err != nil {
		t.Fatal(err)
	}
	cfg.SchemaChanges.OnlyTables = false // the recording defines its databases
	_, err = replayCase(t, &recording, cfg)
	return registered, err
}

// readConfluentLines decodes a file of JSON lines, which may be compressed.
func readConfluentLines[T any](t *testing.T, name string) (lines []T) {
	t.Helper()
	file, err := os.Open(filepath.Join(confluentDir, name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var r io.Reader = file
	if strings.HasSuffix(name, ".gz") {
		if r, err = gzip.NewReader(file); err != nil {
			t.Fatal(err)
		}
	}
	for d := json.NewDecoder(r); d.More(); {
		var line T
		if err := d.Decode(&line); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, line)
	}
	return lines
}
