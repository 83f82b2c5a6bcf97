package verifytest

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"cdcd/internal/testenv/daemontest"
	"cdcd/internal/testenv/mysqltest"
)

func (f *fixture) workFiles(pattern string) []string {
	files, err := filepath.Glob(filepath.Join(f.workDir, "*", pattern))
	check(f.t, err)
	return files
}

// startUntilCheckpoint starts cdcd verify, and returns when it has checkpointed some rows.
func (f *fixture) startUntilCheckpoint(args ...string) *command {
	f.t.Helper()
	c := f.command(append(args, "--json")...)
	check(f.t, c.Start())
	f.Until(time.Minute, "verify has a checkpoint", func() bool { return len(f.workFiles("*-rows.checkpoint")) > 0 })
	return c
}

// verifyAround suspends a run in the middle of a table of 1,000 rows, and calls disturb.
func (f *fixture) verifyAround(disturb func(), args ...string) *command {
	f.t.Helper()
	c := f.startUntilCheckpoint(append(args, "--rows-per-second", "200")...)
	check(f.t, c.Process.Signal(syscall.SIGSTOP))
	disturb()
	check(f.t, c.Process.Signal(syscall.SIGCONT))
	return c.wait()
}

func TestInterruption_ResumesAfterKill(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createItems(5000)
	f.addConnector("a", nil)
	f.start()
	findings := f.damageItems()

	killed := f.startUntilCheckpoint("--rows-per-second", "50", "--values")
	f.verify().want(2).wantOutput("another cdcd verify")
	check(t, killed.Process.Kill())
	killed.wait()
	for _, file := range f.workFiles("*") {
		if data, err := os.ReadFile(file); err != nil || bytes.Contains(data, []byte("confidential")) {
			t.Errorf("%s contains a row value or is unreadable: %v", file, err)
		}
	}

	f.exec("UPDATE items SET n = 1 WHERE id > 2", "UPDATE items SET id = 6000 WHERE id = 4999")
	if r := f.verify().want(1, findings...).results[0]; !r.Resumed || r.Rows != 5000 {
		t.Errorf("got %+v, want a resumed run of 5000 rows", r)
	}
	if files := f.workFiles("*"); len(files) > 0 {
		t.Errorf("a complete run left %v", files)
	}
}

func TestInterruption_ExpiredRecordsAreUnknown(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createItems(3)
	topic := f.topic(f.addConnector("a", nil), "items")
	f.kafka.CreateTopic(t, topic, 1, nil)
	f.start()
	f.verify().want(0)
	var before kadm.Offsets
	before.AddOffset(topic, 0, 1, -1)
	_, err := kadm.NewClient(f.client()).DeleteRecords(t.Context(), before)
	check(t, err)
	f.verify().want(4, "items unknown id=1").wantOutput("retention")
	f.verify("--repair", "--yes").want(0)
}

func TestInterruption_DuringTheScan(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("takes a minute; set CDCD_TEST_ALL")
	}
	t.Parallel()
	primary, replica := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own()), mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
	replica.Follow(t, primary)
	f := newFixture(t, setup{server: primary})
	f.exec("CREATE TABLE items (id INT PRIMARY KEY, n INT)", "INSERT INTO items SELECT seq, 0 FROM seq_1_to_1000")
	replica.CatchUp(t, primary)
	name := f.addConnector("a", map[string]string{"database.hostname": replica.Addr() + "," + primary.Addr(), "database.port": ""})
	f.start()

	f.verifyAround(func() { f.Kill(); f.exec("UPDATE items SET n = 1"); f.Start() }).want(0)

	f.verifyAround(func() { f.Do("PUT", "/connectors/"+name+"/pause") }, "--timeout", "2s").want(2).wantOutput("paused")
	f.Do("PUT", "/connectors/"+name+"/resume")
	f.awaitStreaming(name)
	if !f.verify().want(0).results[0].Resumed {
		t.Error("the run after the pause did not resume")
	}

	f.verifyAround(func() { check(t, replica.Kill()); f.exec("UPDATE items SET n = 2") }).want(0)
	f.verifyAround(func() { f.exec("ALTER TABLE items ADD m INT DEFAULT 1", "UPDATE items SET n = 3 WHERE id > 1") }).want(3, "items outdated id=1")
	f.verifyAround(func() { f.exec("DROP TABLE items") }).want(2).wantOutput("does not exist")
}
