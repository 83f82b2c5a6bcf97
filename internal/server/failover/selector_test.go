package failover

import (
	"strings"
	"testing"

	"cdcd/internal/mark"
	"cdcd/internal/position/loss"
)

func TestFindMark_ForkNeedsEveryServer(t *testing.T) {
	for _, tt := range []struct {
		kind    loss.Kind
		allLack bool
		want    mark.Reason
	}{{loss.Forked, true, mark.Source}, {loss.Forked, false, ""}, {loss.Reset, false, mark.Source}} {
		s := Selector{Problems: []error{missingError{kind: tt.kind}}, allLack: tt.allLack}
		if got := s.FindMark(); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestMissingError_Advice(t *testing.T) {
	for role, want := range map[loss.Role]bool{{}: true, {Replica: true}: true, {Replica: true, Replicating: true}: false, {Member: true}: false} {
		if err := (missingError{kind: loss.Behind, role: role}); strings.Contains(err.Error(), "--to now") != want {
			t.Errorf("%+v: got %v", role, err)
		}
	}
}
