package connector

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// A leader of release 0.2 reports no level, but stores revisions. After an at-least-once crash,
// the published revisions exceed the stored one.
func TestRewind_RaisesRevisionWithoutLevel(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011)
	p, start := placesOf(t, server), time.Now()
	at := start.Add(time.Hour)
	server.Exec(t, fmt.Sprint("SET TIMESTAMP=", at.Unix()), "INSERT INTO d.t VALUES (2)")
	stored := Offsets{Delivery: config.Disabled, Raft: Stored{State: event.State{N: 1, Position: p.end, Revision: 5}}}
	plan, err := stored.Rewind(t.Context(), liveConfig(t, server, "d.t"), 0, nil, at)
	if err != nil || plan.State.Revision < start.UnixMicro() {
		t.Errorf("got revision %d, %v; want the server's time", plan.State.Revision, err)
	}
}

// The search starts after the last file that was deleted without PURGE BINARY LOGS.
func TestRewind_DeletedOlderFile(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			r := &restorable{t: t, server: mysqltest.Start(t, version, mysqltest.Own())}
			p, at := placesOf(t, r.server), time.Now().Add(time.Hour).Truncate(time.Second)
			r.server.Exec(t, "FLUSH BINARY LOGS", "FLUSH BINARY LOGS", "FLUSH BINARY LOGS",
				fmt.Sprintf("SET TIMESTAMP=%d /*!80001 , original_commit_timestamp=%d */", at.Unix(), at.UnixMicro()), "INSERT INTO d.t VALUES (2)")
			r.deleteFile(1)
			r.deleteFile(3)
			stored := Offsets{Delivery: config.Disabled, Raft: Stored{State: event.State{N: 1, Position: p.end}}}
			cfg := liveConfig(t, r.server, "d.t")
			if plan, err := stored.Rewind(t.Context(), cfg, 0, nil, at); err != nil || plan.State.Position.File != "binlog.000004" {
				t.Errorf("got %s, %v; want a position in the last file", plan.State.Position, err)
			}
			if _, err := stored.Rewind(t.Context(), cfg, 0, nil, at.Add(-2*time.Hour)); !strings.Contains(fmt.Sprint(err), "binlog.000004, is complete only from") {
				t.Errorf("got %v, want a refusal of the earlier time", err)
			}
		})
	}
}
