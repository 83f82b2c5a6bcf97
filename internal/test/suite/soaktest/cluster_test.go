package soaktest

import (
	"fmt"
	"net/http"
	"testing"

	"cdcd/internal/test/suite/clustertest"
)

// cluster runs a workload on three nodes.
type cluster struct {
	*workload
	*clustertest.Cluster
}

func newCluster(t *testing.T, binary string) cluster {
	t.Helper()
	w := newWorkload(t)
	return cluster{w, clustertest.New(t, clustertest.Config{Binary: binary, Kafka: w.kafka, Timing: "lan"})}
}

func (c cluster) start() {
	c.Start()
	c.edit()
	c.Until(timeout, "the connector runs", func() bool { return c.Owner(name).Part(name).Phase == "running" })
}

// edit creates the connector, or changes its lists.
func (c cluster) edit() {
	c.props["table.exclude.list"] = fmt.Sprint("shop.private_", c.written)
	if code, body := c.Nodes[0].Configure(name, c.props); code != http.StatusOK && code != http.StatusCreated {
		c.t.Fatalf("edit: %d %s", code, body)
	}
}

func (c cluster) command(args ...string) {
	if out, err := c.Nodes[0].Command(args...); err != nil {
		c.t.Fatalf("cdcd %s: %v: %s", args, err, out)
	}
}

// moveTo drains the other nodes until n owns the connector.
func (c cluster) moveTo(n *clustertest.Node) {
	for _, command := range []string{"drain", "undrain"} {
		for _, other := range c.Others(n) {
			c.command("cluster", command, other.ID)
		}
		c.Until(timeout, n.ID+" runs the connector", func() bool { return n.Part(name).Phase == "running" })
	}
}
