package binlog

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/virtual"
)

// TestTailer_PollsABacklog: polls that are cut off anywhere lose nothing, in TLS too, and at
// the end of the binlog nothing is said to be on its way.
func TestTailer_PollsABacklog(t *testing.T) {
	f := func(v mysqltest.Version, encrypted *tls.Config) {
		t.Run(fmt.Sprintf("%s/tls=%t", v, encrypted != nil), func(t *testing.T) {
			l := onShared(t, v)
			l.session(t, "CREATE TABLE t (id INT PRIMARY KEY)", "CREATE TABLE skip (s LONGTEXT)")
			cfg := l.config(t)
			cfg.TLS, cfg.Heartbeat, cfg.ReadTimeout = encrypted, time.Hour, time.Hour
			var statements, want, got []string
			for i := range 200 {
				statements = append(statements, "BEGIN", fmt.Sprintf("INSERT INTO skip VALUES (REPEAT('x', %d))", i*i*2), fmt.Sprintf("INSERT INTO t VALUES (%d)", i), "COMMIT")
				want = append(want, fmt.Sprintf("c t %d", i))
			}
			l.session(t, statements...)
			s, polled, commits := l.open(t, cfg), 0, 0
			for commits < len(want) {
				item, _, err := s.Poll(t.Context(), time.Now().Add(50*time.Microsecond))
				if item != nil {
					polled++
				} else if err == nil {
					item, err = s.any(t)
				}
				if err != nil {
					t.Fatal(err)
				}
				for _, item := range apart(item) {
					switch i := item.(type) {
					case *event.Rows:
						got = append(got, s.line(t, i))
					case event.Commit:
						commits++
					}
				}
			}
			if !slices.Equal(got, want) || polled == 0 {
				t.Errorf("%d items by polls, and the rows %q", polled, got)
			}
			if item, more, err := s.Poll(t.Context(), time.Now().Add(5*time.Second)); item != nil || more || err != nil {
				t.Errorf("at the end: %v, more %t, %v", item, more, err)
			}
		})
	}
	f(mysqltest.MySQL97, nil)
	f(mysqltest.MySQL97, &tls.Config{InsecureSkipVerify: true}) // the server has signed for itself
	f(mysqltest.MariaDB1011, nil)
}

// TestTailer_PollWaitsForWhatHasBegun: a poll waits for the rest of an event or a group, up to
// its deadline, and for nothing else.
func TestTailer_PollWaitsForWhatHasBegun(t *testing.T) {
	f := func(name string, sent []byte, txn *event.Txn, want bool) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			dump := &dumpStream{conn: &dumpConn{Conn: near, idleTimeout: time.Hour, unread: sent}}
			dump.packets = mysqlpacket.NewReader(dump.conn, 1, dumpOptions(0))
			tailer := newTailer(Config{}.withDefaults())
			tailer.reader = &reader{stream: dump, txn: txn}
			began := time.Now()
			item, more, err := tailer.Poll(t.Context(), began.Add(time.Second))
			if waited := virtual.Since(began); item != nil || err != nil || more != want || want != (waited == time.Second) {
				t.Errorf("%s: %v, more %t, %v, after %s", name, item, more, err, waited)
			}
			if err := errors.Join(tailer.Close(), far.Close()); err != nil {
				t.Error(err)
			}
		})
	}
	f("between groups", nil, nil, false)
	f("within a packet", packetsOf(make([]byte, 100))[:50], nil, true)
	f("within a large packet", packetsOf(make([]byte, maxBorrowedEvent+1))[:50], nil, true)
	f("within a group", nil, &event.Txn{}, true)
}

// Programs that poll files need not handle event.Transaction.
func TestTailer_PollOfFilesReturnsSeparateItems(t *testing.T) {
	h := smallTransactions(3)
	cfg := Config{Flavor: h.flavor, Start: event.Position{File: "binlog.000001"}, Tables: testTables(t), Capture: captured}
	tailer, err := OpenFiles(cfg, binlogFile(t, t.TempDir(), cfg.Start.File, h.raws))
	if err != nil {
		t.Fatal(err)
	}
	defer tailer.Close()
	commits := 0
	item, err := tailer.Next(t.Context())
	for ; item != nil; item, _, err = tailer.Poll(t.Context(), expiredDeadline()) {
		if _, ok := item.(event.Commit); ok {
			commits++
		}
	}
	if commits != 3 || !errors.Is(err, io.EOF) {
		t.Errorf("%d commits, then %v; want 3 and io.EOF", commits, err)
	}
}
