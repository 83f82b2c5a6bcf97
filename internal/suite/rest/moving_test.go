package rest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/lint/docs"
	"cdcd/internal/testenv/connecttest"
	"cdcd/internal/testenv/daemontest"
	"cdcd/internal/testenv/kafkatest"
	"cdcd/internal/testenv/mysqltest"
)

const (
	adminToken  = "moving-admin-token-0123456789"
	readerToken = "moving-reader-token-0123456789"

	rowsPerTransaction = 3
)

// TestMoving runs the commands of docs/guides/moving.md against the real Debezium while rows are
// written, and renames a column before each move. Kafka Connect starts too slowly for make test.
func TestMoving(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("make test-all moves connectors from the real Debezium, and back")
	}
	for _, program := range []string{"curl", "jq"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	kafka := kafkatest.Start(t, kafkatest.Config{})
	worker := connecttest.Start(t, kafka, connecttest.Config{Version: connecttest.Newest})
	d := daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap(), Cluster: map[string]string{"timing": "wan"}})
	access := fmt.Sprintf("http: {token: %s, users: {reader: {token: %s, role: read}}, ", adminToken, readerToken)
	d.Write("cdcd.yaml", strings.Replace(d.Read("cdcd.yaml"), "http: {", access, 1))
	d.Start()
	d.Ready()
	for i, c := range []struct {
		name    string
		server  *mysqltest.Server
		deleted bool // Kafka Connect no longer has the connector on the way back
	}{
		{"gtids", mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()), false},
		{"files", mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF")), true},
		{"mariadb", mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own()), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			name := "moving-" + c.name
			m := &migration{t: t, name: name, server: c.server, kafka: kafka, worker: worker}
			m.shell = newManualShell(t, map[string]string{
				"CONNECT_URL": worker.URL(), "CDCD_URL": "http://" + d.HTTP(), "CDCD_TOKEN": adminToken, "NAME": name, "BROKERS": kafka.Bootstrap(),
			})
			stopWriting := m.startOnDebezium(7900 + i)
			m.renameColumn("on_debezium")
			m.moveToCdcd()
			m.renameColumn("on_cdcd")
			m.moveBack(c.deleted)
			m.renameColumn("on_debezium_again")
			stopWriting()
			m.checkRows()
			worker.Delete(name)
		})
	}
}

// TestMoving_ManualHasTheBlocks fails in make test if docs/guides/moving.md no longer has the blocks that
// TestMoving runs.
func TestMoving_ManualHasTheBlocks(t *testing.T) {
	blocks := readManual(t)
	counts := map[string]int{}
	for section, scripts := range blocks {
		counts[section] = len(scripts)
	}
	if want := map[string]int{"setup": 2, "before": 1, "to-cdcd": 2, "back-to-debezium": 3}; !maps.Equal(counts, want) {
		t.Errorf("sh blocks by section: got %v, want %v", counts, want)
	}
}

// readManual returns the sh blocks of docs/guides/moving.md by section anchor.
func readManual(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/guides/moving.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := map[string][]string{}
	for _, b := range docs.Parse(page).Blocks {
		if b.Language == "sh" {
			blocks[b.Section] = append(blocks[b.Section], b.Text)
		}
	}
	return blocks
}

// manualShell runs scripts as a reader who has pasted the functions of docs/guides/moving.md would.
type manualShell struct {
	t       *testing.T
	blocks  map[string][]string
	dir     string
	environ []string
}

// newManualShell sets the variables of the manual's first block, and no others.
func newManualShell(t *testing.T, variables map[string]string) *manualShell {
	t.Helper()
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	s := &manualShell{t: t, blocks: readManual(t), dir: t.TempDir()}
	s.environ = []string{"PATH=" + filepath.Dir(binary) + ":" + os.Getenv("PATH")}
	for line := range strings.Lines(s.blocks["setup"][0]) {
		name, _, _ := strings.Cut(line, "=")
		if variables[name] == "" {
			t.Fatalf("the test has no value for the manual's variable %s", name)
		}
		s.environ = append(s.environ, name+"="+variables[name])
	}
	return s
}

func (s *manualShell) execute(script string, overrides []string) (string, error) {
	cmd := exec.CommandContext(s.t.Context(), "sh", "-c", s.blocks["setup"][1]+script)
	cmd.Dir, cmd.Env = s.dir, slices.Concat(s.environ, overrides)
	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// run returns the output of a script that must succeed.
func (s *manualShell) run(script string) string {
	s.t.Helper()
	out, err := s.execute(script, nil)
	if err != nil {
		s.t.Fatalf("%s\n%v: %s", script, err, out)
	}
	return out
}

// mustFail runs a script that must fail and print message.
func (s *manualShell) mustFail(script, message string, overrides ...string) {
	s.t.Helper()
	if out, err := s.execute(script, overrides); err == nil || !strings.Contains(out, message) {
		s.t.Fatalf("%s\ngot %v: %s\nwant a failure with %q", script, err, out, message)
	}
}

// migration is a connector that is moved, and the table that it captures. Each row stores the
// name that its second column had when the row was inserted.
type migration struct {
	t      *testing.T
	name   string // the connector name and topic prefix
	server *mysqltest.Server
	kafka  *kafkatest.Cluster
	worker *connecttest.Worker
	shell  *manualShell
	table  string

	excludedFrom int // the first row that must lack the column "extra"

	mu     sync.Mutex // guards the fields below, and orders renames with inserts
	column string
	rows   int // committed, numbered from 1
}

// startOnDebezium creates the table and the connector, and inserts rows until stop is called.
func (m *migration) startOnDebezium(serverID int) (stop func()) {
	database := m.server.Database(m.t)
	m.table, m.column = database+".t", "original"
	m.server.Exec(m.t, "CREATE TABLE "+m.table+" (id INT PRIMARY KEY, original VARCHAR(20), extra INT DEFAULT 1)")
	m.server.Exec(m.t, "CREATE USER moving IDENTIFIED BY 'moving-secret'", "GRANT SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO moving")
	props := daemontest.Capturing(m.server, database, 1)
	maps.Copy(props, map[string]string{
		"database.user": "moving", "database.password": "moving-secret",
		"database.hostname": m.server.Host, "database.port": fmt.Sprint(m.server.Port), "database.server.id": fmt.Sprint(serverID),
		"topic.prefix": m.name, "snapshot.mode": "initial", "include.schema.changes": "true",
		"schema.history.internal.kafka.bootstrap.servers": m.kafka.Bootstrap(), "schema.history.internal.kafka.topic": m.name + "-history",
	})
	m.worker.Create(m.name, props)

	ctx, cancel := context.WithCancel(m.t.Context())
	db := m.server.DB(m.t)
	var writer sync.WaitGroup
	writer.Go(func() {
		for ctx.Err() == nil {
			m.mu.Lock()
			_, err := db.ExecContext(context.WithoutCancel(ctx), fmt.Sprintf("INSERT INTO %s (id, %[2]s) VALUES (%d, '%[2]s'), (%[4]d, '%[2]s'), (%[5]d, '%[2]s')",
				m.table, m.column, m.rows+1, m.rows+2, m.rows+3))
			m.rows += rowsPerTransaction
			m.mu.Unlock()
			if err != nil {
				m.t.Error(err)
				return
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	stop = func() { cancel(); writer.Wait() }
	m.t.Cleanup(stop)
	m.waitForNewRows()
	return stop
}

func (m *migration) renameColumn(to string) {
	func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.server.Exec(m.t, fmt.Sprintf("ALTER TABLE %s RENAME COLUMN %s TO %s", m.table, m.column, to))
		m.column = to
	}()
	m.waitForNewRows()
}

func (m *migration) moveToCdcd() {
	sh, steps := m.shell, m.shell.blocks["to-cdcd"]
	m.checkSchemaChanges(func() {
		if out := sh.run(sh.blocks["before"][0]); !strings.Contains(out, "set debezium.version=3.7") {
			m.t.Errorf("cdcd check did not warn about the version: %s", out)
		}
		sh.run(`wait_for on_connect offsets '.offsets[0].offset | .file and (.snapshot | not)'`)
		sh.run(steps[0])
		sh.mustFail(steps[1], "401", "CDCD_TOKEN=mistyped")
		m.wantStates("RUNNING", "")

		// cdcd rejects the offset of another topic prefix, and must not start without one.
		sh.run(`jq '.["topic.prefix"] = "mistyped"' cdcd.json > edited.json && mv edited.json cdcd.json`)
		sh.mustFail(steps[1], "with the partition")
		m.wantStates("STOPPED", "STOPPED")

		sh.run(steps[0])
		sh.run(steps[1])
		m.wantStates("STOPPED", "RUNNING")
		sh.mustFail(steps[1], "is not stopped") // a repeated step must not rewind the connector
	})
}

func (m *migration) moveBack(deleted bool) {
	sh, steps := m.shell, m.shell.blocks["back-to-debezium"]
	// Exclude a column, and remove the properties that a connector created on cdcd may lack.
	sh.run(`set -e; stop_connector on_cdcd; on_cdcd PATCH "/connectors/$NAME/config" -d '{"column.exclude.list": ".*[.]extra",
		"schema.history.internal.kafka.bootstrap.servers": null, "topic.creation.default.replication.factor": null}'`)
	m.excludedFrom = m.rowCount() + rowsPerTransaction + 1
	sh.run("resume_connector on_cdcd")
	debezium := "STOPPED"
	if deleted {
		m.worker.Delete(m.name)
		debezium = ""
	}
	m.checkSchemaChanges(func() {
		sh.mustFail(steps[0], "passwords are masked", "CDCD_TOKEN="+readerToken)
		sh.mustFail(steps[1], "repeat step 1")
		sh.mustFail(steps[2], "error")
		m.wantStates(debezium, "RUNNING")

		for _, step := range steps {
			sh.run(step)
		}
		m.wantStates("RUNNING", "STOPPED")
	})
	const restored = `on_connect GET "/connectors/$NAME/config" | jq -c '[.["snapshot.mode", "debezium.version", "cdcd.event.headers"]]'`
	if got := sh.run(restored); got != `["initial",null,null]` {
		m.t.Errorf("snapshot.mode, debezium.version and cdcd.event.headers on Kafka Connect: %s", got)
	}
}

// wantStates checks the connector's state on both sides. It is "" if the connector is missing.
func (m *migration) wantStates(debezium, cdcd string) {
	m.t.Helper()
	for side, want := range map[string]string{"on_connect": debezium, "on_cdcd": cdcd} {
		if got := m.shell.run(side + ` GET '/connectors?expand=status' | jq -r '.[env.NAME].status.connector.state // ""'`); got != want {
			m.t.Fatalf("%s: the connector's state is %q, want %q", side, got, want)
		}
	}
}

// checkSchemaChanges checks that a move adds no record to the schema change topic.
func (m *migration) checkSchemaChanges(move func()) {
	m.t.Helper()
	tail := m.kafka.Tail(m.name)
	read := func() []kafkatest.Record {
		records, err := tail.Next(m.t.Context())
		if err != nil {
			m.t.Fatal(err)
		}
		return records
	}
	m.waitForRenameRecord()
	read()
	move()
	m.waitForNewRows()
	for _, r := range read() {
		var change struct{ DDL string }
		m.decode(r.Value, &change)
		m.t.Errorf("the move published a schema change: %s", change.DDL)
	}
}

// waitForRenameRecord waits until the last rename is on the schema change topic.
func (m *migration) waitForRenameRecord() {
	m.t.Helper()
	tail := m.kafka.Tail(m.name)
	daemontest.Until(m.t, 30*time.Second, "the rename to "+m.column+" is published", nil, func() bool {
		records, _ := tail.Next(m.t.Context()) // retried by the next poll
		return slices.ContainsFunc(records, func(r kafkatest.Record) bool { return strings.Contains(string(r.Value), " TO "+m.column+`"`) })
	})
}

func (m *migration) rowCount() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.rows
}

// rowChange is the value of a record of the table.
type rowChange struct {
	After  map[string]any
	Source struct{ Version string }
}

func (m *migration) waitForNewRows() {
	m.t.Helper()
	m.waitForRows(m.rowCount() + 10*rowsPerTransaction)
}

// waitForRows waits until rows 1 to count are on the topic, and returns the records by row.
func (m *migration) waitForRows(count int) map[int][]rowChange {
	m.t.Helper()
	tail, seen := m.kafka.Tail(m.name+"."+m.table), map[int][]rowChange{}
	daemontest.Until(m.t, 30*time.Second, fmt.Sprintf("%d rows are on the topic", count), nil, func() bool {
		records, _ := tail.Next(m.t.Context()) // the topic is created with its first record
		for _, r := range records {
			var key struct{ ID int }
			var change rowChange
			m.decode(r.Key, &key)
			m.decode(r.Value, &change)
			seen[key.ID] = append(seen[key.ID], change)
		}
		for id := 1; id <= count; id++ {
			if seen[id] == nil {
				return false
			}
		}
		return true
	})
	return seen
}

func (m *migration) decode(text []byte, into any) {
	m.t.Helper()
	if err := json.Unmarshal(text, into); err != nil {
		m.t.Fatal(err)
	}
}

// checkRows checks that every row arrived with the column name that it was inserted under, and
// that at most one transaction was repeated.
func (m *migration) checkRows() {
	m.waitForRenameRecord() // include.schema.changes was restored
	duplicates, byColumn := 0, map[string]int{}
	for id, changes := range m.waitForRows(m.rows) {
		duplicates += len(changes) - 1
		for _, c := range changes {
			if _, ok := c.After["extra"]; ok && id >= m.excludedFrom {
				m.t.Fatalf("row %d has the column that was excluded on cdcd: %v", id, c.After)
			}
			if c.Source.Version != connecttest.Newest {
				m.t.Fatalf("row %d has source.version %s, want %s", id, c.Source.Version, connecttest.Newest)
			}
			delete(c.After, "id")
			delete(c.After, "extra")
			for name, value := range c.After {
				if value != name {
					m.t.Fatalf("row %d: column %v was published as %s", id, value, name)
				}
				byColumn[name]++
			}
		}
	}
	m.t.Logf("%d rows, %d duplicates, records by column name: %v", m.rows, duplicates, byColumn)
	if len(byColumn) != 4 || duplicates > rowsPerTransaction {
		m.t.Errorf("want 4 column names and at most %d duplicates", rowsPerTransaction)
	}
}
