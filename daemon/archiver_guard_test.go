package daemon

import (
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/archive/archiver"
)

// Each process crashes as soon as the culprit runs. Only the culprit may end up blocked.
func TestArchiverGuard_BlamesCulprit(t *testing.T) {
	jobs := []connector.Job{{Name: "a", Revision: 1}, {Name: "b", Revision: 1}, {Name: "c", Revision: 1}}
	for _, culprit := range []string{"a", "c", "a connector"} {
		dir := t.TempDir()
		var g *archiverGuard
		for process := range maxStartAttempts + 1 {
			connectorCrashes := culprit == "a connector" && process < maxStartAttempts
			g = openArchiverGuard(dir, func() bool { return connectorCrashes }, zap.NewNop())
			for range len(jobs) {
				g.admit(jobs, func(string) *archiver.Status { return &archiver.Status{Stable: true} }, time.Now())
				if connectorCrashes || g.mode(culprit) == archiverRunning {
					break
				}
			}
		}
		for _, j := range jobs {
			want := archiverRunning
			if j.Name == culprit {
				want = archiverCrashed
			}
			if got := g.mode(j.Name); got != want {
				t.Errorf("%s crashes: %s has mode %d, want %d", culprit, j.Name, got, want)
			}
		}
	}
}

func TestArchiverGuard_LastAttemptWaitsForConnectors(t *testing.T) {
	dir := t.TempDir()
	for _, want := range []archiverMode{archiverRunning, archiverRunning, archiverQueued, archiverQueued} {
		g := openArchiverGuard(dir, func() bool { return true }, zap.NewNop())
		g.admit([]connector.Job{{Name: "a", Revision: 1}}, nil, time.Now())
		if g.mode("a") != want {
			t.Fatalf("got mode %d, want %d", g.mode("a"), want)
		}
	}
}
