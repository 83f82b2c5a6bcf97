package combination

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/test/env/mysqltest"
)

// archiveShare is the number of simulated cases for each case with a server.
const archiveShare = 25

// RunArchive runs generated workloads on a real server. A connector must write the same records
// from the server's binlog and, after that is purged, from the archive.
func RunArchive(t *testing.T) {
	t.Helper()
	s := &suite{t: t, cache: schemaCache{}}
	started := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	srv := &realServer{Server: started, t: t, db: started.DB(t)}
	first, count := selectSeeds(t)
	count = max(1, count/archiveShare)
	for seed := first; seed < first+count; seed++ {
		c := s.newChecker(drawCase(seed))
		res, v := c.checkArchive(srv, seed%2 == 0)
		if v != nil {
			t.Fatalf("property %q does not hold: %s\n%s\n\nconfiguration:\n%s\nworkload:\n%s\nrun this case: CDCD_SEED=%d go test ./internal/test/suite/combination -run %s",
				v.property, v.summary, v.detail, v.configuration, c.workload, seed, t.Name())
		}
		s.countOutcome(c, res)
	}
	t.Logf("%d cases from seed %d: %d refused, %d stopped, %d completed; compared %d records and %d restarts",
		count, first, s.refused, s.stopped, s.completed, s.records, s.restarted)
	if count >= defaultCases/archiveShare && min(s.productive, s.restarted) < int(count)/3 {
		t.Error("fewer than a third of the cases complete and compare records")
	}
}

// checkArchive compares the records from the server with those from the archive, and then
// restarts the connector inside the archive.
func (c *checker) checkArchive(srv *realServer, compress bool) (result, *violation) {
	c.configuration = append(c.configuration, setting{properties: map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "snapshot.mode": "no_data",
		"database.hostname": srv.Host, "database.port": fmt.Sprint(srv.Port), "database.user": srv.User, "database.server.id": "7001",
		"cdcd.archive.enabled": "true", "cdcd.archive.store.url": "file://" + c.t.TempDir(),
		"cdcd.archive.keys": base64.StdEncoding.EncodeToString(make([]byte, 32)),

		"driver.wrapperPlugins":    "none",  // the server has no IAM authentication
		"max.queue.size.in.bytes":  "1",     // the connector commits after each transaction of a backlog
		"cdcd.snapshot.new.tables": "false", // a backfill would not come from the archive
	}})
	if c.addIDs {
		c.epoch = testEpoch
	}
	if c.addContracts {
		c.configuration = c.configuration.withContracts(newContractModel(c.workload, c.configuration.properties()))
	}
	c.server = srv
	srv.execute("DROP DATABASE IF EXISTS "+database, c.workload.steps[:1])
	first, v := c.runChecked(c.configuration)
	if v != nil || first.err != nil {
		return first, v
	}
	start, from := srv.end, first.checkpoints[len(first.checkpoints)-1]
	srv.execute(fmt.Sprint(c.workload.settings(), ", binlog_transaction_compression = ", compress), c.workload.steps[1:])
	srv.record(first.config, start)
	want := c.restart(c.workload, first.config, from)
	srv.purge()
	got := c.restart(c.workload, first.config, from)
	if v := cmp.Or(c.checkResult(c.configuration, want), c.checkResult(c.configuration, got)); v != nil {
		return got, v
	}
	if diff := new(comparison).diff(want, got); diff != "" {
		return got, newViolation(archived, c.configuration, "%s", diff)
	}
	return got, c.checkRestart(got)
}

// realServer is a MySQL server that runs one workload at a time.
type realServer struct {
	*mysqltest.Server

	t   *testing.T
	db  *sql.DB
	end event.Position // the position after the last statement of the workload
}

// position returns the end of the binlog.
func (s *realServer) position() event.Position {
	rows, err := mysqltest.Ask(s.t.Context(), s.db, "SHOW BINARY LOG STATUS", "SELECT @@server_uuid")
	must(s.t, err)
	offset, err := strconv.ParseUint(rows[0][1].String, 10, 64)
	must(s.t, err)
	return event.Position{Flavor: event.MySQL, Server: rows[1][0].String, File: rows[0][0].String, Offset: offset, GTIDs: event.GTIDText(rows[0][4].String)}
}

// execute runs a statement and the following steps in one session.
func (s *realServer) execute(first string, steps []step) {
	statements := []string{first}
	for _, step := range steps {
		statements = append(statements, step.statements...)
	}
	s.Exec(s.t, statements...)
	s.end = s.position()
}

// record closes the binlog file and archives it from start.
func (s *realServer) record(cfg config.Config, start event.Position) {
	s.Exec(s.t, "FLUSH BINARY LOGS")
	file := s.position().File
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	// Limits below those of the properties divide even a small workload into segments.
	cfg.Archive.SegmentAge, cfg.Archive.SegmentBytes = time.Millisecond, 512
	a, err := archive.Open(ctx, *cfg.Archive)
	must(s.t, err)
	defer a.Close()
	recording, stop := context.WithCancel(ctx)
	defer stop()
	w := a.NewWriter(ctx, archive.WriterConfig{Number: 1, Origin: cfg.Filter.Origin(), Start: start, Stored: func(h archive.Header, _ int64) {
		if h.End.File == file {
			stop()
		}
	}})
	defer w.Close()
	err = binlog.Record(recording, binlog.Config{
		Flavor: cfg.Flavor, Host: cfg.Host, Port: cfg.Port, User: cfg.User, ServerID: cfg.Archive.ServerID,
		Start: start, Server: start.Server, Capture: cfg.Filter.Table,
	}, w, func(time.Time, bool) {})
	if !errors.Is(err, context.Canceled) {
		must(s.t, err)
	}
}

// purge deletes the closed binlog files.
func (s *realServer) purge() {
	file := s.position().File
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for purged := false; !purged; { // a closed dump can protect its file for a moment
		rows, err := mysqltest.Ask(ctx, s.db, "PURGE BINARY LOGS TO '"+file+"'", "SHOW BINARY LOGS")
		must(s.t, err)
		purged = len(rows) == 1
	}
}

// follow runs a connector until it fails or has committed s.end.
func (s *realServer) follow(cfg config.Config, out *sink) error {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	out.onCommit = func(c *checkpoint) {
		if fmt.Sprint(c.state.Position.GTIDs) == s.end.GTIDs.String() {
			cancel()
		}
	}
	out.onCommit(&out.from)
	c := startConnector(ctx, cfg, out)
	<-c.done
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		s.t.Fatalf("the connector is at %s, and has not reached %s", out.lastState().Position, s.end)
	}
	return c.stop()
}
