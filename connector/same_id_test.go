package connector

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// twins are two MariaDB servers with the same server_id. They log the same transactions under
// the GTIDs of a third server, as two replicas do.
type twins struct {
	t    *testing.T
	a, b *mysqltest.Server
}

// both logs the statements on both servers with the same time, as replication does.
func (w twins) both(statements ...string) {
	w.t.Helper()
	statements = append([]string{fmt.Sprint("SET timestamp=", time.Now().Unix())}, statements...)
	w.on(w.a, statements...)
	w.on(w.b, statements...)
}

func (w twins) on(s *mysqltest.Server, statements ...string) {
	w.t.Helper()
	s.Exec(w.t, append([]string{"SET server_id=9"}, statements...)...)
}

// anew gives both servers a new history, in which the one of b has so many bytes more
// than that of a.
func (w twins) anew(more int) {
	w.t.Helper()
	w.both("DROP DATABASE IF EXISTS d", "RESET MASTER", "SET GLOBAL gtid_slave_pos=''", "CREATE DATABASE d")
	for s, n := range map[*mysqltest.Server]int{w.a: max(0, -more), w.b: max(0, more)} {
		w.on(s, fmt.Sprintf("CREATE TABLE d.t (id INT PRIMARY KEY) COMMENT '%s'", strings.Repeat("x", n)))
	}
	w.both("INSERT INTO d.t VALUES (1)")
}

// Servers of MariaDB that share a server_id have the same GTIDs at other places of their
// binlogs: a connector that moves from one to the other goes on after the position's
// GTIDs, whatever lies at its file and offset.
func TestRun_SameServerID(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	w := twins{t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own()), mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())}
	w.anew(0)
	before := w.end()
	w.both("INSERT INTO d.t VALUES (2)")
	insert := int(w.end() - before)

	f := func(what string, more int, restarts bool) {
		t.Helper()
		w.anew(more)
		relay := startRelay(t, w.a.Addr(), func(string) {})
		l := newLive()
		cfg := liveConfig(t, w.a, `d\.t`)
		_, port, _ := strings.Cut(relay.listener.Addr().String(), ":")
		if _, err := fmt.Sscan(port, &cfg.Port); err != nil {
			t.Fatal(err)
		}
		moves := func() {
			w.on(w.b, "INSERT INTO d.t VALUES (5)")
			relay.divert(w.b.Addr())
			w.on(w.b, "INSERT INTO d.t VALUES (6)")
		}
		moved := restarts
		all := func() bool {
			n := bytes.Count(l.out.Bytes(), []byte("\n"))
			if n == 3 && !moved {
				moved = true
				moves()
			}
			return n >= 5 || (n == 3 && restarts)
		}
		l.start(t, cfg, "", all, func() {
			for id := 2; id < 5; id++ {
				w.both(fmt.Sprintf("INSERT INTO d.t VALUES (%d)", id))
			}
		})
		if restarts {
			moves()
			l.run(t, cfg, 5, "", nil)
		}
		l.wrote(t, `{"id":2}`, `{"id":3}`, `{"id":4}`, `{"id":5}`, `{"id":6}`)
		if t.Failed() {
			t.Fatal(what)
		}
	}
	f("one change on", -insert, false)
	f("one change back", insert, false)
	f("inside of an event", 7, false)
	f("after the end", -1000, false)
	f("one change back, after a restart", insert, true)
}

// end is where the binlog of b ends.
func (w twins) end() uint64 {
	w.t.Helper()
	rows, err := mysqltest.Query(w.t.Context(), w.b.DB(w.t), "SHOW MASTER STATUS")
	if err != nil {
		w.t.Fatal(err)
	}
	var p event.Position
	if _, err := fmt.Sscan(rows[0][1].String, &p.Offset); err != nil {
		w.t.Fatal(err)
	}
	return p.Offset
}
