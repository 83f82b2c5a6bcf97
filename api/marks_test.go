package api

import (
	"context"
	"fmt"
	"html"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/schema"
)

func (c *connectors) Marks(_ context.Context, name string) (status.MarkList, error) {
	return status.ListMarks(name, c.marks.List(), nil), nil
}

func (c *connectors) ClearMarks(_ context.Context, _ string, r status.ClearRequest) (response status.ClearResponse, _ error) {
	for _, d := range c.marks.Select(r.Selector) {
		c.marks.Apply(mark.Update{Delete: []mark.Deletion{d}})
		response.Cleared = append(response.Cleared, d.Key)
	}
	return response, nil
}

func (c *connectors) markTables(reason mark.Reason, tables ...string) {
	for _, table := range tables {
		c.marks.Apply(mark.Update{Put: []mark.Mark{{Key: mark.Key{Output: mark.Output{Table: schema.ID{Database: "db", Name: table}}, Reason: reason}}}})
	}
}

func TestMarks_RolesBodiesAndAudit(t *testing.T) {
	const list, clearing = "GET /connectors/shop/marks", "POST /connectors/shop/marks/clear"
	n := newPageNode("key", pageRules())
	n.markTables(mark.Values, "a", "b")
	for _, tc := range []struct {
		token, line, body string
		code              int
		want              string
	}{
		{"", list, "", 401, ""},
		{readerToken, list, "", 200, `"fix":"cdcd verify shop --marked --repair"}],"through":2`},
		{readerToken, clearing, `{"by":"dismissal"}`, 403, ""},
		{operatorToken, clearing, "", 400, "must be"},
		{operatorToken, clearing, `{"by":"dismissal","output":[]}`, 400, "unknown field"},
		{operatorToken, clearing, `{"by":"dismissal","reason":"value"}`, 400, "unknown reason"},
		{operatorToken, clearing, `{"by":"verification","through":2}`, 400, "outputs"},
		{operatorToken, clearing, `{"by":"verification","through":2,"outputs":[{"table":{"db":"db","name":"b"}}]}`, 200, `"name":"b"`},
		{operatorToken, clearing, `{"by":"dismissal","through":2}`, 200, `"name":"a"`},
	} {
		if w := sendAs(t, n, tc.token, tc.line, tc.body); w.Code != tc.code || !strings.Contains(w.Body.String(), tc.want) {
			t.Errorf("%q sends %s %s: %d %s", tc.token, tc.line, tc.body, w.Code, w.Body)
		}
	}
	var audited []any
	for _, e := range n.logs.FilterField(zap.String("user", "shift")).All() {
		audited = append(audited, e.ContextMap()["by"], e.ContextMap()["marks"])
	}
	if got := fmt.Sprint(audited); got != "[verification [{db.b values}] dismissal [{db.a values}]]" {
		t.Errorf("the audit log has %s", got)
	}
}

func TestPage_DismissesOnlyShownCauses(t *testing.T) {
	const page = "/ui/connector?name=shop"
	n := newPageNode("key", pageRules())
	n.detail.DeadLetters = 7
	n.markTables(mark.Target, "other")
	n.markTables(mark.Values, "a", "b", "c", "<d>")
	b, reader := newBrowser(t, n).login(operatorToken), newBrowser(t, n).login(readerToken)
	links := regexp.MustCompile(`/ui/dismiss[^"]*`).FindAllString(html.UnescapeString(b.get(page, 200)), -1)
	if len(links) != 5 || strings.Contains(reader.get(page, 200), "/ui/dismiss") {
		t.Fatalf("the operator has the links %q, and a reader must have none", links)
	}
	d, c, all := links[1], links[2], links[4]
	reader.send(http.MethodPost, all, "", 403)
	b.send(http.MethodPost, "/ui/dismiss?name=shop&reason=values&all=true&through=0", "", 404)
	n.markTables(mark.Values, "c", "new")
	b.send(http.MethodPost, c, "", 409)
	expect := func(path, want string) {
		t.Helper()
		if got := b.get(path, 200); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%s", path, want, got)
		}
	}
	expect(page, "<b>7 changes</b>")
	expect(d, "db.&lt;d&gt;")
	expect(b.submit(d, ""), "Dismissed 1 mark.")
	expect(b.submit(all, ""), "Dismissed 2 marks.")
	b.send(http.MethodPost, all, "", 409)
	if left := n.marks.List(); len(left) != 3 {
		t.Errorf("want the marks of c, new and other: %v", left)
	}
}
