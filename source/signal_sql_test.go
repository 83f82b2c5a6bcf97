package source

import (
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/base/redact"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// The server does not notice a closed connection while it computes.
func TestSignalSQL_TimesOutAndIsKilled(t *testing.T) {
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, version)
			server.Exec(t, "CREATE USER filter@'%' IDENTIFIED BY 's3cret'")
			cfg := Config{Host: server.Host, Port: uint16(server.Port), User: "filter", Password: redact.NewSecret("s3cret"), KeyInClear: true}
			s, err := DialUser(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			s.SetSignalSQL(true)
			s.timeout = 200 * time.Millisecond
			if err := s.Stream(t.Context(), "SELECT SLEEP(0.4)", func([]byte) error { return nil }); err != nil {
				t.Fatalf("without LimitSignalSQL: %v", err)
			}
			s.cfg.LimitSignalSQL = true
			const query = "SELECT BENCHMARK(100000000000, CRC32(CONCAT(RAND(), '😀')))"
			if err := s.Stream(t.Context(), query, func([]byte) error { return nil }); !errors.Is(err, ErrSlowFilter) {
				t.Errorf("got %v", err)
			}
			db, id := server.DB(t), s.conn.GetConnectionID()
			running := func() bool {
				rows, err := mysqltest.Query(t.Context(), db, "SHOW PROCESSLIST")
				if err != nil {
					t.Fatal(err)
				}
				return slices.ContainsFunc(rows, func(r []sql.NullString) bool { return r[0].String == fmt.Sprint(id) && r[4].String == "Query" })
			}
			wait.Until(t, "the query runs", running)
			if err := killStatement(t.Context(), cfg, id, "SELECT 'another'"); err != nil || !running() {
				t.Fatalf("the connection did not survive a kill for another statement: %v", err)
			}
			wait.Until(t, "the query ends", func() bool {
				if kill := s.kill.Load(); kill != nil { // Close gives up if the machine is busy
					defer s.kill.Store(kill)
				}
				_ = s.Close()
				return !running()
			})
		})
	}
}

func TestSignalSQL_SlowSinkIsNoTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, expired := &Server{cfg: &Config{}, timeout: time.Second}, make(chan struct{})
		defer s.startRowTimer(func() { close(expired) })()
		_ = s.withoutRowTimer(func() error {
			select {
			case <-expired:
				t.Error("the timer ran while the sink was busy")
			case <-time.After(time.Hour):
			}
			return nil
		})
		<-expired
	})
}
