package e2e

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

func forEachLongRewindRig(t *testing.T, test func(*rewindRig)) {
	t.Helper()
	daemontest.SkipUnlessEverything(t)
	forEachRewindRig(t, test)
}

func (r *rewindRig) startReplica() *mysqltest.Server {
	r.t.Helper()
	if v := r.version; v != mysqltest.MySQL97 && v != mysqltest.MariaDB1011 {
		r.t.Skip("one server of each flavor is enough")
	}
	replica := mysqltest.Start(r.t, r.version, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
	replica.Exec(r.t, "FLUSH LOCAL LOGS")
	replica.Follow(r.t, r.server)
	r.server.Exec(r.t, "GRANT ALL ON *.* TO "+r.props["database.user"]) // a server list needs the replication status
	return replica
}

// purge removes all binlog files but the last.
func (r *rewindRig) purge() {
	r.t.Helper()
	file, _ := r.binlogEnd()
	r.Until(30*time.Second, "the old files are purged", func() bool {
		r.server.Exec(r.t, "PURGE BINARY LOGS TO '"+file+"'")
		files, err := r.server.Binlogs()
		return err == nil && len(files) == 1
	})
}

func (r *rewindRig) expectLoggedOnce(messages ...string) {
	r.t.Helper()
	for _, message := range messages {
		if n := strings.Count(r.Log.String(), message); n != 1 {
			r.t.Errorf("%q was logged %d times", message, n)
		}
	}
}

// The second rewind uses a replica that has not yet received the old signal.
func TestRewind_LaggingReplica(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		t, replica := r.t, r.startReplica()
		r.Start()
		r.streams("it")
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		replica.CatchUp(t, r.server)
		replica.Exec(t, "STOP REPLICA")
		r.server.Exec(t, logSignal("old row"))
		r.drain()
		r.halt()
		r.resets(r.timeAt(10))
		r.props["database.hostname"] = daemontest.Address(t) + "," + replica.Addr()
		r.Connector("it", r.props)
		r.resets(r.timeAt(10), replica.Addr())
		replica.Exec(t, "START REPLICA")
		r.Start()
		r.drain()
		r.expectLoggedOnce("old row")
	})
}

func TestReset_FileWithServerList(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		t, replica := r.t, r.startReplica()
		r.props["database.hostname"] = r.server.Addr() + "," + replica.Addr()
		r.Connector("it", r.props)
		r.Start()
		r.streams("it")
		file, offset := r.binlogEnd()
		r.server.Exec(t, `INSERT INTO r.signals VALUES ('s', 'set-binlog-position', '{"binlog_filename": "`+file+`", "binlog_position": `+offset+`}')`)
		r.drain()
		r.expectLoggedOnce("ignoring a signal with an unusable binlog position")
		r.patch(`{"file": "`+file+`", "pos": `+offset+`}`, "successfully", r.server.Addr())
		r.halt()
		r.resets(file+":"+offset, r.server.Addr())

		// MariaDB identifies a server only by its server_id, which need not be unique.
		replica.CatchUp(t, r.server)
		var id string
		if err := r.server.DB(t).QueryRowContext(t.Context(), "SELECT @@server_id").Scan(&id); err != nil {
			t.Fatal(err)
		}
		replica.Exec(t, "STOP REPLICA", "SET GLOBAL server_id="+id)
		r.props["database.hostname"] = daemontest.Address(t) + "," + replica.Addr()
		r.Connector("it", r.props)
		_, text := r.offsets("reset", "--connector", "it", "--to", file+":4", "--yes")
		mentions(t, "the refusal", text, "specify a time or a GTID set")
	})
}

// The stored position lists a prepared branch whose commit was purged too.
func TestRewind_PurgedPosition(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		r.Start()
		r.streams("it")
		r.commitAt(1, "XA START 'x'", "INSERT INTO r.t VALUES (1, 0)", "XA END 'x'", "XA PREPARE 'x'")
		r.drain()
		r.Do(http.MethodPut, "/connectors/it/stop")
		r.Get("/connectors/it/offsets") // waits for the stop
		r.server.Exec(r.t, "XA COMMIT 'x'", "ALTER TABLE r.t CHANGE a b INT", "GRANT ALL ON *.* TO "+r.props["database.user"], "FLUSH LOGS")
		r.commitAt(10, "INSERT INTO r.t VALUES (2, 2)")
		r.server.Exec(r.t, logSignal("unread row"))
		r.purge()
		r.patchTime(10, "successfully")
		if r.t.Failed() {
			return
		}
		r.resume()
		mentions(r.t, "the replay", strings.Join(r.drain(), ""), `{"id":2,"b":2}`)
		r.expectLoggedOnce("unread row")
	})
}

// A snapshot is running when the connector is rewound to an older definition of its table.
func TestRewind_PendingSnapshot(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"incremental", "blocking"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			forEachLongRewindRig(t, func(r *rewindRig) {
				const limit = "cdcd.snapshot.max.rows.per.second"
				t := r.t
				r.server.Exec(t, "GRANT ALL ON *.* TO "+r.props["database.user"], "CREATE TABLE r.s (id INT AUTO_INCREMENT PRIMARY KEY, a INT)",
					"INSERT INTO r.s (a) VALUES (0)"+strings.Repeat(", (0)", 99))
				r.props["signal.enabled.channels"], r.props["signal.file"] = "source,file", filepath.Join(r.Dir, "signals")
				r.props["read.only"], r.props["incremental.snapshot.chunk.size"], r.props[limit] = "false", "5", "5"
				r.Connector("it", r.props)
				r.Start()
				r.streams("it")
				r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
				r.server.Exec(t, "ALTER TABLE r.s CHANGE a b INT")
				first := r.drain()
				r.Write("signals", `{"type": "log", "data": {"message": "old line"}}`+"\n"+
					`{"type": "execute-snapshot", "data": {"type": "`+kind+`", "data-collections": ["r.s"]}}`+"\n")
				r.Until(30*time.Second, "the snapshot starts", func() bool { return len(times(t, r.kafka, "it.r.s")) > 0 })
				r.halt()
				r.resets(r.timeAt(10), "Unfinished signal snapshots restart")
				delete(r.props, limit)
				r.Connector("it", r.props)
				r.Start()
				r.expect(first)
				r.Until(20*time.Second, "the snapshot completes", func() bool { return len(times(t, r.kafka, "it.r.s")) == 100 })
				r.Write("signals", `{"type": "log", "data": {"message": "new line"}}`+"\n")
				r.Logs("new line")
				r.expectLoggedOnce("old line")
			})
		})
	}
}
