package window

import (
	"maps"
	"os"
	"slices"
	"testing"
)

// newModel returns a model whose batches overfill the window after the first one is acknowledged.
func newModel(f fault, v variant) *model {
	switch {
	case f&stateLoss != 0: // this fault multiplies the number of states
		return &model{window: 3, batches: []uint8{1, 1, 1, 1}, faults: f, variant: v}
	case os.Getenv("CDCD_TEST_ALL") != "":
		return &model{window: 4, batches: []uint8{1, 2, 1, 1, 1, 1}, faults: f, variant: v}
	}
	return &model{window: 3, batches: []uint8{1, 2, 1, 1, 1}, faults: f, variant: v}
}

func TestSender_OnlyExpectedAnomalies(t *testing.T) {
	for _, c := range []struct {
		name  string
		model *model
		want  []anomaly
	}{
		{"retries and expiry", newModel(idleExpiry, 0), nil},
		{"size limit", newModel(sizeLimit, 0), []anomaly{stop}},
		{"size limit, split in doubt", newModel(sizeLimit|idleExpiry, splitInDoubt), nil},
		{"size limit, split twice", &model{window: 2, batches: []uint8{1, 4, 1}, faults: sizeLimit, variant: splitInDoubt}, nil},
		{"restart", newModel(restart, 0), []anomaly{stop}},
		{"restart, window of one", &model{window: 1, batches: []uint8{1, 1, 1}, faults: restart}, nil},
		{"changed limit", newModel(changedLimit|restart, 0), []anomaly{stop}},
		{"changed limit, split in doubt", newModel(changedLimit|restart, splitInDoubt), []anomaly{stop}},
		{"state loss", newModel(stateLoss, 0), []anomaly{duplicate, gap, stop}},
		{"state loss, split in doubt", &model{window: 2, batches: []uint8{1, 2, 1}, faults: stateLoss | sizeLimit, variant: splitInDoubt}, []anomaly{duplicate, gap, stop}},
		{"state loss, window of one", &model{window: 1, batches: []uint8{1, 1, 1}, faults: stateLoss}, []anomaly{duplicate, stop}},
	} {
		t.Run(c.name, func(t *testing.T) {
			traces, states := c.model.explore("")
			t.Logf("%d states", states)
			got := slices.Sorted(maps.Keys(traces))
			for _, a := range got {
				t.Logf("%s: %s", a, traces[a])
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("anomalies = %v, want %v", got, c.want)
			}
		})
	}
}

// TestSender_OnlyExpectedAnomalies shows that the same faults do not cause these anomalies if
// the sender follows every rule.
func TestVariants_HaveCounterexamples(t *testing.T) {
	for _, c := range []struct {
		name  string
		model *model
		want  anomaly
	}{
		{"several connections", newModel(0, severalConnections), stop},
		{"first batch of a producer ID pipelined", newModel(0, pipelineFirst), gap},
		{"first batch of a transaction pipelined", newModel(idleExpiry, pipelineAfterIdle), gap},
		{"window exceeds the cache", newModel(0, widerWindow), stop},
		{"replies not awaited", newModel(stateLoss, skipDrain), rewrite},
		{"oldest batch not resent", newModel(stateLoss, trustLaterAck), loss},
		{"renumbered with a later batch in doubt", newModel(stateLoss, renumberLaterInDoubt), rewrite},
		{"renumbered with the oldest batch in doubt", newModel(stateLoss, renumberOldestInDoubt), rewrite},
	} {
		t.Run(c.name, func(t *testing.T) {
			traces, states := c.model.explore(c.want)
			if traces[c.want] == "" {
				t.Fatalf("no %s in %d states", c.want, states)
			}
			t.Logf("%s: %s", c.want, traces[c.want])
		})
	}
}
