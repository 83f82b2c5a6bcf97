package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"cdcd/offsets"
)

func TestOldLeader_Finalize(t *testing.T) {
	members := func(leader offsets.Level) []Member {
		return []Member{{ID: "n1", Level: leader, Release: leader.Release()}, {ID: "n2", Level: offsets.Newest}}
	}
	for want, v := range map[string]View{
		"node n1 runs release 0.1": {Leader: "n1", Members: []Member{{ID: "n1"}}},
		"node n1 runs release 0.2": {Leader: "n1", Level: offsets.Level2, Members: members(offsets.Level2)},
		"<nil>":                    {Leader: "n2", Level: offsets.Level2, Members: members(offsets.Level2)},
	} {
		if err := v.checkLeaderRelease(); !strings.HasSuffix(fmt.Sprint(err), want) || (err != nil && !errors.Is(err, ErrOldRelease)) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestOldLeader_UnknownCommand(t *testing.T) {
	fromLeader := encodeError(offsets.ErrUnknownVersion).decode()
	if err := explainOldLeader(offsets.NoteTopics{}, fromLeader); !errors.Is(err, offsets.ErrLevel) || !strings.Contains(err.Error(), "release 0.2") {
		t.Error(err)
	}
}

func TestOldLeader_Releases(t *testing.T) {
	n := opened(t, single(t))
	client, err := Dial(t.Context(), Config{NodeID: "n1", Name: "test", Peers: map[string]string{"n1": n.wire.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	v := View{Members: []Member{{ID: "n1", Live: true}, {ID: "n2"}}}
	addReleases(t.Context(), &v, client.calls, enough)
	if v.Release != "0.1" || v.Members[0].Release != offsets.Newest.Release() || v.Members[1].Release != "" {
		t.Errorf("%+v", v)
	}
}

func TestDeliver_NoLeaderIsNotBusyConnector(t *testing.T) {
	n := started(t, three(t)[:1])[0]
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := n.Deliver(ctx, "c", nil)
	if !errors.Is(err, ErrBusy) || errors.Is(err, ErrOutcomeUnknown) || strings.Contains(err.Error(), "busy") {
		t.Error(err)
	}
}
