package connector

import (
	"fmt"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/testenv/mysqltest"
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
