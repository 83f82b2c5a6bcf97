package archiver

import "github.com/prometheus/client_golang/prometheus"

// Collect sends the status as Prometheus metrics, labelled with the connector's name.
func (s *Status) Collect(connector string, to chan<- prometheus.Metric) {
	gauge := func(name, help string, value float64, labels prometheus.Labels) {
		to <- prometheus.MustNewConstMetric(prometheus.NewDesc("cdcd_"+name, help, []string{"connector"}, labels), prometheus.GaugeValue, value, connector)
	}
	number := map[bool]float64{true: 1}
	for _, state := range []State{Starting, Archiving, Retrying, Full, Failed} {
		gauge("archive_state", "1 for the archiver's current state: starting, archiving, retrying, full or failed.", number[state == s.State], prometheus.Labels{"state": string(state)})
	}
	if s.LagSeconds >= 0 {
		gauge("archive_lag_seconds", "Age of the last transaction that the archiver read; 0 while the server is idle. The upload follows within cdcd.archive.segment.ms.", s.LagSeconds, nil)
	}
	if !s.Listed {
		return
	}
	gauge("archive_bytes", "Stored size of the binlog archive.", float64(s.Bytes), nil)
	gauge("archive_segments", "Segments in the binlog archive.", float64(s.Segments), nil)
	gauge("archive_gaps", "Gaps in the binlog archive, including those before the connector's position. A missing segment is noticed within ten minutes.", float64(s.Gaps), nil)
	gauge("archive_position_lost", "1 if neither the archive nor the server has a part of the binlog that the connector needs.", number[s.PositionLost], nil)
	if !s.Oldest.IsZero() {
		gauge("archive_oldest_timestamp_seconds", "Start of the archive's newest range without a gap.", float64(s.Oldest.Unix()), nil)
	}
	if !s.Newest.IsZero() {
		gauge("archive_newest_timestamp_seconds", "Commit time of the last archived transaction.", float64(s.Newest.Unix()), nil)
	}
}
