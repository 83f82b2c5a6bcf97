package pagetest

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/health/manual"
	"cdcd/internal/test/env/browsertest"
	"cdcd/internal/test/env/daemontest"
)

const desktopWidth, phoneWidth = 1280, 390

// isExhaustive reports whether to audit each theme at each width, marks, and every row of the runbook.
func isExhaustive() bool {
	return os.Getenv("CDCD_TEST_ALL") != "" || os.Getenv("CDCD_SCREENSHOTS") != ""
}

// auditView checks the accessibility and the layout of the open page, at both widths and in both
// themes.
func (u *user) auditView(name string) {
	u.t.Helper()
	for i, width := range []int{phoneWidth, desktopWidth} {
		for j, theme := range []string{"dark", "light"} {
			if i != j && !isExhaustive() {
				continue
			}
			variant := fmt.Sprintf("%s-%d-%s", name, width, theme)
			u.Emulate(width, theme)
			if findings := u.Audit(); len(findings) > 0 {
				u.t.Errorf("%s: %d findings:\n%.1500s", variant, len(findings), strings.Join(findings, "\n"))
			}
			u.saveScreenshot(variant)
		}
	}
}

func (u *user) saveScreenshot(name string) {
	u.t.Helper()
	dir := os.Getenv("CDCD_SCREENSHOTS")
	if dir == "" {
		return
	}
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, name+".png"), u.Screenshot(), 0o644)); err != nil {
		u.t.Fatal(err)
	}
}

func (s *suite) testStatusViews(t *testing.T) {
	time.Sleep(time.Duration(daemontest.Setting(t, "CDCD_SCREENSHOTS_DELAY", 0)) * time.Second) //nolint:forbidigo // fills the charts for screenshots; 0 by default
	u := s.newUser(t, s.Others(s.Owner("orders"))[0].Daemon)                                    // the details must come from another node
	u.logIn(adminToken, "/ui")
	u.WaitText(rowSelector("payments")+":first-child .problem", "contract")
	u.auditView("overview")

	u.follow(rowSelector("orders") + " a")
	for _, link := range []string{"Replica", "Binlog", "Target", "Archive"} {
		u.WaitText("#links", link)
	}
	u.WaitText("#chart-rate svg", "")
	u.WaitText("#chart-lag svg", "")
	u.WaitText("#tables", "shop.order_items")
	u.WaitText("#schema-changes", "coupon")
	u.WaitText("#contracts", "shop.orders.v1")
	u.WaitText("#database", fmt.Sprint(s.replica.Host, ":", s.replica.Port))
	u.WaitText("#brokers", "127.0.0.1:") // each node has its own proxy
	u.WaitText("#topics", "shop.orders.v1")
	u.WaitText("#archive", " UTC to ")
	u.click("#configuration summary")
	u.waitForRefresh()
	u.WaitText(`#configuration[open] [data-key="database.password"]`, "********")
	u.auditView("connector")

	u.open(connectorPath("payments"))
	u.WaitText("#errors", "billing.payments")
	u.auditView("connector-failed")

	u.open(connectorPath("catalog"))
	u.WaitText("#snapshots", "catalog.products")
	u.WaitText("#snapshots h3", "Initial snapshot")
	u.auditView("connector-snapshot")
}

func (s *suite) testFormViews(t *testing.T) {
	t.Parallel()
	u := s.newUser(t, s.Nodes[1].Daemon)
	u.open("/ui/login")
	u.Fill("#token", password)
	u.expectStatus(u.Follow("#submit"), http.StatusUnauthorized)
	u.WaitText("#error", "token")
	u.auditView("login")

	u.logIn(operatorToken, "/ui")
	for _, action := range []string{"stop", "restart"} {
		u.open(actionPath("orders", action))
		u.auditView("confirm-" + action)
	}
	u.expectStatus(u.Open(u.origin+connectorPath("missing")), http.StatusNotFound)
	u.auditView("error")
}

func (s *suite) testRunbookView(t *testing.T) {
	t.Parallel()
	u := s.newUser(t, s.Nodes[2].Daemon)
	u.open("/ui/runbook")
	if !isExhaustive() { // auditing all rows takes ten seconds per variant
		browsertest.Evaluate[bool](u.Tab, "document.querySelectorAll('tbody tr + tr').forEach((row) => row.remove()), true")
	}
	u.auditView("runbook")
}

func (s *suite) testManualViews(t *testing.T) {
	t.Parallel()
	u := s.newUser(t, s.Nodes[0].Daemon)
	u.open("/ui/runbook")
	u.follow(`a[href="/ui/docs/guides/large-values.md"]`)
	u.WaitText("h1", "Large values")
	u.auditView("manual")
	if os.Getenv("CDCD_TEST_ALL") == "" {
		return
	}
	u.Emulate(phoneWidth, "light")
	for _, name := range manual.Names() {
		if name == manual.Runbook { // see testRunbookView
			continue
		}
		u.open(manual.URL(name))
		if findings := u.Audit(); len(findings) > 0 {
			t.Errorf("%s: %.1500s", name, strings.Join(findings, "\n"))
		}
	}
}
