package combination

import (
	"context"
	"database/sql"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strconv"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/testenv/mysqltest"
)

// archiveShare is the number of in-memory cases for each case with a server.
const archiveShare = 25

// RunArchive runs generated workloads on a real server. A connector must write the same records
// from the server's binlog and, after that is purged, from the archive.
func RunArchive(t *testing.T, run RunFunc) {
	t.Helper()
	s := &suite{t: t, run: run, cache: schemaCache{}}
	started := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	srv := &server{Server: started, t: t, db: started.DB(t)}
	first, count := selectSeeds(t)
	count = max(1, count/archiveShare)
	for seed := first; seed < first+count; seed++ {
		c := s.newChecker(drawCase(seed))
		res, v := c.checkArchive(srv, seed%2 == 0)
		if v != nil {
			t.Fatalf("property %q does not hold: %s\n%s\n\nconfiguration:\n%s\nworkload:\n%s\nrun this case: CDCD_SEED=%d go test ./connector -run %s",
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
func (c *checker) checkArchive(srv *server, compress bool) (result, *violation) {
	c.configuration = append(c.configuration, setting{properties: map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "snapshot.mode": "no_data",
		"database.hostname": srv.Host, "database.port": fmt.Sprint(srv.Port), "database.user": srv.User, "database.server.id": "7001",
		"cdcd.archive.enabled": "true", "cdcd.archive.store.url": "file://" + c.t.TempDir(),
		"cdcd.archive.keys": base64.StdEncoding.EncodeToString(make([]byte, 32)),

		"driver.wrapperPlugins": "none", // the server has no IAM authentication
	}})
	if c.addIDs {
		c.epoch = testEpoch
	}
	if c.addContracts {
		c.configuration = c.configuration.withContracts(newContractModel(c.workload, c.configuration.properties()))
	}
	cfg, _, err := config.Parse("c", c.configuration.properties())
	if err != nil {
		return result{Session: &Session{Sink: &Sink{}}, refused: true}, checkError(c.configuration, err)
	}
	srv.execute(c.workload, compress)
	// The stores of a directory share a channel, which must be created outside a synctest bubble.
	srv.record(cfg, c.workload.logged.start)
	want, v := c.runChecked(c.configuration)
	if v != nil {
		return want, v
	}
	srv.purge()
	got, v := c.runChecked(c.configuration)
	if v != nil {
		return got, v
	}
	if diff := new(comparison).diff(want, got); diff != "" {
		return got, newViolation(archived, c.configuration, "%s", diff)
	}
	return got, c.checkRestart(got)
}

// binlogRange is the part of one binlog file that a workload has written.
type binlogRange struct{ start, end event.Position }

// server is a MySQL server that runs one workload at a time.
type server struct {
	*mysqltest.Server

	t  *testing.T
	db *sql.DB
}

func (s *server) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// position returns the end of the binlog.
func (s *server) position() event.Position {
	rows, err := mysqltest.Ask(s.t.Context(), s.db, "SHOW BINARY LOG STATUS", "SELECT @@server_uuid")
	s.must(err)
	offset, err := strconv.ParseUint(rows[0][1].String, 10, 64)
	s.must(err)
	return event.Position{Flavor: event.MySQL, Server: rows[1][0].String, File: rows[0][0].String, Offset: offset, GTIDs: event.GTIDText(rows[0][4].String)}
}

// execute creates a workload's tables, runs its transactions and sets w.logged.
func (s *server) execute(w *workload, compress bool) {
	statements := []string{"DROP DATABASE IF EXISTS " + database, "CREATE DATABASE " + database + " COLLATE utf8mb4_bin", "USE " + database}
	for _, create := range w.tables {
		statements = append(statements, create)
	}
	s.Exec(s.t, statements...)
	start := s.position()
	statements = []string{"USE " + database, fmt.Sprint("SET sql_mode='', binlog_transaction_compression=", compress)}
	for i := range w.binlog {
		statements = append(statements, w.binlog[i].statements()...)
	}
	s.Exec(s.t, statements...)
	w.logged = &binlogRange{start, s.position()}
}

// record closes the binlog file and archives it from start.
func (s *server) record(cfg config.Config, start event.Position) {
	s.Exec(s.t, "FLUSH BINARY LOGS")
	file := s.position().File
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	// Limits below those of the properties divide even a small workload into segments.
	cfg.Archive.SegmentAge, cfg.Archive.SegmentBytes = time.Millisecond, 512
	a, err := archive.Open(ctx, *cfg.Archive)
	s.must(err)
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
		s.must(err)
	}
}

// purge deletes the closed binlog files.
func (s *server) purge() {
	file := s.position().File
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute)
	defer cancel()
	for purged := false; !purged; { // a closed dump can protect its file for a moment
		rows, err := mysqltest.Ask(ctx, s.db, "PURGE BINARY LOGS TO '"+file+"'", "SHOW BINARY LOGS")
		s.must(err)
		purged = len(rows) == 1
	}
}

// HasServer reports whether the workload ran on a server. Use [Session.Follow] instead of
// [Session.Binlog] if so.
func (s *Session) HasServer() bool { return s.workload.logged != nil }

// Follow returns a source for the items of t, up to the end of the workload.
func (s *Session) Follow(ctx context.Context, t *binlog.Tailer) *Source {
	s.Sink.streaming = true
	offset, source := s.State.Position.Offset, &Source{end: -1}
	source.load = func(int) []event.Item {
		if offset == s.workload.logged.end.Offset {
			source.err = io.EOF
			return nil
		}
		item, err := t.Next(ctx)
		source.err = err
		switch item := item.(type) {
		case event.Commit:
			offset = item.Position.Offset
			return []event.Item{item, nil}
		case event.Heartbeat:
			source.err = errors.New("the binlog ended before the workload")
		}
		return []event.Item{item}
	}
	return source
}
