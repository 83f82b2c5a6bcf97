package clustertest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// Without Kafka, the archiver follows a connector through a restart of the cluster, the loss of its
// node, a pause and a stop. Purging archived files does not shorten the time until data loss.
func TestArchiver_StatusWithoutKafka(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own(), mysqltest.FullMetadata())
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY AUTO_INCREMENT)", "SET GLOBAL binlog_expire_logs_seconds = 604800")
	props := daemontest.Capturing(server, "shop", 1)
	props["database.server.id"], props["cdcd.archive.enabled"], props["cdcd.archive.segment.ms"] = "7001", "true", "50"
	props["cdcd.archive.store.url"], props["cdcd.archive.keys"] = "file://"+t.TempDir(), strings.Repeat("A", 43)+"="
	r := &replicaRig{t: t, Cluster: New(t, Config{Kafka: kafkatest.Fake(t), MySQL: server, Connectors: map[string]map[string]string{"shop": props}})}
	r.Start()
	r.awaitStatus(`shop +archiving .* binlog\.\d+`)

	archiveAndPurge := func(n *Node) {
		t.Helper()
		server.Exec(t, "INSERT INTO shop.t VALUES ()", "FLUSH BINARY LOGS")
		rows, err := mysqltest.Query(t.Context(), server.DB(t), "SHOW MASTER STATUS")
		if err != nil {
			t.Fatal(err)
		}
		r.Until(30*time.Second, rows[0][0].String+" is archived", func() bool {
			_, body := n.Get("/status")
			return strings.Contains(body, `"`+rows[0][0].String+`"`)
		})
		server.Exec(t, "PURGE BINARY LOGS TO '"+rows[0][0].String+"'")
	}
	for _, n := range r.Nodes {
		n.Kill()
		n.Kafka.Cut()
	}
	for _, n := range r.Nodes {
		n.Start()
	}
	archiveAndPurge(r.Nodes[0])
	owner := r.nodeByID(r.LeaderView().Connectors["shop"].Node)
	owner.Kill()
	archiveAndPurge(r.Others(owner)[0])
	owner.Start()
	r.awaitStatus(`shop +archiving`)
	r.pause()
	archiveAndPurge(owner)

	leader := r.Leader()
	r.Until(30*time.Second, "the metrics count from the archive's end", func() bool {
		return metric(leader, untilPurge) > 600000 && metric(leader, `cdcd_archive_gaps{connector="shop"}`) == 0
	})
	for _, n := range r.Nodes {
		if strings.Contains(n.Log.String(), "no longer has the binlog") {
			t.Errorf("%s warned of a purge", n.ID)
		}
	}
	if code, body := leader.Do(http.MethodPut, "/connectors/shop/stop"); code/100 != 2 {
		t.Fatal(code, body)
	}
	r.Until(30*time.Second, "every dump ends", func() bool {
		dumps, err := mysqltest.Dumps(t.Context(), server.DB(t))
		return len(dumps) == 0 && err == nil
	})
}
