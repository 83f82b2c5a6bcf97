package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/cluster"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
)

// oldStatus returns the status of a node of release 0.2 with healthy connectors.
func oldStatus(connectors int) nodeStatus {
	v := cluster.View{
		Name: "prod", Node: "n1", Leader: "n1", Connectors: map[string]cluster.ConnectorView{},
		Members: []cluster.Member{{ID: "n1", Live: true, Release: "0.2.0"}},
	}
	for i := range connectors {
		v.Connectors[fmt.Sprintf("c%03d", i)] = cluster.ConnectorView{Target: "running", Node: "n1", Phase: "running", LagSeconds: 0.12}
	}
	return nodeStatus{Cluster: v}
}

// renderScreen also checks that the lines fit and contain no control characters.
func renderScreen(t *testing.T, s nodeStatus, columns, height int) string {
	t.Helper()
	now := time.Now()
	lines := polledStatus{status: s, received: now}.render(now, columns, height)
	for i, line := range lines {
		if textWidth(line) >= columns || i >= height-1 || line != event.Printable(line) {
			t.Errorf("%dx%d: invalid line %d: %q", columns, height, i, line)
		}
	}
	return strings.Join(lines, "\n")
}

func TestWatch_ThousandConnectors(t *testing.T) {
	s := oldStatus(999)
	s.Cluster.Members = append(s.Cluster.Members, cluster.Member{ID: "n2"})
	s.Cluster.Connectors[strings.Repeat("注文", 30)+"\x1b-7"] = cluster.ConnectorView{
		Target: "running", Node: "n1", Phase: "failed", Error: "binlog b.01:4: one\ntwo\x1b[2J", Run: &status.RunReport{Cause: problem.Report{Context: 15}},
		Source: &cluster.SourceReport{SecondsUntilPurge: new(7500.0)},
	}
	s.Reasons = map[string]string{"connector bad.json": "failed: invalid", "connector c000": "starting"}
	const want = `1 connector is failing, 1 node is down, 1 node needs attention
Nodes of prod: n1 leader, n2 down
! n1: connector bad.json: failed: invalid

  CONNECTOR                       STATE    NODE      LAG   ROWS/S  DATA LOSS IN
X 注文注文注文注文…文注文注文?-7  failed   n1    unknown        0         2h 5m
    one two?[2J (binlog b.01:4)
  c000                            running  n1      120ms  unknown       unknown
  … and 998 more: 998 healthy`
	if got := renderScreen(t, s, 80, 10); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	for _, columns := range []int{2, 40, 80, 200} {
		for _, height := range []int{2, 6, 24} {
			renderScreen(t, s, columns, height)
		}
	}
}

func TestWatch_SnapshotsDisplaceOnlyHealthyConnectors(t *testing.T) {
	s := oldStatus(100)
	part, err := json.Marshal(daemon.ConnectorStatus{Snapshot: daemon.SnapshotProgressOf(copyAt(time.Now(), 250))})
	if err != nil {
		t.Fatal(err)
	}
	s.Parts = map[string]json.RawMessage{"connector c099": part}
	if got := renderScreen(t, s, 80, 24); !strings.Contains(got, "250 of 1,000 rows") {
		t.Errorf("the snapshot is missing:\n%s", got)
	}
	for i := range 12 {
		s.Cluster.Connectors[fmt.Sprint("z", i)] = cluster.ConnectorView{Target: "running", Node: "n1", Phase: "failed", Error: "broken"}
	}
	if got := renderScreen(t, s, 80, 24); !strings.HasSuffix(got, "… and 103 more: 3 failing, 100 healthy") {
		t.Errorf("the failures do not fill the screen:\n%s", got)
	}
}

func TestWatch_ArchivesPrecedeOtherDetails(t *testing.T) {
	s := oldStatus(8)
	for name, c := range s.Cluster.Connectors {
		c.Position, c.Source = "b.01:4", &cluster.SourceReport{Archive: &cluster.ArchiveReport{State: "archiving"}}
		s.Cluster.Connectors[name] = c
	}
	if got := renderScreen(t, s, 80, 24); !strings.Contains(got, "archiving") || !strings.HasSuffix(got, "enlarge the terminal") {
		t.Errorf("want the archives and a count of omitted lines:\n%s", got)
	}
}

func TestWatch_WithoutLeader(t *testing.T) {
	s := oldStatus(2)
	s.Cluster.Stale = true
	if got := renderScreen(t, s, 80, 24); !strings.Contains(got, "all connectors may have stopped\n") {
		t.Errorf("the verdict omits the consequence:\n%s", got)
	}
}

// hangingNode responds only when it receives a body.
type hangingNode chan string

func (n hangingNode) RoundTrip(r *http.Request) (*http.Response, error) {
	select {
	case body := <-n:
		return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body))}, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}

func TestWatch_RedrawsWhileTheNodeHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, node := &paper{columns: 80, height: 24}, make(hangingNode)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ended := make(chan error, 1)
		go func() {
			ended <- watchStatus(ctx, p, nodeClient{url: "http://127.0.0.1", client: &http.Client{Transport: node}}, oldStatus(2), "")
		}()
		p.shows(t, "All 2 connectors are healthy")
		_, _ = io.WriteString(p, "\n") // the echo of the Enter key
		p.shows(t, "STALE: updated 5s ago: the node is not responding\nThe current state is unknown")
		p.shows(t, "STALE: updated 20s ago: context deadline exceeded")
		if got := p.seen(); !strings.HasPrefix(got, "STALE") {
			t.Errorf("an outdated verdict remains:\n%s", got)
		}

		p.mu.Lock()
		p.columns, p.lines = 40, append([]string{"a rewrapped line"}, p.lines...)
		p.mu.Unlock()
		node <- `{"cluster": {"name": "next"}}`
		p.shows(t, "Nodes of next")
		if got := p.seen(); strings.Contains(got, "STALE") || strings.Contains(got, "rewrapped") {
			t.Errorf("old lines remain:\n%s", got)
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
