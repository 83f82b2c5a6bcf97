package mysqltest

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/go-sql-driver/mysql"
)

// startTimeout limits the wait for a server to accept connections.
const startTimeout = 2 * time.Minute

// Server is a running server. Its methods may be called concurrently, except
// those that stop and start it.
type Server struct {
	Host     string
	Port     int
	User     string
	Password string
	// Version is the result of SELECT VERSION(), such as "9.7.4-2" or "10.11.18-MariaDB-log".
	Version string
	Flavor  Flavor

	instance instance
	session  map[string]string // session variables for this package's connections; may be nil
}

// DSN returns a data source name for github.com/go-sql-driver/mysql. It selects no database and
// enables multiStatements.
func (s *Server) DSN() string { return s.driverConfig().FormatDSN() }

// Addr returns the server's host:port.
func (s *Server) Addr() string { return net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) }

func (s *Server) driverConfig() *mysql.Config {
	c := mysql.NewConfig()
	c.User, c.Passwd = s.User, s.Password
	c.Net, c.Addr = "tcp", s.Addr()
	c.MultiStatements = true
	c.Params = s.session
	return c
}

// openDB is like sql.Open, but disables the driver's log, because tests stop servers on
// purpose.
func (s *Server) openDB() (*sql.DB, error) {
	config := s.driverConfig()
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, fmt.Errorf("address %s: %w", s.Addr(), err)
	}
	return sql.OpenDB(connector), nil
}

// PID is the process id of a server that runs on this machine, otherwise 0.
func (s *Server) PID() int { return s.instance.pid() }

// Kill simulates a crash with SIGKILL. Resume restarts the server.
func (s *Server) Kill() error { return s.instance.kill() }

// Stop shuts the server down gracefully. MySQL takes about two seconds longer if clients are
// connected. Resume restarts the server.
func (s *Server) Stop(ctx context.Context) error { return s.instance.stop(ctx) }

// Resume restarts a stopped or killed server with the same data and port, and waits until it
// responds. flags are added to the original flags until the next Resume.
func (s *Server) Resume(ctx context.Context, flags ...string) error {
	if err := s.instance.start(ctx, flags); err != nil {
		return err
	}
	return s.waitUntilReady(ctx)
}

// Restart calls Stop and then Resume.
func (s *Server) Restart(ctx context.Context, flags ...string) error {
	if err := s.Stop(ctx); err != nil {
		return err
	}
	return s.Resume(ctx, flags...)
}

// Close stops the server and removes its data. It does nothing for an external server.
func (s *Server) Close() error { return s.instance.close() }

// waitUntilReady waits until the server responds. It fails if the server exits or startTimeout
// expires.
func (s *Server) waitUntilReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	db, err := s.openDB()
	if err != nil {
		return err
	}
	defer db.Close()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if err = db.QueryRowContext(ctx, "SELECT VERSION()").Scan(&s.Version); err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for the server at %s: %w (last: %w)%s", s.Addr(), ctx.Err(), err, s.instance.logTail())
		case <-s.instance.done():
			return fmt.Errorf("the server at %s exited%s", s.Addr(), s.instance.logTail())
		case <-tick.C:
		}
	}
}
