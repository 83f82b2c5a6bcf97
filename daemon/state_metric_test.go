package daemon

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/cluster"
	"cdcd/internal/health/status"
	"cdcd/offsets"
)

func TestStateMetric_Verifications(t *testing.T) {
	type summary = status.VerificationSummary
	check := func(s *summary, want string) {
		t.Helper()
		m := newStateMetric(t.Context(), nil)
		m.view = func() cluster.View {
			return cluster.View{Level: offsets.Level4, Connectors: map[string]cluster.ConnectorView{
				"shop": {Run: &status.RunReport{Verification: s}}, "paused": {},
			}}
		}
		registry := prometheus.NewPedanticRegistry()
		registry.MustRegister(m)
		families, err := registry.Gather()
		var got []string
		for _, f := range families {
			value := f.GetMetric()[0].GetGauge().GetValue()
			if len(f.GetMetric()) == 1 && (value != 0 || (strings.HasSuffix(f.GetName(), "_seconds") && f.GetName() != "cdcd_mark_age_seconds")) {
				got = append(got, fmt.Sprint(strings.TrimPrefix(f.GetName(), "cdcd_"), "=", value))
			}
		}
		if err != nil || strings.Join(got, " ") != want {
			t.Errorf("%+v: got %q, want %q: %v", s, got, want, err)
		}
	}
	running := &status.VerificationProgress{}
	check(nil, "")
	check(&summary{IntervalSeconds: 60, OverdueSeconds: 5}, "verification_interval_seconds=60 verification_overdue_seconds=5")
	check(&summary{AutoRepair: true, Queued: 1}, "")
	check(&summary{Repairing: true, Running: running}, "auto_repair_active=1 verification_running=1")
	check(&summary{Repairing: true, MarkedSeconds: 7}, "auto_repair_active=1 mark_age_seconds=7")
	check(&summary{Waiting: 2, Failing: 3}, "repairs_waiting=2 verifications_failing=3")
}
