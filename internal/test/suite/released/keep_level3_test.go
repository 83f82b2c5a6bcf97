package released_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pulsartest"
)

// idContract returns a contract that publishes the id of a table, and any further fields.
func idContract(topic, table, fields string) string {
	return fmt.Sprintf("{topic: %s, table: %s, key: [id], fields: [{name: id, type: int64}%s]}", topic, table, fields)
}

// throttled returns props with a limit that keeps a snapshot of shop.orders running for minutes.
func throttled(props map[string]string) map[string]string {
	props["cdcd.snapshot.max.rows.per.second"] = "10"
	return props
}

// featureConnectors returns the connectors of the archive "features".
func featureConnectors(server *mysqltest.Server) map[string]capture {
	return map[string]capture{
		"letters": {server, map[string]string{
			"table.include.list": "shop.altered", "cdcd.dead.letter.topic": "dead-letters", "cdcd.revision.headers": "true",
			"cdcd.contracts": idContract("altered.v1", "shop.altered", ", {name: flag, type: boolean}"),
		}},
		"backfill": {server, throttled(map[string]string{"cdcd.snapshot.new.tables": "true"})},
		"contracts": {server, throttled(map[string]string{
			"snapshot.select.statement.overrides": "shop.orders", "snapshot.select.statement.overrides.shop.orders": "SELECT * FROM shop.orders WHERE id > 100",
		})},
		"conditions": {server, throttled(map[string]string{"table.include.list": "shop.orders,shop.archive", "exactly.once.support": "disabled"})},
		"rewound":    {server, map[string]string{"signal.data.collection": "shop.signals"}},
		"window": {server, throttled(map[string]string{
			"table.include.list": "shop.orders", "snapshot.mode": "initial", "database.hostname": "127.0.0.1,localhost",
		})},
		"split": {server, map[string]string{
			"table.include.list": "shop.bulk", "cdcd.contracts": idContract("customers.v1", "shop.customers", ""), "cdcd.transaction.oversize": "split",
			"producer.override.transaction.timeout.ms": "1500", "producer.override.buffer.memory": "4194304",
		}},
	}
}

// keepFeatures records a single node whose Kafka connectors store the fields of level 3.
func keepFeatures(t *testing.T) {
	t.Helper()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	fill(t, server)
	server.Exec(t, "ALTER TABLE shop.altered ADD flag TINYINT NOT NULL")
	s, all := rig(t, kafkatest.Fake(t)), featureConnectors(server)
	s.gtids = server
	s.prepare(recording(), all)
	s.add(all)
	s.d.Start()
	streaming := []string{"letters", "backfill", "contracts", "conditions", "split"}
	s.awaitStreaming(append(streaming, "rewound"))
	s.ways["window"].Delay(100 * time.Millisecond)
	s.rewind("rewound")
	s.awaitState("window", func(st event.State) bool {
		server.Exec(t, "INSERT INTO shop.visits VALUES (0, '/')") // a view has a window only if transactions run while it opens
		return st.Snapshot != nil && slices.ContainsFunc(st.Snapshot.Views, func(v event.View) bool { return v.Window != "" })
	})
	s.awaitStreaming(streaming)
	s.startSnapshots()
	server.Exec(t, "INSERT INTO shop.altered VALUES (1, 1), (2, 2)") // 2 is not a boolean
	s.awaitState("letters", func(st event.State) bool { return len(st.DeadLetters) > 0 && st.ContractRevision != 0 })
	for name := range all {
		s.saveConfig(name)
	}
	s.slow.Broker(0).Delay(100 * time.Millisecond)
	server.Exec(t, "BEGIN; INSERT INTO shop.customers (email) VALUES ('cyd@shop.example'); "+insertBulk()+"; COMMIT")
	s.awaitState("split", func(st event.State) bool {
		return st.Split != nil && st.Split.Checksum != 0 && len(st.Split.ContractRows) > 0
	})
	s.d.Kill()
	s.slow.Heal()
	time.Sleep(2 * time.Second) //nolint:forbidigo // only when recording: a delayed commit may still reach the broker
	keep(t, s.kafka, []*daemontest.Daemon{s.d}, slices.Collect(maps.Keys(all)))
}

func (s *stages) awaitStreaming(connectors []string) {
	s.t.Helper()
	for _, name := range connectors {
		s.d.Until(20*time.Second, name+" streams", func() bool { return s.d.Part(name).Phase == "running" })
	}
}

// awaitState waits until the newest record of a connector's state topic meets a condition.
func (s *stages) awaitState(connector string, condition func(event.State) bool) {
	s.t.Helper()
	s.d.Until(20*time.Second, connector+" has stored the expected state", func() bool { return condition(s.state(connector)) })
}

// rewind restarts the daemon to reset a connector to the position before a row of its signal table.
func (s *stages) rewind(connector string) {
	s.t.Helper()
	position := executedGTIDs(s.t, s.gtids)
	s.gtids.Exec(s.t, `INSERT INTO shop.signals VALUES ('once', 'log', '{"message": "once"}')`)
	s.d.Until(20*time.Second, "the signal is published", func() bool { return s.count(connector+".shop.signals") == 1 })
	s.command("connectors", "stop", connector)
	s.d.Until(20*time.Second, connector+" has stopped", func() bool { return s.d.Part(connector).Phase == "" })
	s.d.Stop()
	s.command("offsets", "reset", "--connector", connector, "--to", position, "--yes")
	s.d.Start()
}

// startSnapshots starts backfills and conditional snapshots, none of which finishes.
func (s *stages) startSnapshots() {
	s.t.Helper()
	s.request(http.MethodPatch, "/connectors/backfill/config", map[string]string{
		"table.include.list": "shop.accounts,shop.visits,shop.archive", "cdcd.contracts": idContract("backfill.v1", "shop.orders", ""),
	})
	s.request(http.MethodPatch, "/connectors/contracts/config", map[string]string{
		"cdcd.contracts": idContract("orders.v1", "shop.orders", "") + "\n---\n" + idContract("orders.v2", "shop.orders", ""),
	})
	s.post("conditions", `{"id": "incremental", "type": "execute-snapshot", "data": {"data-collections": ["shop.orders"],
		"additional-conditions": [{"data-collection": "shop.orders", "filter": "id > 100"}]}}`)
	s.post("conditions", `{"id": "blocking", "type": "execute-snapshot", "data": {"type": "BLOCKING", "data-collections": ["shop.archive"],
		"additional-conditions": [{"data-collection": "shop.archive", "filter": "SELECT * FROM shop.archive WHERE number > 100"}]}}`)
	s.awaitState("backfill", func(st event.State) bool { return len(st.Signals.Backfilling()) == 3 && len(st.Signals.Tables) == 2 })
	s.awaitState("contracts", func(st event.State) bool {
		return st.Signals.NextBlocking() != nil && st.Signals.NextBlocking().Contract != ""
	})
}

// keepArchived records a single node with a binlog archive of each flavor.
func keepArchived(t *testing.T) {
	t.Helper()
	s, all := rig(t, kafkatest.Fake(t)), map[string]capture{}
	for name, version := range map[string]mysqltest.Version{"mysql": mysqltest.MySQL97, "maria": mysqltest.MariaDB1011} {
		all[name] = capture{mysqltest.Start(t, version), map[string]string{"cdcd.archive.enabled": "true", "cdcd.archive.segment.ms": "100"}}
		all[name].server.Exec(t, tables, account)
	}
	s.prepare(recording(), all)
	s.add(all)
	s.d.Start()
	for name, c := range all {
		archive := func() daemontest.Archive {
			status, _ := s.d.Status()
			return status.Cluster.Connectors[name].Source.Archive
		}
		s.d.Until(20*time.Second, name+" has an archiver", func() bool { return s.d.Part(name).Phase == "running" && archive().State != "" })
		for _, statements := range []string{
			"INSERT INTO shop.accounts VALUES (1, 'Ada'); INSERT INTO shop.altered VALUES (1)",
			"ALTER TABLE shop.accounts ADD balance INT; FLUSH BINARY LOGS; UPDATE shop.accounts SET balance = 5",
			"XA START 'transfer'; INSERT INTO shop.accounts VALUES (2, 'Bob', 0); XA END 'transfer'; XA PREPARE 'transfer'; XA COMMIT 'transfer'",
		} {
			before := archive().Segments
			c.server.Exec(t, statements)
			s.d.Until(20*time.Second, name+" has another segment", func() bool { return archive().Segments > before })
		}
		s.d.Until(20*time.Second, name+" has published every change", func() bool { return s.count(name+".shop.accounts") == 3 })
	}
	s.d.Stop()
	keep(t, s.kafka, []*daemontest.Daemon{s.d}, slices.Collect(maps.Keys(all)))
}

// keepPulsar records a single node with one Pulsar connector that streams, and one whose
// snapshot was interrupted.
func keepPulsar(t *testing.T) {
	t.Helper()
	server, broker := mysqltest.Start(t, mysqltest.MySQL97), pulsartest.Start(t, pulsartest.Config{})
	fill(t, server)
	s, all := rig(t, kafkatest.Fake(t)), map[string]capture{
		"streaming": {server, map[string]string{}},
		"replay":    {server, throttled(map[string]string{"table.include.list": "shop.orders", "snapshot.mode": "initial"})},
	}
	s.prepare(recording(), all)
	for name, c := range all {
		maps.Copy(c.props, map[string]string{
			"cdcd.sink.type": "pulsar", "cdcd.sink.pulsar.client.serviceUrl": broker.ServiceURL, "cdcd.sink.pulsar.namespace": broker.Namespace(t),
		})
		s.d.Connector(name, daemontest.WithoutKafka(s.register(name, c)))
	}
	for id := range 2 {
		s.d.Start()
		s.d.Until(20*time.Second, "the connectors run", func() bool { return s.d.Part("streaming").Phase == "running" && s.d.Part("replay").N > 0 })
		streamed, read := s.d.Part("streaming").N, s.d.Part("replay").N
		server.Exec(t, fmt.Sprintf("INSERT INTO shop.accounts VALUES (%d, 'Ada')", id))
		s.d.Until(20*time.Second, "raft has newer states", func() bool {
			status, _ := s.d.Status()
			return status.Cluster.Connectors["streaming"].N > streamed && status.Cluster.Connectors["replay"].N > read+1
		})
		for name := range all {
			s.saveConfig(name)
		}
		s.d.Kill()
	}
	keep(t, s.kafka, []*daemontest.Daemon{s.d}, nil)
}
