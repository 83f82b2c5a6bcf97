package progress

import (
	"testing"
	"time"

	"cdcd/event"
)

func TestStability(t *testing.T) {
	end := event.Position{File: "binlog.000002", Offset: 500}
	incremental := []*event.Incremental{{}}
	for name, c := range map[string]struct {
		offset      uint64
		after       time.Duration
		durable     event.State
		uncommitted bool
		want        bool
	}{
		"idle at the end":              {offset: 500, after: time.Minute, want: true},
		"has only just reached it":     {offset: 500, after: -time.Minute},
		"before the end":               {offset: 499, after: time.Minute},
		"read but not committed":       {offset: 500, after: time.Minute, durable: event.State{Boundary: 6}, uncommitted: true},
		"committed under load":         {offset: 900, after: time.Minute, durable: event.State{Boundary: 7}, uncommitted: true, want: true},
		"incremental snapshot running": {offset: 500, after: time.Minute, durable: event.State{Signals: &event.Signals{Tables: incremental}}},
		"incremental snapshot paused":  {offset: 500, after: time.Minute, durable: event.State{Signals: &event.Signals{Tables: incremental, Paused: true}}, want: true},
	} {
		var s Stability
		s.BeginSession(end)
		s.RecordRead(end.File, c.offset, 7)
		if got := s.IsStable(time.Now().Add(c.after), c.durable, c.uncommitted); got != c.want {
			t.Errorf("%s: stable is %v, want %v", name, got, c.want)
		}
	}
}

func TestStability_CommitsBehindABacklog(t *testing.T) {
	var s Stability
	start := time.Now()
	s.RecordCommit(start, event.State{}, true)
	if s.IsStable(start.Add(time.Hour), event.State{}, true) {
		t.Error("stable after one commit")
	}
	s.RecordCommit(start.Add(stableAfterCommits), event.State{}, true)
	if !s.IsStable(start.Add(time.Hour), event.State{}, true) {
		t.Error("not stable after committing for a while")
	}
}

// A row that kills the process may lie far into a table that each restart reads from its start.
func TestStability_ProgressThatARestartDiscards(t *testing.T) {
	for _, c := range []struct {
		restartsTables bool
		finished       int64 // rows of finished tables per commit
		want           bool
	}{{true, 0, false}, {true, 50, true}, {false, 0, true}} {
		var s Stability
		now := time.Now()
		for i := range int64(5) {
			now = now.Add(stableAfterCommits)
			s.RecordCommit(now, event.State{Snapshot: &event.Progress{Rows: i * (100 + c.finished), Tables: []*event.TableProgress{{Rows: i * 100}}}}, c.restartsTables)
		}
		if got := s.IsStable(now, event.State{}, true); got != c.want {
			t.Errorf("%+v: stable is %v", c, got)
		}
	}
}
