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
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/test/env/configtest"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/schema"
)

func TestArchivers_Selection(t *testing.T) {
	t.Parallel()
	port := silentPort(t)
	d, _, logs := startNode(t, singleYAML(t, t.TempDir()), map[string]property.Map{
		"on":   shopWith(property.Map{"database.port": port, "cdcd.archive.enabled": "true"}),
		"off":  shopWith(property.Map{"database.port": port}),
		"once": shopWith(property.Map{"database.port": port, "cdcd.archive.enabled": "true", "snapshot.mode": "initial_only"}),
	})
	report := d.archiveReportOf
	wait.Until(t, "only one connector has an archiver", func() bool { return report("on") != nil && report("off") == nil && report("once") == nil })
	wait.Until(t, "the key is generated", func() bool { return logs.FilterMessageSnippet("back it up").Len() == 1 })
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
	wait.Until(t, "the archiver reports the error", func() bool {
		r := d.archiveReportOf("shop")
		return r != nil && r.Unlisted && strings.Contains(r.Error, "create the archive directory")
	})
	wait.Until(t, "the connector connects to the server", func() bool { return logs.FilterMessageSnippet("session ended").Len() > 0 })
}

func (d *Daemon) archiveReportOf(name string) *cluster.ArchiveReport {
	if r := d.monitors.sourceReports()[name]; r != nil {
		return r.Archive
	}
	return nil
}

func startArchivingNode(t *testing.T, data string) (*Daemon, property.Map) {
	t.Helper()
	props := shopWith(property.Map{"database.port": silentPort(t), "cdcd.archive.enabled": "true"})
	d, _, _ := startNode(t, singleYAML(t, data), map[string]property.Map{"shop": props})
	return d, props
}

// stopShop stops the connector, and returns when its assignment no longer changes. It first waits
// for the initial assignment, which the leader may otherwise commit after the stop.
func (d *Daemon) stopShop(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	wait.Until(t, "the connector is assigned", func() bool { return d.node.View(ctx).Connectors["shop"].Node != "" })
	if err := errors.Join(d.node.Apply(ctx, offsets.SetTarget{Connector: "shop", Target: offsets.Stopped}), Admin{d.node}.awaitUnplaced(ctx, "shop")); err != nil {
		t.Fatal(err)
	}
}

func (d *Daemon) awaitArchiver(t *testing.T, state, message string) {
	t.Helper()
	wait.Until(t, "the archiver is "+state, func() bool {
		r := d.archiveReportOf("shop")
		return r != nil && r.State == state && strings.Contains(r.Error, message)
	})
}

func TestArchivers_CrashLoopEndsUntilRestart(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	d, props := startArchivingNode(t, data)
	var notes map[string]startNote
	wait.Until(t, "the start is recorded", func() bool {
		notes, _ = readStartNotes(data, archiverStartsFile)
		return notes["shop"].Attempts == 1
	})
	if err := d.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	file := openStartFile(data, archiverStartsFile, zap.NewNop())
	if len(file.saved) > 0 {
		t.Errorf("a graceful stop left %v", file.saved)
	}
	file.save(map[string]startNote{"shop": {notes["shop"].Revision, maxStartAttempts}})
	d, _, _ = startNode(t, singleYAML(t, data), map[string]property.Map{"shop": props})
	d.awaitArchiver(t, "failed", "exited uncleanly")
	if err := (Admin{d.node}).SetTarget(t.Context(), "shop", offsets.Paused); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the leader reports the paused connector's archiver", func() bool {
		c := d.node.View(t.Context()).Connectors["shop"]
		return c.Node == "" && c.Source != nil && c.Source.Archive != nil
	})
	if err := (Admin{d.node}).Restart(t.Context(), "shop"); err != nil {
		t.Fatal(err)
	}
	d.awaitArchiver(t, "starting", "")
}

func TestArchivers_FrontierOfStoppedConnector(t *testing.T) {
	t.Parallel()
	d, props := startArchivingNode(t, t.TempDir())
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	at := func(offset uint64) event.Position {
		return event.Position{Flavor: event.MySQL, Server: "a", File: "binlog.000001", Offset: offset}
	}
	cfg, _, err := d.worker.ParseConfig("shop", props)
	check(err)
	check(prepareArchive(cfg.Archive, zap.NewNop()))
	a, err := archive.Open(t.Context(), *cfg.Archive)
	check(err)
	w := a.NewWriter(t.Context(), archive.WriterConfig{Number: 1, Start: at(100)})
	w.Mark(new(at(900)), 1)
	check(errors.Join(w.Flush(), w.Close(), a.Close()))
	d.stopShop(t)
	for _, step := range [][2]uint64{{200, 900}, {50, 50}} {
		sc := StoredConnector{store: connectWorker{node: d.node}.offsetStore("shop"), level: offsets.Newest}
		check(sc.Reset(t.Context(), event.State{N: 1, Position: at(step[0])}))
		wait.Until(t, fmt.Sprint("the frontier is ", step[1]), func() bool {
			running := d.monitors.running.Load()
			if running == nil || !(*running)["shop"].stopped {
				return false
			}
			pos, known := (*running)["shop"].connector.Frontier()
			return known && pos.Offset == step[1] && d.archiveReportOf("shop") == nil
		})
	}
}

func TestArchivers_TablesFollowHistory(t *testing.T) {
	t.Parallel()
	d, _ := startArchivingNode(t, t.TempDir())
	d.stopShop(t)
	ctx := t.Context()
	c := archivedConnector{storedConnector: storedConnector{node: d.node, name: "shop"}}
	tables := c.watchTables(configtest.Parsed(t, "table.exclude.list", "d.b").Filter)
	for i, want := range []string{"[d.a]", "[d.a]", "[d.a d.c]"} {
		table := &schema.Table{ID: schema.ID{Database: "d", Name: "abc"[i : i+1]}, Version: schema.Version(i + 1), Columns: []schema.Column{{Name: "id", Type: schema.TypeInt}}}
		sc := StoredConnector{store: connectWorker{node: d.node}.offsetStore("shop"), level: offsets.Newest}
		if err := errors.Join(sc.loadRaftState(ctx), sc.DefineTable(ctx, table, event.State{N: 1, Schema: table.Version})); err != nil {
			t.Fatal(err)
		}
		if got, err := tables(ctx); err != nil || fmt.Sprint(got) != want {
			t.Errorf("version %d: got %v, %v; want %s", table.Version, got, err, want)
		}
	}
}
