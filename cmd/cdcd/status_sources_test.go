package main

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/cluster"
)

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
