package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"cdcd/api/connect"
	"cdcd/cluster"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

func TestMarks_ListsAndApprovesRepairs(t *testing.T) {
	output := func(table, contract string) mark.Output {
		return mark.Output{Table: schema.ID{Database: "db", Name: table}, Contract: contract}
	}
	list := status.VerificationList{Outputs: []status.Verification{
		{Output: output("a\n", ""), Summary: repair.Summary{Verdict: repair.Equal, Rows: 77}, Time: time.Unix(1e9, 0), Error: "denied\x1b"},
		{Output: output("t1", "v1"), Wait: &status.RepairWait{Reason: "the table is empty", Deletes: 5000, LiveKeys: 5000, Through: 9}},
	}}
	for i := range status.MaxRequestedOutputs {
		list.Outputs = append(list.Outputs, status.Verification{Output: output(fmt.Sprint("t", i), ""), Wait: &status.RepairWait{Reason: "too many", Deletes: 20, Writes: 3, LiveKeys: 30}})
	}
	requests := make(chan string, 10)
	var routes http.ServeMux
	routes.HandleFunc("GET /connectors/shop/verifications", func(w http.ResponseWriter, _ *http.Request) { connect.Answer(w, 200, list) })
	routes.HandleFunc("GET /connectors/{name}/marks", func(w http.ResponseWriter, _ *http.Request) {
		connect.Answer(w, 200, status.ListMarks("shop", []mark.Mark{{Key: mark.Key{Output: output("t1", "v1"), Reason: mark.Removed}}}, nil))
	})
	routes.HandleFunc("POST /connectors/shop/verifications/approve", func(_ http.ResponseWriter, r *http.Request) {
		var request status.ApproveRequest
		_ = json.NewDecoder(r.Body).Decode(&request)
		requests <- fmt.Sprint(len(request.Repairs), request.Repairs[0])
	})
	server := httptest.NewServer(&routes)
	defer server.Close()
	check := func(line, input, sent string, parts ...string) {
		t.Helper()
		var out strings.Builder
		cmd := rootCommand()
		cmd.SetArgs(append(strings.Fields("marks "+line), "--node", server.URL))
		cmd.SetIn(strings.NewReader(input))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		err := cmd.ExecuteContext(t.Context())
		says(t, line, fmt.Sprint(out.String(), err), parts...)
		got := ""
		for len(requests) > 0 {
			got += <-requests
		}
		if got != sent || strings.Contains(out.String(), "\x1b") {
			t.Errorf("%s sent %q, want %q, or printed a control character", line, got, sent)
		}
	}
	check("list shop", "", "", "waits for approval: the table is empty", "cdcd marks approve shop", "has 1 mark")
	check("list crm", "", "", "warning: cannot list the verifications", "has 1 mark")
	check("list shop --verifications", "", "", "equal    2001-09-09T01:46:40Z  77", "\n  The last attempt failed: denied")
	check("list shop --verifications --json", "", "", `"liveKeys": 5000`)
	check("approve shop", "", "", "delete 25,000 keys and publish 3,000 rows in 1,001 topics", "nothing was changed")
	check("approve shop", "crm\n", "", "nothing was changed")
	check("approve shop --table= --yes", "", "", "no matching repair")
	check("approve shop --contract= --yes", "", "", "no matching repair")
	check("approve shop --table db.t1", "shop\n", "1 {db.t1 20 <nil> 0}", "db.t1: too many", "delete 20 keys, add 0 and overwrite 3. The topic has 30 keys")
	check("approve shop --table db.t1 --contract v1 --yes", "", "1 {db.t1 (contract v1) 5000 <nil> 9}", "Approved 1 repair.")
	check("approve shop --yes", "", "1000 {db.t1 (contract v1) 5000 <nil> 9}1 {db.t999 20 <nil> 0}", "Approved 1,001 repairs.")
}

func TestStatus_Verification(t *testing.T) {
	s := nodeStatus{Cluster: cluster.View{Connectors: map[string]cluster.ConnectorView{"shop": {Run: &status.RunReport{Verification: &status.VerificationSummary{
		Last: time.Unix(1e9, 0), Waiting: 1, Problem: "db.a: the table is empty",
		Running: &status.VerificationProgress{Step: "reading", Done: 9, Total: 5, SecondsLeft: 61},
	}}}}}}
	says(t, "the status", strings.Join(s.renderLines(100), "\n"),
		"last finished 2001-09-09T01:46:40Z", "reading, 99%, 1m 1s left", "\n  db.a: the table is empty")
}
