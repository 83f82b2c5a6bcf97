package clustertest

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/released"
	"cdcd/offsets"
)

// restProps returns the configuration of a second connector for the rig's server.
func (r *rig) restProps(prefix string, serverID int) map[string]string {
	props := daemontest.Capturing(r.server, r.db, 1)
	props["topic.prefix"], props["database.server.id"] = prefix, fmt.Sprint(serverID)
	return withMySQLFromEnv(map[string]map[string]string{prefix: props})[prefix]
}

// patchConcurrently sets one property for each request, through the given nodes, and checks
// that all properties are stored.
func (r *rig) patchConcurrently(connector, prefix string, nodes []*Node) {
	r.t.Helper()
	const requests = 9
	var wg sync.WaitGroup
	for i := range requests {
		wg.Go(func() {
			url := "http://" + nodes[i%len(nodes)].HTTP() + "/connectors/" + connector + "/config"
			req, _ := http.NewRequestWithContext(r.t.Context(), http.MethodPatch, url, strings.NewReader(fmt.Sprintf(`{"%s.%d":"x"}`, prefix, i)))
			req.Header.Set("Content-Type", "application/json")
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				r.t.Error(err)
				return
			}
			defer resp.Body.Close()
			if resp.StatusCode != http.StatusOK {
				r.t.Errorf("PATCH %d: %s", i, resp.Status)
			}
		})
	}
	wg.Wait()
	if _, config := nodes[0].Get("/connectors/" + connector + "/config"); strings.Count(config, `"`+prefix+".") != requests {
		r.t.Errorf("want %d properties %s.*: %s", requests, prefix, config)
	}
}

func (r *rig) transferLeadership(to *Node) {
	r.t.Helper()
	if out, err := to.Command("cluster", "transfer", to.ID); err != nil {
		r.t.Fatalf("%v: %s", err, out)
	}
	r.Ready()
}

// TestMixedCluster_Configuration changes configurations while the leader runs an older
// release, and then while it runs this one.
func TestMixedCluster_Configuration(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, release := range released.All() {
		t.Run(string(release), func(t *testing.T) {
			r := newRig(t, options{binary: daemontest.Released(t, release)})
			old, upgraded := r.Nodes[0], r.Nodes[1:]
			for _, n := range upgraded {
				r.exchange(n, "")
			}
			r.transferLeadership(old)
			n := upgraded[0]

			refusal := "node n1 runs release " + string(release)
			if out, err := n.Command("cluster", "finalize"); err == nil || !strings.Contains(out, refusal) {
				t.Errorf("finalize: %v: %s", err, out)
			}
			if out, _ := n.Command("cluster", "status"); strings.Count(out, " "+string(release)) != 1 || strings.Count(out, " "+offsets.Newest.Release()) != len(upgraded) {
				t.Errorf("the status lacks releases:\n%s", out)
			}
			want := http.StatusAccepted
			if release == released.V01 {
				want = http.StatusConflict
			}
			if code, body := n.Do(http.MethodPut, "/connectors/"+r.db+"/topics/reset"); code != want {
				t.Errorf("topics/reset: %d %s", code, body)
			}
			props := r.restProps("second", 7002)
			newer := maps.Clone(props)
			newer["cdcd.snapshot.keys.as.streamed"] = "true"
			pulsar := r.restProps("third", 7003)
			maps.DeleteFunc(pulsar, func(name, _ string) bool {
				return strings.HasPrefix(name, "producer.override.") || strings.HasPrefix(name, "topic.creation.")
			})
			pulsar["cdcd.sink.type"], pulsar["cdcd.sink.pulsar.client.serviceUrl"] = "pulsar", "pulsar://127.0.0.1:1"
			if release < released.V03 {
				r.requireFinalize(n, map[string]map[string]string{"second": newer, "third": pulsar})
			}
			if code, body := n.Configure("second", props); code != http.StatusCreated {
				t.Fatalf("%d %s", code, body)
			}
			r.patchConcurrently("second", "old", upgraded[:1])
			r.transferLeadership(n)
			r.patchConcurrently("second", "new", upgraded)

			r.exchange(old, "")
			if out, err := n.Command("cluster", "finalize"); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			if code, body := old.Configure("second", newer); code != http.StatusOK {
				t.Errorf("after finalize: %d %s", code, body)
			}
			if code, body := old.Configure("third", pulsar); code != http.StatusCreated {
				t.Errorf("a Pulsar connector after finalize: %d %s", code, body)
			}
		})
	}
}

// requireFinalize checks that each connector is refused because the upgrade is not finalized.
func (r *rig) requireFinalize(n *Node, connectors map[string]map[string]string) {
	r.t.Helper()
	for name, props := range connectors {
		if code, body := n.Configure(name, props); code != http.StatusBadRequest || !strings.Contains(body, "cdcd cluster finalize") {
			r.t.Errorf("%s: %d %s", name, code, body)
		}
	}
}

// TestUnresolvedReference_MovesConnector creates connectors whose variable is set on one node only.
func TestUnresolvedReference_MovesConnector(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	r := newRig(t, options{})
	host := r.Nodes[0]
	t.Setenv("CDCD_TEST_PASSWORD", r.server.Password) // only a node that restarts inherits it
	r.exchange(host, "")
	names := []string{"a", "b", "c"}
	for i, name := range names {
		props := r.restProps(name, 7002+i)
		props["database.password"] = "${env:CDCD_TEST_PASSWORD}"
		if code, body := host.Configure(name, props); code != http.StatusCreated {
			t.Fatalf("%d %s", code, body)
		}
	}
	r.Until(time.Minute, "all connectors run on "+host.ID, func() bool {
		view := r.View()
		for _, name := range names {
			if c := view.Connectors[name]; c.Node != host.ID || c.Phase != "running" {
				return false
			}
		}
		return true
	})
}
