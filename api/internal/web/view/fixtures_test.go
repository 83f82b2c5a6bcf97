package view

import (
	"fmt"
	"math"
	"reflect"
	"time"

	"cdcd/internal/health/status"
)

const purgedError = "reading the binlog of db2.example:3306: the server no longer has this part of its binlog: mysql-bin.004211:88213"

func fixtureTime() time.Time { return time.Date(2026, 3, 9, 14, 30, 5, 0, time.UTC) }

func operator() Page { return Page{User: "shift", CanOperate: true, CanLogin: true, CanLogout: true} }

func healthyOverview(connectors int) status.Overview {
	o := status.Overview{Cluster: "production", Node: "cdc1", Time: fixtureTime()}
	for i, state := range []string{"leader", "follower", "follower"} {
		id := fmt.Sprint("cdc", i+1)
		o.Nodes = append(o.Nodes, status.Node{ID: id, Address: id + ".example:8084", Release: "0.3.0", Health: status.Healthy, State: state})
	}
	for i := range connectors {
		o.Nodes[i%3].Connectors++
		o.Connectors = append(o.Connectors, status.Summary{
			Name: fmt.Sprintf("shop-%03d", i), Node: o.Nodes[i%3].ID, Health: status.Healthy, State: "running", Target: "running",
			LagSeconds: new(float64(i%7) * 0.04), RowsPerSecond: new(float64(i * 7919 % 12000)), SecondsUntilLoss: new(601000.0),
		})
	}
	return o
}

func failedDetail() status.Detail {
	now := fixtureTime()
	progress := status.Progress{State: "running", Rows: 4200000, Expected: 10000000, Percent: 42, SecondsLeft: 754}
	d := status.Detail{
		Summary: status.Summary{
			Name: "billing", Node: "cdc2", Health: status.Failing, State: "failed", Target: "running", Problem: purgedError,
			LagSeconds: new(412.0), SecondsUntilLoss: new(0.0),
		},
		Time: now, Position: "mysql-bin.004211:88213", File: "billing.json",
		Topics: []string{"invoices.v2"},
		Setup:  status.Setup{Database: "db2.example:3306", Sink: "Kafka", Properties: []status.Property{{Name: "topic.prefix", Value: "billing"}}},
		Links: []status.Link{
			{Name: "Replica", Health: status.Healthy, Text: "1s behind its source"},
			{Name: "Binlog", Health: status.Failing, Text: purgedError},
			{Name: "Registry", Health: status.Unknown, Text: "not checked"},
			{Name: "Target", Health: status.Healthy, Text: "Kafka"},
			{Name: "Archive", Health: status.Warning, Text: "2h behind"},
		},
		Activity: status.Activity{
			Since:         now.Add(-30 * time.Hour),
			Tables:        []status.TableCounts{{Table: "billing.refunds", Creates: 310}, {Table: "billing.invoices", Creates: 1204331, Updates: 88120, Deletes: 17, Reads: 4200000, Truncates: 1}},
			Snapshots:     []status.Snapshot{{Progress: progress, Incremental: true, Omitted: 2, Tables: []status.TableProgress{{Table: "billing.invoices", Progress: progress}}}},
			SchemaChanges: []status.SchemaChange{{Time: now.Add(-time.Hour), Table: "billing.invoices", Change: "added column note", Position: "mysql-bin.004209:412"}},
			Contracts:     []status.Contract{{Topic: "invoices.v2", Table: "billing.invoices", Health: status.Healthy, Text: "backfilling"}},
			Errors:        []status.RecentError{{Time: now.Add(-400 * time.Second), Count: 3, Node: "cdc2", Message: purgedError}},
		},
	}
	for i := range 360 {
		d.History = append(d.History, status.Sample{
			Time:          now.Add(time.Duration(i-359) * status.SampleInterval),
			RowsPerSecond: 2400 + 900*math.Sin(float64(i)/25), LagSeconds: max(0.1, float64(i-318)*10),
		})
	}
	return d
}

// setStrings sets every string that the struct or slice v contains.
func setStrings(v reflect.Value, s string) {
	switch v.Kind() {
	case reflect.String:
		v.SetString(s)
	case reflect.Struct:
		for _, field := range v.Fields() {
			setStrings(field, s)
		}
	case reflect.Slice:
		for i := range v.Len() {
			setStrings(v.Index(i), s)
		}
	}
}

// pagesWithText renders each page with s in every string of its data.
func pagesWithText(s string) map[string][]byte {
	r, p, o, d := New(), operator(), healthyOverview(2), failedDetail()
	o.Nodes[0].Problems = make([]string, 2)
	for _, data := range []any{&p, &o, &d} {
		setStrings(reflect.ValueOf(data).Elem(), s)
	}
	return map[string][]byte{
		"overview":  r.Overview(p, o, s, 1),
		"connector": r.Connector(p, d, Outcome{Action: Snapshot, Error: s}),
		"confirm":   r.Confirm(p, ActionForm{Name: s, Action: Snapshot, Tables: s, Type: s, Error: s}),
		"picker":    r.Confirm(p, ActionForm{Action: Snapshot, Captured: []string{s, s + s}, Selection: Selection{Tables: []string{"a" + s}, Groups: []string{s}, Filter: s}}),
		"cancel":    r.Confirm(p, ActionForm{Action: CancelSnapshot, Snapshots: d.Snapshots}),
		"setup":     r.Setup(p, d),
		"login":     r.Login(p, s, s),
		"error":     r.Error(p, Failure{Status: 403, Message: s}),
	}
}
