package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/sink/target"
)

func TestStart_DeferredEditHidesColumn(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	n, shop := startShop(t, levelOneDirectory(t))
	runs := func() bool { return len(n.runner.manager.Runs()) == 1 }
	wait.Until(t, "the connector runs", runs)
	n.update("shop.json", shop("a", "debezium.version", "3.7", "column.exclude.list", "shop.customers.email"))
	isHeld := func() bool {
		c := n.Components()[ConnectorPrefix+"shop"]
		return !runs() && c != nil && strings.Contains(fmt.Sprint(c.Ready()), "does not run the stored configuration")
	}
	wait.Until(t, "the connector stops", isHeld)
	n.restartWith("watch: true", "watch: false")
	wait.Until(t, "the connector is held after a restart", isHeld)

	s, err := LoadSettings(filepath.Join(n.root.path, "cdcd.yaml"), zap.NewNop())
	n.must(err)
	client, err := cluster.Dial(t.Context(), s.Config.ClusterConfig())
	n.must(err)
	n.must(client.Finalize(t.Context()), client.Close())
	wait.Until(t, "the edited connector runs", func() bool {
		all := n.runner.manager.Runs()
		if len(all) > 0 && !strings.Contains(string(all[0].Config), "column.exclude.list") {
			t.Fatal("the stored configuration runs")
		}
		return len(all) > 0
	})
}

// Two nodes start together. Only the one that does not run the connector has the edit.
func TestStart_PeerHasEditedFile(t *testing.T) {
	t.Parallel()
	checkWaitsForPeer(t, "file replaces the configuration", true)
}

// A starting node votes before it can list its edits.
func TestStart_PeerCannotListEditsYet(t *testing.T) {
	t.Parallel()
	checkWaitsForPeer(t, "HTTP server started", false) // as the leader, it would assign nothing yet
}

// checkWaitsForPeer restarts a cluster, and blocks the node with an edited file when it logs the
// given message. The owner must not run the old configuration meanwhile. If awaitAssignment is set,
// the node stays blocked until the owner has been assigned the connector.
func checkWaitsForPeer(t *testing.T, message string, awaitAssignment bool) {
	t.Helper()
	shop := shopFiles(t)
	nodes := startWatchCluster(t, shop("a"))
	owner, editor := nodes[0], nodes[1]
	for _, id := range []string{"n1", "n2"} {
		owner.must(owner.node.Apply(t.Context(), offsets.Drain{Node: id, Drained: true}))
	}
	wait.Until(t, "n0 runs the connector", func() bool { return len(owner.runner.manager.Runs()) == 1 })
	var wg sync.WaitGroup
	for _, n := range nodes {
		wg.Go(n.stop)
	}
	wg.Wait()

	editor.mount("shop.json", shop("a", "column.exclude.list", "shop.customers.email"))
	s, err := LoadSettings(filepath.Join(editor.root.path, "cdcd.yaml"), zap.NewNop())
	editor.must(err)
	submit := make(chan struct{})
	core, _ := observer.New(zap.InfoLevel)
	log := zap.New(core, zap.Hooks(func(e zapcore.Entry) error {
		if strings.Contains(e.Message, message) {
			<-submit
		}
		return nil
	}))
	wg.Go(func() { editor.Daemon, err = Start(t.Context(), s, log) })
	release := sync.OnceFunc(func() { close(submit); wg.Wait() })
	defer release()
	startWatchNodes(owner)
	wait.Until(t, "n0 waits or starts the connector", func() bool {
		waits := owner.logs.FilterMessageSnippet("waiting for other nodes to submit").Len() > 0
		return (waits && (!awaitAssignment || len(owner.runner.starter.listRuns()) > 0)) || len(owner.runner.manager.Runs()) > 0
	})
	if len(owner.runner.manager.Runs()) > 0 {
		t.Fatal("n0 runs the old configuration while n1 submits the edit")
	}
	starter := owner.runner.starter
	starter.mu.Lock()
	held := starter.heldByPeers("shop")
	starter.mu.Unlock()
	if !held {
		t.Error("n0 does not hold the connector while it waits")
	}
	release()
	editor.must(err)
	wait.Until(t, "n0 runs the edit", func() bool {
		all := owner.runner.manager.Runs()
		return len(all) > 0 && strings.Contains(string(all[0].Config), "column.exclude.list")
	})
}

func TestExamineArchive_WarnsOfAbandonedDirectory(t *testing.T) {
	var s Settings
	s.Config.Node.Data = t.TempDir()
	old := folder{t, filepath.Join(s.Config.Node.Data, "archive", "shop")}
	if err := os.MkdirAll(old.path, 0o700); err != nil {
		t.Fatal(err)
	}
	old.write(archive.Name{Chain: archive.ChainID{Number: 1}}.String(), "")
	r := s.examineArchive(t.Context(), &archive.Config{Store: objectstore.Config{URL: "file://" + t.TempDir()}, Prefix: "shop/"})
	if len(r.Found) != 1 || r.Found[0].Fatal || !strings.Contains(r.Found[0].Text, old.path) {
		t.Errorf("got %v, want a warning that names %s", r.Found, old.path)
	}
}

func TestPulsar_CheckWarnsOfRetention(t *testing.T) {
	t.Parallel()
	s := Settings{Config: Config{Pulsar: kafkaProperties{"client.serviceUrl": "pulsar://" + daemontest.Address(t)}}}
	cfg, _, err := s.worker().ParseConfig("shop", shopWith(property.Map{sinkTypeProperty: "pulsar"}))
	if err != nil {
		t.Fatal(err)
	}
	r := s.sinkTarget(cfg).Examine(t.Context(), target.Needs{})
	if !slices.ContainsFunc(r.Found, func(f event.Finding) bool {
		return !f.Fatal && strings.Contains(f.Text, "are lost") && strings.Contains(f.Fix, "set-retention public/default")
	}) {
		t.Errorf("got %v, want a warning about loss", r.Found)
	}
}
