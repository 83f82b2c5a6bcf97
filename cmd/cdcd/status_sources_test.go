package main

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cdcd/cluster"
)

func TestStatus_Archive(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	s := nodeStatus{Cluster: cluster.View{Connectors: map[string]cluster.ConnectorView{
		"a": {Phase: "running", FromArchive: true, Source: &cluster.SourceReport{Archive: &cluster.ArchiveReport{
			State: "archiving", Node: "n2", Server: "db:3306", LagSeconds: 3, Bytes: 500, Oldest: at, Newest: at.Add(time.Hour), File: "binlog.000007",
		}}},
		"b": {Source: &cluster.SourceReport{Archive: &cluster.ArchiveReport{State: "full", Error: "no room", PositionLost: true}}},
		"c": {Source: &cluster.SourceReport{Archive: &cluster.ArchiveReport{State: "retrying", Unlisted: true}}},
		"d": {Source: &cluster.SourceReport{Archive: &cluster.ArchiveReport{State: "archiving", Oldest: at, Newest: at}}},
	}}}
	got := strings.Join(strings.Fields(strings.Join(s.renderLines(100), " ")), " ")
	for _, want := range []string{
		"running, from archive",
		"c retrying 0s unknown unknown",
		"2026-01-02T03:04:06Z 2026-01-02T03:04:06Z",
		"fix the archive's error before you reset the offsets",
		"a (db:3306) archiving n2 3s 500 B 0 2026-01-02T03:04:06Z 2026-01-02T04:04:05Z binlog.000007",
		"archive of connector b: no room archive of connector b: neither the archive nor the server",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in %q", want, got)
		}
	}
}

func TestStatus_Sources(t *testing.T) {
	connector := func(source *cluster.SourceReport) cluster.ConnectorView {
		return cluster.ConnectorView{Target: "running", Node: "n1", Phase: "running", Source: source}
	}
	s := nodeStatus{
		Reasons: map[string]string{"replication of connector b": "not running"},
		Cluster: cluster.View{Name: "cdcd", Node: "n1", Connectors: map[string]cluster.ConnectorView{
			"a": connector(&cluster.SourceReport{Replication: "running", ReplicaLagSeconds: new(3.0), SecondsUntilPurge: new(90.0)}),
			"b": connector(&cluster.SourceReport{Replication: "stopped", NeverPurged: true, Warnings: []string{"not running", "delayed"}}),
			"c": connector(&cluster.SourceReport{Replication: "unknown"}),
			"d": connector(nil),
		}},
	}
	const want = `node n1 of cluster cdcd: not ready
CONNECTOR  TARGET   NODE  PHASE    LAG  COMMIT LAG  POSITION
a          running  n1    running  0s   0s
b          running  n1    running  0s   0s
c          running  n1    running  0s   0s
d          running  n1    running  0s   0s

CONNECTOR  REPLICATION  REPLICA LAG  TIME UNTIL BINLOG PURGE
a          running      3s           1m30s
b          stopped                   never
c          unknown                   unknown
replication of connector b: not running
server of connector b: delayed`
	if diff := cmp.Diff(want, strings.Join(s.renderLines(100), "\n")); diff != "" {
		t.Error(diff)
	}
}
