package clustertest

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// replicaRig is a cluster whose connector "shop" reads a replica.
type replicaRig struct {
	*Cluster
	t                *testing.T
	primary, replica *mysqltest.Server
}

// onEachFlavor runs a test on MariaDB, and with CDCD_TEST_ALL also on MySQL.
func onEachFlavor(t *testing.T, test func(*replicaRig)) {
	t.Helper()
	for _, v := range daemontest.Variants(mysqltest.MariaDB1011, mysqltest.MySQL97) {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			r := &replicaRig{t: t, primary: mysqltest.Start(t, v, mysqltest.Own(), mysqltest.FullMetadata())}
			r.replica = mysqltest.Start(t, v, mysqltest.FullMetadata(), mysqltest.Flags("--server-id=2", "--log-slave-updates", "--read-only"))
			r.replica.Follow(t, r.primary)
			r.primary.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY)")
			r.replica.CatchUp(t, r.primary)
			r.replica.Exec(t, "SET GLOBAL binlog_expire_logs_seconds = 604800")
			props := daemontest.Capturing(r.replica, "shop", 1)
			props["database.server.id"] = "7001"
			r.Cluster = New(t, Config{Kafka: kafkatest.Fake(t), MySQL: r.replica, Connectors: map[string]map[string]string{"shop": props}})
			r.Start()
			test(r)
		})
	}
}

// metric returns the value of a series, or -1 if the node does not have it.
func metric(n *Node, series string) float64 {
	_, body := n.Get("/metrics")
	_, rest, found := strings.Cut(body, "\n"+series+" ")
	text, _, _ := strings.Cut(rest, "\n")
	if value, err := strconv.ParseFloat(text, 64); found && err == nil {
		return value
	}
	return -1
}

const untilPurge = `cdcd_binlog_time_until_purge_seconds{connector="shop"}`

func (r *replicaRig) awaitState(connector, state string) {
	r.t.Helper()
	for _, n := range r.Nodes {
		r.Until(10*time.Second, n.ID+" reports "+state, func() bool {
			return metric(n, fmt.Sprintf("cdcd_connector_state{connector=%q,state=%q}", connector, state)) == 1
		})
		if other := metric(n, fmt.Sprintf(`cdcd_connector_state{connector=%q,state="starting"}`, connector)); other != 0 {
			r.t.Errorf("%s: the state starting has the value %v", n.ID, other)
		}
	}
}

func (r *replicaRig) awaitStatus(pattern string) {
	r.t.Helper()
	for _, n := range r.Nodes {
		r.Until(30*time.Second, "cdcd status on "+n.ID+" matches "+pattern, func() bool {
			out, _ := n.Command("status")
			return regexp.MustCompile(pattern).MatchString(out)
		})
	}
}

func (r *replicaRig) pause() {
	r.t.Helper()
	if code, body := r.Nodes[0].Do(http.MethodPut, "/connectors/shop/pause"); code/100 != 2 {
		r.t.Fatal(code, body)
	}
	r.awaitState("shop", "paused")
}

func TestStalledReplica(t *testing.T) {
	t.Parallel()
	onEachFlavor(t, func(r *replicaRig) {
		t, owner := r.t, r.Owner("shop")
		r.awaitState("shop", "running")
		r.awaitStatus(`shop +running +0s +16[78]h`)

		const reason = "replication is not running on the default channel: the SQL thread is stopped"
		r.replica.Exec(t, "STOP REPLICA SQL_THREAD")
		stopped := time.Now()
		r.Until(30*time.Second, "/readyz reports the replica", func() bool {
			code, body := owner.Get("/readyz")
			return code == http.StatusServiceUnavailable && strings.Contains(body, reason)
		})
		t.Logf("reported after %v", time.Since(stopped))
		if code, body := owner.Get("/readyz?exclude=replication"); code != http.StatusOK {
			t.Errorf("exclude=replication: %d %s", code, body)
		}
		if io, sql := metric(owner, `cdcd_replica_running{channel="",connector="shop",thread="io"}`),
			metric(owner, `cdcd_replica_running{channel="",connector="shop",thread="sql"}`); io != 1 || sql != 0 {
			t.Errorf("cdcd_replica_running is %v for io and %v for sql", io, sql)
		}
		r.awaitStatus(`(?s)shop +stopped.*` + reason)
		if out, err := owner.Command("check", "--connect", owner.Dir+"/connectors.d"); err != nil || !strings.Contains(out, "warning  server: "+reason) {
			t.Errorf("cdcd check --connect: %v: %s", err, out)
		}

		generation := r.LeaderView().Connectors["shop"].Generation
		r.replica.Exec(t, "START REPLICA")
		started := time.Now()
		owner.Ready()
		t.Logf("cleared after %v", time.Since(started))
		if r.LeaderView().Connectors["shop"].Generation != generation || r.Owner("shop") != owner {
			t.Error("the connector has moved")
		}

		// The leader monitors a paused connector, and stays ready.
		r.replica.Exec(t, "STOP REPLICA SQL_THREAD", "SET GLOBAL binlog_expire_logs_seconds = 7200")
		r.pause()
		r.awaitStatus(`shop +stopped +(1h59m|2h)`)
		var left float64 // the status above may be the previous owner's report
		r.Until(30*time.Second, "the leader monitors the server", func() bool { left = metric(r.Leader(), untilPurge); return left >= 0 })
		if left < 7000 || left > 7200 {
			t.Errorf("the leader reports %v s until the purge", left)
		}
		r.Ready()
	})
}

func TestPausedConnector_TimeUntilPurge(t *testing.T) {
	t.Parallel()
	daemontest.SkipUnlessEverything(t)
	onEachFlavor(t, func(r *replicaRig) {
		t := r.t
		r.replica.Exec(t, "SET GLOBAL binlog_expire_logs_seconds = 180")
		r.Owner("shop")
		r.pause()
		files, err := r.replica.Binlogs()
		if err != nil {
			t.Fatal(err)
		}
		needed := files[len(files)-1]
		var warned, zero time.Time
		var kept, rotated time.Time // kept is the start of the last rotation that did not purge the file
		tick := time.Tick(250 * time.Millisecond)
		for id := 0; slices.Contains(files, needed); id++ {
			if id == 30 { // the next leader does not know when the file was completed
				r.Leader().Stop()
			}
			leader := r.Leader()
			if warned.IsZero() && strings.Contains(leader.Log.String(), "the server may purge binlog file "+needed) {
				warned = time.Now()
			}
			if zero.IsZero() && metric(leader, untilPurge) == 0 {
				zero = time.Now()
			}
			r.primary.Exec(t, fmt.Sprintf("INSERT INTO shop.t VALUES (%d)", id))
			<-tick
			kept, rotated = rotated, time.Now()
			r.replica.Exec(t, "FLUSH LOCAL BINARY LOGS")
			if files, err = r.replica.Binlogs(); err != nil {
				t.Fatal(err)
			}
		}
		purged := time.Now()
		if zero.IsZero() || warned.IsZero() || kept.Sub(zero) > 30*time.Second || purged.Sub(warned) < time.Minute {
			t.Errorf("warned at %v, zero at %v, purged at %v", warned, zero, purged)
		}
		t.Logf("warned %v and reached zero %v before the purge", time.Since(warned), time.Since(zero))

		leader := r.Leader()
		leader.Do(http.MethodPut, "/connectors/shop/resume")
		r.Until(30*time.Second, "the connector fails", func() bool { return metric(leader, `cdcd_connector_state{connector="shop",state="failed"}`) == 1 })
		r.Until(30*time.Second, "cdcd status reports the purge", func() bool {
			out, _ := leader.Command("status")
			return strings.Contains(out, "server of connector shop: the server no longer has the binlog")
		})
	})
}

// TestHealthyServers_NoWarning leaves a primary and its replica idle, except for binlog rotations.
func TestHealthyServers_NoWarning(t *testing.T) {
	t.Parallel()
	daemontest.SkipUnlessEverything(t)
	onEachFlavor(t, func(r *replicaRig) {
		t := r.t
		r.primary.Exec(t, "SET GLOBAL binlog_expire_logs_seconds = 604800")
		props := daemontest.Capturing(r.primary, "shop", 1)
		props["topic.prefix"], props["database.server.id"] = "primary", "7002"
		props["database.hostname"], props["database.port"] = r.primary.Host, strconv.Itoa(r.primary.Port)
		if code, body := r.Nodes[0].Configure("primary", props); code != http.StatusCreated {
			t.Fatal(code, body)
		}
		r.awaitState("primary", "running")
		tick := time.Tick(time.Minute)
		for range 10 {
			<-tick
			r.primary.Exec(t, "FLUSH LOCAL BINARY LOGS")
			r.replica.Exec(t, "FLUSH LOCAL BINARY LOGS", "FLUSH LOCAL RELAY LOGS")
		}
		r.awaitStatus(`(?s)primary +none +16[78]h.*shop +running +0s +16[78]h`)
		for _, n := range r.Nodes {
			for line := range strings.Lines(n.Log.String()) {
				if regexp.MustCompile(`"level":"(warn|error)".*"connector":`).MatchString(line) {
					t.Errorf("%s: %s", n.ID, line)
				}
			}
		}
	})
}
