package connector

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/source"
)

// places is what a test knows of a server: the end of its binlog and how to ask.
type places struct {
	t   *testing.T
	cfg config.Config
	end event.Position
}

func (p places) is(text, want string) {
	p.t.Helper()
	got, err := source.Locate(p.t.Context(), p.cfg.Source(), text)
	if err != nil || got.String() != want || got.Server != p.end.Server {
		p.t.Errorf("%s: %+v, %v; want %s of server %s", text, got, err, want, p.end.Server)
	}
}

func (p places) refused(text string, parts ...string) {
	p.t.Helper()
	_, err := source.Locate(p.t.Context(), p.cfg.Source(), text)
	if !errors.Is(err, source.ErrNoPlace) {
		p.t.Errorf("%s: %v", text, err)
		return
	}
	for _, part := range append(parts, "The server still has") {
		if !strings.Contains(err.Error(), part) {
			p.t.Errorf("%s: %q is not in %v", text, part, err)
		}
	}
}

func placesOf(t *testing.T, server *mysqltest.Server) places {
	t.Helper()
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "INSERT INTO d.t VALUES (1)")
	cfg := serverConfig(server)
	info, err := open(t, cfg).Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return places{t, cfg, info.Position}
}

// A file and an offset are looked up where the server has no GTIDs.
func TestLocate_WithoutGTIDs(t *testing.T) {
	t.Parallel()
	p := placesOf(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF")))
	end := fmt.Sprintf("%s:%d", p.end.File, p.end.Offset)
	p.is(end, end)
	p.is(p.end.File+":4", p.end.File+":4")
	p.refused(p.end.File+":0", "outside of", "begins at 4")
	p.refused(fmt.Sprintf("%s:%d", p.end.File, p.end.Offset+1), "outside of")
	p.refused(fmt.Sprintf("%s:%d", p.end.File, p.end.Offset-1), "no event begins at")
	p.refused("binlog.999999:4", "there is no binlog file binlog.999999")
	p.refused("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-5", "gtid_mode is OFF", "specify file:offset")
}

// MariaDB says which set belongs to a file and an offset.
func TestLocate_MariaDB(t *testing.T) {
	t.Parallel()
	p := placesOf(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own()))
	end := fmt.Sprintf("%s:%d", p.end.File, p.end.Offset)
	p.is(end, p.end.String())
	p.is(p.end.GTIDs.String(), fmt.Sprintf("GTIDs (%s)", p.end.GTIDs))
	p.refused("0-1-999999", "does not have 0-1-999999 yet", "the end of its binlog")
	p.refused("binlog.999999:4", "there is no binlog file")
}

// MySQL with GTIDs has what was not purged.
func TestLocate_Purged(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	p := placesOf(t, server)
	set := p.end.GTIDs.String()
	p.is(set, fmt.Sprintf("GTIDs (%s)", set))
	server.Exec(t, "INSERT INTO d.t VALUES (2)", "FLUSH LOGS", "PURGE BINARY LOGS TO 'binlog.000002'")
	p.refused(set, "the server has purged", "add these GTIDs to the set")
	p.refused("binlog.000001:4", "there is no binlog file")
}

// Every event of a transaction is either a boundary with the right GTID set, or refused.
func TestLocate_TransactionBoundary(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		server := mysqltest.Start(t, v)
		p := placesOf(t, server)
		p.is(fmt.Sprintf("%s:%d", p.end.File, p.end.Offset), p.end.String())
		server.Exec(t, "INSERT INTO d.t VALUES (2)")
		events, err := open(t, p.cfg).Query(t.Context(), fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %d", p.end.File, p.end.Offset))
		if err != nil || len(events) < 4 {
			t.Fatalf("%d events, %v", len(events), err)
		}
		for i, e := range events {
			text := p.end.File + ":" + e[1].String
			if i == 0 || e[5].String == "BEGIN" {
				p.is(text, p.end.String())
			} else {
				p.refused(text, "inside a transaction")
			}
		}
		server.Exec(t, "FLUSH LOGS")
		info, err := open(t, p.cfg).Inspect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		info.Position.Offset = 4
		p.is(info.Position.File+":4", info.Position.String())
	}
}

// A server that was restored from a backup has GTIDs that no binlog file lists.
func TestLocate_RestoredServer(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	server.Exec(t, "SET GLOBAL gtid_purged='+11111111-1111-1111-1111-111111111111:1-100'", "FLUSH LOGS")
	p := placesOf(t, server)
	p.is(fmt.Sprintf("%s:%d", p.end.File, p.end.Offset), p.end.String())
}
