package clustertest

import (
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/proxy"
)

// Node is a daemon of a test cluster, together with its network proxies.
type Node struct {
	*daemontest.Daemon
	ID    string
	Kafka *proxy.Kafka // proxy in front of the brokers; nil without Config.Kafka
	MySQL *proxy.Proxy // proxy in front of the database server; nil without Config.MySQL

	t       testing.TB
	in, out map[string]*proxy.Proxy // proxies from and to the other nodes

	kafkaRoundTrip time.Duration
}

// Pause suspends the process with SIGSTOP.
func (n *Node) Pause() { n.Signal(syscall.SIGSTOP) }

// Resume continues a paused process.
func (n *Node) Resume() { n.Signal(syscall.SIGCONT) }

// stopTimeout is how long a node may take to hand over its connectors and exit.
const stopTimeout = 30 * time.Second

// Stop stops the process gracefully and returns how long that took. It fails the test if the
// exit code is not 0.
func (n *Node) Stop() time.Duration {
	n.t.Helper()
	killTimer := time.AfterFunc(stopTimeout, n.Kill)
	defer killTimer.Stop()
	// A process that was just started has no signal handler yet. One that serves HTTP does.
	daemontest.Until(n.t, 2*stopTimeout, "serving HTTP", nil, func() bool {
		code, _ := n.Get("/healthz")
		return code != 0 || !n.Running()
	})
	code, took := n.Daemon.Stop()
	if code != 0 {
		n.t.Errorf("%s: exit code %d, %s after SIGTERM", n.ID, code, took)
	}
	return took
}

// CutRaft closes the connections to and from the other nodes, and refuses new
// ones.
func (n *Node) CutRaft() {
	n.forEachPeerProxy((*proxy.Proxy).Cut, (*proxy.Proxy).Cut)
}

// Silence drops the data that the node sends to the other nodes (Request), receives from them
// (Response), or both, regardless of which side opened the connection.
func (n *Node) Silence(d proxy.Direction) {
	back := d
	if d != proxy.Both {
		back = proxy.Both &^ d
	}
	n.forEachPeerProxy(func(p *proxy.Proxy) { p.HalfOpen(back) }, func(p *proxy.Proxy) { p.HalfOpen(d) })
}

// DelayRaft delays all traffic between the node and the other nodes.
func (n *Node) DelayRaft(d time.Duration) {
	delay := func(p *proxy.Proxy) { p.Delay(d) }
	n.forEachPeerProxy(delay, delay)
}

// delayKafka delays the node's Kafka traffic by d in each direction, in addition to
// Config.KafkaRoundTrip.
func (n *Node) delayKafka(d time.Duration) {
	for i := range n.Kafka.Brokers() {
		n.Kafka.Broker(i).Delay(n.kafkaRoundTrip/2 + d)
	}
}

// Heal removes the node's network faults.
func (n *Node) Heal() {
	n.forEachPeerProxy((*proxy.Proxy).Heal, (*proxy.Proxy).Heal)
	if n.Kafka != nil {
		n.Kafka.Heal()
		n.delayKafka(0)
	}
	if n.MySQL != nil {
		n.MySQL.Heal()
	}
}

func (n *Node) forEachPeerProxy(in, out func(*proxy.Proxy)) {
	for _, p := range n.in {
		in(p)
	}
	for _, p := range n.out {
		out(p)
	}
}
