package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/oracle/golden"
)

// TestField runs what other tools are known to get wrong: testdata/field, which says
// what a case is. All cases run at once, each through a connector of its own.
func TestField(t *testing.T) {
	t.Parallel()
	kafka := kafkatest.Start(t, kafkatest.Config{})
	cases := fieldCases(t)
	connectors := map[string]map[string]string{}
	for i, c := range cases {
		c.prepare(t)
		connectors[c.name] = c.properties(i)
	}
	d := &daemon{t: t, Daemon: daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap(), Connectors: connectors})}
	d.Start()
	d.Ready()
	for _, c := range cases {
		c.execute(t, "run.sql")
		c.server.Exec(t, "INSERT INTO "+c.name+".finished VALUES (1)")
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			last := kafka.Tail("field." + c.name + ".finished")
			daemontest.Until(t, 30*time.Second, "the last record arrived", d.Done(), func() bool {
				records, err := last.Next(t.Context())
				return (err == nil && len(records) > 0) || d.Part(c.name).Phase == "failed"
			})
			if p := d.Part(c.name); p.Phase == "failed" {
				t.Errorf("the connector stopped: %s", p.Error)
			}
			c.check(t, kafka)
		})
	}
	d.Stop()
}

// fieldCase is a folder of testdata/field; its tables are in the database of that name.
type fieldCase struct {
	name   string
	server *mysqltest.Server
	config map[string]string
}

func fieldCases(t *testing.T) (cases []fieldCase) {
	t.Helper()
	files, err := filepath.Glob("../../../../testdata/field/*/connector.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no cases: %v", err)
	}
	for _, file := range files {
		c := fieldCase{name: filepath.Base(filepath.Dir(file))}
		if err := json.Unmarshal([]byte(c.read(t, "connector.json")), &c.config); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		version := mysqltest.MySQL97
		if golden.IsMariaDB(c.config) {
			version = mysqltest.MariaDB1011
		}
		c.server = mysqltest.Shared(t, version)
		cases = append(cases, c)
	}
	return cases
}

func (c fieldCase) read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile("../../../../testdata/field/" + c.name + "/" + file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// prepare makes the database, in which the table finished says where a case ends.
func (c fieldCase) prepare(t *testing.T) {
	t.Helper()
	c.server.Exec(t, "DROP DATABASE IF EXISTS "+c.name, "CREATE DATABASE "+c.name+" CHARACTER SET utf8mb4",
		"CREATE TABLE "+c.name+".finished (id INT PRIMARY KEY)")
	c.execute(t, "setup.sql")
}

// execute runs a file in one session.
func (c fieldCase) execute(t *testing.T, file string) {
	t.Helper()
	execute(t, session(t, c.server), "SET NAMES utf8mb4; USE "+c.name+"; "+c.read(t, file))
}

func (c fieldCase) properties(i int) map[string]string {
	props := properties(c.server, map[string]string{
		"database.server.id": fmt.Sprint(9600 + i), "database.include.list": c.name, "topic.prefix": "field",
		"include.schema.changes": "false", "decimal.handling.mode": "string", "topic.creation.default.partitions": "1",
	})
	maps.Copy(props, c.config)
	return props
}

// check compares all records of the case's tables with want.txt.
func (c fieldCase) check(t *testing.T, kafka *kafkatest.Cluster) {
	t.Helper()
	var got []string
	want := strings.Split(strings.TrimSpace(c.read(t, "want.txt")), "\n")
	// A Kafka transaction becomes visible one partition at a time. The comparison reports a timeout.
	wait.Within(wait.Timeout, func() bool {
		got = nil
		for _, r := range kafka.Consume(t) { // all topics, also those that should not be there
			if name, ok := strings.CutPrefix(r.Topic, "field."+c.name+"."); ok && name != "finished" {
				got = append(got, fieldLine(t, name, r))
			}
		}
		return len(got) >= len(want) || t.Failed()
	})
	for i := range max(len(want), len(got)) {
		if i >= len(want) || i >= len(got) || want[i] != got[i] {
			t.Errorf("the records from line %d on:\n%s\nwant:\n%s", i+1,
				strings.Join(got[min(i, len(got)):], "\n"), strings.Join(want[min(i, len(want)):], "\n"))
			return
		}
	}
}

// fieldLine is a record as want.txt has it.
func fieldLine(t *testing.T, table string, r kafkatest.Record) string {
	t.Helper()
	key := "-"
	if r.Key != nil {
		key = string(r.Key)
	}
	if r.Value == nil {
		return strings.Join([]string{table, "tombstone", key}, " ")
	}
	var change struct {
		Op            string
		Before, After json.RawMessage
	}
	if err := json.Unmarshal(r.Value, &change); err != nil {
		t.Fatalf("%s: %v", r.Topic, err)
	}
	return strings.Join([]string{table, change.Op, key, string(change.Before), string(change.After)}, " ")
}
