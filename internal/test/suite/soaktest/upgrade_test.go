package soaktest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/released"
)

func TestMixedCluster_PrunesOnlyAfterFinalize(t *testing.T) {
	c := newCluster(t, daemontest.Released(t, released.V03))
	c.start()
	c.churn("scratch", 50)
	c.sync()
	c.purge(1)
	first := c.Nodes[0]
	hasScratch := func() bool {
		out, err := first.Command("schema", "show", "--connector", name, "--table", fmt.Sprint("scratch.stage_", c.tables-40))
		if err != nil && !strings.Contains(out, "no matching table definition") {
			t.Fatalf("schema show: %v: %s", err, out)
		}
		return err == nil
	}
	for _, n := range c.Nodes {
		n.Kill()
		n.Use("")
		n.Start()
		c.Ready()
		if n == first {
			c.moveTo(first)
			time.Sleep(1500 * time.Millisecond) //nolint:forbidigo // a session would prune after a second
			c.moveTo(c.Nodes[1])
			c.sync()
		}
	}
	if !hasScratch() || strings.Contains(first.Log.String(), "cannot prune") {
		t.Fatal("a node tried to prune before finalize")
	}
	c.command("cluster", "finalize")
	c.purge(1)
	c.edit()
	c.Until(time.Minute, "raft and the state topic are pruned", func() bool { return c.measureState() < 10_000 && !hasScratch() })

	// A deletion does not wait for a purge.
	c.churn("scratch", 50)
	c.sync()
	if !hasScratch() {
		t.Fatal("the history lacks a table that the binlog has")
	}
	first.Do(http.MethodDelete, "/connectors/"+name)
	c.Until(time.Minute, "the deletion prunes the history", func() bool { return strings.Contains(c.Leader().Log.String(), "of a deleted connector") })
	c.edit()
	c.sync()
	if hasScratch() {
		t.Error("the re-created connector has the whole history")
	}
}
