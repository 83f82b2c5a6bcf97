package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

// commandLine runs cdcd in a daemon's directory. In arguments and expectations, $d is the database.
type commandLine struct {
	t       *testing.T
	dir, db string
	flags   []string
}

// start returns the process, and a function that awaits its exit code and output.
func (c commandLine) start(args ...string) (_ *os.Process, expect func(code int, want string)) {
	c.t.Helper()
	binary, err := daemontest.Binary()
	if err != nil {
		c.t.Fatal(err)
	}
	cmd, out := exec.CommandContext(c.t.Context(), binary), &strings.Builder{}
	for _, arg := range args {
		cmd.Args = append(cmd.Args, strings.ReplaceAll(arg, "$d", c.db))
	}
	cmd.Args, cmd.Dir, cmd.Stdout, cmd.Stderr = append(cmd.Args, c.flags...), c.dir, out, out
	if err := cmd.Start(); err != nil {
		c.t.Fatal(err)
	}
	return cmd.Process, func(code int, want string) {
		c.t.Helper()
		err := cmd.Wait()
		c.t.Logf("%q: %v\n%s", args, err, out)
		if cmd.ProcessState.ExitCode() != code || !strings.Contains(out.String(), strings.ReplaceAll(want, "$d", c.db)) {
			c.t.Errorf("want exit code %d and %q", code, want)
		}
	}
}

func (c commandLine) run(line string, code int, want string) {
	c.t.Helper()
	_, expect := c.start(strings.Fields(line)...)
	expect(code, want)
}

func TestSnapshotCommand(t *testing.T) {
	t.Parallel()
	type variant struct {
		version     mysqltest.Version
		exactlyOnce string
		remote      bool
	}
	for _, v := range daemontest.Variants(variant{mysqltest.MariaDB1011, "required", true}, variant{mysqltest.MySQL80, "disabled", false}) {
		t.Run(fmt.Sprint(v), func(t *testing.T) { testSnapshotCommand(t, mysqltest.Shared(t, v.version), v.exactlyOnce, v.remote) })
	}
}

func testSnapshotCommand(t *testing.T, server *mysqltest.Server, exactlyOnce string, remote bool) {
	t.Helper()
	const odd = `a.* \,$`
	db, kafka := server.Database(t), kafkatest.Fake(t)
	for table, key := range map[string]string{"a": "KEY", "slow": "KEY", "hidden": "KEY", odd: "KEY", "keyless": "NOT NULL"} {
		name := db + "." + schema.QuoteName(table)
		server.Exec(t, "CREATE TABLE "+name+" (id INT "+key+")", "INSERT INTO "+name+" VALUES (1), (2), (3)")
	}
	server.Exec(t, "CREATE TABLE "+db+".large (id INT KEY, v LONGTEXT)", "INSERT INTO "+db+".large VALUES (1, ''), (2, REPEAT('x', 1100000))")
	d := newDaemon(t, kafka.Bootstrap(), following(t, server, db, 7761, map[string]string{
		"cdcd.dead.letter.topic": "letters", "table.exclude.list": db + ".hidden", "exactly.once.support": exactlyOnce,
	}))
	d.Start()
	d.streams("it")
	c := commandLine{t: t, dir: d.Dir, db: db}
	if remote {
		c.dir, c.flags = t.TempDir(), []string{"--node", "http://" + d.HTTP()}
	}
	wantRecords := func(table string, want int) {
		t.Helper()
		if records, err := kafka.Read(t.Context(), "it."+db+"."+table); len(records) != want {
			t.Errorf("table %s has %d records (%v), want %d", table, len(records), err, want)
		}
	}

	c.run("snapshot other $d.a", 1, "unknown connector")
	c.run("snapshot it $d.a $d.hidden $d.A $d..*", 1, "uncaptured table $d.hidden, $d.A, $d..*;")
	c.run("snapshot it $d.a $d.keyless", 1, "--blocking")
	c.run("snapshot it $d.a --where missing=1", 1, "$d.a is incomplete")
	c.run("snapshot it $d.a --where missing=1 --blocking --json", 1, `"state": "incomplete"`)
	c.run("snapshot it $d.large", 1, "wrote 1 dead letter")
	c.run("snapshot it $d.large --blocking --json", 1, `"deadLetters": 1`)
	d.Stop() // an idle connector must not count these letters for the next snapshot
	d.Start()
	d.streams("it")
	c.run("snapshot it --cancel", 1, "nothing was cancelled")
	_, expect := c.start("snapshot", "it", "$d.a", "$d."+odd, "--where", "id > 1")
	expect(0, "4 rows read")
	wantRecords("a", 2)
	c.run("snapshot it $d.keyless --blocking --where id=2", 0, "1 row read")
	wantRecords("keyless", 1)
	c.run("snapshot it $d.keyless --surrogate-key id --json", 0, `"rows": 3`)

	lock, err := server.DB(t).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	execute := func(statement string) {
		t.Helper()
		if _, err := lock.ExecContext(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	execute("LOCK TABLES " + db + ".slow WRITE")
	defer execute("UNLOCK TABLES")
	startSlow := func(queued int) (*os.Process, func(int, string)) {
		process, expect := c.start("snapshot", "it", "$d.slow")
		d.Until(wait.Timeout, "the snapshot is queued", func() bool {
			_, body := d.Post("/connectors/it/barrier", "")
			return strings.Count(body, `"slow"`) == queued
		})
		return process, expect
	}
	c.run("snapshot it $d.slow --no-wait", 0, "Queued the snapshot")
	process, expect := startSlow(2)
	_ = process.Signal(os.Interrupt)
	expect(1, "was not cancelled")
	_, expect = startSlow(3)
	c.run("snapshot it $d.slow --cancel", 0, "Cancelled the snapshot of $d.slow.")
	expect(1, "it was cancelled")

	_, expect = startSlow(1)
	d.Kill()
	execute("UNLOCK TABLES")
	d.Start()
	expect(0, "3 rows read")
	wantRecords("slow", 3)

	execute("LOCK TABLES " + db + ".slow WRITE")
	_, expect = startSlow(1)
	c.run("connectors pause it", 0, "Paused connector it.")
	expect(1, "run cdcd connectors resume it")
	c.run("connectors restart it", 0, "remains paused")
	c.run("connectors stop it", 0, "Stopped")
	c.run("connectors list", 0, "stopped")
	c.run("connectors resume it", 0, "Resumed")
	c.run("connectors restart it", 0, "Restarted")
	c.run("connectors delete it", 0, "Deleted")
	c.run("snapshot it $d.a", 1, "available connectors: none")
}
