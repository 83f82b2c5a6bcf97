package connector

import (
	"context"
	"database/sql"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/source"
)

func serverConfig(s *mysqltest.Server) config.Config {
	return config.Config{
		Flavor: event.Flavor(s.Flavor), Host: s.Host, Port: uint16(s.Port), User: s.User, Password: property.NewSecret(s.Password),
		ServerID: 4711, ConnectTimeout: 10 * time.Second, QueryTimeout: time.Minute,
	}
}

// account makes a user with what a connector needs and returns how to log in.
func account(t *testing.T, s *mysqltest.Server, name, clause string) config.Config {
	t.Helper()
	const password = "it's s3cret"
	s.Exec(t, "CREATE USER "+name+"@'%' IDENTIFIED "+strings.ReplaceAll(clause, "?", "'it''s s3cret'"),
		"GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+name+"@'%'")
	cfg := serverConfig(s)
	cfg.User, cfg.Password = name, property.NewSecret(password)
	return cfg
}

func open(t *testing.T, cfg config.Config) *source.Server {
	t.Helper()
	s, err := source.Dial(t.Context(), cfg.Source())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestServer_MySQL97(t *testing.T)     { testServer(t, mysqltest.MySQL97) }
func TestServer_MySQL80(t *testing.T)     { testServer(t, mysqltest.MySQL80) }
func TestServer_MySQL57(t *testing.T)     { testServer(t, mysqltest.MySQL57) }
func TestServer_MySQL56(t *testing.T)     { testServer(t, mysqltest.MySQL56) }
func TestServer_MariaDB118(t *testing.T)  { testServer(t, mysqltest.MariaDB118) }
func TestServer_MariaDB114(t *testing.T)  { testServer(t, mysqltest.MariaDB114) }
func TestServer_MariaDB1011(t *testing.T) { testServer(t, mysqltest.MariaDB1011) }
func TestServer_MariaDB105(t *testing.T)  { testServer(t, mysqltest.MariaDB105) }

func testServer(t *testing.T, v mysqltest.Version) {
	t.Helper()
	t.Parallel()
	server := mysqltest.Start(t, v)
	cfg := account(t, server, "cdcd", "BY ?")
	s := open(t, cfg)
	testQuery(t, s)
	testInspect(t, server, s, cfg)
	t.Run("lacking", func(t *testing.T) { testLacking(t, server) })
	t.Run("refused", func(t *testing.T) { testRefused(t, cfg) })
	t.Run("initial", func(t *testing.T) { testInitial(t, cfg) })
	t.Run("initial refused", func(t *testing.T) { testInitialRefused(t, cfg) })
}

func testQuery(t *testing.T, s *source.Server) {
	t.Helper()
	rows, err := s.Query(t.Context(), "SELECT 1, NULL, '', 'häß 😀', 1.50, CAST(-0.000001 AS DECIMAL(10,6)), 1e100, @@sql_mode")
	if err != nil {
		t.Fatal(err)
	}
	text := func(s string) sql.NullString { return sql.NullString{String: s, Valid: true} }
	want := [][]sql.NullString{{text("1"), {}, text(""), text("häß 😀"), text("1.50"), text("-0.000001"), text("1e100"), text("")}}
	if !reflect.DeepEqual(rows, want) {
		t.Errorf("got %v", rows)
	}
	if rows, err := s.Query(t.Context(), "DO 1"); err != nil || rows != nil {
		t.Errorf("a statement without rows: %v, %v", rows, err)
	}
	if _, err := s.Query(t.Context(), "SELECT nothing"); err == nil || !strings.Contains(err.Error(), "nothing") {
		t.Errorf("an error of the server: %v", err)
	}
	if _, err := s.Ask(t.Context(), "SELECT 1", "SELECT nothing", "SELECT 3"); err == nil || !strings.Contains(err.Error(), "nothing") {
		t.Errorf("an error among several statements: %v", err)
	}
	rows, err = s.Ask(t.Context(), "SELECT 'a;b' UNION SELECT 2", "DO 1", "SELECT 3")
	if want := [][]sql.NullString{{text("a;b")}, {text("2")}, {text("3")}}; err != nil || !reflect.DeepEqual(rows, want) {
		t.Errorf("several statements: %v, %v", rows, err)
	}
	if rows, err := s.Query(t.Context(), "SELECT 2"); err != nil || rows[0][0].String != "2" {
		t.Errorf("after an error: %v, %v", rows, err)
	}
}

func testInspect(t *testing.T, server *mysqltest.Server, s *source.Server, cfg config.Config) {
	t.Helper()
	before, err := s.Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if before.Flavor != cfg.Flavor || before.Release.Major < 5 || before.ServerID == "" || before.ReplicaID == 0 || !before.LogBin ||
		before.BinlogFormat != "ROW" || before.Position.File == "" || before.Position.Offset == 0 || before.Account != "'cdcd'@'%'" {
		t.Errorf("%+v", before)
	}
	if err := source.Check(before, cfg.Source()); err != nil {
		t.Errorf("a server as it should be: %v", err)
	}
	name := server.Database(t)
	server.Exec(t, "CREATE TABLE "+name+".t (id INT PRIMARY KEY)")
	after, err := s.Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if after.Position.String() == before.Position.String() || (after.Position.GTIDs == nil && before.Position.GTIDs != nil) {
		t.Errorf("the position did not move: %s, %s", before.Position, after.Position)
	}
	other := cfg
	other.ServerID = before.ReplicaID
	if err := source.Check(before, other.Source()); err == nil || !strings.Contains(err.Error(), "own id") {
		t.Errorf("the server's own id: %v", err)
	}
}

// testLacking: an account without rights is inspected, and Check says what to
// grant. What it says is run, and then nothing is lacking.
func testLacking(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	cfg := account(t, server, "poor", "BY ?")
	server.Exec(t, "REVOKE SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* FROM poor@'%'")
	s := open(t, cfg)
	info, err := s.Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	grants := 0
	cfg.Filter = &config.Filter{}
	_, found := reviewServer(info, &cfg)
	for _, f := range found {
		if f.Fatal {
			grants++
			server.Exec(t, f.Fix)
		}
	}
	if grants != 3 {
		t.Errorf("%d grants are lacking: %v", grants, source.Check(info, cfg.Source()))
	}
	if info, err = open(t, cfg).Inspect(t.Context()); err != nil || source.Check(info, cfg.Source()) != nil {
		t.Errorf("after the fixes: %v, %v", err, source.Check(info, cfg.Source()))
	}
}

func testRefused(t *testing.T, cfg config.Config) {
	t.Helper()
	f := func(want string, class error, change func(*config.Config)) {
		t.Helper()
		c := cfg
		change(&c)
		s, err := source.Dial(t.Context(), c.Source())
		if err == nil {
			_ = s.Close()
		}
		if err == nil || !strings.Contains(err.Error(), want) || (class != nil && !errors.Is(err, class)) {
			t.Errorf("got %v, want %q, %v", err, want, class)
		}
		if err != nil && (strings.Contains(err.Error(), "s3cret") || strings.Contains(err.Error(), "wr0ng")) {
			t.Errorf("the password is in %v", err)
		}
	}
	f("check database.user and database.password", source.ErrAccess, func(c *config.Config) { c.Password = property.NewSecret("wr0ng") })
	f("check database.user and database.password", source.ErrAccess, func(c *config.Config) { c.User = "nobody" })
	closed := netip.MustParseAddrPort(daemontest.Address(t))
	f("connection refused", nil, func(c *config.Config) { c.Host, c.Port = closed.Addr().String(), closed.Port() })
	f("timed out waiting for the server after 1ns", nil, func(c *config.Config) { c.ConnectTimeout = time.Nanosecond })
	f("database.ssl.truststore: open", source.ErrTLS, func(c *config.Config) { c.TLS = source.TLS{Mode: source.TLSVerifyCA, Trust: "/none"} })
}

func TestServer_ContextEndsAStatement(t *testing.T) {
	t.Parallel()
	s := open(t, serverConfig(mysqltest.Start(t, mysqltest.MySQL97)))
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		_, err := s.Query(ctx, "SELECT SLEEP(600)")
		done <- err
	}()
	select {
	case err := <-done:
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
	case <-time.After(50 * time.Second): // before the query timeout would end it
		t.Error("the statement did not end with its context")
	}
}

// TestServer_TLS: MySQL makes certificates of its own when it is set up.
func TestServer_TLS(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	cfg := account(t, server, "careful", "BY ? REQUIRE SSL")
	f := func(want string, secure bool, tls source.TLS) {
		t.Helper()
		c := cfg
		c.TLS = tls
		s, err := source.Dial(t.Context(), c.Source())
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v, want %q", tls, err, want)
			}
			return
		}
		if err != nil {
			t.Errorf("%+v: %v", tls, err)
			return
		}
		defer s.Close()
		rows, err := s.Query(t.Context(), "SHOW SESSION STATUS LIKE 'Ssl_cipher'")
		if err != nil || (rows[0][1].String != "") != secure || (s.TLS() != nil) != secure {
			t.Errorf("%+v: %v, %v", tls, rows, err)
		}
	}
	f("check database.user and database.password", false, source.TLS{Mode: source.TLSOff})
	f("", true, source.TLS{Mode: source.TLSPreferred})
	f("", true, source.TLS{Mode: source.TLSRequired})
	f("check database.ssl.mode, database.ssl.truststore", false, source.TLS{Mode: source.TLSVerifyCA})
	f("check database.ssl.mode, database.ssl.truststore", false, source.TLS{Mode: source.TLSVerifyFull})
	if ca := serverCA(t, server); ca != "" {
		f("", true, source.TLS{Mode: source.TLSVerifyCA, Trust: ca})
		f("check database.ssl.mode, database.ssl.truststore", false, source.TLS{Mode: source.TLSVerifyFull, Trust: ca}) // it does not name the host
	}
}

// serverCA finds the file of the server's authority, "" when it runs elsewhere.
func serverCA(t *testing.T, server *mysqltest.Server) string {
	t.Helper()
	var dir, file string
	if err := server.DB(t).QueryRow("SELECT @@datadir, @@ssl_ca").Scan(&dir, &file); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, file)
	if file != "" {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return ""
}
