package monitor

import (
	"fmt"
	"testing"
	"time"

	"cdcd/event"
)

func TestProblem_Impact(t *testing.T) {
	c, running := &checker{status: &Status{}}, Thread{Running: true}
	c.checkChannel(Channel{IO: running})
	c.checkChannel(Channel{IO: running, SQL: running, Lag: time.Hour})
	soon := &Purge{file: "binlog.000001", Retention: 4 * time.Hour, Deadline: time.Now().Add(time.Hour)}
	for _, c.status.Purge = range []*Purge{soon, {file: "binlog.000001", written: true}, {file: "binlog.000001"}, {}} {
		c.warnOfPurge(event.Position{}, nil)
	}
	for i, want := range []string{
		"Replica failing replication.stopped", "Replica warning replication.lag", "Binlog warning retention.at-risk",
		"Binlog warning retention.at-risk", "Binlog failing retention.at-risk", "Binlog failing retention.purged",
	} {
		p := c.status.Problems[i]
		if got := p.Impact(); fmt.Sprintf("%s %s %s", got.Link, got.Health, got.Code) != want {
			t.Errorf("%s: got %v, want %s", p, got, want)
		}
	}
}

func TestSelectProblems_KeepsFailures(t *testing.T) {
	s := Status{Problems: []*Problem{{key: "delay a"}, {key: "delay b"}, {key: "stopped c", Blocking: true}, {key: "purged"}}}
	if got := s.SelectProblems(2); len(got) != 2 || got[0].key != "purged" || got[1].key != "stopped c" {
		t.Errorf("selected %#v and %#v", got[0], got[1])
	}
}
