package metrics

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/server/monitor"
	"cdcd/internal/test/env/doctest"
)

const intro = "# Metrics\n\n" +
	"Every node serves these Prometheus metrics, and the standard `go_…` and `process_…` ones, at `/metrics` on `http.listen`. " +
	"[Monitoring](../guides/monitoring.md) sets up alerts and a dashboard.\n\n" +
	"Every node reports the node metrics; aggregate those about repairs and verifications with `max`. The other sections come from the connector's node, and count replayed rows again. " +
	"Connector and snapshot metrics stay there after a move, pause or stop; to omit them, append `and on (instance, connector) cdcd_connector_ready == 1` to a `cdcd_…` query.\n\n" +
	"Streaming and snapshot metrics have the names of Debezium's JMX exporter, whose camel case promtool reports but Prometheus accepts. " +
	"Their `context` is `streaming` or `snapshot`, `name` is the `topic.prefix`, and `connector` is added if two series would collide.\n"

const missingMetrics = "\n## Missing Debezium metrics\n\n" +
	"cdcd lacks the Java worker's `jvm_…` and `kafka_connect_…` metrics, and these JMX attributes of Debezium 3.7:\n\n" +
	"| attribute | use instead |\n|---|---|\n" +
	"| `MilliSecondsBehindSourceP50`, `…P95`, `…P99`, `…AverageValue`, `…MinValue`, `…MaxValue` | `cdcd_end_to_end_latency_seconds`, which includes publishing |\n" +
	"| `NumberOfCreateEventsSeen`, `NumberOfUpdateEventsSeen`, `NumberOfDeleteEventsSeen`, `NumberOfTruncateEventsSeen`, `TotalNumberOfReadEventsSeen`, `CapturedTables` (streaming) | `cdcd_table_changes_total` |\n" +
	"| `NumberOfUnchangedEventsSkipped` | compare `cdcd_table_changes_total` with `cdcd_records_total` |\n" +
	"| `BinlogFilename`, `GtidSet`, `SourceEventPosition`, `LastTransactionId` | `cdcd status` |\n" +
	"| `LastEvent` | `cdcd tail` |\n" +
	"| `Status` | `cdcd_connector_state` |\n" +
	"| `LastAppliedChange` | the schema change topic |\n" +
	"| `RecoveryStartTime`, `ChangesRecovered`, `LastRecoveredChange`, `MilliSecondsSinceLastRecoveredChange` | nothing; cdcd replays no DDL |\n" +
	"| `NumberOfEventsFiltered`, `NumberOfErroneousEvents` (snapshot) | `cdcd_dead_letters_total` for errors |\n" +
	"| `ChunkId`, `ChunkFrom`, `ChunkTo`, `TableFrom`, `TableTo` | the snapshot's progress on the status page |\n"

// sections assigns source files to headings, with the labels that the files add to every metric.
var sections = []struct{ title, files, labels string }{
	{"Connector metrics", "connector/metrics.go", "connector"},
	{"Database server metrics", "internal/server/monitor/metrics.go", "connector"},
	{"Binlog archive metrics", "internal/archive/archiver/metrics.go", "connector"},
	{"Node metrics", "daemon/state_metric.go daemon/stalls.go cluster/metrics.go api/refusals.go", ""},
	{"Streaming metrics", "connector/metrics_stream.go", "context name plugin"},
	{"Snapshot metrics", "connector/metrics_snapshot.go", "context name plugin"},
}

// readSections returns the sorted metrics of each entry in sections.
func readSections(t *testing.T) [][]metric {
	t.Helper()
	byFile, all := readMetrics(t), make([][]metric, len(sections))
	for i, s := range sections {
		for file := range strings.FieldsSeq(s.files) {
			for _, m := range byFile[file] {
				m.labels = append(strings.Fields(s.labels), m.labels...)
				all[i] = append(all[i], m)
			}
			delete(byFile, file)
		}
		slices.SortFunc(all[i], func(a, b metric) int { return strings.Compare(a.name, b.name) })
	}
	for file := range byFile {
		t.Errorf("%s declares metrics; add it to sections", file)
	}
	return all
}

func TestDocs(t *testing.T) {
	word, name := regexp.MustCompile(`\w+`), regexp.MustCompile(`\b[a-z]+([._][a-z]+)+\b`)
	var b strings.Builder
	b.WriteString(intro)
	for i, metrics := range readSections(t) {
		fmt.Fprintf(&b, "\n## %s\n\n| metric | type | labels | meaning |\n|---|---|---|---|\n", sections[i].title)
		for _, m := range metrics {
			labels := word.ReplaceAllString(strings.Join(m.labels, ", "), "`$0`")
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", m.name, m.kind, labels, name.ReplaceAllString(m.help, "`$0`"))
		}
	}
	doctest.Check(t, "reference/metrics.md", b.String()+missingMetrics)
}

// TestDeclarations_MatchScrape checks the reader against the collectors that need no running node.
func TestDeclarations_MatchScrape(t *testing.T) {
	var cfg config.Config
	cfg.Format.Connector, cfg.Format.TopicPrefix = "mysql", "cdc"
	registry, collector := prometheus.NewRegistry(), connector.NewMetrics("shop", nil)
	registry.MustRegister(collector, prometheus.CollectorFunc(func(to chan<- prometheus.Metric) {
		collector.CollectStreaming(cfg, to)
		(&monitor.Status{Channels: []monitor.Channel{{Name: "a"}}}).Collect("shop", to)
		(&archiver.Status{Listed: true}).Collect("shop", to)
	}))
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	declared := map[string]metric{}
	for _, m := range slices.Concat(readSections(t)...) {
		slices.Sort(m.labels)
		declared[m.name] = m
	}
	for _, f := range families {
		want := metric{name: f.GetName(), kind: strings.ToLower(f.GetType().String()), help: f.GetHelp()}
		for _, label := range f.GetMetric()[0].GetLabel() {
			want.labels = append(want.labels, label.GetName())
		}
		if got := declared[want.name]; fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("read %v, but scraped %v", got, want)
		}
	}
}
