package verifytest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/cluster"
	"cdcd/daemon"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/topic"
)

// Removing the work directory ends a run as a timeout does, but at a known table.
func TestRepair_FailureReportsUnrepairedTopics(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011)})
	f.createTables("early", "items")
	name := f.addConnector("a", nil)
	f.start()
	f.execUnlogged("DELETE FROM early WHERE id = 1", "DELETE FROM items WHERE id = 1")
	wantFailure := func(c *command, parts ...string) {
		t.Helper()
		c.wantCode(2).wantOutput(parts...)
		if strings.Contains(c.output(), "--repair") {
			t.Errorf("the output advises a flag that was given: %s", c.output())
		}
	}
	removeWorkDir := func() { check(t, os.Rename(f.workDir, filepath.Join(t.TempDir(), "removed"))) } // atomic, unlike os.RemoveAll

	release := f.startBlocked(f.server, name, "--repair", "--yes")
	removeWorkDir()
	wantFailure(release(), "nothing was repaired, because the comparison failed: table "+f.db+".items", "some keys differ")
	f.verify(name).want(1, "early extra id=1", "items extra id=1").wantOutput("run the command with --repair")

	c, answer := f.startRepair(name, "--marked")
	removeWorkDir()
	check(t, answer.Close())
	wantFailure(c.wait(), "the repair stopped after 0 of 2 topics: table "+f.db+".early", "some keys differ")
	f.verify(name, "--repair", "--yes").want(0)
}

// hookedDaemon calls afterRepair after each successful repair request.
type hookedDaemon struct {
	verify.Daemon

	afterRepair func(repair.Response)
}

func (d hookedDaemon) Repair(ctx context.Context, r repair.Request) (repair.Response, error) {
	response, err := d.Daemon.Repair(ctx, r)
	if err == nil {
		d.afterRepair(response)
	}
	return response, err
}

// The repair runs in the test's process, so that it fails directly after a known request.
func TestRepair_FailureReportsConfirmedKeys(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{version: mysqltest.MariaDB1011})
	f.createItems(repair.BatchKeys + 10)
	name := f.addConnector("a", nil)
	f.start()
	f.execUnlogged("UPDATE items SET n = 1")
	f.verify(name).wantCode(1)

	cfg, err := daemon.LoadConfig(filepath.Join(f.Dir, "cdcd.yaml"))
	check(t, err)
	client, err := cluster.Dial(t.Context(), cfg.ClusterConfig())
	check(t, err)
	defer client.Close()
	remote, err := daemon.FetchConnector(t.Context(), cfg, client, name)
	check(t, err)
	topics, err := topic.Open(t.Context(), topic.Config{Kafka: remote.Kafka, Timeout: time.Minute})
	check(t, err)
	defer topics.Close()

	different := int64(repair.BatchKeys + 10)
	wantPartialRepair := func(ctx context.Context, fail func()) {
		t.Helper()
		var confirmed int64
		report, err := verify.Run(ctx, verify.Options{
			Config: &remote.Config, Topics: topics, WorkDir: f.workDir, Restart: true,
			Confirm: func(context.Context, *verify.Report) (bool, error) { return true, nil },
			Daemon: hookedDaemon{remote, func(r repair.Response) {
				confirmed += int64(r.Published)
				fail()
			}},
		})
		if want := "topic " + f.topic(name, "items") + " is partly repaired"; !strings.Contains(fmt.Sprint(err), want) {
			t.Fatalf("got error %v, want %q", err, want)
		}
		if r := report.Results[0]; !r.Partial || r.Repaired != confirmed || r.Counts.Different != different {
			t.Fatalf("got %+v, want %d different and %d repaired", r, different, confirmed)
		}
		f.AwaitMarks(name, "items verify")
		different -= confirmed
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	wantPartialRepair(ctx, cancel)
	// The remaining keys are written, but their recheck fails. This run updates the marks.
	wantPartialRepair(t.Context(), func() { _ = os.RemoveAll(f.workDir) })
}

// The findings are stored during the prompt. A delete would lack the old row, and the plan has none.
func TestRepair_KeepsKeyWhoseRowVanishes(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createItems(3)
	name := f.addConnector("a", nil)
	f.start()
	f.execUnlogged("UPDATE items SET n = 1")
	c, answer := f.startRepair(name, "--json")
	f.execUnlogged("DELETE FROM items WHERE id = 1")
	f.exec("DELETE FROM items WHERE id = 2")
	check(t, answer.Close())
	if r := c.wait().want(1, "items extra id=1").results[0]; r.Repaired != 1 {
		t.Errorf("repaired %d keys, want 1", r.Repaired)
	}
}

func TestRepair_LimitsBytesOfLargeRecords(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createItems(3 * repair.BatchKeys)
	var labels []string
	for i := range 20 { // its schema repeats them, so that a record has over 20 KB
		labels = append(labels, fmt.Sprintf("'%0250d'", i))
	}
	f.exec("ALTER TABLE items ADD label ENUM(" + strings.Join(labels, ",") + ")")
	f.addConnector("a", map[string]string{"value.converter.schemas.enable": "true", "producer.override.compression.type": "lz4"})
	f.start()
	f.execUnlogged("UPDATE items SET n = 1")
	f.verify("--repair", "--yes").want(0)
	if requests := strings.Count(f.Log.String(), "repaired keys"); requests != 3 {
		t.Errorf("got %d requests, want one for 1,000 keys and two for the other 40 MB", requests)
	}
}
