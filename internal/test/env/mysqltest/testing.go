package mysqltest

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"testing"

	"cdcd/internal/test/env/fetch"
)

// Start returns a server for the test's exclusive use. If the package calls Main, the server of
// a test that passed is reset and reused for another test with the same options. Start skips
// the test if no server is available.
func Start(t testing.TB, v Version, opts ...Option) *Server {
	t.Helper()
	skipRare(t, v)
	f, err := idle.acquireServer(t.Context(), v, opts)
	fetch.Require(t, err)
	s := f.server // a copy, because the test may modify it
	t.Cleanup(func() {
		if err := idle.releaseServer(t, f); err != nil {
			t.Errorf("close %s: %v", v, err)
		}
	})
	return &s
}

// skipRare skips a test on a rarely used server version, unless CDCD_TEST_ALL is set.
func skipRare(t testing.TB, v Version) {
	t.Helper()
	spec, err := lookupSpec(v)
	if err != nil {
		t.Fatal(err)
	}
	if spec.rare && os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skipf("%s runs only with CDCD_TEST_ALL=1 (make test-all)", v)
	}
}

// DB returns a pool of connections to the server, closed with the test.
func (s *Server) DB(t testing.TB) *sql.DB {
	t.Helper()
	db, err := s.openDB()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// Exec runs statements in order on one new connection. Each string may contain several
// statements.
func (s *Server) Exec(t testing.TB, statements ...string) {
	t.Helper()
	if err := s.execOnNewConn(t.Context(), statements); err != nil {
		t.Fatal(err)
	}
}

func (s *Server) execOnNewConn(ctx context.Context, statements []string) error {
	db, err := s.openDB()
	if err != nil {
		return err
	}
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		return fmt.Errorf("connect to %s: %w", s.Addr(), err)
	}
	defer conn.Close()
	return execAll(ctx, conn, statements...)
}

// Database creates an empty database whose name is unique across tests and processes, and drops
// it after the test. Use it on a shared server.
func (s *Server) Database(t testing.TB) string {
	t.Helper()
	name := fmt.Sprintf("t%d_%d", os.Getpid(), serial.next())
	s.Exec(t, "CREATE DATABASE "+name)
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context()) // the test's context is already canceled
		if err := s.execOnNewConn(ctx, []string{"DROP DATABASE IF EXISTS " + name}); err != nil {
			t.Logf("drop the test's database: %v", err)
		}
	})
	return name
}

// DropDatabases drops all databases except the system databases.
func (s *Server) DropDatabases(t testing.TB) {
	t.Helper()
	names, err := Query(t.Context(), s.DB(t), userDatabases)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		s.Exec(t, "DROP DATABASE "+quoteIdentifier(name[0].String))
	}
}
