package migratetest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/connecttest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

// export makes the following commands use a file instead of Kafka Connect's REST API.
func (p *pipeline) export() (config map[string]string) {
	_, body := p.send(http.MethodGet, p.worker.URL()+"/connectors/"+p.name+"/config", nil, nil)
	if err := json.Unmarshal(body, &config); err != nil {
		p.t.Fatal(err)
	}
	p.node.Write(p.name+"-export.json", fmt.Sprintf(`{"connectorArn": "arn:aws:kafkaconnect:eu-west-1:111122223333:connector/%s/ab-2",
		"connectorConfiguration": %s, "workerConfiguration": {"revision": 1}}`, p.name, body))
	p.exportFile = filepath.Join(p.node.Dir, p.name+"-export.json")
	return config
}

// wantRefusal checks that a running Debezium is refused, even if the user confirms its deletion.
func (p *pipeline) wantRefusal() {
	p.t.Helper()
	p.mustNotMove(toCdcd, nil, "has not stopped")
	p.mustNotMove(toCdcd, nil, "may still run", "--confirm-deleted")
}

// deleteSource deletes Debezium's connector, and waits until the status topic shows that.
func (p *pipeline) deleteSource() {
	p.worker.Delete(p.name)
	p.until("the connector is deleted", func() bool {
		out, _ := p.migrate(toCdcd, nil)
		return !strings.Contains(out, "has not stopped")
	})
}

// moveExported moves a busy connector without the REST API, and interrupts the first attempt.
// Only make test-all continues after the refusal.
func (p *pipeline) moveExported() {
	p.export()
	p.waitMovable(toCdcd)
	p.wantRefusal()
	if !daemontest.Everything() {
		return
	}
	p.deleteSource()
	p.mustFail(toCdcd, once("target offsets", kill), "final offset")
	dir := p.t.TempDir()
	p.move(toCdcd, "--write", dir)
	if out, err := p.migrate(toCdcd, nil, "--write", dir, "--json"); err != nil || !strings.Contains(out, `"text": "saved in`) {
		p.t.Errorf("the rerun returned %v:\n%s", err, out)
	}
	sibling := p.startPipeline(p.t, "sibling", p.server) // shares the account
	sibling.export()
	p.mustFail(toCdcd, nil, "may still run", "--confirm-deleted", "--timeout=3s") // a rerun checks the connections too
	sibling.deleteSource()
	sibling.move(toCdcd)
	sibling.checkTopics()
}

// testIdleExport moves an idle connector without duplicates, and moves it back as the guide does.
func testIdleExport(p *pipeline) {
	p.stopWriting()
	p.renameColumn()
	config := p.export()
	p.selection = nil
	p.waitMovable(toCdcd)
	p.mustNotMove(toCdcd, nil, "has not stopped")
	p.until("only the binlog connection reveals Debezium", func() bool {
		out, err := p.migrate(toCdcd, nil, "--apply", "--confirm-deleted", "--timeout=3s")
		if err == nil {
			p.t.Fatal(out)
		}
		return strings.Contains(out, "waiting for the connector to disconnect")
	})
	dumps, err := mysqltest.Dumps(p.t.Context(), p.server.DB(p.t))
	if err != nil {
		p.t.Fatal(err)
	}
	ignore := "--ignore-connection=" + strings.Join(dumps, ",")
	if out, err := p.migrate(toCdcd, nil, ignore); err != nil || strings.Contains(out, "still reads") {
		p.t.Errorf("%s returned %v:\n%s", ignore, err, out)
	}
	p.deleteSource()
	p.move(toCdcd)
	if !strings.Contains(p.output, "duplicates  none") {
		p.t.Error("the move announced duplicates")
	}
	p.checkTopics()
	p.moveBackByHand(config)
	p.checkTopics()
}

func (p *pipeline) moveBackByHand(config map[string]string) {
	connect, node := p.sides(toCdcd)
	p.put(node, "stop")
	p.wantOnly(node, "STOPPED", connect)
	var stored struct {
		Offsets []struct{ Offset json.RawMessage }
	}
	out, err := p.command(p.t.Context(), "connectors", "offsets", p.name).Output()
	if err != nil || json.Unmarshal(out, &stored) != nil {
		p.t.Fatal(err, string(out))
	}
	producer, err := kgo.NewClient(kgo.SeedBrokers(p.kafka.Brokers()...))
	if err != nil {
		p.t.Fatal(err)
	}
	defer producer.Close()
	r := &kgo.Record{Topic: offsetsTopic, Key: fmt.Appendf(nil, `[%q,{"server":%[1]q}]`, p.name), Value: stored.Offsets[0].Offset}
	if err := producer.ProduceSync(p.t.Context(), r).FirstErr(); err != nil {
		p.t.Fatal(err)
	}
	maps.Copy(config, map[string]string{"snapshot.mode": "recovery", "schema.history.internal.kafka.topic": p.name + "-history2", "include.schema.changes": "false"})
	p.worker.Create(p.name, config)
	if err := p.insertRows(p.server.DB(p.t)); err != nil {
		p.t.Fatal(err)
	}
	p.waitForResponse(connect, "offsets", `"row"`)
	p.put(connect, "stop")
	p.wantOnly(connect, "STOPPED", node)
	config["snapshot.mode"], config["include.schema.changes"] = "initial", "true"
	body, _ := json.Marshal(config)
	p.send(http.MethodPut, connect+"/connectors/"+p.name+"/config", nil, strings.NewReader(string(body)))
	p.put(connect, "resume")
}

// TestMigrate_RemovedWorker shuts the worker down, so the status topic shows no deletion.
func TestMigrate_RemovedWorker(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("make test-all starts another worker")
	}
	c := startClusters(t, connecttest.Config{Properties: map[string]string{"exactly.once.source.support": "enabled"}})
	p := c.startPipeline(t, "removed", mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own()))
	p.export()
	p.wantRefusal()
	p.worker.Stop()
	p.mustFail(toCdcd, nil, "pass --confirm-deleted")
	p.wantLateDumpRefused()
	p.server.Exec(t, "SET STATEMENT sql_log_bin=0 FOR REVOKE SUPER, REPLICATION MASTER ADMIN ON *.* FROM mover")
	p.move(toCdcd, "--confirm-deleted")
	p.mustFail(toCdcd, nil, "grant it REPLICATION MASTER ADMIN", "--confirm-deleted", "--timeout=3s")
	p.server.Exec(t, "SET STATEMENT sql_log_bin=0 FOR GRANT REPLICATION MASTER ADMIN ON *.* TO mover")
	p.move(toCdcd, "--confirm-deleted") // cdcd's own connection does not block a rerun
	if strings.Contains(p.output, "is stopped on") {
		t.Errorf("the report claims a stop:\n%s", p.output)
	}
	p.checkTopics()
}

// wantLateDumpRefused opens a binlog connection after the first check, like a Debezium that reconnects.
func (p *pipeline) wantLateDumpRefused() {
	syncer := replication.NewBinlogSyncer(replication.BinlogSyncerConfig{
		ServerID: 7902, Flavor: mysql.MariaDBFlavor, Host: p.server.Host, Port: uint16(p.server.Port), User: "mover", Password: password,
	})
	defer syncer.Close()
	p.mustFail(toCdcd, once("target offsets", func(change) int {
		if _, err := syncer.StartSync(mysql.Position{}); err != nil {
			p.t.Error(err)
		}
		return 0
	}), "may still run", "--confirm-deleted", "--timeout=5s")
	if !strings.Contains(p.output, "not moved; check whether") {
		p.t.Errorf("the move did not roll back:\n%s", p.output)
	}
}
