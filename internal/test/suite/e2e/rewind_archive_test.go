package e2e

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

// startArchiving starts the connector with an archive. Commit times move to the past, because a
// purged transaction must be older than the server's oldest file.
func (r *rewindRig) startArchiving() {
	r.epoch = r.epoch.Add(-2 * time.Hour)
	r.props["cdcd.archive.enabled"], r.props["cdcd.archive.segment.ms"] = "true", "50"
	r.Connector("it", r.props)
	r.Start()
	r.streams("it")
	r.rotateAndArchive()
	r.commitAt(1, "INSERT INTO r.t VALUES (0, 0)")
}

// rotateAndArchive starts a binlog file, and waits until the earlier ones are archived.
func (r *rewindRig) rotateAndArchive() {
	r.t.Helper()
	r.server.Exec(r.t, "FLUSH LOCAL BINARY LOGS")
	file, _ := r.binlogEnd()
	r.Until(30*time.Second, "the archive reaches "+file, func() bool {
		out, _ := r.Command("status", "--json")
		_, status, _ := strings.Cut(strings.ReplaceAll(out, " ", ""), `"archive":`)
		status, _, _ = strings.Cut(status, "}")
		return strings.Contains(status, `"file":"`+file+`"`)
	})
}

func (r *rewindRig) executedGTIDs() string {
	r.t.Helper()
	query := "SELECT @@GLOBAL.gtid_executed"
	if r.server.Flavor == mysqltest.MariaDB {
		query = "SELECT @@GLOBAL.gtid_binlog_pos"
	}
	rows, err := mysqltest.Query(r.t.Context(), r.server.DB(r.t), query)
	if err != nil {
		r.t.Fatal(err)
	}
	return rows[0][0].String
}

func (r *rewindRig) patchOffset(file, offset string, texts ...string) {
	r.t.Helper()
	r.patch(fmt.Sprintf(`{"file": %q, "pos": %s}`, file, offset), texts...)
}

func TestRewind_Archive(t *testing.T) {
	t.Parallel()
	forEachRewindRig(t, func(r *rewindRig) {
		t := r.t
		r.server.Exec(t, "CREATE TABLE r.late (id INT PRIMARY KEY)")
		r.props["table.exclude.list"] = "r.late"
		r.startArchiving()
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.commitAt(11, "XA START 'x'", "INSERT INTO r.t VALUES (2, 2)", "XA END 'x'", "XA PREPARE 'x'")
		file, offset := r.binlogEnd()
		gtids := r.executedGTIDs()
		r.commitAt(20, "XA COMMIT 'x'")
		r.commitAt(30, "ALTER TABLE r.t CHANGE a b INT")
		r.commitAt(40, "INSERT INTO r.t VALUES (3, 3)")
		r.rotateAndArchive()
		r.server.Exec(t, "ALTER TABLE r.t ADD c INT FIRST", "INSERT INTO r.t VALUES (4, 4, 4)")
		first := r.drain()
		r.purge()

		r.patchTime(0, "the binlog archive is complete only from")
		r.patchOffset(file, "5", "no transaction in the binlog archive begins", "complete from")
		r.patchTime(5, "found in the binlog archive")
		r.resume()
		r.expect(first)
		r.patchOffset(file, offset, "The first transaction is")
		r.resume()
		r.expect(first[1:])

		r.halt()
		r.props["table.exclude.list"] = "r.none"
		r.Connector("it", r.props)
		r.resets(r.timeAt(40), "table lists that exclude r.late, so")
		if gtids != "" {
			r.resets(gtids, "The first transaction is", "table lists that exclude r.late, so")
			r.Start()
			r.expect(first[1:])
			r.halt()
		}
		r.resets("now") // discards the position of the stored definitions
		r.resets(file+":"+offset, "will use the current table definitions", "r.t before ALTER TABLE")
	})
}

// The server has the time, but only the archive has the branch that commits then.
func TestRewind_ArchivedBranch(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		r.startArchiving()
		file, offset := r.binlogEnd()
		r.commitAt(10, "XA START 'x'", "INSERT INTO r.t VALUES (1, 1)", "XA END 'x'", "XA PREPARE 'x'")
		r.rotateAndArchive()
		r.commitAt(9000, "XA COMMIT 'x'")
		first := r.drain()
		r.purge()
		r.patchTime(9000, "found on server")
		r.resume()
		r.expect(first)

		r.server.Exec(r.t, fmt.Sprintf(`INSERT INTO r.signals VALUES ('back', 'set-binlog-position', '{"binlog_filename": %q, "binlog_position": %s}')`, file, offset))
		r.Until(30*time.Second, "the signal is applied", func() bool { return strings.Contains(r.Log.String(), "setting the binlog position from a signal") })
		r.expect(first)
	})
}

// The new server has purged the transactions of both servers.
func TestRewind_ArchiveAcrossFailover(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		t, replica := r.t, r.startReplica()
		r.startArchiving()
		oldFile, oldOffset := r.binlogEnd()
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.commitAt(11, "ALTER TABLE r.t CHANGE a b INT")
		r.commitAt(12, "XA START 'x'", "INSERT INTO r.t VALUES (2, 2)", "XA END 'x'", "XA PREPARE 'x'")
		r.commitAt(20, "XA COMMIT 'x'")
		first := r.drain()
		r.detach(replica)
		r.promote(replica)
		file, offset := r.binlogEnd()
		r.server.Exec(t, "INSERT INTO r.t VALUES (3, 3)", "ALTER TABLE r.t DROP b")
		first = append(first, r.drain()...)
		r.rotateAndArchive()
		r.purge()

		r.patchTime(20, "found in the binlog archive")
		r.resume()
		r.expect(first[1:])
		r.patchOffset(oldFile, oldOffset, "The first transaction is")
		r.resume()
		r.expect(first)
		r.patchOffset(file, offset, "The first transaction is")
		r.resume()
		r.expect(first[2:])
	})
}

// detach stops replication, and gives the replica other file names than its source.
func (r *rewindRig) detach(replica *mysqltest.Server) {
	replica.CatchUp(r.t, r.server)
	replica.Exec(r.t, "STOP REPLICA", "RESET REPLICA ALL", "FLUSH LOCAL BINARY LOGS", "FLUSH LOCAL BINARY LOGS")
}

// promote archives the old server's whole binlog, and restarts the connector on the replica.
func (r *rewindRig) promote(replica *mysqltest.Server) {
	r.rotateAndArchive()
	r.halt()
	if err := r.server.Kill(); err != nil {
		r.t.Fatal(err)
	}
	r.props["database.port"], r.server = fmt.Sprint(replica.Port), replica
	r.Connector("it", r.props)
	r.Start()
	r.Until(30*time.Second, "the node resumes the connector", func() bool {
		code, _ := r.Do(http.MethodPut, "/connectors/it/resume")
		return code == http.StatusAccepted
	})
	r.streams("it")
}

// The archive has a transaction that the new server never received.
func TestRewind_ArchiveAheadOfServer(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		replica := r.startReplica()
		r.startArchiving()
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.drain()
		r.detach(replica)
		r.Do(http.MethodPut, "/connectors/it/pause")
		r.Do(http.MethodGet, "/connectors/it/offsets") // waits for the pause
		r.commitAt(20, "INSERT INTO r.t VALUES (2, 2)")
		r.promote(replica)
		r.commitAt(30, "INSERT INTO r.t VALUES (3, 3)")
		r.commitAt(40, "INSERT INTO r.t VALUES (4, 4)")
		first := r.drain()
		r.rotateAndArchive()
		r.purge()
		r.patchTime(10, "complete only from", "transactions that the server does not have")
		r.patchTime(40, "found in the binlog archive")
		r.resume()
		r.expect(first[1:])
	})
}

func (r *rewindRig) listSegments() (paths []string) {
	_ = filepath.WalkDir(r.Dir, func(path string, _ fs.DirEntry, _ error) error {
		if strings.HasSuffix(path, ".seg") {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func TestRewind_DamagedArchive(t *testing.T) {
	t.Parallel()
	forEachLongRewindRig(t, func(r *rewindRig) {
		t := r.t
		r.startArchiving()
		r.rotateAndArchive()
		file, offset := r.binlogEnd()
		intact := len(r.listSegments())
		r.commitAt(10, "INSERT INTO r.t VALUES (1, 1)")
		r.rotateAndArchive()
		damaged := r.listSegments()[intact:]
		r.commitAt(20, "INSERT INTO r.t VALUES (2, 2)")
		r.commitAt(30, "INSERT INTO r.t VALUES (3, 3)")
		first := r.drain()
		r.rotateAndArchive()
		r.Do(http.MethodPut, "/connectors/it/stop")
		r.purge()
		for _, path := range damaged {
			data, err := os.ReadFile(path)
			if err != nil || os.WriteFile(path, data[:len(data)-20], 0o600) != nil {
				t.Fatalf("cannot truncate %s: %v", path, err)
			}
		}
		r.patchTime(5, "complete only from", ".seg")
		r.patchOffset(file, offset, "400 Bad Request")
		r.patchTime(30, "found in the binlog archive")
		r.resume()
		r.expect(first[2:])
	})
}
