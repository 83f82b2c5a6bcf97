package auto

import (
	"testing"
	"time"

	"cdcd/internal/verify/decide"
)

func TestUsage_CoversADay(t *testing.T) {
	for age, want := range map[time.Duration]int64{24*time.Hour - time.Second: 60, 25 * time.Hour: 0} {
		var u usage
		u.add(60, epoch.Add(-age))
		if u.sum(epoch) != want {
			t.Errorf("after %s: got %d, want %d", age, u.sum(epoch), want)
		}
	}
}

func TestCharge_UsesApprovalFirst(t *testing.T) {
	for written, want := range map[int64][2]int64{10: {0, 6}, 7: {0, 3}, 1: {3, 0}} {
		r, c := record{Approval: &decide.Approval{Deletes: 4}}, charge{time: epoch, deletes: true}
		c.take(&r, 10)
		c.refund(&r, 10-written)
		if got := [2]int64{r.Approval.Deletes, r.Deletes.sum(epoch)}; got != want {
			t.Errorf("after %d deletes, the approved and the automatic ones are %v, want %v", written, got, want)
		}
	}
}
