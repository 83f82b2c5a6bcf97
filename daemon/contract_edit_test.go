package daemon

import (
	"encoding/json"
	"strings"
	"testing"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/offsets"
)

const (
	ordersContract = "topic: orders.v1\ndoc: ${a:b} <é>\ntable: shop.orders\nkey: [id]\nfields:\n  - {name: id, type: int64}\n"
	withWhere      = ordersContract + "where: id > 5\n"
)

func TestContractEdit_REST(t *testing.T) {
	t.Parallel()
	n := newRESTNode(t, t.TempDir(), nil)
	const path = " /connectors/shop/config"
	revision := func() (r uint64) {
		n.worker.node.Read(func(s *offsets.State) { r = s.Revision("shop") })
		return r
	}
	n.expect("PUT"+path, shopWith(property.Map{property.ContractFiles: t.TempDir()}), 400, "only in a connector file")
	n.expect("PUT"+path, shopWith(property.Map{property.Contracts: ordersContract}), 201, "")
	// The connector has never run, so its contract may still change.
	n.expect("PATCH"+path, property.Map{property.Contracts: withWhere}, 200, "")
	n.expect("PUT /connectors/copy/config", shopWith(property.Map{property.Contracts: ordersContract}), 400, "connector shop publishes orders.v1")
	n.expect("PATCH"+path, property.Map{property.Contracts: ordersContract}, 200, "")
	before := revision()
	edited := shopWith(property.Map{"name": "shop", property.Contracts: ordersContract, "key.converter": "StringConverter"})
	n.expect("PUT"+path, edited, 400, "wire format")
	n.expect("PUT /connector-plugins/MySqlConnector/config/validate", edited, 200, "wire format")
	n.expect("PATCH"+path, property.Map{"value.converter": "StringConverter"}, 400, "wire format")

	var stored property.Map
	if _, body := n.send("GET"+path, nil); json.Unmarshal([]byte(body), &stored) != nil || stored[property.Contracts] != ordersContract || revision() != before {
		t.Fatalf("a refused edit changed the connector: %s", body)
	}
	n.expect("PUT"+path, stored, 200, "")
	both := ordersContract + "  - {name: note, type: string, optional: true}\n---\n" + strings.Replace(withWhere, "v1", "v2", 1)
	n.expect("PATCH"+path, property.Map{property.Contracts: both}, 200, "")
}

func TestContractEdit_RefusedAfterNewSecret(t *testing.T) {
	t.Parallel()
	node, f := singleNode(t), newFiles(t, nil)
	for want, converter := range []string{"JsonConverter", "StringConverter"} {
		s := submission{registry: node, node: node, key: f.key, dataDir: f.data, log: f.log}
		props := shopWith(property.Map{property.Contracts: ordersContract, "key.converter": converter, "database.password": "hunter2"})
		rejected, err := submitAndWait(t.Context(), s, []configfile.Connector{{Name: "shop", Config: props}})
		if err != nil || len(rejected.causedBy(errContractEdit)) != want {
			t.Errorf("rejected %v, error %v", rejected, err)
		}
		f.secret("a second secret of sufficient length")
	}
}
