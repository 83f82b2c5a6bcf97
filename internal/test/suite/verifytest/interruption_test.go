package verifytest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"cdcd/internal/test/env/mysqltest"
)

func (f *fixture) workFiles(pattern string) []string {
	files, err := filepath.Glob(filepath.Join(f.workDir, "*", pattern))
	check(f.t, err)
	return files
}

func TestInterruption_ResumesAfterKill(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createItems(5000)
	name := f.addConnector("a", nil)
	props := f.properties(name, nil)
	f.Connector(name, props)
	f.start()
	findings := f.damageItems()

	killed := f.command("--rows-per-second", "50", "--values")
	check(t, killed.Start())
	f.Until(time.Minute, "verify has a checkpoint", func() bool { return len(f.workFiles("*-rows.checkpoint")) > 0 })
	f.verify().want(2).wantOutput("another cdcd verify")
	check(t, killed.Process.Kill())
	killed.wait()
	interrupted := time.Now()
	for _, file := range f.workFiles("*") {
		if data, err := os.ReadFile(file); err != nil || bytes.Contains(data, []byte("confidential")) {
			t.Errorf("%s contains a row value or is unreadable: %v", file, err)
		}
	}

	f.Kill() // the key of the files must survive a restart, and an edit of the throttle
	props[rowLimitProperty] = "100000"
	f.Connector(name, props)
	f.Start()
	f.awaitStreaming(name)
	f.exec("UPDATE items SET n = 1 WHERE id > 2", "UPDATE items SET id = 6000 WHERE id = 4999")
	if r := f.verify().want(1, findings...).results[0]; !r.Resumed || r.Started.IsZero() || r.Started.After(interrupted) || r.Rows != 5000 {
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

// startBlocked starts cdcd verify, and returns when its read of the table items waits for a lock
// on the server. release runs statements under that lock, and then waits for the command.
func (f *fixture) startBlocked(server *mysqltest.Server, args ...string) (release func(statements ...string) *command) {
	f.t.Helper()
	conn, err := server.DB(f.t).Conn(f.t.Context())
	check(f.t, err)
	ask := func(statements ...string) int {
		rows, err := mysqltest.Ask(f.t.Context(), conn, statements...)
		check(f.t, err)
		return len(rows)
	}
	ask("USE "+f.db, "LOCK TABLES items WRITE")
	c := f.command(append(args, "--json")...)
	check(f.t, c.Start())
	f.Until(time.Minute, "verify is blocked", func() bool {
		return ask("SELECT 1 FROM information_schema.processlist WHERE state LIKE '%metadata lock'") > 0
	})
	return func(statements ...string) *command {
		defer conn.Close()
		for _, statement := range statements {
			ask(statement)
		}
		_, _ = conn.ExecContext(f.t.Context(), "UNLOCK TABLES") // the server may have been killed
		return c.wait()
	}
}

func TestInterruption_DuringTheScan(t *testing.T) {
	t.Parallel()
	primary := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	replica := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
	replica.Follow(t, primary)
	f := newFixture(t, setup{server: primary})
	f.exec("CREATE TABLE items (id INT PRIMARY KEY, n INT)", "INSERT INTO items SELECT seq, 0 FROM seq_1_to_100")
	replica.CatchUp(t, primary)
	name := f.addConnector("a", map[string]string{"database.hostname": replica.Addr() + "," + primary.Addr(), "database.port": ""})
	f.start()

	release := f.startBlocked(replica)
	check(t, replica.Kill())
	f.exec("UPDATE items SET n = 1")
	release().want(0)

	release = f.startBlocked(primary)
	f.Kill()
	f.Start()
	release("UPDATE items SET n = 2").want(0)

	release = f.startBlocked(primary, "--timeout", "3s")
	f.Do("PUT", "/connectors/"+name+"/pause")
	f.Until(time.Minute, "the connector is paused", func() bool {
		status, ok := f.Status()
		return ok && status.Connectors()[name].Phase != "running"
	})
	release("UPDATE items SET n = 3").want(2).wantOutput("timed out", "waiting for the connector")
	f.Do("PUT", "/connectors/"+name+"/resume")
	f.awaitStreaming(name)
	if !f.verify().want(0).results[0].Resumed {
		t.Error("the run after the pause did not resume")
	}

	f.startBlocked(primary)("ALTER TABLE items ADD m INT DEFAULT 1", "UPDATE items SET n = 4 WHERE id > 1").want(3, "items outdated id=1")
	f.startBlocked(primary)("DROP TABLE items").want(2).wantOutput("does not exist")
}
