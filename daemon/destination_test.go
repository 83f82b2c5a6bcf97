package daemon

import (
	"errors"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/offsets"
)

func pulsarNode() Config {
	return Config{Pulsar: kafkaProperties{"client.serviceUrl": "pulsar://127.0.0.1:1", "namespace": "cdc"}}
}

func mixedNode() Config {
	c := pulsarNode()
	c.Kafka = kafkaProperties{"bootstrap.servers": "127.0.0.1:1"}
	return c
}

func (n restNode) storePosition(at event.Position) {
	n.t.Helper()
	sc := StoredConnector{store: n.worker.offsetStore("shop"), level: offsets.Level3}
	if err := sc.Reset(n.t.Context(), event.State{N: 1, Position: at}); err != nil {
		n.t.Fatal(err)
	}
}

func TestDestination_SurvivesNodeEdits(t *testing.T) {
	t.Parallel()
	const put = "PUT /connectors/shop/config"
	n := newRESTNode(t, t.TempDir(), nil).withConfig(pulsarNode())
	n.expect("GET /", nil, 200, `"kafka_cluster_id":""`)
	n.expect("POST /connectors", map[string]any{"name": "shop", "config": shopWith(nil), "initial_state": "STOPPED"}, 201, "")
	n.storePosition(event.Position{Flavor: event.MySQL, File: "binlog.000001", Offset: 4})
	n.expect(put, shopWith(nil), 200, "")

	edited := mixedNode()
	edited.Pulsar["namespace"] = "other"
	n = n.withConfig(edited)
	cfg, err := n.worker.loadConfig(t.Context(), "shop")
	if err != nil || n.worker.settings.sinkTarget(cfg).Name() != "pulsar" || edited.mergePulsar(cfg)["namespace"] != "cdc" {
		t.Errorf("the stored connector has type %q and settings %v: %v", cfg.SinkType, edited.mergePulsar(cfg), err)
	}
	n.expect(put, shopWith(nil), 400, "from pulsar to kafka")
	n.expect(put, shopWith(property.Map{sinkTypeProperty: "Pulsar"}), 400, "from cdc to other")
	n.expect("PATCH /connectors/shop/config", property.Map{pulsarPrefix + "producer.compressionType": "LZ4"}, 200, "")
	s := submission{registry: n.worker.node, dataDir: t.TempDir(), log: zap.NewNop()}
	waiting, err := submitAndWait(t.Context(), s, []configfile.Connector{{Name: "shop", Config: shopWith(nil)}})
	if err != nil || len(waiting) != 1 || !errors.Is(waiting[0].err, errDestinationEdit) {
		t.Errorf("file for Kafka: waiting %v, %v", waiting, err)
	}

	n.expect("DELETE /connectors/shop/offsets", nil, 200, "")
	n.expect(put, shopWith(nil), 200, "")
	n = n.withConfig(pulsarNode())
	n.expect(put, shopWith(property.Map{sinkTypeProperty: "kafka"}), 400, "no kafka.bootstrap.servers")
	n.expect("GET /connectors/shop/offsets", nil, 200, "")
	n.expect("DELETE /connectors/shop/offsets", nil, 200, "")
}

func TestUnfinalized_RefusesPulsar(t *testing.T) {
	t.Parallel()
	const put = "PUT /connectors/shop/config"
	n := newRESTNode(t, levelOneDirectory(t), nil)
	n.withConfig(pulsarNode()).expect(put, shopWith(nil), 400, "release 0.3")
	n = n.withConfig(mixedNode())
	n.expect(put, shopWith(property.Map{sinkTypeProperty: "pulsar"}), 400, "release 0.3")
	n.expect(put, shopWith(property.Map{sinkTypeProperty: "kafka"}), 201, "")
}
