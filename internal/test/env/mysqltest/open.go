package mysqltest

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/internal/test/env/fetch"
)

// Option configures the server to start.
type Option func(*config)

type config struct {
	flags []string
	own   bool
	logf  fetch.Logf
}

// Flags adds mysqld flags. If a flag is repeated, the last value applies. Flags implies [Own].
func Flags(flags ...string) Option {
	return func(c *config) { c.flags, c.own = append(c.flags, flags...), true }
}

// FullMetadata includes column names and keys in table map events (binlog_row_metadata=FULL).
// MySQL56 and MySQL57 do not support it.
func FullMetadata() Option { return Flags("--binlog-row-metadata=FULL") }

// Own requests a dedicated server that the test may kill and restart. A server from an
// environment variable such as CDCD_TEST_MYSQL_DSN is then not used.
func Own() Option { return func(c *config) { c.own = true } }

// instance controls a server's process or container.
type instance interface {
	start(ctx context.Context, flags []string) error
	stop(ctx context.Context) error
	kill() error
	close() error
	status
}

// status provides information about a database server's process.
type status interface {
	pid() int
	files() serverFiles
	done() <-chan struct{} // closed when the process has ended; nil if unknown
	logTail() string       // the end of the server log, for error messages
}

// provider starts a server, or returns fetch.ErrUnavailable if it cannot. The server may not
// accept connections yet.
type provider func(context.Context, serverSpec, config) (*Server, error)

// Open starts a server outside a test. It logs downloads and the started server to logf, which
// may be nil. The caller must close the server; ctx limits only the startup.
func Open(ctx context.Context, v Version, logf func(format string, args ...any), opts ...Option) (*Server, error) {
	spec, err := lookupSpec(v)
	if err != nil {
		return nil, err
	}
	if err := fetch.CheckIntegration(string(v)); err != nil && !spec.dist.item.Core { // also for Docker
		return nil, err
	}
	c := config{logf: logf}
	if logf == nil {
		c.logf = func(string, ...any) {}
	}
	for _, o := range opts {
		o(&c)
	}
	var reasons []error
	for _, p := range []provider{useExternal, startInDocker, startLocal} {
		s, err := p(ctx, spec, c)
		if errors.Is(err, fetch.ErrUnavailable) {
			reasons = slices.Insert(reasons, 0, err) // the last provider is the easiest to install
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", v, err)
		}
		if err := s.waitUntilReady(ctx); err != nil {
			return nil, errors.Join(fmt.Errorf("start %s: %w", v, err), s.Close())
		}
		return s, nil
	}
	return nil, fmt.Errorf("start %s: %w", v, errors.Join(reasons...))
}
