package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/api"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/daemon"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
	"cdcd/snapshot"
)

// answering is a node with a connector that copies rows, one that has, and one on
// another node that fails.
func answering(t *testing.T) (*httptest.Server, *atomic.Pointer[snapshot.Status]) {
	t.Helper()
	began := time.Now().Add(-10 * time.Second)
	var copies atomic.Pointer[snapshot.Status]
	copies.Store(copyAt(began, 250))
	done := copyAt(began, 1000)
	done.Ended = began.Add(4 * time.Second)
	on := func(phase, node, reason string) cluster.ConnectorView {
		return cluster.ConnectorView{Target: "running", Node: node, Phase: phase, LagSeconds: 1.5, CommitLagSeconds: 90, Position: "bin.000001:4", Error: reason}
	}
	view := cluster.View{Name: "c", Node: "n1", Connectors: map[string]cluster.ConnectorView{
		"shop": on("running", "n1", ""), "old": on("running", "n1", ""), "far": on("failed", "n2", "no binlog"),
		"idle": {Target: "paused", LagSeconds: -1},
	}}
	s := httptest.NewServer(api.Handler(api.Config{
		Gatherer: prometheus.NewRegistry(), Cluster: func(context.Context) any { return view },
		Parts: func() map[string]api.Component {
			run := func(s *snapshot.Status) api.Component {
				return daemon.ConnectorComponent{Run: connector.Run{Status: connector.Status{Phase: connector.Running, Copy: s}}}
			}
			return map[string]api.Component{daemon.ConnectorPrefix + "shop": run(copies.Load()), daemon.ConnectorPrefix + "old": run(done), "disk": broken{}}
		},
	}, true))
	t.Cleanup(s.Close)
	return s, &copies
}

// broken is a part that is not ready.
type broken struct{}

func (broken) Ready() error { return errors.New("no room") }
func (broken) Status() any  { return nil }

// Scripts split these columns at spaces, so a duration must be one word.
const shown = `node n1 of cluster c: not ready
CONNECTOR  TARGET   NODE  PHASE              LAG   COMMIT LAG  POSITION
far        running  n2    failed             1.5s  1m30s       bin.000001:4
idle       paused
old        running  n1    running            1.5s  1m30s       bin.000001:4
shop       running  n1    running, snapshot  1.5s  1m30s       bin.000001:4
connector far: no binlog
disk: no room
snapshot of old: read 1,000 rows from 1 table, 10.0 kB, in 4s (250 rows/s)
snapshot of shop:
  d.t  [#######.......................]  25%  250 of 1,000 rows  2.5 kB  N/s  Ns left
`

// passing is what depends on the time.
var passing = regexp.MustCompile(`\d+(/s|s left)`)

func TestStatus_Remedy(t *testing.T) {
	s := nodeStatus{Cluster: cluster.View{Connectors: map[string]cluster.ConnectorView{
		"known": {Error: "a record is larger than max.message.bytes"}, "unknown": {Error: "other"}, "healthy": {},
	}}}
	for name, want := range map[string]string{"known": `What to do: .*cdcd.large.values.*\nSee /ui/runbook#kafka-errors `, "unknown": "^$", "healthy": "^$", "": "^$"} {
		if got := strings.Join(s.remedyLines(name), "\n"); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("connector %q: got %q, want %s", name, got, want)
		}
	}
}

func TestStatus_OfANode(t *testing.T) {
	s, _ := answering(t)
	var out bytes.Buffer
	if err := run(t.Context(), []string{"status", "--node", s.URL + "/"}, &out, &out); err != nil {
		t.Fatal(err)
	}
	if got := passing.ReplaceAllString(out.String(), "N$1"); got != shown {
		t.Errorf("prints\n%s\nwant\n%s", got, shown)
	}
	out.Reset()
	if err := run(t.Context(), []string{"status", "--json", "--node", s.URL}, &out, &out); err != nil {
		t.Fatal(err)
	}
	var got struct {
		Parts map[string]struct {
			LagSeconds float64
			Snapshot   struct {
				Rows, Expected, Bytes, SecondsLeft, Percent, Tables, TablesLeft float64
				OfTables                                                        []map[string]any
			}
		}
	}
	if err := json.Unmarshal(out.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	p := got.Parts["connector shop"].Snapshot
	if p.Rows != 250 || p.Expected != 1000 || p.Bytes != 2500 || p.Percent != 25 || p.SecondsLeft < 29 || p.Tables != 1 || p.TablesLeft != 1 || len(p.OfTables) != 1 {
		t.Fatalf("the snapshot is %+v", p)
	}
	if speed, ok := p.OfTables[0]["rowsPerSecond"].(float64); !ok || speed < 1 || speed > 25 {
		t.Errorf("the table's speed is %v", speed)
	}
	for name, want := range map[string]any{"table": "d.t", "rows": 250.0, "expected": 1000.0, "bytes": 2500.0, "percent": 25.0, "complete": false} {
		if p.OfTables[0][name] != want {
			t.Errorf("%s of the table is %v, want %v", name, p.OfTables[0][name], want)
		}
	}
}

// watching runs cdcd status --watch on a terminal until end is called.
func watching(t *testing.T, p *paper, node string) (end func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- run(ctx, []string{"status", "--watch", "--node", node}, p, p) }()
	return func() {
		cancel()
		select {
		case err := <-ended:
			if err != nil {
				t.Errorf("it was asked to end: %v", err)
			}
		case <-time.After(wait.Timeout):
			t.Error("it does not end")
		}
	}
}

// shows waits until the terminal shows text.
func (p *paper) shows(t *testing.T, text string) {
	t.Helper()
	if !wait.Within(wait.Timeout, func() bool { return strings.Contains(p.seen(), text) }) {
		t.Fatalf("the terminal does not show %q, but\n%s", text, p.seen())
	}
}

// TestStatus_WatchDrawsInPlace: also while the node is away, and it ends by Ctrl-C.
func TestStatus_WatchDrawsInPlace(t *testing.T) {
	s, copies := answering(t)
	p := &paper{columns: 80, height: 24}
	end := watching(t, p, s.URL)
	p.shows(t, "250 of 1,000 rows")
	copies.Store(copyAt(time.Now().Add(-10*time.Second), 500))
	p.shows(t, "500 of 1,000 rows")
	s.Close()
	p.shows(t, "STALE: updated ")
	if n := strings.Count(p.seen(), "snapshot of shop"); n != 1 {
		t.Errorf("it is drawn %d times:\n%s", n, p.seen())
	}
	end()
}

func TestStatus_Fitted(t *testing.T) {
	f := func(columns, height int, want string) {
		t.Helper()
		if got := strings.Join(fitToScreen([]string{"one line", "two lines", "three lines"}, columns, height), "|"); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	f(80, 4, "one line|two lines|three lines")
	f(9, 4, "one line|two lin…|three l…")
	f(80, 3, "one line|… and 2 more lines; enlarge the terminal")
	f(80, 1, "… and 3 more lines; enlarge the terminal")
}

func TestStatus_WhereTheNodeIs(t *testing.T) {
	f := func(listen, want string) {
		t.Helper()
		path := filepath.Join(t.TempDir(), "cdcd.yaml")
		text := fmt.Sprintf("node: {id: n1, data: ./data}\nhttp: {listen: '%s'}\ncluster: {name: test, listen: '127.0.0.1:1'}\nkafka: {bootstrap.servers: '127.0.0.1:1'}\nconnectors: .\n", listen)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := (&nodeFlags{config: path}).newClient(); got.url != want || err != nil {
			t.Errorf("%s: %s %v, want %s", listen, got.url, err, want)
		}
	}
	f("127.0.0.1:8083", "http://127.0.0.1:8083")
	f("0.0.0.0:80", "http://localhost:80")
	f("[::]:80", "http://localhost:80")
	f(":80", "http://localhost:80")
	f("[fe80::1]:80", "http://[fe80::1]:80")
	f("db.example:80", "http://db.example:80")
}

func TestStatus_Refused(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/none/status" {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write([]byte(`{"status": "UP"}`))
	}))
	defer other.Close()
	f := func(line string, texts ...string) {
		t.Helper()
		var out bytes.Buffer
		err := run(t.Context(), strings.Fields("status "+line), &out, &out)
		if err == nil {
			t.Fatalf("%s: prints %s", line, out.String())
		}
		for _, text := range texts {
			if !strings.Contains(err.Error(), text) {
				t.Errorf("%s: %v does not say %q", line, err, text)
			}
		}
		if strings.Contains(err.Error(), "hidden") {
			t.Errorf("%s: %v", line, err)
		}
	}
	f("--config /nowhere.yaml", "--node", "/nowhere.yaml")
	f("--node n1:8083", "http://host:port")
	f("--node http://u:hidden@%zz", "http://host:port")
	closed := daemontest.Address(t)
	f("--node http://u:hidden@"+closed, closed)
	f("--watch --node http://"+closed, "--watch", "terminal", "--json")
	f("--watch --json --node http://"+closed, "watch", "json")
	f("--node "+other.URL, "not a cdcd /status document")
	f("--node "+other.URL+"/none", "404", "/none/status")
}

func TestStatus_OneConnector(t *testing.T) {
	s, _ := answering(t)
	for _, c := range []struct{ args, want, other, err string }{
		{"shop", "snapshot of shop", "old", "<nil>"},
		{"shop --json", `"connector shop"`, "far", "<nil>"},
		{"far", "no binlog", "shop", "far has failed"},
		{"far --json", "no binlog", "shop", "far has failed"},
		{"sho", "", "node", "available connectors: far, idle"},
	} {
		var out strings.Builder
		err := run(t.Context(), strings.Fields("status --node "+s.URL+" "+c.args), &out, &out)
		if text := out.String(); !strings.Contains(text, c.want) || strings.Contains(text, c.other) || !strings.Contains(fmt.Sprint(err), c.err) {
			t.Errorf("%s: %v\n%s", c.args, err, text)
		}
	}
}

func TestStatus_OmitsOtherConnectorsFile(t *testing.T) {
	s := nodeStatus{Reasons: map[string]string{"file of connector a": "rejected", "file of connector b": "rejected"}}
	s.keepConnector("a")
	if len(s.Reasons) != 1 || s.Reasons["file of connector a"] == "" {
		t.Errorf("got %v", s.Reasons)
	}
}
