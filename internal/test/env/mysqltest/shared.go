package mysqltest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"

	"cdcd/internal/test/env/fetch"
)

// serial is the counter that makes the names from [Server.Database] unique.
var serial counter

type counter struct{ n atomic.Int64 }

func (c *counter) next() int64 { return c.n.Add(1) }

// shared holds the servers that Shared returns. They run until the process exits.
var shared pool

// pool holds servers by version and flags.
type pool struct {
	mu      sync.Mutex // guards entries; held while a server starts, so that it starts once
	entries map[string]entry
}

type entry struct {
	server *Server
	err    error
}

// Shared returns a server that is shared by all tests in the process that request the same
// version and options. The first call starts it. Each test must use its own [Server.Database]
// and leave the server running. The package's TestMain must call Main.
//
// All connectors on a server read the same binlog. A parallel test must use [Start] instead if
// it changes a global variable, kills sessions, or logs anything that stops a connector, such
// as DML in statement format.
func Shared(t testing.TB, v Version, opts ...Option) *Server {
	t.Helper()
	skipRare(t, v)
	s, err := shared.findOrStart(v, opts)
	fetch.Require(t, err)
	return s
}

func (p *pool) findOrStart(v Version, opts []Option) (*Server, error) {
	key := poolKey(v, opts)
	p.mu.Lock()
	defer p.mu.Unlock()
	e, ok := p.entries[key]
	if !ok {
		if p.entries == nil {
			p.entries = map[string]entry{}
		}
		// The server outlives the first test, so it cannot use that test's context.
		e.server, e.err = Open(context.Background(), v, fetch.Announce, opts...)
		p.entries[key] = e
	}
	return e.server, e.err
}

// poolKey returns a map key that identifies a server version and its options, so that tests
// with the same requirements can use the same server.
func poolKey(v Version, opts []Option) string {
	var c config
	for _, o := range opts {
		o(&c)
	}
	var externalDSN string
	if spec, err := lookupSpec(v); err == nil && !c.own {
		externalDSN = os.Getenv(spec.dsnEnv)
	}
	return fmt.Sprintf("%s %q %s", v, c.flags, externalDSN)
}

func (p *pool) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var err error
	for _, e := range p.entries {
		if e.server != nil {
			err = errors.Join(err, e.server.Close())
		}
	}
	p.entries = nil
	return err
}

// Main runs a package's tests and then stops the shared servers and those that Start kept for
// reuse:
//
//	func TestMain(m *testing.M) { mysqltest.Main(m) }
func Main(m *testing.M) { Wrap(m).Run() }

// Wrap adapts Main for helpers such as goleak.VerifyTestMain. The shared servers have stopped
// when the result's Run method returns.
func Wrap(m interface{ Run() int }) Suite { return Suite{m} }

// Suite runs a package's tests and then stops the shared servers.
type Suite struct{ m interface{ Run() int } }

// Run runs the tests and returns their exit code.
func (s Suite) Run() int {
	idle.enableReuse()
	code := s.m.Run()
	if err := errors.Join(shared.close(), idle.close()); err != nil {
		fmt.Fprintln(os.Stderr, "close the shared servers:", err)
	}
	return code
}
