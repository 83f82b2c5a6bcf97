package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

const newTables = "cdcd.snapshot.new.tables"

// backfillRig runs a connector that writes all tables to one topic, and counts its snapshot rows.
// In statements and properties, $d and $o stand for two databases.
type backfillRig struct {
	*daemon
	server    *mysqltest.Server // receives the statements
	kafka     *kafkatest.Cluster
	tail      *kafkatest.Tail
	expand    func(string) string
	props     map[string]string
	got, want map[string]int // snapshot rows by table name
	marks     int            // streamed changes of the table "mark"
}

func newBackfillRig(t *testing.T, server *mysqltest.Server, id int) *backfillRig {
	t.Helper()
	db, other, kafka := server.Database(t), server.Database(t), kafkatest.Fake(t)
	r := &backfillRig{
		server: server, kafka: kafka, tail: kafka.Tail("rows"), expand: strings.NewReplacer("$d", db, "$o", other).Replace,
		got: map[string]int{}, want: map[string]int{},
		daemon: &daemon{t: t, Daemon: daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap()})},
		props: following(t, server, db, id, map[string]string{
			newTables: "true", "table.include.list": db + ".mark", "include.schema.changes": "false",
			"transforms": "r", "transforms.r.type": "org.apache.kafka.connect.transforms.RegexRouter",
			"transforms.r.regex": `it\..*`, "transforms.r.replacement": "rows",
		}),
	}
	r.create(1, "$d.mark")
	return r
}

func (r *backfillRig) exec(statements ...string) {
	r.t.Helper()
	r.server.Exec(r.t, r.expand(strings.Join(statements, ";")))
}

func (r *backfillRig) create(rows int, tables ...string) {
	r.t.Helper()
	values := make([]string, rows)
	for i := range values {
		values[i] = fmt.Sprintf("(%d, 0)", i)
	}
	for _, table := range tables {
		r.exec("CREATE TABLE "+table+" (id INT PRIMARY KEY, v INT)", "INSERT INTO "+table+" VALUES "+strings.Join(values, ","))
	}
}

// set changes properties, given as names and values, without sending them.
func (r *backfillRig) set(pairs ...string) {
	for pair := range slices.Chunk(pairs, 2) {
		r.props[pair[0]] = r.expand(pair[1])
	}
}

func (r *backfillRig) include(names string) { r.set("table.include.list", `.*\.(mark|`+names+")") }

// send stores the properties over REST.
func (r *backfillRig) send() {
	r.t.Helper()
	if code, body := r.Configure("it", r.props); code >= http.StatusMultipleChoices {
		r.t.Fatal(code, body)
	}
}

// awaitLog runs f and waits for a new log message.
func (r *backfillRig) awaitLog(text string, f func()) {
	r.t.Helper()
	before := len(r.Log.String())
	f()
	r.Until(time.Minute, text, func() bool { return strings.Contains(r.Log.String()[before:], text) })
}

// apply sends the properties and waits until the connector streams with them.
func (r *backfillRig) apply() { r.t.Helper(); r.awaitLog(`"streaming"`, r.send) }

// startFromFile starts the node with the properties in a connector file.
func (r *backfillRig) startFromFile() {
	r.t.Helper()
	r.Connector("it", r.props)
	r.awaitLog(`"streaming"`, r.Start)
}

func (r *backfillRig) run(args ...string) {
	r.t.Helper()
	if out, err := r.Command(args...); err != nil {
		r.t.Fatal(out, err)
	}
}

func (r *backfillRig) signal(kind, data string) {
	r.t.Helper()
	r.catchUp()
	status := make(chan int, 1)
	go func() {
		code, _ := r.Post("/connectors/it/signals", r.expand(`{"type":"`+kind+`","data":`+data+`}`))
		status <- code
	}()
	// An idle connector would delay the signal's commit.
	r.Until(time.Minute, kind, func() bool { r.catchUp(); return len(status) > 0 })
	if code := <-status; code != http.StatusAccepted {
		r.t.Fatalf("%s returned %d", kind, code)
	}
}

func (r *backfillRig) consume() {
	records, _ := r.tail.Next(r.t.Context()) // fails until the topic exists
	for _, record := range records {
		var value struct {
			Op     string
			Source struct{ Table string }
		}
		if err := json.Unmarshal(record.Value, &value); err != nil {
			r.t.Fatal(err)
		}
		if value.Op == "r" {
			r.got[value.Source.Table]++
		} else if value.Source.Table == "mark" {
			r.marks++
		}
	}
}

// catchUp waits until a new change is published.
func (r *backfillRig) catchUp() {
	r.t.Helper()
	want := r.marks + 1
	r.exec("UPDATE $d.mark SET v = v + 1")
	r.Until(time.Minute, "a streamed change", func() bool { r.consume(); return r.marks >= want })
}

func (r *backfillRig) statusContains(text string) bool {
	_, body := r.Get("/status")
	return strings.Contains(body, text)
}

// expect checks that exactly the given tables were snapshotted since the last call, each with the
// given number of rows, and that no backfill remains.
func (r *backfillRig) expect(rows int, tables ...string) {
	r.t.Helper()
	for _, table := range tables {
		r.want[table] += rows
	}
	r.catchUp()
	r.Until(3*time.Minute, fmt.Sprint("the backfill of ", tables), func() bool {
		r.consume()
		return !slices.ContainsFunc(tables, func(name string) bool { return r.got[name] < r.want[name] }) && !r.statusContains("incrementalSnapshot")
	})
	r.catchUp()
	if !maps.Equal(r.got, r.want) {
		r.t.Fatalf("snapshot rows: got %v, want %v", r.got, r.want)
	}
}

// lock blocks the snapshots of a table until the returned function is called.
func (r *backfillRig) lock(table string) (unlock func()) {
	r.t.Helper()
	conn, err := r.server.DB(r.t).Conn(r.t.Context())
	if err == nil {
		_, err = conn.ExecContext(r.t.Context(), r.expand("LOCK TABLES "+table+" WRITE"))
	}
	if err != nil {
		r.t.Fatal(err)
	}
	unlock = func() {
		_, _ = conn.ExecContext(context.Background(), "UNLOCK TABLES")
		_ = conn.Close()
	}
	r.t.Cleanup(unlock)
	return unlock
}
