package failover

import (
	"strings"
	"testing"

	"cdcd/internal/mark"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
)

func TestFindMark_ForkNeedsEveryServer(t *testing.T) {
	for _, tt := range []struct {
		kind    problem.Loss
		allLack bool
		want    mark.Reason
	}{{problem.Forked, true, mark.Source}, {problem.Forked, false, ""}, {problem.Reset, false, mark.Source}} {
		s := Selector{Problems: []error{missingError{kind: tt.kind}}, allLack: tt.allLack}
		if got := s.FindMark(); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}

func TestMissingError_Advice(t *testing.T) {
	for role, want := range map[loss.Role]bool{{}: true, {Replica: true}: true, {Replica: true, Replicating: true}: false, {Member: true}: false} {
		if err := problem.Explain(noCandidateError([]error{missingError{kind: problem.Behind, role: role}}, false), "shop"); strings.Contains(err.Error(), "--to now") != want {
			t.Errorf("%+v: got %v", role, err)
		}
	}
}
