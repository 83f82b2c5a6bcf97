package connector

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
)

const foldedRows = 60

// foldRig runs a connector in process, and folds the committed records of its contracts by key.
// The tables d.t and d.u have the published columns code, v and f, and the unpublished id and hits.
type foldRig struct {
	t      *testing.T
	server *mysqltest.Server
	db     *sql.DB
	store  *Memory
	props  []string

	mu     sync.Mutex // guards locked and onRead
	locked bool       // the connector blocks writes, as it does without GTIDs
	onRead func()     // runs before a snapshot opens a view or queries rows

	folded    map[string]map[int]foldedRow // by topic and code
	snapshots map[string]int               // snapshot records by topic, or by table for a change topic
	markers   []string                     // each first or last row of the change topics
	updates   int                          // the update records of the change topics
	mark      int                          // the last streamed value of d.mark
}

type foldedRow struct {
	Code, V int
	F       float32
}

func newFoldRig(t *testing.T, server *mysqltest.Server) *foldRig {
	t.Helper()
	r := &foldRig{t: t, server: server, db: server.DB(t), store: NewMemory(event.State{}), folded: map[string]map[int]foldedRow{}, snapshots: map[string]int{}}
	_, port, _ := net.SplitHostPort(startRelay(t, server.Addr(), r.beforeStatement).listener.Addr().String())
	r.set("database.port", port, "snapshot.mode", "no_data", "snapshot.fetch.size", "10", "incremental.snapshot.chunk.size", "10")
	var values []string
	for i := 1; i <= foldedRows; i++ {
		values = append(values, fmt.Sprintf("(%d, %[1]d, 0, 1.2345678, 0)", i))
	}
	r.exec("DROP DATABASE IF EXISTS d", "CREATE DATABASE d", "CREATE TABLE d.mark (v INT PRIMARY KEY)",
		"CREATE TABLE d.t (id INT PRIMARY KEY, code INT NOT NULL UNIQUE, v INT NOT NULL, f FLOAT NOT NULL, hits INT)", "CREATE TABLE d.u LIKE d.t",
		"INSERT INTO d.t VALUES "+strings.Join(values, ","), "INSERT INTO d.u SELECT * FROM d.t")
	var gtidMode string
	if err := r.db.QueryRowContext(t.Context(), "SELECT @@gtid_mode").Scan(&gtidMode); err == nil && gtidMode == "OFF" {
		r.exec("CREATE TABLE d.signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data TEXT)", "GRANT INSERT ON d.signals TO "+server.User)
		r.set("signal.data.collection", "d.signals")
	}
	return r
}

func foldContract(topic, table string, more ...string) string {
	return "topic: " + topic + "\ntable: " + table + "\nkey: [code]\nwhere: v >= 0\n" +
		"fields: [{name: code, type: int32}, {name: v, type: int32}, {name: f, type: float32}]\n" + strings.Join(more, "\n")
}

func (r *foldRig) set(pairs ...string) { r.props = append(r.props, pairs...) }

func (r *foldRig) publish(contracts ...string) {
	r.set("cdcd.contracts", strings.Join(contracts, "\n---\n"))
}

func (r *foldRig) exec(statements ...string) {
	for _, s := range statements {
		if _, err := r.db.ExecContext(r.t.Context(), s); err != nil {
			r.t.Errorf("%.80s: %v", s, err)
		}
	}
}

func (r *foldRig) beforeStatement(statement string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.locked = (r.locked || strings.Contains(statement, "WITH READ LOCK")) && !strings.Contains(statement, "UNLOCK TABLES")
	if r.onRead != nil && !r.locked && (strings.Contains(statement, "CONSISTENT SNAPSHOT") || strings.Contains(statement, "SELECT `id`, `code`")) {
		r.onRead()
	}
}

func (r *foldRig) duringReads(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.onRead = f
}

// run crashes the connector after the first commit for which done returns true.
func (r *foldRig) run(done func(event.State) bool) error {
	deps := Deps{Store: historyStore{r.store}, Logger: zaptest.NewLogger(r.t, zaptest.Level(zap.ErrorLevel))}
	_, err := crashRun{consume: r.consume, done: done}.run(r.t, liveConfig(r.t, r.server, `d\.(t|mark)`, r.props...), deps)
	return err
}

func (r *foldRig) until(done func(event.State) bool) {
	r.t.Helper()
	if err := r.run(done); err != nil {
		r.t.Fatal(err)
	}
}

// interrupt crashes the connector after its next snapshot rows for a topic.
func (r *foldRig) interrupt(topic string) {
	r.t.Helper()
	before := r.snapshots[topic]
	r.until(func(s event.State) bool {
		if r.snapshots[topic] > before && !hasSnapshots(s) {
			r.t.Error("the snapshot ended before it could be interrupted")
		}
		return r.snapshots[topic] > before
	})
}

func hasSnapshots(s event.State) bool {
	return !s.Snapshot.IsComplete() || (s.Signals != nil && len(s.Signals.Tables)+len(s.Signals.Blocking)+len(s.Signals.Backfill) > 0)
}

// finish runs until every snapshot has ended and every change is published.
func (r *foldRig) finish() {
	r.t.Helper()
	sent, wasIdle := r.mark, false
	sendMark := func() {
		sent++
		r.exec(fmt.Sprintf("INSERT INTO d.mark VALUES (%d)", sent), "DELETE FROM d.mark")
	}
	sendMark() // an idle connector would commit nothing
	r.until(func(s event.State) bool {
		idle := !hasSnapshots(s)
		if idle && !wasIdle {
			sendMark()
		}
		wasIdle = idle
		return idle && r.mark == sent
	})
}

// expectFolded checks that each topic equals the published rows of a table expression.
func (r *foldRig) expectFolded(from string, topics ...string) {
	r.t.Helper()
	rows, err := r.db.QueryContext(r.t.Context(), "SELECT code, v, f+0e0 FROM "+from+" HAVING v >= 0")
	if err != nil {
		r.t.Fatal(err)
	}
	defer rows.Close()
	want := map[int]foldedRow{}
	for rows.Next() && err == nil {
		var row foldedRow
		err = rows.Scan(&row.Code, &row.V, &row.F)
		want[row.Code] = row
	}
	if err := errors.Join(err, rows.Err()); err != nil {
		r.t.Fatal(err)
	}
	for _, topic := range topics {
		if got := r.folded[topic]; !maps.Equal(got, want) {
			r.t.Errorf("topic %s has %d rows, want %d:\n%v\n%v", topic, len(got), len(want), got, want)
		}
	}
}

// expectSnapshots checks the snapshot records of all topics since the last call.
func (r *foldRig) expectSnapshots(want map[string]int) {
	r.t.Helper()
	if !maps.Equal(r.snapshots, want) {
		r.t.Errorf("snapshot records: got %v, want %v", r.snapshots, want)
	}
	clear(r.snapshots)
}

func (r *foldRig) consume(line []byte) error {
	var record struct {
		Topic string
		Value struct {
			Type, Op, DDL         string
			Data, Previous, After *foldedRow
			Source                struct{ Table, Snapshot string }
		}
	}
	err := json.Unmarshal(line, &record)
	switch v, topic := record.Value, record.Topic; {
	case v.Op == "r":
		r.snapshots[v.Source.Table]++
		if v.Source.Snapshot != "true" {
			r.markers = append(r.markers, fmt.Sprint(v.Source.Snapshot, " ", *v.After))
		}
	case v.Op == "u":
		r.updates++
	case v.Op == "c" && v.Source.Table == "mark":
		r.mark = v.After.V
	case v.DDL != "" && v.Source.Snapshot != "false":
		r.snapshots["schema"]++
	case v.Data != nil:
		if r.folded[topic] == nil {
			r.folded[topic] = map[int]foldedRow{}
		}
		r.folded[topic][v.Data.Code] = *v.Data
		if v.Type == "Snapshot" {
			r.snapshots[topic]++
		}
	case v.Previous != nil:
		delete(r.folded[topic], v.Previous.Code)
	}
	return err
}

// historyStore keeps its schema history when the definitions are reloaded, like a cluster's store.
type historyStore struct{ *Memory }

func (s historyStore) Load(ctx context.Context) (Stored, error) {
	stored, err := s.Memory.Load(ctx)
	for _, t := range s.tables {
		stored.Tables = max(stored.Tables, t.Version)
	}
	return stored, err
}
