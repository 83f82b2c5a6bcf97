package mysqlbridge

import (
	"context"
	"sync"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
)

// Pool owns the server processes, and lends them to one bubble at a time. Parallel tests need a
// pool each.
type Pool struct {
	// These channels belong to no bubble, so a wait for them stops the virtual clock.
	calls   chan func(context.Context) error
	results chan error

	// mu guards the pool, its servers and their connections. Its holder must not block durably.
	mu      sync.Mutex
	idle    map[event.Flavor][]*mysqltest.Server
	servers []*Server
}

// NewPool returns a pool that starts processes on demand and stops them when the test ends. Call it
// outside the bubble.
func NewPool(t testing.TB) *Pool {
	t.Helper()
	p := &Pool{
		calls:   make(chan func(context.Context) error),
		results: make(chan error),
		idle:    map[event.Flavor][]*mysqltest.Server{},
	}
	var worker sync.WaitGroup
	worker.Go(func() {
		for call := range p.calls {
			p.results <- call(t.Context())
		}
	})
	t.Cleanup(func() {
		close(p.calls)
		worker.Wait()
		for _, process := range append(p.idle[event.MySQL], p.idle[event.MariaDB]...) {
			if err := process.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	return p
}

// callOutside runs a function outside the bubble, with the real clock.
func (p *Pool) callOutside(call func(context.Context) error) error {
	p.calls <- call
	return <-p.results
}

// acquireProcess returns an idle process, or starts one.
func (p *Pool) acquireProcess(flavor event.Flavor) (process *mysqltest.Server, err error) {
	if idle := p.idle[flavor]; len(idle) > 0 {
		p.idle[flavor] = idle[1:]
		return idle[0], nil
	}
	d := dialectOf(flavor)
	common := mysqltest.Flags(
		"--connect-timeout="+longTimeout, "--innodb-lock-wait-timeout="+longTimeout,
		"--innodb-flush-log-at-trx-commit=1", // a physical restore kills the process
		"--innodb-use-native-aio=OFF",        // releasing the AIO contexts delays the exit
	)
	err = p.callOutside(func(ctx context.Context) (err error) {
		process, err = mysqltest.Open(ctx, d.version, fetch.Announce, common, mysqltest.Flags(d.flags...))
		return err
	})
	return process, err
}

// releaseProcess keeps the process of a closed server for reuse, unless the server has failed.
func (p *Pool) releaseProcess(s *Server) {
	switch {
	case s.err == nil:
		p.idle[s.options.Flavor] = append(p.idle[s.options.Flavor], s.process)
	case s.process != nil:
		_ = s.process.Close() // the first failure was reported
	}
}
