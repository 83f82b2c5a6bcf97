package clustertest

import (
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/mutant"
)

const crashLoop = "exited uncleanly 3 times"

// TestContainment runs a binary in which a row of one table panics, and a row of another table
// kills the process.
func TestContainment(t *testing.T) {
	binary := daemontest.BuildMutant(t, mutant.Crashes)
	t.Run("three nodes", func(t *testing.T) { testContainmentInCluster(t, binary) })
	t.Run("single node", func(t *testing.T) { testContainmentOnSingleNode(t, binary) })
}

func testContainmentInCluster(t *testing.T, binary string) {
	t.Helper()
	daemontest.SkipUnlessEverything(t)
	r := newRig(t, options{binary: binary, timing: "wan"})
	db := createCrashTables(t, r.server)
	for i, table := range []string{"panics", "kills"} {
		props := withMySQLFromEnv(map[string]map[string]string{table: capturingTable(r.server, db, table, 7100+i)})[table]
		if code, body := r.Nodes[0].Configure(table, props); code != http.StatusCreated {
			t.Fatalf("create %s: %d %s", table, code, body)
		}
		r.Owner(table)
	}
	stop := r.load(daemontest.Seed(t))

	owner := r.Owner("panics")
	r.server.Exec(t, "INSERT INTO "+db+".panics VALUES (1, 'private text')")
	reason := superviseUntilFailed(r.Cluster, "panics", 0)
	if !strings.Contains(reason, "internal error: panic") || !strings.Contains(reason, db+".panics") || !strings.Contains(reason, "binlog ") {
		t.Errorf("the reason lacks the table or the position: %s", reason)
	}
	if log := owner.Log.String(); !strings.Contains(log, "pipeline.(*pipeline).encodeTask") || strings.Contains(log, "private text") {
		t.Errorf("the log must have the stack and no row value:\n%s", owner.Log.Tail(4<<10))
	}

	r.server.Exec(t, "INSERT INTO "+db+".kills VALUES (1, '')")
	// The first exit may interrupt a stable connector, and is then not counted.
	if reason := superviseUntilFailed(r.Cluster, "kills", 1+3*len(r.Nodes)); !strings.Contains(reason, crashLoop) {
		t.Errorf("kills failed with: %s", reason)
	}
	r.owner()
	r.caughtUp()
	stop()
	r.judge().Check(t)

	// A single running node has no quorum, and still reports the failure.
	for _, n := range r.Nodes {
		if strings.Contains(n.Log.String(), "may crash the process") {
			n.Start()
			n.Until(time.Minute, "the connector is failed without a quorum", func() bool { return strings.Contains(n.Part("kills").Error, crashLoop) })
			return
		}
	}
	t.Error("no node has logged the crash loop")
}

func testContainmentOnSingleNode(t *testing.T, binary string) {
	t.Helper()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	db := createCrashTables(t, server)
	c := New(t, Config{Binary: binary, Nodes: 1, Kafka: kafkatest.Start(t, kafkatest.Config{}), MySQL: server, Connectors: map[string]map[string]string{
		db + "-kills": capturingTable(server, db, "kills", 7100), db + "-sound": capturingTable(server, db, "sound", 7101),
	}})
	c.Start()
	n, kills := c.Nodes[0], db+"-kills"
	server.Exec(t, "INSERT INTO "+db+".kills VALUES (1, '')")
	if reason := superviseUntilFailed(c, kills, 4); !strings.Contains(reason, crashLoop) {
		t.Errorf("kills failed with: %s", reason)
	}

	n.Stop()
	n.Start()
	superviseUntilFailed(c, kills, 0)
	c.Owner(db + "-sound")
	server.Exec(t, "INSERT INTO "+db+".sound VALUES (1, '')")
	n.Until(time.Minute, "the healthy connector publishes", func() bool {
		_, metrics := n.Get("/metrics")
		return strings.Contains(metrics, `cdcd_records_total{connector="`+db+`-sound"} 1`)
	})

	// The process may die before it answers.
	n.Do(http.MethodPut, "/connectors/"+kills+"/resume")
	c.Until(time.Minute, "resume starts the connector", func() bool { return !n.Running() })
}

func createCrashTables(t *testing.T, server *mysqltest.Server) (db string) {
	t.Helper()
	db = server.Database(t)
	for _, table := range []string{"panics", "kills", "sound"} {
		server.Exec(t, "CREATE TABLE "+db+"."+table+" (id INT PRIMARY KEY, note TEXT)")
	}
	return db
}

func capturingTable(server *mysqltest.Server, db, table string, serverID int) map[string]string {
	props := daemontest.Capturing(server, db, 1)
	maps.Copy(props, map[string]string{"table.include.list": db + `\.` + table, "topic.prefix": db + "-" + table, "database.server.id": strconv.Itoa(serverID)})
	return props
}

// superviseUntilFailed restarts nodes that exit, as systemd would, until the connector is
// failed. It returns the reason.
func superviseUntilFailed(c *Cluster, connector string, maxExits int) (reason string) {
	c.t.Helper()
	exits := 0
	c.Until(3*time.Minute, connector+" is failed", func() bool {
		for _, n := range c.Nodes {
			if n.Running() {
				continue
			}
			if exits++; exits > maxExits {
				c.t.Fatalf("%d exits before %s is failed; the last of %s:\n%s", exits, connector, n.ID, n.Log.Tail(4<<10))
			}
			n.Start()
		}
		p := c.View().Connectors[connector]
		reason = p.Error
		return p.Phase == "failed"
	})
	c.t.Logf("%s is failed after %d exits", connector, exits)
	return reason
}
