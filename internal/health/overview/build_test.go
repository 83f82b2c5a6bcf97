package overview

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/contract"
)

type entry = cluster.ConnectorView

func healthyEntry() entry {
	return entry{
		Target: "running", Node: "n2", Phase: "running", LagSeconds: 1, Run: &status.RunReport{RowsPerSecond: 5},
		Source: &cluster.SourceReport{Replication: "running", SecondsUntilPurge: new(900.0), Archive: &cluster.ArchiveReport{State: "archiving"}},
	}
}

func viewOf(c entry) cluster.View {
	return cluster.View{Node: "n1", Leader: "n1", Connectors: map[string]entry{"shop": c}, Members: []cluster.Member{
		{ID: "n1", Live: true, Release: "0.3"}, {ID: "n2", Live: true, Release: "0.3"}, {ID: "n3"},
	}}
}

func pause(c *entry) { c.Target, c.Node, c.Phase, c.Run = "paused", "", "", nil }

func warn(c *entry, link string, h status.Health) {
	c.Source.Warnings, c.Source.Impacts = []string{"warning"}, []status.Impact{{Link: link, Health: h}}
}

// expect compares the values, separated by spaces, with want.
func expect(t *testing.T, want string, values ...any) {
	t.Helper()
	if got := strings.TrimSpace(fmt.Sprintln(values...)); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func figure(p *float64) any {
	if p == nil {
		return "?"
	}
	return *p
}

func TestBuild_Health(t *testing.T) {
	for name, test := range map[string]struct {
		want   string // health, state, lag, and the initial of each link's health
		change func(*entry)
	}{
		"healthy":         {"healthy running 1 hhhhh", func(*entry) {}},
		"primary":         {"healthy running 1 hhhh", func(c *entry) { c.Source.Replication = "none" }},
		"failed check":    {"warning running 1 hhhh", func(c *entry) { c.Source.Replication = "unknown"; warn(c, status.ReplicaLink, status.Unknown) }},
		"old release":     {"healthy running 1 hhh", func(c *entry) { c.Run, c.Source = nil, nil }},
		"stalled source":  {"failing retrying ? hfuuh", func(c *entry) { c.Error = "source: timeout" }},
		"stalled sink":    {"failing retrying 70 huufh", func(c *entry) { c.Error, c.CommitLagSeconds = "sink: timeout", 70 }},
		"registry":        {"failing retrying ? hufuh", func(c *entry) { c.Phase, c.Error, c.Run.FailedLink = "starting", "x", status.RegistryLink }},
		"archive read":    {"failing retrying ? huuuf", func(c *entry) { c.Error, c.Run.FailedLink = "source: x", status.ArchiveLink }},
		"failed":          {"failing failed ? huuuh", func(c *entry) { c.Phase, c.Error = "failed", "x" }},
		"planned restart": {"unknown starting ? huuuh", func(c *entry) { c.Phase, c.Error, c.Run.Planned = "starting", "x", true }},
		"planned stall":   {"unknown starting ? huuuh", func(c *entry) { c.Error, c.Run.Planned = "sink: x", true }},
		"hung target":     {"warning running 70 hhhwh", func(c *entry) { c.CommitLagSeconds, c.Run.RowsPerSecond = 70, 0 }},
		"catching up":     {"warning running 70 hhhhh", func(c *entry) { c.CommitLagSeconds = 70 }},
		"moved":           {"failing retrying 30 huufh", func(c *entry) { c.Phase, c.Outage = "", &status.Outage{Error: "sink: x", CommitLagSeconds: 30} }},
		"starting":        {"unknown starting ? huuuh", func(c *entry) { c.Phase = "" }},
		"unassigned":      {"warning unassigned ? huuuh", func(c *entry) { c.Node = "" }},
		"unlogged":        {"failing running 1 hfhhh", func(c *entry) { c.Run.Unlogged = "x" }},
		"high lag":        {"warning running 61 hhhhh", func(c *entry) { c.Source.ReplicaLagSeconds = new(61.0) }},
		"backlog":         {"warning running 500 hhhhh", func(c *entry) { c.LagSeconds, c.Run.RowsPerSecond = 500, 0 }},
		"snapshot":        {"healthy snapshot ? hhhhh", func(c *entry) { c.Run.Snapshot, c.Run.Blocking, c.CommitLagSeconds = &status.Progress{}, true, 4 }},
		"full archive":    {"warning running 1 hhhhf", func(c *entry) { c.Source.Archive.State = "full" }},
		"dead owner":      {"warning unknown ? uuu", func(c *entry) { c.Node = "n3" }},
		"old report":      {"warning unknown ? uuu", func(c *entry) { c.ReportAge = 16 }},
		"paused":          {"inactive paused ? hiiih", pause},
		"never ran":       {"inactive paused ? uiiih", func(c *entry) { pause(c); warn(c, status.ReplicaLink, status.Unknown) }},
		"unchecked":       {"warning paused ? uiiih", func(c *entry) { pause(c); c.Position = "x"; warn(c, status.ReplicaLink, status.Unknown) }},
		"near purge":      {"warning paused ? hwiih", func(c *entry) { pause(c); warn(c, status.BinlogLink, status.Warning) }},
		"purged":          {"failing paused ? hfiih", func(c *entry) { pause(c); warn(c, status.BinlogLink, status.Failing) }},
		"archive gap":     {"failing paused ? hiiif", func(c *entry) { pause(c); c.Source.Archive.PositionLost = true }},
		"stopped replica": {"failing running ? fhhhh", func(c *entry) { c.Source.Replication = "stopped"; warn(c, status.ReplicaLink, status.Failing) }},
	} {
		t.Run(name, func(t *testing.T) {
			c := healthyEntry()
			test.change(&c)
			s := Build(viewOf(c), time.Now()).Connectors[0]
			var links []byte
			for _, l := range observe(viewOf(c), "shop").listLinks(Definition{HasRegistry: true}) {
				links = append(links, l.Health[0])
			}
			expect(t, test.want, s.Health, s.State, figure(s.LagSeconds), string(links))
			if (s.Problem != "") != (s.Health == status.Failing || s.Health == status.Warning) {
				t.Errorf("the problem is %q", s.Problem)
			}
		})
	}
}

func TestBuild_NoUsableNode(t *testing.T) {
	v := viewOf(healthyEntry())
	v.Connectors["waiting"], v.Members[1].Drained = entry{Target: "running"}, true
	v.NodeReports = map[string]*status.NodeReport{"n1": {Problems: []string{"disk"}}, "n3": {Problems: []string{"expired"}}}
	expect(t, "warning", Build(v, time.Now()).Connectors[0].Health)
	v.NodeReports["n1"].Cordoned, v.NodeReports["n1"].Codes = true, []problem.Code{"node.storage"}
	o := Build(v, time.Now())
	expect(t, "waiting failing", o.Connectors[0].Name, o.Connectors[0].Health)
	expect(t, "[{n1  0.3 warning leader 0 [disk] map[disk:node.storage]} {n2  0.3 inactive drained 1 [] map[]} {n3   failing down 0 [expired] map[]}]", o.Nodes)
}

func TestDefinition_Registry(t *testing.T) {
	worker := property.Map{"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": "${env:URL}"}
	own := property.Map{"value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schema.registry.url": "${env:URL}"}
	expect(t, "true false false", ParseDefinition(nil, worker).HasRegistry, ParseDefinition(own, worker).HasRegistry, ParseDefinition(nil, nil).HasRegistry)
}

func TestContracts_States(t *testing.T) {
	d := ParseDefinition(property.Map{property.Contracts: "topic: v1\ntable: shop.orders\nkey: [id]\nfields: [{name: id, type: int64}]"}, nil)
	b := event.Backfill{Table: schema.ID{Database: "shop", Name: "orders"}, Contract: "v1"}
	running := &event.Signals{Tables: []*event.Incremental{{ID: b.Table, Contract: b.Contract, Signal: b.Signal()}}}
	c := healthyEntry()
	list := func(s *event.Signals) []status.Contract { return observe(viewOf(c), "shop").listContracts(d, s) }
	expect(t, "[{v1 shop.orders healthy publishing}]", list(nil))
	expect(t, "backfilling warning", list(running)[0].Text, list(&event.Signals{Backfill: []event.Backfill{b}})[0].Health)
	violations := error(&contract.Violation{Topic: "v10", Message: "other"})
	c.Phase, c.Error, c.Run.Violations = "failed", "broken", listViolations(violations)
	expect(t, "failing the connector is failing", list(nil)[0].Health, list(nil)[0].Text)
	c.Run.Violations = listViolations(errors.Join(violations, &contract.Violation{Topic: "v1", Field: "id", Message: "missing", Fix: "add it"}))
	expect(t, "field id: missing", list(nil)[0].Text)
	pause(&c)
	expect(t, "[{v1 shop.orders inactive paused; the backfill is incomplete}]", list(running))
}
