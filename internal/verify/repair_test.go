package verify

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/verify/repair"
)

// slowDaemon times out on a repair of more than 100 keys.
type slowDaemon struct{ Daemon }

func (slowDaemon) Repair(_ context.Context, r repair.Request) (repair.Response, error) {
	if len(r.Keys) > 100 {
		return repair.Response{}, context.DeadlineExceeded
	}
	return repair.Response{Published: len(r.Keys)}, nil
}

func TestRepairQueue_ShrinksSlowRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := &verifier{Options: Options{Daemon: slowDaemon{}, Timeout: time.Minute}}
		q := &repairQueue{send: v.sendRepair}
		check(t, q.sendKeys(t.Context(), repair.Request{Keys: make([]repair.Key, repair.MaxKeys)}))
		if q.written != repair.MaxKeys {
			t.Errorf("wrote %d keys", q.written)
		}
	})
}
