package mysqltest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"

	"cdcd/internal/test/env/fetch"

	"github.com/go-sql-driver/mysql"
)

// useExternal returns an already running server, whose DSN is in an environment variable such
// as CDCD_TEST_MYSQL_DSN.
func useExternal(_ context.Context, spec serverSpec, c config) (*Server, error) {
	dsn := os.Getenv(spec.dsnEnv)
	switch {
	case dsn == "":
		return nil, fmt.Errorf("%w: %s is not set", fetch.ErrUnavailable, spec.dsnEnv)
	case c.own:
		return nil, fmt.Errorf("%w: the test needs its own server and cannot use %s", fetch.ErrUnavailable, spec.dsnEnv)
	}
	parsed, err := mysql.ParseDSN(dsn)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", spec.dsnEnv, err)
	}
	host, port, err := net.SplitHostPort(parsed.Addr)
	if err != nil {
		return nil, fmt.Errorf("read the address in %s: %w", spec.dsnEnv, err)
	}
	n, err := strconv.Atoi(port)
	if err != nil {
		return nil, fmt.Errorf("read the port in %s: %w", spec.dsnEnv, err)
	}
	c.logf("mysqltest: %s from %s at %s", spec.version, spec.dsnEnv, parsed.Addr)
	return &Server{
		Host: host, Port: n, User: parsed.User, Password: parsed.Passwd,
		Flavor: spec.flavor, instance: external{},
	}, nil
}

// external is a server that the test did not start and must not stop.
type external struct{}

var (
	_ instance = external{}

	errExternal = errors.New("cannot stop or start an external server; use mysqltest.Own()")
)

func (external) start(context.Context, []string) error { return errExternal }
func (external) stop(context.Context) error            { return errExternal }
func (external) kill() error                           { return errExternal }
func (external) close() error                          { return nil }
func (external) files() serverFiles                    { return serverFiles{} }
func (external) pid() int                              { return 0 }
func (external) done() <-chan struct{}                 { return nil }
func (external) logTail() string                       { return "" }
