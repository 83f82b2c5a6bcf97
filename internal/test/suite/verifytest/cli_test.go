package verifytest

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

func TestCommand(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id VARCHAR(20) PRIMARY KEY, v TEXT)", "INSERT INTO t VALUES ('a', 'old-value'), ('b', 'x')")
	a, b := f.addConnector("a", nil), f.addConnector("b", nil)
	f.verify("--timeout", "100ms").want(2).wantOutput("the daemon must be running")
	f.start()
	f.command().wait().want(0).wantOutput(f.topic(a, "t")+": equal (2 rows, 2 records)", f.topic(b, "t")+": equal")
	f.verify("other").want(2).wantOutput("available connectors: " + a)
	f.verify(a, f.db+".other").want(2).wantOutput(f.db + ".other")

	f.execUnlogged("UPDATE t SET v = 'new-value' WHERE id = 'a'", "DELETE FROM t WHERE id = 'b'", "INSERT INTO t VALUES ('\x1b[2J\u009b', 'x')")
	out := f.command(a).wait().wantCode(1).wantOutput("1 missing, 1 extra, 1 different", `id="a"  columns: v  (partition`, `[2J\u009b`, "--repair can fix 3 keys").output()
	if strings.ContainsAny(out, "\x1b\u009b") || strings.Contains(out+f.verify(a).output(), "-value") {
		t.Errorf("the output contains control characters or values: %q", out)
	}
	f.command(a, "--values").wait().wantOutput(`v: table "new-value", topic "old-value"`)
	f.command(a, "--max-findings", "0").wait().wantCode(1).wantOutput("3 not shown")

	f.verify(a, "--repair").want(2).wantOutput("pass --yes")
	interruptPrompt(f, a)
	c := f.command("--repair", "--json", "--max-findings", "0")
	c.Stdin = strings.NewReader("no\n" + b + "\n")
	c.wait().wantCode(1).wantOutput("Nothing was changed")
	f.verify(a).wantCode(1)

	if code, body := f.Do(http.MethodPut, "/connectors/"+a+"/pause"); code != http.StatusAccepted {
		t.Fatal(body)
	}
	f.Until(time.Minute, "the connector is paused", func() bool {
		status, ok := f.Status()
		return ok && status.Cluster.Connectors[a].Node == ""
	})
	f.command().wait().wantCode(2).wantOutput("connector "+a+": ", "paused", f.topic(b, "t")+": equal")
}

// interruptPrompt sends SIGINT while the command waits for the rest of an answer.
func interruptPrompt(f *fixture, name string) {
	c, _ := f.startRepair(name, "--json")
	check(f.t, c.Process.Signal(os.Interrupt))
	c.wait().wantCode(2).wantOutput(`"error": "interrupted`)
}

func TestCluster_RepairThroughEveryNode(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{version: mysqltest.MariaDB1011})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (0)")
	peers := map[string]string{"n1": daemontest.Address(t), "n2": daemontest.Address(t), "n3": daemontest.Address(t)}
	var nodes []*daemontest.Daemon
	for id, address := range peers {
		f.Daemon = daemontest.New(t, daemontest.Config{
			Kafka: f.kafka.Bootstrap(), Node: id, Listen: address, Peers: peers, Cluster: map[string]string{"secret": "0123456789abcdef0123456789abcdef"},
		})
		if nodes = append(nodes, f.Daemon); len(nodes) < len(peers) {
			f.Start()
		}
	}
	name := f.addConnector("a", nil) // only the last node has the file
	f.start()
	for i, node := range nodes {
		f.Daemon = node
		f.execUnlogged("UPDATE t SET id = id + 1")
		f.verify(name).want(1, fmt.Sprint("t extra id=", i), fmt.Sprint("t missing id=", i+1))
		f.command(name, "--repair", "--yes").wait().wantCode(0).wantOutput("equal after repairing 2 keys")
	}
	f.verify(name).want(0)
}
