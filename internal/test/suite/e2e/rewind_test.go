package e2e

import (
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// rewindRig is a connector on the table r.t of a server whose commit times the test sets.
type rewindRig struct {
	*daemon
	server   *mysqltest.Server
	kafka    *kafkatest.Cluster
	tail     *kafkatest.Tail
	version  mysqltest.Version
	props    map[string]string
	epoch    time.Time
	revision int64
	markers  int
}

func forEachRewindRig(t *testing.T, test func(*rewindRig)) {
	t.Helper()
	noGTIDs := []string{"--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"}
	for _, c := range []struct {
		name, delivery string
		version        mysqltest.Version
		flags          []string
		long           bool
	}{
		{"mysql", "required", mysqltest.MySQL97, nil, false},
		{"mariadb", "required", mysqltest.MariaDB1011, nil, false},
		{"no GTIDs", "disabled", mysqltest.MySQL80, noGTIDs, true},
		{"mariadb 11.8", "disabled", mysqltest.MariaDB118, []string{"--log-bin-compress", "--log-bin-compress-min-len=10"}, true},
		{"mysql 5.7", "required", mysqltest.MySQL57, nil, true},
	} {
		if c.long && os.Getenv("CDCD_TEST_ALL") == "" {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := &rewindRig{version: c.version, server: mysqltest.Start(t, c.version, mysqltest.Flags(c.flags...)), kafka: kafkatest.Fake(t), epoch: time.Now().Add(time.Hour).Truncate(time.Second)}
			r.server.Exec(t, "CREATE DATABASE r", "CREATE TABLE r.t (id INT PRIMARY KEY, a INT)", "CREATE TABLE r.signals (id VARCHAR(64), type VARCHAR(32), data TEXT)")
			r.kafka.CreateTopic(t, "it-signal", 1, nil)
			r.tail = r.kafka.Tail("it.r.t")
			r.props = following(t, r.server, "r", 7651, map[string]string{
				"exactly.once.support": c.delivery, "cdcd.revision.headers": "true",
				"signal.data.collection": "r.signals", "signal.enabled.channels": "source,kafka", "signal.poll.interval.ms": "20",
			})
			r.server.Exec(t, "GRANT TRIGGER ON *.* TO "+r.props["database.user"]) // to pass statement-format DML
			r.daemon = newDaemon(t, r.kafka.Bootstrap(), r.props)
			r.discreet()
			test(r)
		})
	}
}

func (r *rewindRig) timeAt(second int) string {
	return r.epoch.Add(time.Duration(second) * time.Second).In(time.FixedZone("", 5*3600+1800)).Format(time.RFC3339)
}

// commitAt runs one transaction, compressed on MySQL 8, with a commit time. If it has several
// statements, all but the last run earlier.
func (r *rewindRig) commitAt(second int64, statements ...string) {
	r.t.Helper()
	at, last := r.epoch.Unix()+second, len(statements)-1
	db := r.server.DB(r.t)
	db.SetMaxOpenConns(1)
	defer db.Close()
	all := slices.Concat([]string{fmt.Sprintf("SET @a=1 /*!80020 , binlog_transaction_compression=ON, original_commit_timestamp=%d000000 */", at)},
		statements[:last], []string{fmt.Sprint("SET TIMESTAMP=", at)}, statements[last:])
	for _, s := range all {
		if _, err := db.ExecContext(r.t.Context(), s); err != nil {
			r.t.Fatalf("%s: %v", s, err)
		}
	}
	if strings.HasPrefix(statements[last], "XA PREPARE") {
		r.closeSession(db) // another session cannot finish the branch until then
	}
}

// closeSession closes a pool of one connection, and waits until the server has ended the session.
func (r *rewindRig) closeSession(db *sql.DB) {
	r.t.Helper()
	var id string
	if err := errors.Join(db.QueryRowContext(r.t.Context(), "SELECT CONNECTION_ID()").Scan(&id), db.Close()); err != nil {
		r.t.Fatal(err)
	}
	observer := r.server.DB(r.t)
	defer observer.Close()
	wait.Until(r.t, "the session has ended", func() bool {
		sessions, err := mysqltest.Query(r.t.Context(), observer, "SHOW PROCESSLIST")
		return err == nil && !slices.ContainsFunc(sessions, func(s []sql.NullString) bool { return s[0].String == id })
	})
}

// drain returns the changes up to a new marker row, and checks that their revisions rise.
func (r *rewindRig) drain() (changes []string) {
	r.t.Helper()
	r.markers--
	r.server.Exec(r.t, fmt.Sprintf("INSERT INTO r.t (id) VALUES (%d)", r.markers))
	r.Until(30*time.Second, "the marker row is published", func() (done bool) {
		records, _ := r.tail.Next(r.t.Context())
		for _, record := range records {
			var key struct{ ID int }
			var change struct{ Op, Before, After, Source json.RawMessage }
			if json.Unmarshal(record.Key, &key) != nil || json.Unmarshal(record.Value, &change) != nil {
				continue // a tombstone
			}
			i := slices.IndexFunc(record.Headers, func(h kafkatest.Header) bool { return h.Name == "cdcd.revision" })
			revision, err := strconv.ParseInt(string(record.Headers[i].Value), 10, 64)
			if err != nil || revision <= r.revision {
				r.t.Errorf("revision %d follows %d: %v", revision, r.revision, err)
			}
			r.revision, done = revision, key.ID == r.markers
			if key.ID > 0 {
				changes = append(changes, fmt.Sprintf("%s", change))
			}
		}
		return done
	})
	return changes
}

func (r *rewindRig) expect(want []string) {
	r.t.Helper()
	if diff := cmp.Diff(want, r.drain()); diff != "" {
		r.t.Errorf("the replay differs from the first run:\n%s", diff)
	}
}

// patch stops the connector and sets its offset over REST.
func (r *rewindRig) patch(offset string, texts ...string) {
	r.t.Helper()
	r.Do(http.MethodPut, "/connectors/it/stop")
	r.Write("offsets.json", `{"offsets": [{"partition": {"server": "it"}, "offset": `+offset+`}]}`)
	out, _ := r.Command("connectors", "offsets", "it", "--set", filepath.Join(r.Dir, "offsets.json"))
	mentions(r.t, offset, out, texts...)
}

func (r *rewindRig) patchTime(second int, texts ...string) {
	r.t.Helper()
	r.patch(fmt.Sprintf(`{"time": %q}`, r.timeAt(second)), texts...)
}

func (r *rewindRig) resume() { r.Do(http.MethodPut, "/connectors/it/resume") }

func (r *rewindRig) binlogEnd() (file, offset string) {
	r.t.Helper()
	files, err := mysqltest.Query(r.t.Context(), r.server.DB(r.t), "SHOW BINARY LOGS")
	if err != nil {
		r.t.Fatal(err)
	}
	return files[len(files)-1][0].String, files[len(files)-1][1].String
}

func logSignal(message string) string {
	return `INSERT INTO r.signals VALUES (UUID(), 'log', '{"message": "` + message + `"}')`
}

func TestRewind_SameRows(t *testing.T) {
	t.Parallel()
	forEachRewindRig(t, func(r *rewindRig) {
		t := r.t
		r.commitAt(1, "INSERT INTO r.t VALUES (9, 9)")
		r.commitAt(2, "ALTER TABLE r.t MODIFY a INT UNSIGNED")
		r.Start()
		r.streams("it")
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.commitAt(20, "BEGIN", "INSERT INTO r.t VALUES (2, 2)", "COMMIT")
		r.commitAt(5, "UPDATE r.t SET a = 3 WHERE id = 1") // older than its predecessors
		r.server.Exec(t, "FLUSH LOGS", "ALTER TABLE r.t CHANGE a b INT", "INSERT INTO r.t VALUES (3, 3)", "FLUSH LOGS")
		r.commitAt(30, "DELETE FROM r.t WHERE id = 2")
		r.server.Exec(t, "ALTER TABLE r.t ADD c TEXT FIRST")
		file, offset := r.binlogEnd()
		r.commitAt(40, "INSERT INTO r.t VALUES ('c', 4, 4)")
		first := r.drain()
		if len(first) != 6 {
			t.Fatalf("the first run published %q", first)
		}
		r.halt()
		r.resets(r.timeAt(20), "The first transaction is", r.epoch.Add(20*time.Second).UTC().Format(time.RFC3339))
		r.Start()
		r.expect(first[1:])

		// The state topic alone restores the history, and a second rewind can go further back.
		r.halt()
		if r.props["exactly.once.support"] == "required" {
			if err := os.RemoveAll(filepath.Join(r.Dir, "data")); err != nil {
				t.Fatal(err)
			}
		}
		r.Start()
		r.expect(nil)
		r.patchTime(3, "The first transaction is")
		r.resume()
		r.expect(first)

		r.patchTime(3, "successfully")
		r.patchTime(21, "successfully") // forward across one ALTER TABLE
		r.patchTime(1, "cannot prove", "r.t before ALTER TABLE")
		r.patchTime(41, "no transaction committed at or after")
		r.patchTime(-86400, "the oldest binlog file")
		r.resume()
		r.expect(first[4:])

		r.patch(fmt.Sprintf(`{"file": %q, "pos": %s, "ts_sec": 1}`, file, offset), "successfully")
		r.resume()
		r.expect(first[5:])
	})
}

func TestRewind_XA(t *testing.T) {
	t.Parallel()
	forEachRewindRig(t, func(r *rewindRig) {
		t := r.t
		prepare := func(id int) {
			xid := fmt.Sprintf(" 'x%d'", id)
			r.commitAt(1, "XA START"+xid, fmt.Sprintf("INSERT INTO r.t VALUES (%d, 0)", id), "XA END"+xid, "XA PREPARE"+xid)
		}
		r.Start()
		r.streams("it")
		prepare(1)
		prepare(2)
		prepare(3)
		r.server.Exec(t, "FLUSH LOGS")
		r.commitAt(10, "INSERT INTO r.t VALUES (4, 0)")
		file, offset := r.binlogEnd()
		r.commitAt(20, "XA COMMIT 'x1'")
		r.commitAt(30, "XA START 'y'", "INSERT INTO r.t VALUES (5, 0)", "XA END 'y'", "XA COMMIT 'y' ONE PHASE")
		r.commitAt(40, "XA ROLLBACK 'x2'")
		first := r.drain()
		r.patchTime(20, "successfully")
		r.resume()
		r.expect(first[1:3])

		r.purge()
		r.patchTime(10, "XA branch X'7831'")
		r.patchTime(30, "XA branch X'7833'")
		r.commitAt(50, "XA ROLLBACK 'x3'")
		r.patchTime(30, "successfully")
		r.resume()
		r.expect(first[2:3])

		r.patch(fmt.Sprintf(`{"file": %q, "pos": %s}`, file, offset), "successfully", "will omit XA branches")
		r.resume()
		r.Logs("prepared before reading began")
	})
}

func TestRewind_SignalsRunOnce(t *testing.T) {
	t.Parallel()
	forEachRewindRig(t, func(r *rewindRig) {
		t := r.t
		writer, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...))
		if err != nil {
			t.Fatal(err)
		}
		defer writer.Close()
		send := func(message string) {
			record := &kgo.Record{Topic: "it-signal", Key: []byte("it"), Value: []byte(`{"type": "log", "data": {"message": "` + message + `"}}`)}
			if err := writer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
			r.Logs(message)
		}
		r.Start()
		r.streams("it")
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.server.Exec(t, "CREATE DATABASE u", "CREATE TABLE u.t (id INT PRIMARY KEY)", "SET binlog_format=STATEMENT", "INSERT INTO u.t VALUES (1)")
		r.server.Exec(t, logSignal("old row"))
		send("old record")
		r.drain()
		r.halt()
		r.server.Exec(t, logSignal("unread row"))
		r.resets(r.timeAt(10))
		r.resets(r.timeAt(10))

		// Capturing u.t stops the replay before the old signal, so the kill is inside the replay.
		r.props["database.include.list"] = "r,u"
		r.Connector("it", r.props)
		r.Start()
		r.fails("it", "u.t")
		r.Kill()
		r.props["database.include.list"] = "r"
		r.Connector("it", r.props)
		r.Start()
		r.server.Exec(t, logSignal("new row"))
		send("new record")
		r.Logs("new row")
		r.Logs("unread row")
		for _, message := range []string{"old row", "old record"} {
			if n := strings.Count(r.Log.String(), message); n != 1 {
				t.Errorf("the signal %q ran %d times", message, n)
			}
		}
	})
}

// The stored position belongs to the primary, whose files and offsets differ from the replica's.
func TestRewind_OtherServer(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		t, replica := r.t, r.startReplica()
		r.Start()
		r.streams("it")
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.server.Exec(t, logSignal("old row"), "RENAME TABLE r.t TO r.old", "CREATE TABLE r.t (id INT PRIMARY KEY, b INT)", "DROP TABLE r.old", "INSERT INTO r.t VALUES (2, 2)")
		r.drain()
		r.halt()
		replica.CatchUp(t, r.server)
		if err := r.server.Kill(); err != nil {
			t.Fatal(err)
		}
		r.props["database.hostname"], r.server = r.server.Addr()+","+replica.Addr(), replica
		r.Connector("it", r.props)
		r.resets(r.timeAt(10))
		r.Start()
		mentions(t, "the replay", strings.Join(r.drain(), ""), `{"id":1,"a":1}`, `{"id":2,"b":2}`)
		if n := strings.Count(r.Log.String(), "old row"); n != 1 {
			t.Errorf("the signal ran %d times", n)
		}
	})
}
