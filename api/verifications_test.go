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

	"cdcd/connector/incremental"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
	"cdcd/schema"
)

const adminToken = "admin-s3cret"

func (c *connectors) Verifications(context.Context, string) (status.VerificationList, error) {
	return status.VerificationList{VerificationSummary: status.VerificationSummary{Waiting: 2}}, c.err
}

func (c *connectors) StartVerification(_ context.Context, _ string, r status.VerifyRequest) (status.QueueResponse, error) {
	return c.queue(r)
}

func (c *connectors) ApproveRepairs(_ context.Context, _ string, r status.ApproveRequest) (status.QueueResponse, error) {
	return c.queue(r)
}

func (c *connectors) queue(request any) (status.QueueResponse, error) {
	if c.err == nil {
		c.queued = append(c.queued, request)
	}
	return status.QueueResponse{Queued: 1}, c.err
}

func newVerifyingNode() *pageNode {
	rules := pageRules()
	rules.Token = adminToken
	return newPageNode("key", rules)
}

func TestVerifications_RolesBodiesAndAudit(t *testing.T) {
	const (
		list, start, approve = "GET /connectors/shop/verifications", "POST /connectors/shop/verifications", "POST /connectors/shop/verifications/approve"
		approval             = `{"repairs":[{"output":{"table":{"db":"db","name":"a"}},"deletes":7}]}`
	)
	n := newVerifyingNode()
	f := func(token, line, body string, code int, want string) {
		t.Helper()
		if w := sendAs(t, n, token, line, body); w.Code != code || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%q sends %s %.80s: %d %s", token, line, body, w.Code, w.Body)
		}
	}
	f("", list, "", 401, "")
	f(readerToken, list, "", 200, `"waiting":2`)
	f(readerToken, start, "", 403, "operate")
	f(operatorToken, start, `{"repair":true}`, 403, "administer")
	f(operatorToken, approve, approval, 403, "administer")
	f(operatorToken, start, `{"table":"db.a"}`, 400, "unknown field")
	f(operatorToken, start, `{"tables":[`+strings.Repeat(`"a",`, status.MaxRequestedOutputs)+`"a"]}`, 400, "the limit is 1000")
	f(adminToken, approve, "", 400, "repairs")
	f(operatorToken, start, "", 200, `{"queued":1}`)
	f(adminToken, start, `{"tables":["db.a"],"repair":true}`, 200, "")
	f(adminToken, approve, approval, 200, "")
	if got := fmt.Sprint(n.queued); got != "[{[] false false} {[db.a] false true} {[{db.a 7 <nil> 0}]}]" {
		t.Errorf("queued %s", got)
	}
	var audited []any
	for _, e := range n.logs.FilterMessageSnippet("requested").FilterField(zap.String("connector", "shop")).All() {
		audited = append(audited, e.ContextMap()["user"], e.ContextMap()["repair"], e.ContextMap()["repairs"])
	}
	if got := fmt.Sprint(audited); got != "[shift false <nil> http.token true <nil> http.token <nil> [{db.a 7 <nil> 0}]]" {
		t.Errorf("the audit log has %s", got)
	}
	if refused := n.logs.FilterMessageSnippet("unauthorized").Len(); refused != 4 {
		t.Errorf("logged %d refusals", refused)
	}
	for err, code := range map[error]int{offsets.ErrLevel: 409, incremental.ErrNotStreaming: 409, offsets.ErrInvalid: 400, offsets.ErrUnknownConnector: 404} {
		n.err = err
		f(adminToken, start, "", code, "")
	}
}

func TestPage_VerifiesAndApprovesShownDeletes(t *testing.T) {
	const page = "/ui/connector?name=shop"
	n := newVerifyingNode()
	wait := &status.RepairWait{Reason: "the <table> is empty", Deletes: 1200, LiveKeys: 1300, Through: 9}
	odd := mark.Output{Table: schema.ID{Database: "d.b", Name: "<a>&"}, Contract: "v1"}
	n.detail.State, n.detail.Verifications = "running", &status.Verifications{
		Summary: status.VerificationSummary{Running: &status.VerificationProgress{Output: odd, Step: "reading", Done: 2, Total: 5}},
		Omitted: 9950, Outputs: []status.Verification{
			{Output: odd, Wait: wait, Error: "<denied>"},
			{Output: mark.Output{Table: schema.ID{Database: "db", Name: "b"}}, Summary: repair.Summary{Verdict: repair.Repaired, Rows: 4321}},
		},
	}
	admin, operator := newBrowser(t, n).login(adminToken), newBrowser(t, n).login(operatorToken)
	links := func(b *browser, path string) []string {
		return regexp.MustCompile(`/ui/(verify|approve)[^"]*`).FindAllString(html.UnescapeString(b.get(path, 200)), -1)
	}
	expect := func(path string, parts ...string) {
		t.Helper()
		got := admin.get(path, 200)
		for _, want := range parts {
			if !strings.Contains(got, want) || strings.Contains(got, "<a>") {
				t.Errorf("%s lacks %q, or has markup:\n%s", path, want, got)
			}
		}
	}
	expect(page, "reading, 40%", "&lt;table&gt; is empty", "&lt;denied&gt;", "4,321", "9,950 more topics")
	all := links(admin, page)
	if len(all) != 6 || len(links(operator, page)) != 3 || len(links(newBrowser(t, n).login(readerToken), page)) != 0 {
		t.Fatalf("an administrator has the links %q, and an operator %q", all, links(operator, page))
	}
	verifyAll, approve, repairOne := all[0], all[3], all[5]
	expect(approve, "&lt;table&gt; is empty", "delete 1,200 keys, add 0 and overwrite 0")
	form := links(admin, approve)[0]
	wait.Deletes = 1300 // after the confirmation was shown
	for _, path := range []string{form, repairOne} {
		operator.get(path, 403)
		operator.send(http.MethodPost, path, "", 403)
	}
	admin.send(http.MethodPost, approve, "", 404)
	admin.get("/ui/verify?name=shop&table=forged", 409)
	admin.get("/ui/approve?name=shop&db=db&table=b", 409)
	expect(admin.submit(form, ""), "Queued 1 topic.")
	admin.submit(links(admin, repairOne)[0], "")
	operator.submit(links(operator, verifyAll)[0], "")
	if got := fmt.Sprint(n.queued); got != "[{[{d.b.<a>& (contract v1) 1200 <nil> 9}]} {[db.b] false true} {[] false false}]" {
		t.Errorf("queued %s", got)
	}
	n.err = incremental.ErrNotStreaming
	admin.send(http.MethodPost, verifyAll, "", 409)
}
