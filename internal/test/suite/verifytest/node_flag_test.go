package verifytest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
)

// The local cdcd.yaml has neither the node's cluster port nor its data directory.
func TestNodeFlag_AwayFromTheNode(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, v ENUM('a', 'b') DEFAULT 'a', d DECIMAL(5,2) DEFAULT 1.5)", "INSERT INTO t (id) VALUES (1), (2)")
	name := f.addConnector("a", map[string]string{
		"cdcd.dead.letter.topic": f.db + "-letters", "cdcd.large.values": "store", "cdcd.large.store.url": "file://" + t.TempDir(),
		"cdcd.archive.enabled": "true", "cdcd.archive.segment.ms": "1000",
	})
	f.Connector("once", f.properties(f.db+"-once", map[string]string{"snapshot.mode": "initial_only"}))
	f.start()
	status, _ := f.Status()
	node, config := "--node=http://"+f.HTTP(), filepath.Join(t.TempDir(), "cdcd.yaml")
	configure := func(cluster, brokers, extra string) {
		const text = "node: {id: x, data: data}\nhttp: {listen: '127.0.0.1:0'}\nconnectors: .\ncluster: {name: %q, listen: %q}\nkafka: {bootstrap.servers: %q}\n%s"
		check(t, os.WriteFile(config, fmt.Appendf(nil, text, cluster, daemontest.Address(t), brokers, extra), 0o600))
	}
	run := func(line string) *command {
		c := f.command()
		c.Args = append(append(c.Args[:1], strings.Fields(line)...), node, "--config", config)
		return c.wait()
	}

	configure(status.Cluster.Name, f.kafka.Bootstrap(), "")
	f.exec("ALTER TABLE t ADD INDEX (v)", "INSERT INTO t (id) VALUES (3)")
	f.execUnlogged("UPDATE t SET v = 'b' WHERE id = 1")
	verify := "verify " + name + " --work-dir " + f.workDir
	run(verify).wantCode(1)
	f.AwaitMarks(name, "t verify")
	run(verify + " --marked --repair --yes").wantCode(0).wantOutput("equal after repairing 1 key")
	f.AwaitMarks(name)
	run("dead-letters " + name).wantCode(0).wantOutput("Found 0 dead letters")
	run("dead-letters unknown").wantCode(1).wantOutput("not found")
	run("store gc " + name).wantCode(0).wantOutput("deleted:")
	run("archive ls " + name).wantCode(1).wantOutput("run the command on that node")
	run("snapshot once d.t --timeout 20s").wantCode(1).wantOutput("snapshot.mode never streams")

	configure("other", f.kafka.Bootstrap(), "")
	run("store gc " + name).wantCode(1).wantOutput("cluster.name differs")
	configure(status.Cluster.Name, daemontest.Address(t), "")
	run("store gc " + name).wantCode(1).wantOutput("kafka.bootstrap.servers differs")
	configure(status.Cluster.Name, f.kafka.Bootstrap(), "worker: {value.converter.replace.null.with.default: 'false'}")
	run(verify).wantCode(2).wantOutput("replace.null.with.default differs")

	config = filepath.Join(f.Dir, "cdcd.yaml")
	f.Until(time.Minute, "the archive has a segment", func() bool { return strings.Contains(run("archive verify "+name).output(), "No problems found") })
}
