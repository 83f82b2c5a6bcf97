package cluster

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// slowLink is raft's side of a network that carries so many bytes a second.
type slowLink struct {
	net.Listener
	rate int
}

// Dial implements [raft.StreamLayer].
func (l slowLink) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	c, err := net.DialTimeout("tcp", string(address), timeout)
	return slowConn{c, l.rate}, err
}

type slowConn struct {
	net.Conn
	rate int
}

func (c slowConn) Write(b []byte) (int, error) {
	time.Sleep(time.Duration(len(b)) * time.Second / time.Duration(c.rate)) //nolint:forbidigo // simulates the bandwidth of a real connection
	return c.Conn.Write(b)
}

// counting is a state machine that counts what is applied.
type counting struct{ applied chan struct{} }

func (c counting) Apply(*raft.Log) any                { c.applied <- struct{}{}; return nil }
func (counting) Snapshot() (raft.FSMSnapshot, error)  { return nil, io.EOF }
func (counting) Restore(snapshot io.ReadCloser) error { return snapshot.Close() }

// slowNode is a raft node that calls others over a slow link. Its id is its address.
func slowNode(t *testing.T, limit time.Duration, rate int) (*raft.Raft, raft.Server, counting) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{NodeID: l.Addr().String(), Timing: LAN(), Logger: zap.NewNop()}.raftConfig(nil)
	cfg.Logger = hclog.NewNullLogger()
	trans := newTransport(slowLink{l, rate}, limit, cfg.Logger)
	fsm, store := counting{make(chan struct{}, 1000)}, raft.NewInmemStore()
	r, err := raft.NewRaft(cfg, fsm, store, store, raft.NewInmemSnapshotStore(), trans)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = r.Shutdown().Error()
		_ = trans.Close()
		trans.CloseStreams()
	})
	return r, raft.Server{ID: cfg.LocalID, Address: trans.LocalAddr()}, fsm
}

// TestTransport_LargeEntriesOverASlowLink: a node that missed the definitions of
// thousands of tables catches up where one call could not carry them all in time.
func TestTransport_LargeEntriesOverASlowLink(t *testing.T) {
	const entries, rate, limit = 12, 5 << 20, 400 * time.Millisecond // all of them take 1.2 s
	leader, self, _ := slowNode(t, limit, rate)
	if err := leader.BootstrapCluster(raft.Configuration{Servers: []raft.Server{self}}).Error(); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "a node leads", func() bool { return leader.State() == raft.Leader })
	for range entries {
		if err := leader.Apply(make([]byte, offsets.MaxEntry), enough).Error(); err != nil {
			t.Fatal(err)
		}
	}
	_, other, fsm := slowNode(t, limit, rate)
	if err := leader.AddNonvoter(other.ID, other.Address, 0, enough).Error(); err != nil {
		t.Fatal(err)
	}
	deadline := time.After(enough)
	for n := range entries {
		select {
		case <-fsm.applied:
		case <-deadline:
			t.Fatalf("%d of %d entries arrived", n, entries)
		}
	}
}
