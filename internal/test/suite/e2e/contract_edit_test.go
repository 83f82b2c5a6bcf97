package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// Edits are compared with the contracts that have run, so a mistake can be reverted.
func TestContract_RevertFailedEdit(t *testing.T) {
	t.Parallel()
	f := newShopFixture(t, mysqltest.Shared(t, mysqltest.MySQL97), 9441, shopOrders, nil)
	f.start()
	apply := func(contracts, want string) {
		t.Helper()
		f.props["cdcd.contracts"] = f.expand(contracts)
		f.Connector(f.name, f.props)
		if out, _ := f.Command("connectors", "apply", filepath.Join(f.Dir, "connectors.d")); !strings.Contains(out, want) {
			t.Fatalf("got %s, want %s", out, want)
		}
	}
	const accepted = "changed: cdcd.contracts"
	apply(shopOrders+"  - {name: typo, type: int32, optional: true}", accepted)
	f.fails(f.name, "has no column typo")
	f.exec("INSERT INTO $d.orders VALUES (1, 10)")
	f.Write("orders.yaml", f.expand(shopOrders))
	if out, err := f.Command("contract", "check", "--contract", filepath.Join(f.Dir, "orders.yaml")); err != nil {
		t.Errorf("the check rejects the previous contract: %v: %s", err, out)
	}
	apply(shopOrders, accepted)
	f.checkEvents("$d.orders.v1", "{order_id:1} Created {order_id:1,total:10}")

	// A removed topic may still have consumers.
	apply(shopEvents, accepted)
	f.await("$d.events.v1", 1)
	apply(shopOrders+"where: total > 5", "orders.v2")
	apply(shopOrders, accepted)
}
