package keyed

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/internal/base/panics"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/configtest"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// changeTopics gives each table one verifiable output.
type changeTopics struct{}

func (changeTopics) Outputs(t *schema.Table, _ mark.Reason) []mark.Output {
	return []mark.Output{{Table: t.ID}}
}
func (changeTopics) Traits(*schema.Table, mark.Output) mark.Traits { return mark.Traits{} }
func (changeTopics) Topic(t *schema.Table, _ mark.Output) string   { return t.ID.Name }

func TestAwait_EndsDelayOfRetry(t *testing.T) {
	cfg, _, err := config.Parse("shop", configtest.Shop("table.include.list", "d.t"))
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New()
	if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (id INT PRIMARY KEY)"}); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		table, streaming := tracker.Tables()[0], false
		marks := mark.NewRecorder(mark.Config{Scope: changeTopics{}, Logger: zap.NewNop()})
		q := NewQueue(Config{
			Connector: &cfg, Marks: marks, Logger: zap.NewNop(), Check: func(mark.Output, string) error { return nil },
			Barrier: func(context.Context, repair.BarrierRequest) (repair.BarrierResponse, error) {
				return repair.BarrierResponse{Reached: streaming}, nil
			},
		})
		defer panics.Go(t.Context(), q.Run)()
		q.Claim(mark.Cause{Reason: mark.Cascade, Outputs: []mark.Output{{Table: table.ID}}, Position: "here"}, "cause", table)
		q.Await(t.Context())
		if len(marks.List()) != 1 {
			t.Fatal("the mark has ended without a barrier")
		}
		began := time.Now()
		streaming = true
		q.Await(t.Context())
		if left := marks.List(); len(left) > 0 || !time.Now().Before(began.Add(minDelay)) {
			t.Errorf("got the marks %v at %v, want none before the retry of %v is due", left, time.Now(), began)
		}
	})
}
