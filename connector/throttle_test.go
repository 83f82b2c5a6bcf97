package connector

import (
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/internal/base/throttle"
	"cdcd/snapshot"
)

func TestThrottleHazards_Retention(t *testing.T) {
	for limits, want := range map[throttle.Limits]int{{}: 0, {Rows: 9}: 1, {Rows: 11}: 0, {Bytes: 900}: 1, {Bytes: 1100}: 0} {
		core, logs := observer.New(zap.WarnLevel)
		throttleHazards{rowBytes: 100, retentionSeconds: 60}.warn(zap.New(core), limits, snapshot.Status{Count: snapshot.Count{Rows: 400, Expected: 1000}})
		if logs.Len() != want {
			t.Errorf("%+v: got %d warnings, want %d", limits, logs.Len(), want)
		}
	}
}
