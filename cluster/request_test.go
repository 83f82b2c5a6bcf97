package cluster

import (
	"context"
	"errors"
	"testing"
)

func (r *recorder) Respond(ctx context.Context, connector string, request []byte) ([]byte, error) {
	return append([]byte("re: "), request...), r.Deliver(ctx, connector, request)
}

func TestRequest_ThroughAnyNode(t *testing.T) {
	m := teamOf(t, elected(t, steady(three(t))))
	owner, _ := m.owner(t, 0)
	for _, n := range m.nodes {
		client := dialled(t, n)
		m.runners[owner].refuse(nil)
		if got, err := client.Request(soon(t), "c", []byte("a")); err != nil || string(got) != "re: a" {
			t.Errorf("through %s: %q, %v", n.cfg.NodeID, got, err)
		}
		m.runners[owner].refuse(ErrUseless)
		if _, err := client.Request(soon(t), "c", nil); !errors.Is(err, ErrUseless) {
			t.Errorf("through %s: got %v, want the owner's error", n.cfg.NodeID, err)
		}
	}
}
