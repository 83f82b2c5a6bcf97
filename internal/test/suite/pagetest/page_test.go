package pagetest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/browsertest"
	"cdcd/internal/test/env/daemontest"
)

// suite is the cluster and the browser that the subtests share.
type suite struct {
	*shop
	browser *browsertest.Browser
}

func TestPage(t *testing.T) {
	s := &suite{browser: browsertest.Start(t), shop: startShop(t)}
	t.Run("Use", func(t *testing.T) {
		t.Run("Keyboard", s.testKeyboard)
		t.Run("Confirmations", s.testConfirmations)
		t.Run("Refresh", s.testRefresh)
		t.Run("Reader", s.testReader)
		t.Run("OtherOrigin", s.testOtherOrigin)
		t.Run("WithoutUsers", s.testWithoutUsers)
		t.Run("Forms", s.testFormViews)
		t.Run("Runbook", s.testRunbookView)
		t.Run("Manual", s.testManualViews)
	})
	// The order keeps markup and a dead node out of the main screenshots.
	t.Run("Views", s.testStatusViews)
	if isExhaustive() {
		t.Run("Marks", s.testMarks)
		t.Run("Verifications", s.testVerifications)
	}
	t.Run("OddNames", func(t *testing.T) {
		t.Run("Markup", s.testMarkup)
		t.Run("Snapshots", s.testSnapshots)
	})
	t.Run("LeaderKilled", s.testLeaderKilled)
}

func (s *suite) testLeaderKilled(t *testing.T) {
	const table, topic = "crm.customers", "crm.crm.customers"
	s.primary.Exec(t, formatInsert(table, 1))
	s.expectRecords(t, topic, 1)
	leader := s.Leader()
	stranded, u := s.newUser(t, leader.Daemon), s.newUser(t, s.Others(leader)[0].Daemon)
	stranded.expectedProblems = []string{"net::ERR_"}
	stranded.open("/ui")
	if stranded.Visible("#offline") {
		t.Error("the page of a live node is marked as out of date")
	}

	leader.Kill()
	u.logIn(operatorToken, connectorPath("customers")) // usually before the election ends
	u.follow("#pause")
	u.WaitText("#state", "paused") // the target state, which the connector reaches later
	for _, n := range s.Others(leader) {
		n.Until(20*time.Second, "the connector has stopped on "+n.ID, func() bool {
			status, _ := n.Status()
			p := status.Cluster.Connectors["customers"]
			return p.Target == "paused" && p.Node == "" && status.Connectors()["customers"].Phase == ""
		})
	}
	s.primary.Exec(t, formatInsert(table, 2))

	stranded.WaitText("#offline", "out of date")
	stranded.auditView("overview-offline")
	u.open("/ui")
	u.WaitText(`#nodes [data-key="`+leader.ID+`"]`, "down")
	u.WaitText(rowSelector("payments")+" .problem", "contract")
	u.auditView("overview-node-down")
	u.follow(rowSelector("payments") + " a")
	u.WaitText("#problem", "a contract does not fit its table")
	u.WaitText("#remedy", "Edit the contract")
	u.follow(`#remedy a[href="/ui/runbook#contract-errors"]`)
	u.WaitText(":target", "Contract errors")

	u.open(connectorPath("customers"))
	s.expectRecords(t, topic, 1)
	u.follow("#resume")
	s.expectRecords(t, topic, 3)

	leader.Start()
	stranded.waitForRefresh()
	if stranded.Visible("#offline") {
		t.Error("the page is still marked as out of date after a refresh")
	}
}

func (s *suite) testConfirmations(t *testing.T) {
	t.Parallel()
	const name = "reviews"
	u := s.newUser(t, s.Nodes[0].Daemon)
	u.logIn(operatorToken, connectorPath(name))
	u.follow("#stop")
	u.WaitText("main", name)
	u.follow("#cancel")
	before := s.waitFor(t, name, "running", isRunning)

	u.follow("#restart")
	u.follow("#confirm")
	s.waitFor(t, name, "restarted", func(p daemontest.Placement) bool { return isRunning(p) && p.Session > before.Session })

	u.follow("#snapshot")
	u.pickTable("community.reviews")
	u.follow("#confirm")
	s.expectRecords(t, "community.community.reviews", 3)

	u.follow("#stop")
	u.follow("#confirm")
	s.waitFor(t, name, "stopped", func(p daemontest.Placement) bool { return p.Target == "stopped" })
	u.WaitText("#state", "stopped")
}

func (s *suite) testKeyboard(t *testing.T) {
	t.Parallel()
	u := s.newUser(t, s.Nodes[1].Daemon)
	activate := func(selector string) {
		u.WaitText(selector, "")
		u.TabTo(selector)
		if browsertest.Evaluate[bool](u.Tab, "getComputedStyle(document.activeElement).outlineStyle === 'none'") {
			t.Errorf("%s does not show that it is focused", selector)
		}
		u.expectStatus(u.Enter(), http.StatusOK)
	}
	u.open("/ui")
	activate("#login")
	u.TabTo("#token")
	u.Type(operatorToken)
	activate("#submit")
	u.WaitText("#user", "oncall")

	u.TabTo("#filter")
	u.Type("inven")
	u.waitForRefresh()
	u.Type("tory")
	u.expectStatus(u.Enter(), http.StatusOK)
	if query := browsertest.Evaluate[string](u.Tab, "location.search"); query != "?q=inventory" || u.Visible(rowSelector("orders")) {
		t.Fatalf("the query is %q, want ?q=inventory and only that connector", query)
	}

	link := rowSelector("inventory") + " a"
	u.TabTo(link)
	u.waitForRefresh()
	if !u.Visible(link + ":focus") {
		t.Error("a refresh moved the focus")
	}
	activate(link)
	activate("#pause")
	s.waitFor(t, "inventory", "paused", func(p daemontest.Placement) bool { return p.Target == "paused" })
	activate("#resume")
	s.waitFor(t, "inventory", "running", isRunning)
	activate("#logout")
	u.open(connectorPath("inventory"))
	u.expectNoActions()
}

func (s *suite) testMarkup(t *testing.T) {
	const (
		name      = `"></title><img id=injected><script>alert(1)</script>&amp;`
		tableName = `<i id=injected>` // short, because the overview truncates the error
		table     = "markup.`" + tableName + "`"
	)
	s.createTable(t, table, 1)
	s.addConnector(t, name, "markup", map[string]string{"snapshot.mode": "initial", "cdcd.contracts": formatContract("markup.v1", table)})
	t.Parallel() // addConnector is not safe for concurrent use
	s.expectRecords(t, "markup.v1", 1)
	s.primary.Exec(t, "ALTER TABLE "+table+" ADD `<b id=injected>` INT", formatInsert(table, 1))
	s.expectRecords(t, "markup.v1", 2)

	u := s.newUser(t, s.Nodes[2].Daemon)
	expectText := func(selector, text string) {
		u.WaitText(selector, text)
		if browsertest.Evaluate[bool](u.Tab, "document.getElementById('injected') !== null") {
			t.Fatalf("the page with %s renders a name as HTML", selector)
		}
	}
	u.logIn(operatorToken, "/ui")
	s.breakContract(t, name, table) // the error arrives through the script
	expectText(rowSelector(name), name)
	expectText(rowSelector(name)+" .problem", tableName)
	u.auditView("markup-overview")

	u.follow(rowSelector(name) + " a")
	expectText("h1", name)
	for _, section := range []string{"#problem", "#tables", "#schema-changes", "#contracts", "#errors"} {
		expectText(section, tableName)
	}
	if title := u.Text("title"); !strings.Contains(title, name) {
		t.Errorf("the title is %q, want the connector's name", title)
	}
	u.auditView("markup-connector")

	failed := s.View().Connectors[name]
	u.follow("#restart")
	u.follow("#confirm")
	s.waitFor(t, name, "restarted", func(p daemontest.Placement) bool { return p.Session > failed.Session })

	u.follow("#stop")
	expectText("main", name)
	u.follow("#confirm")
	s.waitFor(t, name, "stopped", func(p daemontest.Placement) bool { return p.Target == "stopped" })
}
