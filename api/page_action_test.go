package api

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/api/connect"
	"cdcd/connector"
	"cdcd/connector/incremental"
	"cdcd/connector/signal"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

const snapshotShop = "/ui/action?name=shop&action=snapshot"

func TestAction_AppliedOnceAndAudited(t *testing.T) {
	const name, notice = "a/../b?c#%2F <é>&", `id="notice"`
	n := newPageNode("key", pageRules())
	n.all[name] = connect.Connector{Node: "n1"}
	b := newBrowser(t, n).login(operatorToken)
	b.header = http.Header{"Accept": {"text/html"}}
	other := newBrowser(t, n).login(operatorToken)
	f := func(action string, want offsets.Target) {
		t.Helper()
		location := b.submit("/ui/action?"+url.Values{"name": {name}, "action": {action}}.Encode(), "")
		if !strings.Contains(b.get(location, 200), notice) || strings.Contains(other.get(location, 200), notice) {
			t.Errorf("%s: the notice must appear only in the browser that sent the action", action)
		}
		if got := n.all[name].Target; got != want {
			t.Errorf("%s: the connector is %s", action, got)
		}
	}
	f("pause", offsets.Paused)
	f("resume", offsets.Running)
	f("restart", offsets.Running)
	f("stop", offsets.Stopped)
	if audited := n.logs.FilterField(zap.String("user", "shift")).FilterField(zap.String("connector", name)); n.restarts != 1 || audited.Len() != 4 {
		t.Errorf("%d restarts, log %v", n.restarts, n.logs.All())
	}
	b.send(http.MethodPost, "/ui/action?name=shop&action=topics/reset", "", 404)
}

func TestAction_SnapshotMatchesNamesLiterally(t *testing.T) {
	n := newPageNode("key", pageRules())
	b := newBrowser(t, n).login(operatorToken)
	names := []string{"shop.orders", `shop.a$b, (c)\`, "shop.*"}
	for i, kind := range []string{"incremental", "blocking"} {
		b.get(b.submit(snapshotShop, url.Values{"tables": {strings.Join(names, " \r\n\r\n")}, "type": {kind}}.Encode()), 200)
		s, err := n.sent[i].Signal()
		execute, _ := s.Action.(signal.Execute)
		if err != nil || execute.Blocking != (kind == "blocking") || len(execute.Collections) != len(names) {
			t.Fatalf("sent %+v: %v", n.sent, err)
		}
		for j, c := range execute.Collections {
			if !c.Match(names[j]) || c.Match("shop_orders") {
				t.Errorf("%s became %s", names[j], c.Text)
			}
		}
	}
}

func TestAction_FailureIsShown(t *testing.T) {
	n := newPageNode("key", pageRules())
	n.all["paused"] = connect.Connector{Target: offsets.Paused}
	b := newBrowser(t, n).login(operatorToken)
	f := func(path, form string, err error, code int, want string) {
		t.Helper()
		b.node, n.err = n, err
		location := b.submit(path, form)
		other := newPageNode("key", pageRules())
		b.node, other.all = other, n.all
		if body := b.get(location, code); !strings.Contains(body, want) || len(n.sent) > 0 {
			t.Errorf("sent %v; want %q in %s", n.sent, want, body)
		}
	}
	unmatched := problem.Kind{Subject: `shop\.gone`}.Errorf(`%w: shop\.gone`, incremental.ErrNotCaptured)
	f(pauseShop, "", connector.ErrUnavailable, 503, connector.ErrUnavailable.Error())
	f(pauseShop, "", errors.New("long"+strings.Repeat("<é", 9000)), 500, "long&lt;é")
	f("/ui/action?name=gone&action=stop", "", nil, 404, "does not exist")
	f("/ui/action?action=stop", "", nil, 404, "does not exist")
	f("/ui/action?name=paused&action=restart", "", nil, 409, "Resume it")
	f(snapshotShop, "tables=+", nil, 400, "at least one table")
	f(snapshotShop, "tables=typed_name", nil, 400, "typed_name")
	f(snapshotShop, "tables="+strings.Repeat("shop.a%0A", 999)+"b", nil, 400, "Line 1000")
	f(snapshotShop, "tables=shop.a&type=other", nil, 400, "INCREMENTAL or BLOCKING")
	f(snapshotShop, "tables=shop.a", incremental.ErrNotStreaming, 409, "blocking snapshot is complete")
	f(snapshotShop, "tables=shop.gone", unmatched, 400, "does not capture these tables: shop.gone")
	f(snapshotShop, "tables=shop.a%0Ashop.gone", unmatched, 400, "only for the captured tables")
	f(snapshotShop, "tables=shop.go%0Ashop.gone", unmatched, 400, ">shop.gone</textarea>")
}

func TestAction_FailureIsShownWithoutCookie(t *testing.T) {
	n := newPageNode("key", pageRules())
	n.err = connector.ErrUnavailable
	b := newBrowser(t, n).login(operatorToken)
	location := b.submit(pauseShop, "")
	b.submit(pauseShop, "") // another tab replaces the cookie
	if body := b.get(location, 200); !strings.Contains(body, "previous request failed") {
		t.Error(body)
	}
}

func TestAction_SnapshotDidNotStart(t *testing.T) {
	n := newPageNode("key", pageRules())
	b := newBrowser(t, n).login(operatorToken)
	f := func(kind, message string, age time.Duration, failed bool) {
		t.Helper()
		n.detail.Errors = nil
		location := b.submit(snapshotShop, "tables=shop.a&type="+kind)
		b.get(location, 200) // caches the page
		n.detail.Errors = []status.RecentError{{Time: time.Now().Add(-age), Message: message}}
		if body := b.get(location, 200); strings.Contains(body, "did not start") != failed || strings.Contains(body, "was accepted") == failed {
			t.Errorf("%s snapshot, error %q of age %v: want failed = %t", kind, message, age, failed)
		}
	}
	const unsupported = "cannot start the requested incremental snapshot: no GTIDs"
	f("incremental", unsupported, 0, true)
	f("incremental", unsupported, time.Minute, false)
	f("incremental", "connection refused", 0, false)
	f("blocking", unsupported, 0, false)
}
