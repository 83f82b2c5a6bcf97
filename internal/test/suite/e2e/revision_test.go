package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/released"
)

// revised is a table whose rows count their changes, and a consumer that goes by revisions.
type revised struct {
	*daemon
	server *mysqltest.Server
	kafka  *kafkatest.Cluster
	table  string
	props  map[string]string
	tail   *kafkatest.Tail

	repeats  bool           // records may come again
	rows     map[int]stored // by id
	copied   int            // records of copies
	repeated int            // records that the consumer has dropped
}

type stored struct{ version, revision int64 }

const revisedRows = 5

func newRevised(t *testing.T, v mysqltest.Version, id int, delivery string) *revised {
	t.Helper()
	r := &revised{server: mysqltest.Shared(t, v), kafka: kafkatest.Fake(t), rows: map[int]stored{}, repeats: delivery == "disabled"}
	db := r.server.Database(t)
	r.table, r.tail = db+".t", r.kafka.Tail("it."+db+".t")
	r.server.Exec(t, "CREATE TABLE "+r.table+" (id INT PRIMARY KEY, version INT DEFAULT 0)", "INSERT INTO "+r.table+" (id) VALUES (1), (2), (3), (4), (5)")
	r.props = following(t, r.server, db, id, map[string]string{
		"cdcd.revision.headers": "true", "exactly.once.support": delivery, "snapshot.mode": "initial", "read.only": "true",
		"schema.history.internal.store.only.captured.databases.ddl": "true",
	})
	r.daemon = newDaemon(t, r.kafka.Bootstrap(), r.props)
	return r
}

func (r *revised) change() string { return "UPDATE " + r.table + " SET version = version + 1" }

// leap has a change come from tomorrow: after it no clock makes up for a revision that is
// forgotten.
func (r *revised) leap() {
	r.server.Exec(r.t, "SET timestamp = UNIX_TIMESTAMP() + 86400",
		"/*!80001 SET original_commit_timestamp = UNIX_TIMESTAMP() * 1000000 */", r.change())
	r.settle("a change from tomorrow")
	if at := time.UnixMicro(r.rows[1].revision); at.Before(time.Now().Add(23 * time.Hour)) {
		r.t.Fatalf("the revision is from %v, want tomorrow", at)
	}
}

// consume applies what has arrived.
func (r *revised) consume(after string) {
	r.t.Helper()
	records, _ := r.tail.Next(r.t.Context()) // the topic comes with its first record
	for _, record := range records {
		var value struct {
			Op    string
			After struct {
				ID      int
				Version int64
			}
		}
		revision, err := strconv.ParseInt(record.Header("cdcd.revision"), 10, 64)
		if err != nil || json.Unmarshal(record.Value, &value) != nil || record.Header("cdcd.stream") != "test/it" {
			r.t.Fatalf("after %s: a record %s with the headers %q", after, record.Value, record.Headers)
		}
		if value.Op == "r" {
			r.copied++
		}
		switch had, got := r.rows[value.After.ID], (stored{value.After.Version, revision}); {
		case got.revision > had.revision:
			r.rows[value.After.ID] = got
		case !r.repeats || got.version > had.version:
			r.t.Fatalf("after %s: row %d goes from %+v to %+v, by %q", after, value.After.ID, had, got, value.Op)
		default:
			r.repeated++
		}
	}
}

// settle changes all rows, and waits until the consumer has what the table has.
func (r *revised) settle(after string) {
	r.t.Helper()
	r.Ready()
	r.server.Exec(r.t, r.change())
	var want int64
	if err := r.server.DB(r.t).QueryRowContext(r.t.Context(), "SELECT SUM(version) FROM "+r.table).Scan(&want); err != nil {
		r.t.Fatal(err)
	}
	r.Until(time.Minute, "the consumer has the table after "+after, func() bool {
		r.consume(after)
		var sum int64
		for _, row := range r.rows {
			sum += row.version
		}
		return sum == want
	})
}

// copy has the table copied.
func (r *revised) copy(kind string) {
	r.t.Helper()
	want := r.copied + revisedRows
	signal := fmt.Sprintf(`{"type": "execute-snapshot", "data": {"data-collections": [%q], "type": %q}}`, r.table, kind)
	r.Until(time.Minute, "the connector streams, and takes a signal", func() bool {
		code, _ := r.Post("/connectors/it/signals", signal)
		return code == http.StatusAccepted
	})
	r.Until(time.Minute, "the rows of a snapshot: "+kind, func() bool { r.consume(kind); return r.copied >= want })
}

// crash kills the daemon at random places, under load.
func (r *revised) crash() {
	r.t.Helper()
	loaded, stop := context.WithCancel(r.t.Context())
	db := r.server.DB(r.t)
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	load.Go(func() {
		for i := range wait.Ticks(loaded, 3*time.Millisecond) {
			if _, err := db.ExecContext(r.t.Context(), r.change()+fmt.Sprint(" WHERE id > ", i%revisedRows)); err != nil {
				r.t.Error(err)
				return
			}
		}
	})
	kills, rng := 3, rand.New(rand.NewPCG(daemontest.Seed(r.t), 0))
	if daemontest.Everything() {
		kills = 30
	}
	for range kills {
		pause(r.t.Context(), time.Duration(rng.IntN(300))*time.Millisecond)
		r.Kill()
		r.Start()
		r.Ready()
	}
}

// restart does something while the daemon is stopped.
func (r *revised) restart(what string, do func()) {
	r.t.Helper()
	r.halt()
	do()
	r.Start()
	r.settle(what)
}

func (r *revised) loseFolder() {
	if err := os.RemoveAll(filepath.Join(r.Dir, "data")); err != nil {
		r.t.Fatal(err)
	}
}

// TestRevisions_Grow: each record of a row has a larger revision than the one before it,
// whatever happens to the connector. MariaDB logs whole seconds.
func TestRevisions_Grow(t *testing.T) {
	t.Parallel()
	for i, v := range daemontest.Variants(mysqltest.MariaDB1011, mysqltest.MySQL97) {
		t.Run(string(v), func(t *testing.T) {
			r := newRevised(t, v, 7951+i, "required")
			r.Start()
			r.settle("the first copy")
			r.restart("the loss of all state", func() { r.loseFolder(); r.kafka.DeleteTopics(t, "__cdcd-state-it") })
			r.leap()
			for _, kind := range []string{"incremental", "incremental", "blocking", "incremental"} {
				r.copy(kind)
			}
			earlier := executed(t, r.server)
			r.crash()
			r.settle("crashes")
			r.restart("the loss of the data folder", r.loseFolder)
			for _, to := range []string{"now", "kafka", earlier} {
				r.restart("a reset to "+to, func() { r.resets(to) })
			}
			r.restart("the loss of the state topic", func() { r.kafka.DeleteTopics(t, "__cdcd-state-it"); r.resets("now") })
		})
	}
}

// TestRevisions_AtLeastOnce: a record that comes again has the revision that it had, and no
// new change is taken for an old one.
func TestRevisions_AtLeastOnce(t *testing.T) {
	t.Parallel()
	r := newRevised(t, mysqltest.MariaDB1011, 7953, "disabled")
	r.Start()
	r.settle("the first copy")
	r.leap()
	for _, kind := range []string{"blocking", "incremental"} {
		r.copy(kind)
		r.crash()
		r.settle("crashes")
	}
	wait.Until(t, "a record is repeated with the same revision", func() bool {
		if r.repeated == 0 { // no kill came between a write and the storing of its position
			r.crash()
			r.settle("crashes")
		}
		return r.repeated > 0
	})
}

// TestRevisions_Upgrade: a connector of release 0.1 has revisions once its cluster cannot go
// back, and writes nothing without them before.
func TestRevisions_Upgrade(t *testing.T) {
	t.Parallel()
	r := newRevised(t, mysqltest.MySQL97, 7954, "required")
	r.props["snapshot.mode"] = "no_data"
	delete(r.props, "cdcd.revision.headers")
	r.Connector("it", r.props)
	r.Use(daemontest.Released(t, released.V01))
	r.Start()
	r.Ready()
	r.halt()
	r.server.Exec(t, r.change())
	r.props["cdcd.revision.headers"] = "true"
	r.Connector("it", r.props)
	r.Use(daemontest.Released(t, released.V02)) // which stores the changed file before finalize
	r.Start()
	r.Logs("cdcd.revision.headers needs release 0.2")
	r.Stop()
	r.Use("")
	r.Start()
	r.Logs("may change if it moves to a node of an older release")
	if out, err := r.Command("cluster", "finalize"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	r.settle("the upgrade")
	r.leap()
	r.restart("a restart", func() {})
}
