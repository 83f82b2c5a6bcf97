package connector

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// TestMetrics_Tags: connectors with different tags are collected together.
func TestMetrics_Tags(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	for name, tags := range map[string]map[string]string{"a": {"team": "x", "stage": "y"}, "b": nil, "c": {"team": "z"}} {
		m := NewMetrics(name, tags)
		m.skipped.WithLabelValues("damaged").Inc()
		m.recordError("sink", io.EOF)
		registry.MustRegister(m)
		if !m.Tagged(maps.Clone(tags)) || m.Tagged(map[string]string{"team": "q"}) {
			t.Errorf("%s: tagged otherwise", name)
		}
	}
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range families {
		for _, m := range f.GetMetric() {
			text := ""
			for _, l := range m.GetLabel() {
				text += fmt.Sprintf(" %s=%s", l.GetName(), l.GetValue())
			}
			if f.GetName() == "cdcd_errors_total" || f.GetName() == "cdcd_lag_seconds" {
				got = append(got, f.GetName()+text)
			}
		}
	}
	slices.Sort(got)
	want := []string{
		"cdcd_errors_total class=sink connector=a stage=y team=x", "cdcd_errors_total class=sink connector=b", "cdcd_errors_total class=sink connector=c team=z",
		"cdcd_lag_seconds connector=a stage=y team=x", "cdcd_lag_seconds connector=b", "cdcd_lag_seconds connector=c team=z",
	}
	if !slices.Equal(got, want) || len(families) != 26 {
		t.Errorf("%d families, got\n%s\nwant\n%s", len(families), strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
