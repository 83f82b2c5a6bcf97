package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// startGaleraPair returns a cluster in which the writer has a majority of the votes.
func startGaleraPair(t *testing.T) (writer, member *mysqltest.Server) {
	t.Helper()
	writer, member = mysqltest.StartGalera(t, "--wsrep-gtid-mode=ON", "--wsrep-gtid-domain-id=5", "--gtid-domain-id=1")
	const defaults = "SET GLOBAL wsrep_provider_options='evs.suspect_timeout=PT5S;evs.inactive_timeout=PT15S;evs.install_timeout=PT7.5S'"
	writer.Exec(t, defaults, "SET GLOBAL wsrep_provider_options='pc.weight=2'")
	member.Exec(t, defaults, "SET GLOBAL gtid_domain_id=2")
	return writer, member
}

func TestDetachedMember(t *testing.T) {
	t.Parallel()
	daemontest.SkipUnlessEverything(t)
	t.Run("group_left", func(t *testing.T) {
		g := mysqltest.StartGroup(t)
		testDetachedMember(t, g[0], g[2], "its Group Replication state is OFFLINE", func() { g[2].Exec(t, "STOP GROUP_REPLICATION") })
	})
	t.Run("group_minority", func(t *testing.T) {
		g := mysqltest.StartGroup(t)
		testDetachedMember(t, g[0], g[2], "it reaches only 1 of 3 members", func() { g.Isolate(t, 2) })
	})
	t.Run("galera_left", func(t *testing.T) {
		writer, member := startGaleraPair(t)
		testDetachedMember(t, writer, member, "wsrep_cluster_status is Disconnected", func() { member.Exec(t, "SET GLOBAL wsrep_cluster_address=''") })
	})
	t.Run("galera_minority", func(t *testing.T) {
		writer, member := startGaleraPair(t)
		testDetachedMember(t, writer, member, "wsrep_cluster_status is non-Primary", func() { member.Exec(t, "SET GLOBAL wsrep_provider_options='gmcast.isolate=1'") })
	})
}

// testDetachedMember runs three connectors with the default timeouts while rows are inserted: "single"
// names only the member, "moving" prefers it to the writer, and "staying" prefers the writer.
func testDetachedMember(t *testing.T, writer, member *mysqltest.Server, reason string, detach func()) {
	t.Helper()
	writer.Exec(t, "CREATE DATABASE load_db", "CREATE TABLE load_db.t (id INT PRIMARY KEY)")
	memberDB := member.DB(t)
	daemontest.Until(t, 10*time.Second, "the member has the table", nil, func() bool {
		_, err := memberDB.ExecContext(t.Context(), "SELECT 1 FROM load_db.t")
		return err == nil
	})
	connectors := map[string]map[string]string{}
	for name, hosts := range map[string]string{"single": member.Addr(), "moving": member.Addr() + "," + writer.Addr(), "staying": writer.Addr() + "," + member.Addr()} {
		connectors[name] = properties(member, map[string]string{
			"database.hostname": hosts, "database.server.id": fmt.Sprint(7001 + len(connectors)), "topic.prefix": name, "topic.creation.default.partitions": "1",
		})
	}
	connectors["moving"]["cdcd.archive.enabled"], connectors["moving"]["cdcd.archive.server.id"] = "true", "7100"
	kafka := kafkatest.Fake(t)
	d := daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap(), Connectors: connectors})
	d.Start()
	d.Ready()
	hasSample := func(sample string) bool {
		_, body := d.Get("/metrics")
		return strings.Contains(body, "\n"+sample+"\n")
	}
	var written []int
	writerDB := writer.DB(t)
	insert := func() {
		if _, err := writerDB.ExecContext(t.Context(), "INSERT INTO load_db.t VALUES (?)", len(written)); err != nil {
			t.Fatal(err)
		}
		written = append(written, len(written))
	}
	d.Until(20*time.Second, "the servers are healthy", func() bool {
		insert()
		return hasSample(`cdcd_group_member_healthy{connector="single"} 1`) && hasSample(`cdcd_failover_candidates{connector="moving"} 1`) &&
			hasSample(`cdcd_failover_candidates{connector="staying"} 1`)
	})
	if got := d.Part("moving").Server; got != member.Addr() {
		t.Fatalf("the connector began on %s", got)
	}

	began := time.Now()
	detach()
	pending := map[string]func() bool{
		"reported": func() bool {
			code, body := d.Get("/readyz")
			return code == http.StatusServiceUnavailable && strings.Contains(body, reason) && hasSample(`cdcd_group_member_healthy{connector="single"} 0`)
		},
		"moved": func() bool { return d.Part("moving").Server == writer.Addr() },
		"moved its archiver": func() bool {
			status, _ := d.Status()
			return status.Cluster.Connectors["moving"].Source.Archive.Server == writer.Addr()
		},
		"lost its standby": func() bool { return hasSample(`cdcd_failover_candidates{connector="staying"} 0`) },
	}
	d.Until(20*time.Second, "the fault is handled", func() bool {
		for name, happened := range pending {
			if !happened() {
				continue
			}
			took := time.Since(began) //nolint:forbidigo // the time is the requirement
			t.Logf("%s after %.1f s", name, took.Seconds())
			if took > 30*time.Second {
				t.Errorf("%s after more than 30 s", name)
			}
			delete(pending, name)
		}
		insert()
		return len(pending) == 0
	})
	d.Logs("no other server in database.hostname could take over. " + member.Addr())
	d.Until(20*time.Second, "the new server is monitored", func() bool { return hasSample(`cdcd_group_member_healthy{connector="moving"} 1`) })
	var published []int
	d.Until(20*time.Second, "the last row is published", func() bool {
		published = nil
		for _, r := range kafka.Consume(t, "moving.load_db.t") {
			var key struct{ ID int }
			if err := json.Unmarshal(r.Key, &key); err != nil {
				t.Fatal(err)
			}
			published = append(published, key.ID)
		}
		return slices.Contains(published, len(written)-1)
	})
	t.Logf("%d rows", len(written))
	if !slices.Equal(published, written) {
		t.Errorf("published %v of %d rows", published, len(written))
	}
}
