package clustertest

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
)

// Config describes a test cluster.
type Config struct {
	Binary string             // defaults to daemontest.Binary
	Nodes  int                // defaults to 3
	Timing string             // cluster.timing, "" for the default
	Kafka  *kafkatest.Cluster // nil for Pulsar-only nodes
	Pulsar map[string]string  // the pulsar section of cdcd.yaml
	MySQL  *mysqltest.Server  // nil if the test registers connectors with their own addresses
	// KafkaRoundTrip is added to the round trip between each node and Kafka. Heal keeps it.
	KafkaRoundTrip time.Duration
	// Connectors maps connector names to properties. database.hostname and database.port are
	// replaced with references to each node's own MySQL proxy.
	Connectors map[string]map[string]string
}

// Cluster is a set of cdcd processes. Only one goroutine may start and stop nodes; the other
// methods may be called concurrently.
type Cluster struct {
	Nodes []*Node
	t     testing.TB
}

// secret is the cluster.secret of all nodes.
const secret = "sixteen bytes and then some more"

// The environment variables that hold a node's MySQL address.
const (
	hostReference = "CDCD_TEST_MYSQL_HOST"
	portReference = "CDCD_TEST_MYSQL_PORT"
)

// New creates a cluster without starting it. The cluster stops when the test ends.
func New(t testing.TB, c Config) *Cluster {
	t.Helper()
	if c.Nodes == 0 {
		c.Nodes = 3
	}
	cl := &Cluster{t: t}
	listen := map[string]string{}
	for i := range c.Nodes {
		n := &Node{ID: fmt.Sprintf("n%d", i+1), t: t, in: map[string]*proxy.Proxy{}, out: map[string]*proxy.Proxy{}}
		cl.Nodes, listen[n.ID] = append(cl.Nodes, n), daemontest.Address(t)
	}
	for _, from := range cl.Nodes {
		for _, to := range cl.Nodes {
			if from != to {
				p := proxy.Start(t, listen[to.ID])
				from.out[to.ID], to.in[from.ID] = p, p
			}
		}
	}
	for _, n := range cl.Nodes {
		n.setUp(c, listen[n.ID])
	}
	return cl
}

// setUp creates a node's Kafka and MySQL proxies and its daemon.
func (n *Node) setUp(c Config, listen string) {
	n.t.Helper()
	var brokers []string
	if c.Kafka != nil {
		n.Kafka = proxy.StartKafka(n.t, c.Kafka.Brokers()...)
		n.kafkaRoundTrip = c.KafkaRoundTrip
		n.delayKafka(0)
		brokers = n.Kafka.Brokers()
	}
	peers := map[string]string{n.ID: listen}
	for id, p := range n.out {
		peers[id] = p.Addr()
	}
	section := map[string]string{"secret": secret}
	if c.Timing != "" {
		section["timing"] = c.Timing
	}
	var host, port string
	if c.MySQL != nil {
		n.MySQL = proxy.Start(n.t, c.MySQL.Addr())
		host, port, _ = net.SplitHostPort(n.MySQL.Addr())
	}
	n.Daemon = daemontest.New(n.t, daemontest.Config{
		Binary: c.Binary, Kafka: strings.Join(brokers, ","), Pulsar: c.Pulsar, Connectors: withMySQLFromEnv(c.Connectors),
		Node: n.ID, Listen: listen, Peers: peers, Cluster: section, CountKills: true,
		Environment: []string{hostReference + "=" + host, portReference + "=" + port},
	})
}

// withMySQLFromEnv returns copies of the connectors that read the MySQL address from the
// environment.
func withMySQLFromEnv(connectors map[string]map[string]string) map[string]map[string]string {
	out := map[string]map[string]string{}
	for name, props := range connectors {
		out[name] = maps.Clone(props)
		out[name]["database.hostname"] = "${env:" + hostReference + "}"
		out[name]["database.port"] = "${env:" + portReference + "}"
	}
	return out
}

// Start starts all nodes and waits until they are ready.
func (c *Cluster) Start() {
	c.t.Helper()
	for _, n := range c.Nodes {
		n.Start()
	}
	c.Ready()
}

// Ready waits until every node is ready and the leader sees all members as live.
func (c *Cluster) Ready() {
	c.t.Helper()
	c.Until(60*time.Second, "every node is ready", func() bool {
		for _, n := range c.Nodes {
			if code, _ := n.Get("/readyz"); code != http.StatusOK {
				return false
			}
		}
		live := 0
		for _, m := range c.View().Members {
			if m.Live {
				live++
			}
		}
		return live == len(c.Nodes)
	})
}

// Until is like [daemontest.Until], but also logs each node's status if the wait fails the test.
func (c *Cluster) Until(limit time.Duration, description string, cond func() bool) {
	c.t.Helper()
	met := false
	defer func() {
		if met {
			return
		}
		for _, n := range c.Nodes {
			_, body := n.Get("/status")
			c.t.Logf("%s, running %v: %s", n.ID, n.Running(), body)
		}
	}()
	daemontest.Until(c.t, limit, description, nil, cond)
	met = true
}

// View returns the cluster status as the raft leader reports it, from the first node that can
// reach the leader. It returns the zero View if no node can.
func (c *Cluster) View() daemontest.View {
	views := make(chan daemontest.View, len(c.Nodes))
	for _, n := range c.Nodes {
		go func() {
			s, ok := n.Status()
			if !ok || s.Cluster.Stale {
				s.Cluster = daemontest.View{}
			}
			views <- s.Cluster
		}()
	}
	for range c.Nodes {
		if v := <-views; v.Leader != "" {
			return v
		}
	}
	return daemontest.View{}
}

// LeaderView is like View, but waits until a node can reach the leader. Use it outside polling loops.
func (c *Cluster) LeaderView() (v daemontest.View) {
	c.t.Helper()
	c.Until(60*time.Second, "a node leads", func() bool { v = c.View(); return c.nodeByID(v.Leader) != nil })
	return v
}

// Leader waits for a leader and returns it.
func (c *Cluster) Leader() *Node {
	c.t.Helper()
	return c.nodeByID(c.LeaderView().Leader)
}

// Owner waits until a node runs the connector, and returns that node.
func (c *Cluster) Owner(connector string) *Node {
	c.t.Helper()
	var n *Node
	c.Until(90*time.Second, "a node runs "+connector, func() bool {
		p := c.View().Connectors[connector]
		n = c.nodeByID(p.Node)
		return n != nil && p.Phase == "running"
	})
	return n
}

// awaitStopped waits until the leader reports that a connector is stopped and has ended.
func (c *Cluster) awaitStopped(limit time.Duration, name string) {
	c.t.Helper()
	c.Until(limit, name+" is stopped", func() bool {
		p := c.View().Connectors[name]
		return p.Target == "stopped" && p.Node == "" && p.Phase == ""
	})
}

// nodeByID returns the node with the given ID, or nil.
func (c *Cluster) nodeByID(id string) *Node {
	for _, n := range c.Nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// Others returns all nodes except the given one.
func (c *Cluster) Others(except *Node) (others []*Node) {
	for _, n := range c.Nodes {
		if n != except {
			others = append(others, n)
		}
	}
	return others
}

// Heal removes all network faults.
func (c *Cluster) Heal() {
	for _, n := range c.Nodes {
		n.Heal()
	}
}

// Daemons returns the nodes' daemons, keyed by node ID.
func (c *Cluster) Daemons() map[string]*daemontest.Daemon {
	out := map[string]*daemontest.Daemon{}
	for _, n := range c.Nodes {
		out[n.ID] = n.Daemon
	}
	return out
}

// Hold intercepts one Kafka request or response and delays it until it is released. The
// callback is called for each node's proxy and selects the message to intercept. The first
// match on any node wins. Hold returns nil if ctx ends before a match.
func (c *Cluster) Hold(ctx context.Context, hold func(*proxy.Kafka) *proxy.Hold) *proxy.Hold {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	held := make(chan *proxy.Hold, len(c.Nodes))
	for _, n := range c.Nodes {
		h := hold(n.Kafka)
		go func() {
			if h.Wait(ctx) != nil {
				h.Release() // the proxy may have held a message since Wait returned
				h = nil
			}
			held <- h
		}()
	}
	var first *proxy.Hold
	for range c.Nodes {
		h := <-held
		switch {
		case h != nil && first == nil:
			first = h
			cancel()
		case h != nil:
			h.Release()
		}
	}
	return first
}
