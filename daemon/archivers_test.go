package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
)

func TestArchivers_Selection(t *testing.T) {
	t.Parallel()
	port := silentPort(t)
	d, _, logs := startNode(t, singleYAML(t, t.TempDir()), map[string]property.Map{
		"on":   shopWith(property.Map{"database.port": port, "cdcd.archive.enabled": "true"}),
		"off":  shopWith(property.Map{"database.port": port}),
		"once": shopWith(property.Map{"database.port": port, "cdcd.archive.enabled": "true", "snapshot.mode": "initial_only"}),
	})
	report := func(name string) *cluster.ArchiveReport {
		if r := d.monitors.sourceReports()[name]; r != nil {
			return r.Archive
		}
		return nil
	}
	await(t, "only one connector has an archiver", func() bool { return report("on") != nil && report("off") == nil && report("once") == nil })
	await(t, "the key is generated", func() bool { return logs.FilterMessageSnippet("back it up").Len() == 1 })
}

func TestArchivers_GrownClusterRefusesDefaults(t *testing.T) {
	t.Parallel()
	node := singleNode(t)
	text, _ := json.Marshal(shopWith(property.Map{"cdcd.archive.enabled": "true"}))
	if err := node.Apply(t.Context(), offsets.PutConnector{Connector: "shop", Config: text}); err != nil {
		t.Fatal(err)
	}
	c := archivedConnector{storedConnector: storedConnector{node: node, name: "shop", worker: config.Worker{DataDir: t.TempDir()}}, log: zap.NewNop()}
	for i, want := range []error{nil, errArchiveNotShared} {
		if err := node.Apply(t.Context(), offsets.SetLive{Nodes: map[string]bool{fmt.Sprint("n", i+1): true}}); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Config(false); !errors.Is(err, want) {
			t.Errorf("%d nodes: got %v, want %v", i+1, err, want)
		}
	}
}

func TestRunner_ConnectorStartsWithoutArchiveDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "archive"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	d, _, logs := startNode(t, singleYAML(t, dir), map[string]property.Map{
		"shop": shopWith(property.Map{"database.port": silentPort(t), "connect.timeout.ms": "50", "cdcd.archive.enabled": "true"}),
	})
	await(t, "the archiver reports the error", func() bool {
		r := d.monitors.sourceReports()["shop"]
		return r != nil && r.Archive != nil && strings.Contains(r.Archive.Error, "create the archive directory")
	})
	await(t, "the connector connects to the server", func() bool { return logs.FilterMessageSnippet("session ended").Len() > 0 })
}
