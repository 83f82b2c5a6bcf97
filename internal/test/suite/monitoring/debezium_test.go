package monitoring

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// debeziumRules are the three usual alerts on Debezium, with short thresholds.
const debeziumRules = `
groups:
  - name: debezium
    rules:
      - {alert: Disconnected, expr: 'debezium_metrics_Connected{context="streaming"} == 0'}
      - {alert: Lagging, expr: 'debezium_metrics_MilliSecondsBehindSource{context="streaming"} > 1500'}
      - {alert: Silent, expr: 'debezium_metrics_MilliSecondsSinceLastEvent{context="streaming"} > 1500'}
`

// dashboardAttributes lists, by context, the attributes that the two dashboards of
// debezium-examples query. Metrics.CollectStreaming lists the attributes that cdcd omits.
var dashboardAttributes = map[string]string{
	"streaming": `Connected BinlogPosition IsGtidModeEnabled MilliSecondsBehindSource MilliSecondsSinceLastEvent
		NumberOfCommittedTransactions NumberOfRolledBackTransactions NumberOfNotWellFormedTransactions NumberOfLargeTransactions
		TotalNumberOfEventsSeen NumberOfSkippedEvents NumberOfEventsFiltered NumberOfErroneousEvents NumberOfDisconnects
		QueueTotalCapacity QueueRemainingCapacity`,
	"snapshot": `TotalTableCount RemainingTableCount HoldingGlobalLock SnapshotRunning SnapshotAborted SnapshotCompleted
		SnapshotDurationInSeconds RowsScanned TotalNumberOfEventsSeen MilliSecondsSinceLastEvent QueueTotalCapacity QueueRemainingCapacity`,
	"schema-history": "ChangesApplied MilliSecondsSinceLastAppliedChange",
}

// checkDebeziumQueries expects that "shop" has streamed rows, and that "legacy" has skipped an event.
func (r *rig) checkDebeziumQueries() (err error) {
	queries := []string{
		`count(debezium_metrics_Connected) == 2`,
		`debezium_metrics_Connected{name="shop",team="sales"} == 1`,
		`debezium_metrics_IsGtidModeEnabled{name="shop"} == 1`,
		`debezium_metrics_BinlogPosition{name="shop"} > 4`,
		`debezium_metrics_TotalNumberOfCreateEventsSeen{name="shop"} > 0`,
		`debezium_metrics_TotalNumberOfEventsSeen{name="shop",context="snapshot"} == 1`,
		`debezium_metrics_NumberOfSkippedEvents{name="legacy"} > 0`,
	}
	owner := r.Owner("shop").HTTP()
	for context, attributes := range dashboardAttributes {
		for name := range strings.FieldsSeq(attributes) {
			queries = append(queries, fmt.Sprintf(`debezium_metrics_%s{context=%q,instance=%q,name="shop",plugin="mariadb"}`, name, context, owner))
		}
	}
	for _, q := range queries {
		err = errors.Join(err, target{Expr: q}.checkData(r.prom))
	}
	return err
}

// awaitDebeziumAlerts waits until exactly these of debeziumRules fire for the prefix shop.
func (r *rig) awaitDebeziumAlerts(want ...string) {
	r.t.Helper()
	r.await(fmt.Sprintf("the Debezium alerts are %q", want), func() error {
		samples, err := r.prom.Query(`ALERTS{alertstate="firing",context="streaming",name="shop"}`)
		var got []string
		for _, s := range samples {
			got = append(got, s.Labels["alertname"])
		}
		slices.Sort(got)
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("firing alerts: %q", got)
		}
		return err
	})
}

func (r *rig) awaitData(query string) {
	r.t.Helper()
	r.await(query, func() error { return target{Expr: query}.checkData(r.prom) })
}

// cutKafka leaves a change of "shop" undelivered.
func (r *rig) cutKafka() {
	r.t.Helper()
	for _, n := range r.Nodes {
		n.Kafka.Cut()
	}
	r.primary.Exec(r.t, "INSERT INTO shop.t VALUES ()")
}
