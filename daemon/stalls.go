package daemon

import (
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/cluster"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/problem/stall"
	"cdcd/internal/server/monitor"
)

// forEachStall calls f with the stalled activities of the connectors that this node runs or monitors.
func (m *monitors) forEachStall(f func(name string, s stall.Stall)) {
	running := m.running.Load()
	if running == nil {
		return
	}
	for name, r := range *running {
		for _, s := range slices.Concat(m.listStalls(name), r.connector.stalls.List(time.Now())) {
			f(name, s)
		}
	}
}

// collectStalls always reports the server check, so that a healthy connector has the metric too.
func (m *monitors) collectStalls(to chan<- prometheus.Metric) {
	desc := prometheus.NewDesc("cdcd_activity_stalled_seconds",
		"Time for which an activity has made no progress, from one minute on. Otherwise it is 0 for server-check, and absent for snapshot, backfill, verification, signal-channel, foreign-key-check, label-check, topic-check, registry-check, archiver and pruning.", []string{"connector", "activity"}, nil)
	type series struct {
		connector string
		activity  stall.Activity
	}
	seconds := map[series]float64{}
	m.forEachStatus(func(name string, _ *monitor.Status, _ bool) { seconds[series{name, stall.ServerCheck}] = 0 })
	m.forEachStall(func(name string, s stall.Stall) { seconds[series{name, s.Activity}] = time.Since(s.Since).Seconds() })
	for s, value := range seconds {
		to <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, s.connector, string(s.activity))
	}
}

// addStall adds a stall to the warnings of a report.
func addStall(r *cluster.SourceReport, s stall.Stall) {
	const maxCauseBytes = 1024
	impact := status.Impact{Link: linkOf(s.Activity), Health: status.Warning, Code: s.Code(), Activity: s.Activity}
	if s.Activity == stall.ServerCheck { // it replaces the warning about the last check
		impact.Health = status.Unknown
		if i := slices.IndexFunc(r.Impacts, func(i status.Impact) bool { return i.Health == status.Unknown }); i >= 0 {
			r.Warnings, r.Impacts = slices.Delete(r.Warnings, i, i+1), slices.Delete(r.Impacts, i, i+1)
		}
	}
	text := fmt.Sprintf("%s has made no progress for %s: %s", s.Title(), humanize.Duration(time.Since(s.Since).Seconds()), status.Shorten(s.Cause.Error(), maxCauseBytes))
	r.Warnings, r.Impacts = append(r.Warnings, text), append(r.Impacts, impact)
}

// linkOf returns the link on which the page shows a stall.
func linkOf(a stall.Activity) string {
	switch a {
	case stall.ServerCheck:
		return status.ReplicaLink
	case stall.Verification, stall.TopicCheck:
		return status.TargetLink
	case stall.RegistryCheck:
		return status.RegistryLink
	case stall.Archiver:
		return status.ArchiveLink
	case stall.Snapshot, stall.Backfill, stall.Signals, stall.ForeignKeyCheck, stall.LabelCheck, stall.Pruning:
	}
	return status.BinlogLink
}
