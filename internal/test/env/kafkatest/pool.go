package kafkatest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/machine"
)

// poolEnv is the environment variable with the path of the pool's socket.
const poolEnv = "CDCD_TEST_KAFKA_POOL"

// maxIdle is the maximum number of unused brokers in a pool. Each uses 300 MB and some CPU time.
const maxIdle = 2

// Pool shares brokers among the test processes of a run. It lends a broker to one test at a
// time, because tests compare fixed topic names with recordings. It starts a broker only if all
// others are in use.
//
// A loan is one connection to the pool's socket. The test sends the transaction version and
// receives a [loan]. In its cleanup, the test resets the broker and sends true. If the connection
// closes earlier, the pool stops the broker.
type Pool struct {
	dir      *machine.Dir
	listener net.Listener
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu   sync.Mutex // guards idle
	idle []pooledBroker
}

// pooledBroker is a cluster of one broker.
type pooledBroker struct {
	*Cluster
	transactionVersion int
}

// StartPool starts a pool without brokers. The caller must close it.
func StartPool(ctx context.Context) (*Pool, error) {
	dir, err := machine.TempDir()
	if err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "unix", filepath.Join(dir.Path, "pool"))
	if err != nil {
		return nil, errors.Join(err, dir.Remove())
	}
	ctx, cancel := context.WithCancel(ctx)
	p := &Pool{dir: dir, listener: listener, cancel: cancel}
	p.running.Go(func() {
		defer listener.Close() // later tests fail instead of waiting for a reply
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			p.running.Go(func() { p.lend(ctx, conn) })
		}
	})
	return p, nil
}

// Env returns the NAME=value pair that makes [Start] use the pool.
func (p *Pool) Env() string { return poolEnv + "=" + p.listener.Addr().String() }

// Close stops all brokers.
func (p *Pool) Close() error {
	p.cancel()
	_ = p.listener.Close()
	p.running.Wait()
	err := p.dir.Remove()
	for _, b := range p.idle {
		err = errors.Join(err, b.Close())
	}
	return err
}

// lend serves one loan.
func (p *Pool) lend(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	peer := newPeer(conn)
	var version int
	if peer.Decode(&version) != nil {
		return
	}
	b, err := p.take(ctx, version)
	if err != nil {
		_ = peer.Encode(loan{Error: err.Error(), Unavailable: errors.Is(err, fetch.ErrUnavailable)})
		return
	}
	var reset bool
	if peer.Encode(loan{Address: b.Bootstrap()}) != nil || peer.Decode(&reset) != nil || !reset {
		_ = b.Close() // if Close fails, a later run removes the data
		return
	}
	p.put(b)
}

// take returns the most recently used idle broker with the transaction version, or starts one.
func (p *Pool) take(ctx context.Context, version int) (pooledBroker, error) {
	p.mu.Lock()
	for i, b := range slices.Backward(p.idle) {
		if b.transactionVersion == version {
			p.idle = slices.Delete(p.idle, i, i+1)
			p.mu.Unlock()
			return b, nil
		}
	}
	p.mu.Unlock()
	c, err := Open(ctx, Config{Own: true, TransactionVersion: version}, nil)
	if err != nil {
		return pooledBroker{}, fmt.Errorf("broker pool: %w", err)
	}
	return pooledBroker{c, version}, nil
}

// put makes a broker available, and stops the oldest one if too many are idle.
func (p *Pool) put(b pooledBroker) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, b)
	if len(p.idle) > maxIdle {
		_ = p.idle[0].Close()
		p.idle = slices.Delete(p.idle, 0, 1)
	}
}
