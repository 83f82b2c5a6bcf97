package failover

import (
	"testing"

	"cdcd/internal/mark"
	"cdcd/internal/position/loss"
)

func TestFindMark_ForkNeedsEveryServer(t *testing.T) {
	for _, tt := range []struct {
		kind        loss.Kind
		allAnswered bool
		want        mark.Reason
	}{{loss.Forked, true, mark.Source}, {loss.Forked, false, ""}, {loss.Reset, false, mark.Source}} {
		s := Selector{Problems: []error{missingError{kind: tt.kind}}, allAnswered: tt.allAnswered}
		if got := s.FindMark(); got != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
