package connector

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
	"cdcd/source"
)

// TestTranslate_Sources has a server that took the place of another one, with
// transactions of its own: one that was deleted, one that is still there.
func TestTranslate_Sources(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const local, before = "aaaaaaaa-0000-0000-0000-000000000001", "aaaaaaaa-0000-0000-0000-000000000002"
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	write := func(gtid, statement string) []string {
		return []string{"SET GTID_NEXT='" + gtid + "'", statement, "SET GTID_NEXT='AUTOMATIC'"}
	}
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)")
	conn, err := server.DB(t).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	run := func(statements ...string) {
		t.Helper()
		for _, s := range statements {
			if _, err := conn.ExecContext(t.Context(), s); err != nil {
				t.Fatalf("%s: %v", s, err)
			}
		}
	}
	cfg := serverConfig(server)
	run(write(local+":1", "INSERT INTO d.t VALUES (1)")...)
	run("FLUSH LOGS", "INSERT INTO d.t VALUES (2)", "PURGE BINARY LOGS TO 'binlog.000002'")
	rows, err := open(t, cfg).Query(t.Context(), "SELECT GTID_SUBTRACT(@@GLOBAL.gtid_executed, '"+local+":1')")
	if err != nil {
		t.Fatal(err)
	}
	own := rows[0][0].String // which were replicated from the other server
	run(write(local+":2", "INSERT INTO d.t VALUES (3)")...)
	run("INSERT INTO d.t VALUES (4)")

	stored := event.Position{Flavor: event.MySQL, Server: "another", File: "binlog.000009", Offset: 7, GTIDs: event.GTIDText(own + "," + before + ":1-9")}
	f := func(sources, rows string, want error, values ...uint64) {
		t.Helper()
		parsed := parsed(t, "gtid.source.excludes", sources, "gtid.source.filter.dml.events", rows)
		cfg.Sources, cfg.Filter = parsed.Sources, parsed.Filter
		c := testSession(cfg, Deps{Logger: zap.NewNop()})
		srv := open(t, cfg)
		info, err := srv.Inspect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		pos, err := c.translator.translatePosition(t.Context(), srv, info, stored)
		if err == nil {
			err = c.readAll(t, pos, info, values)
		}
		if !errors.Is(err, want) {
			t.Errorf("%s, %s: %v, want %v", sources, rows, err, want)
		}
	}
	f("", "true", source.ErrLagging)
	f(before, "true", binlog.ErrPurged)         // local:1 counts, and is gone
	f("aaaaaaaa-.*", "false", binlog.ErrPurged) // its rows would be missing
	f("aaaaaaaa-.*", "true", nil, 4)            // neither of its rows
}

// readAll reads what comes after pos, and expects inserts with these ids.
func (s *session) readAll(t *testing.T, pos event.Position, info source.ServerInfo, values []uint64) error {
	t.Helper()
	tracker := newTracker(info)
	if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE d.t (id INT PRIMARY KEY)"}); err != nil {
		t.Fatal(err)
	}
	tail, err := binlog.Open(t.Context(), s.reader.binlogConfig(&startPoint{tables: tracker, state: event.State{Position: pos}, server: info.ServerID}))
	if err != nil {
		return err
	}
	defer func() { _ = tail.Close() }()
	var got []uint64
	for {
		item, err := tail.Next(t.Context())
		if err != nil {
			return err
		}
		if rows, ok := item.(*event.Rows); ok {
			var before, after [1]event.Value
			for more := true; more; {
				if more, err = rows.Next(before[:], after[:]); err != nil {
					return err
				}
				if more {
					got = append(got, after[0].Num)
				}
			}
		}
		if reachesEnd(item, info.Position) {
			break
		}
	}
	if len(got) != len(values) || (len(got) > 0 && got[0] != values[0]) {
		t.Errorf("read %v, want %v", got, values)
	}
	return nil
}

func TestTranslate_MariaDBWithoutStrictMode(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	db := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--gtid-strict-mode=0"))
	ctx, cfg := t.Context(), serverConfig(db)
	srv, s := open(t, cfg), testSession(cfg, Deps{Logger: zap.NewNop()})
	write := func(id, seq int) source.ServerInfo {
		t.Helper()
		db.Exec(t, fmt.Sprintf("BEGIN NOT ATOMIC SET server_id = %d, gtid_seq_no = %d; CREATE DATABASE d%[1]d_%[2]d; END", id, seq))
		info, err := srv.Inspect(ctx)
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	write(11, 100)
	info := write(12, 150)
	lost := event.Position{Flavor: event.MariaDB, Server: "another", GTIDs: event.GTIDText("0-11-101")}
	if err := s.readAll(t, lost, info, nil); !errors.Is(err, binlog.ErrPurged) {
		t.Errorf("dump after a lossy failover: %v", err)
	}
	if _, err := s.translator.translatePosition(ctx, srv, info, lost); !errors.Is(err, binlog.ErrPurged) {
		t.Errorf("lossy failover: %v", err)
	}
	db.Exec(t, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d", db.Host, db.Port), "START SLAVE SQL_THREAD")
	if _, err := s.translator.translatePosition(ctx, srv, info, lost); !errors.Is(err, source.ErrLagging) || !strings.Contains(err.Error(), "STOP ALL SLAVES") {
		t.Errorf("while the relay log is applied: %v", err)
	}
	db.Exec(t, "STOP ALL SLAVES")
	// The receiver cannot log in, but the applier runs, so the transaction may still arrive.
	db.Exec(t, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d, MASTER_USER = 'nobody'", db.Host, db.Port), "START SLAVE")
	if _, err := s.translator.translatePosition(ctx, srv, info, lost); !errors.Is(err, source.ErrLagging) {
		t.Errorf("reconnecting replica: %v", err)
	}
	db.Exec(t, "STOP SLAVE", "RESET SLAVE ALL")

	db.Exec(t, "FLUSH BINARY LOGS")
	read := write(11, 120).Position
	if file, err := binlog.OldestNeeded(ctx, srv.Query, "another", read); err != nil || file.Name != read.File {
		t.Errorf("needs %q, want %s: %v", file.Name, read.File, err)
	}
	for !strings.Contains(source.DescribeRetained(ctx, srv), "has "+read.File) { // a purge waits for the checkpoint
		db.Exec(t, "PURGE BINARY LOGS TO '"+read.File+"'", "DO SLEEP(0.05)")
	}
	if oldest, err := binlog.OldestRetained(ctx, srv.BinlogConfig(cfg.Source(), info)); err != nil || oldest.File != read.File || oldest.GTIDs.String() != "0-12-150" {
		t.Errorf("the oldest position is %s: %v", oldest, err)
	}
	for gtids, want := range map[string]error{"0-11-120": nil, "0-11-100": source.ErrNoPlace} {
		if _, err := source.Locate(ctx, cfg.Source(), gtids); !errors.Is(err, want) {
			t.Errorf("locate %s: %v, want %v", gtids, err, want)
		}
	}

	write(11, 3)
	if _, err := s.translator.translatePosition(ctx, srv, write(12, 151), read); err != nil {
		t.Errorf("replayed GTID: %v", err)
	}
}
