package clustertest

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/overview"
	"cdcd/internal/status"
	"cdcd/internal/suite/released"
	"cdcd/internal/testenv/daemontest"
	"cdcd/offsets"
	"cdcd/sink/target"
)

// TestUpgrade upgrades a cluster of each release node by node under load, with a failover
// while both releases run, and finalizes it. No change may be lost or duplicated.
func TestUpgrade(t *testing.T) {
	for _, release := range released.All() {
		t.Run(string(release), func(t *testing.T) { testUpgrade(t, release) })
	}
}

func testUpgrade(t *testing.T, release released.Release) {
	t.Helper()
	old := daemontest.Released(t, release)
	r := newRig(t, options{binary: old})
	defer r.tally.Print(t)
	stop := r.load(daemontest.Seed(t))
	// The long form also rolls back, upgrades again, and fails over after finalize.
	long := release == released.Last || daemontest.Everything()
	binaries := []string{""}
	if long {
		binaries = []string{"", old, ""}
	}
	for _, binary := range binaries {
		r.exchange(r.Nodes[0], binary)
		r.awaitOverview()
		r.failover()
		for _, n := range r.Nodes[1:] {
			r.exchange(n, binary)
		}
	}
	r.awaitOverview()
	n := r.Nodes[0]
	r.goesBackTo(string(release))
	r.setNewProperty(n, http.StatusBadRequest)
	r.awaitKeyVersion("")
	if out, err := n.Command("cluster", "finalize"); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	r.goesBackTo(offsets.Newest.Release())
	r.setNewProperty(n, http.StatusOK)
	if long {
		r.failover()
	}
	r.awaitKeyVersion(event.LegacyKeys)
	if daemontest.Everything() {
		r.refuses(n, old)
	}
	r.caughtUp()
	stop()
	r.judge().Check(t)
}

// awaitOverview waits until the connector is healthy in the first node's overview. Its rate must be
// unknown, not 0, if it passes through a node of the old release.
func (r *rig) awaitOverview() {
	r.t.Helper()
	r.Until(30*time.Second, "the overview is correct", func() bool {
		var s status.Response[cluster.View, any]
		if _, body := r.Nodes[0].Get("/status"); json.Unmarshal([]byte(body), &s) != nil || len(s.Cluster.Connectors) == 0 {
			return false
		}
		v := s.Cluster
		c := overview.Build(v, time.Now()).Connectors[0]
		for _, m := range v.Members {
			if m.Level < offsets.Newest && (m.ID == v.Node || m.ID == v.Leader || m.ID == c.Node) {
				return c.Health == status.Healthy && c.RowsPerSecond == nil
			}
		}
		return c.Health == status.Healthy && c.RowsPerSecond != nil && *c.RowsPerSecond > 0
	})
}

// setNewProperty adds a property that every earlier release would ignore to the connector's
// configuration, and checks the status code.
func (r *rig) setNewProperty(n *Node, want int) {
	r.t.Helper()
	r.setProperties(n, r.db, map[string]string{"cdcd.snapshot.keys.as.streamed": "true"}, want)
}

// setProperties changes some of a connector's properties, checks the status code and returns the
// response.
func (r *rig) setProperties(n *Node, connector string, changes map[string]string, want int) string {
	r.t.Helper()
	var props map[string]string
	if _, body := n.Do(http.MethodGet, "/connectors/"+connector+"/config"); json.Unmarshal([]byte(body), &props) != nil {
		r.t.Fatalf("cannot read the configuration: %s", body)
	}
	maps.Copy(props, changes)
	code, body := n.Configure(connector, props)
	if code != want {
		r.t.Fatalf("setting properties of %s returned %d, want %d: %s", connector, code, want, body)
	}
	return body
}

// awaitKeyVersion waits until the newest state record has a key version. No record may have
// another one.
func (r *rig) awaitKeyVersion(want event.KeyVersion) {
	r.t.Helper()
	var newest event.KeyVersion
	tail := r.kafka.Tail(r.stateTopic())
	r.Until(30*time.Second, "the state has the key version "+string(want), func() bool {
		records, err := tail.Next(r.t.Context())
		if err != nil {
			r.t.Fatal(err)
		}
		for _, record := range records {
			var envelope struct{ Data target.StateRecord }
			if string(record.Key) != "state" {
				continue
			}
			if err := json.Unmarshal(record.Value, &envelope); err != nil {
				r.t.Fatal(err)
			}
			if newest = envelope.Data.State.Keys; newest != "" && newest != want {
				r.t.Fatalf("a state record has the key version %q, want %q", newest, want)
			}
		}
		return newest == want
	})
}

// goesBackTo checks which release every node can go back to, as the leader says.
func (r *rig) goesBackTo(release string) {
	r.t.Helper()
	var v daemontest.View
	r.Until(30*time.Second, "the leader answers", func() bool { v = r.View(); return v.Leader != "" })
	if v.Release != release {
		r.t.Errorf("the cluster can go back to release %q, not to %q", v.Release, release)
	}
}

// exchange restarts a node with another program.
func (r *rig) exchange(n *Node, binary string) {
	r.t.Helper()
	n.Stop()
	n.Use(binary)
	n.Start()
	r.Ready()
}

// failover kills the owner, and returns when another node has followed and the killed one
// is back.
func (r *rig) failover() {
	r.t.Helper()
	n, began := r.owner(), time.Now()
	n.Kill()
	id := r.bank.Upcoming()
	r.Until(90*time.Second, "another node has taken over", func() bool { return r.arrived(id) })
	r.tally.Fault("owner killed")
	r.tally.Outage("owner killed", time.Since(began))
	n.Start()
	r.Ready()
}

// refuses checks that an earlier release rejects the log of a finalized cluster. Releases 0.1
// and 0.2 exit with the reason, or keep running and report it in /readyz.
func (r *rig) refuses(n *Node, old string) {
	r.t.Helper()
	n.Stop()
	n.Use(old)
	n.Start()
	const reason = "written by a newer version of cdcd"
	daemontest.Until(r.t, 30*time.Second, "the old release rejects the log", nil, func() bool {
		if !n.Running() {
			return strings.Contains(n.Log.Tail(4<<10), reason)
		}
		code, body := n.Get("/readyz")
		return code == http.StatusServiceUnavailable && strings.Contains(body, reason)
	})
	if n.Running() {
		n.Kill()
	}
	n.Use("")
	n.Start()
	r.Ready()
}
