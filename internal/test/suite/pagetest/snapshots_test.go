package pagetest

import (
	"fmt"
	"testing"
)

// testSnapshots picks tables and cancels their snapshot, on a node that is not the owner.
func (s *suite) testSnapshots(t *testing.T) {
	const name, oddName = "tenants", "a,b (é)\n<i>"
	s.createTable(t, "tenants.events", 5000)
	s.createTable(t, "tenants.`"+oddName+"`", 2)
	for i := range 52 {
		s.primary.Exec(t, fmt.Sprintf("CREATE TABLE tenants.users_%02d (id INT PRIMARY KEY)", i), fmt.Sprintf("INSERT INTO tenants.users_%02d VALUES (1)", i))
	}
	s.addConnector(t, name, name, map[string]string{"cdcd.snapshot.max.rows.per.second": "40"})
	t.Parallel() // addConnector is not safe for concurrent use
	u := s.newUser(t, s.Others(s.Owner(name))[0].Daemon)
	u.logIn(operatorToken, connectorPath(name))
	u.WaitText("#state", "running")
	u.follow("#snapshot")
	u.click("#type-blocking")
	u.pickTable("tenants." + oddName)
	u.follow("#next")
	u.pickTable("tenants.users_51")
	u.follow("#prev")
	u.WaitText("#pages", "1–50 of 54")
	u.auditView("confirm-snapshot")
	u.TabTo("#filter")
	u.Type("USERS_1")
	u.Enter()
	u.click(`[name="all"]`)
	u.follow("#confirm")
	u.WaitText("#snapshots h3", "Blocking snapshot")
	u.WaitText("#snapshots .facts", "Rows 13")
	u.WaitText("#state", "running")
	u.follow("#topics a")
	u.WaitText("#topics", "tenants.tenants.users_1")
	u.auditView("setup")

	u.open(actionPath(name, "snapshot"))
	u.pickTable("tenants.events")
	u.follow("#confirm")
	u.WaitText("#cancel-snapshot", "")
	u.auditView("connector-incremental")
	u.follow("#cancel-snapshot")
	u.WaitText("#pending", "tenants.events")
	u.auditView("confirm-cancel-snapshot")
	u.follow("#confirm")
	u.WaitText("#marks", "tenants.events")
	u.WaitText("#snapshots:not(:has(#cancel-snapshot))", "")
}
