package server

import (
	"context"
	"testing"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/server/monitor"
	"cdcd/source"
)

func TestPenalty(t *testing.T) {
	running := monitor.Thread{Running: true}
	for _, c := range []struct {
		status        monitor.Status
		want, stopped bool
	}{
		{monitor.Status{Member: &monitor.Member{}}, false, false},
		{monitor.Status{Member: &monitor.Member{Fault: "it has left"}}, true, true},
		{monitor.Status{Channels: []monitor.Channel{{IO: running}}}, true, true},
		{monitor.Status{Channels: []monitor.Channel{{IO: running, SQL: running, Delay: 1}}}, true, false},
	} {
		s := Server{Info: source.ServerInfo{RowImage: "FULL"}, Replication: c.status}
		if (s.Penalty() > 0) != c.want || (s.StopReason() != "") != c.stopped {
			t.Errorf("%+v: penalty %d, reason %q", c.status, s.Penalty(), s.StopReason())
		}
	}
}

func parseSet(t *testing.T, text string) position.Set {
	t.Helper()
	set, err := position.ParseSet(event.MariaDB, text)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func TestWatch_OwnWritesOfReplicaAreNoProgress(t *testing.T) {
	w := Watch{Current: &Server{Facts: position.Facts{ID: "2"}}, stall: stall{executed: parseSet(t, "0-1-5")}}
	for channels, want := range []string{"0-1-6,0-2-7", "0-1-6"} {
		w.Current.Replication.Channels = make([]monitor.Channel, channels)
		if got := w.progress(parseSet(t, "0-1-6,0-2-7")); got.String() != want {
			t.Errorf("with %d channels: got %s, want %s", channels, got, want)
		}
	}
}

func TestWatch_IsErrant(t *testing.T) {
	primary, readOnly, stopped := monitor.Status{}, monitor.Status{ReadOnly: true}, monitor.Status{Channels: []monitor.Channel{{}}}
	for _, c := range []struct {
		name, extra    string
		current, other monitor.Status
		err            error
		want           bool
	}{
		{"replicated", "0-1-9", stopped, readOnly, nil, false},
		{"read-only replica", "0-2-9", stopped, readOnly, nil, true},
		{"stopped replica of an idle primary", "0-2-9", primary, stopped, nil, true},
		{"promoted replica", "0-2-9", primary, primary, nil, false},
		{"demoted primary", "0-2-9", readOnly, stopped, nil, false},
		{"current server is unusable", "0-2-9", primary, stopped, ErrUnlogged, false},
		{"current server refuses logins", "0-2-9", primary, stopped, source.ErrAccess, false},
	} {
		w := Watch{LeavesUnusable: true, Refresh: func(context.Context) (*Server, error) { return &Server{Replication: c.current}, c.err }}
		other := &Server{Facts: position.Facts{ID: "2"}, Replication: c.other}
		if got := w.isErrant(t.Context(), other, parseSet(t, c.extra)); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestRole_MemberWithoutPrivilege(t *testing.T) {
	if s := (Server{Replication: monitor.Status{HasGroup: true}}); !s.Role().Member {
		t.Error("a server whose group state is unreadable is not a member")
	}
}
