package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/daemon"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/tier"
	"cdcd/offsets"
)

// daemon starts the node; nil says that the test has failed.
func (f folder) daemon() *daemon.Daemon {
	s, err := daemon.LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.NewNop())
	if err != nil {
		f.t.Error(err)
		return nil
	}
	d, err := daemon.Start(f.t.Context(), s, zap.NewNop())
	if err != nil {
		f.t.Error(err)
		return nil
	}
	return d
}

// pair is a cluster of two that runs the connector shop, whose password is in a file.
func pair(t *testing.T) (folders []folder, nodes []*daemon.Daemon, password string) {
	t.Helper()
	password = filepath.Join(t.TempDir(), "password")
	if err := os.WriteFile(password, []byte("hidden"), 0o600); err != nil {
		t.Fatal(err)
	}
	folders, nodes = []folder{newFolder(t), newFolder(t)}, make([]*daemon.Daemon, 2)
	addresses := []string{daemontest.Address(t), daemontest.Address(t)}
	var wg sync.WaitGroup
	for i, f := range folders {
		f.password = "${file:" + password + "}"
		f.connector("shop", "no_data")
		f.join(fmt.Sprintf("n%d", i+1), addresses[i], fmt.Sprintf("{n1: %q, n2: %q}", addresses[0], addresses[1]))
		wg.Go(func() { nodes[i] = f.daemon() })
	}
	wg.Wait()
	if t.Failed() {
		t.FailNow()
	}
	return folders, nodes, password
}

// TestRun_WithoutALeader: a connector that waits for the cluster says so, and a script sees
// that the view is an old one.
func TestRun_WithoutALeader(t *testing.T) {
	folders, nodes, _ := pair(t)
	defer func() { _ = nodes[1].Stop(t.Context()) }()
	if err := nodes[1].Node().Apply(t.Context(), offsets.Drain{Node: "n1", Drained: true}); err != nil {
		t.Fatal(err)
	}
	daemontest.Until(t, 30*time.Second, "the node that stays has the connector", nil, func() bool {
		return nodes[1].Components()["connector shop"] != nil
	})
	if err := nodes[0].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	daemontest.Until(t, 30*time.Second, "the connector waits for the cluster", nil, func() bool {
		shop := nodes[1].Components()["connector shop"]
		return shop != nil && shop.Ready() != nil && shop.Ready().Error() == "starting: the cluster has no leader"
	})
	out, err := commands(t, filepath.Join(folders[1].path, "cdcd.yaml"), "cluster status")
	if err == nil || !strings.Contains(err.Error(), "the cluster leader is unavailable") || !strings.Contains(out, "showing the local state of node n2") {
		t.Errorf("cluster status: %v\n%s", err, out)
	}
}

// TestRun_LackingNodeRunsNothing: a node that lacks what a connector refers to would fail
// to run it, while another one runs it.
func TestRun_LackingNodeRunsNothing(t *testing.T) {
	tier.Slow(t)
	folders, nodes, password := pair(t)
	defer func() { _ = nodes[1].Stop(t.Context()) }()
	if err := errors.Join(nodes[0].Stop(t.Context()), os.Remove(password)); err != nil {
		t.Fatal(err)
	}
	again := folders[0].daemon()
	if again == nil {
		t.FailNow()
	}
	defer func() { _ = again.Stop(t.Context()) }()
	daemontest.Until(t, 30*time.Second, "the node reports the unresolved reference", nil, func() bool {
		err := again.Components()["cluster"].Ready() // reports a missing leader first
		if err == nil {
			t.Fatal("the node is ready")
		}
		return strings.HasPrefix(err.Error(), "connector shop: a reference in the configuration cannot be resolved on this node")
	})
	daemontest.Until(t, 30*time.Second, "the connector is on the other node", nil, func() bool {
		return again.Node().View(t.Context()).Connectors["shop"].Node == "n2"
	})
}
