package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"cdcd/cluster"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/status"
)

// nodeStatus is a decoded /status. Parts are decoded on demand, because their types differ.
type nodeStatus status.Response[cluster.View, json.RawMessage]

// lines are for people: the node, the connectors of the cluster, why some of them do
// not get on, and how far snapshots are that the node makes.
func (s nodeStatus) lines(columns int) []string {
	var text strings.Builder
	t := tabwriter.NewWriter(&text, 0, 8, 2, ' ', 0)
	printAge(t, s.Cluster)
	s.printTable(t)
	s.printSources(t)
	_ = t.Flush() // to memory: does not fail
	lines := []string{s.headline()}
	for line := range strings.Lines(text.String()) {
		lines = append(lines, strings.TrimRight(line, " \n"))
	}
	why := s.why()
	for _, part := range slices.Sorted(maps.Keys(why)) {
		lines = append(lines, event.Printable(part+": "+why[part]))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Cluster.Connectors)) {
		lines = append(lines, s.sourceWarnings(name)...)
		lines = append(lines, s.snapshot(name, columns)...)
		lines = append(lines, s.increments(name)...)
	}
	return lines
}

// why is what keeps parts of the node, and connectors of any node, by their names.
func (s nodeStatus) why() map[string]string {
	why := map[string]string{}
	for name, c := range s.Cluster.Connectors {
		if c.Error != "" {
			why[status.ConnectorPrefix+name] = c.Error
		}
	}
	maps.Copy(why, s.Reasons)
	return why
}

func (s nodeStatus) headline() string {
	ready := "ready"
	if !s.Ready {
		ready = "not ready"
	}
	return event.Printable(fmt.Sprintf("node %s of cluster %s: %s", s.Cluster.Node, s.Cluster.Name, ready))
}

// printTable adds the connectors to t, first those that the cluster has, then those that
// only the node knows. The position is last: a set of GTIDs is long.
func (s nodeStatus) printTable(t *tabwriter.Writer) {
	say := printfTo(t)
	say("CONNECTOR\tTARGET\tNODE\tPHASE\tLAG\tCOMMIT LAG\tPOSITION\n")
	for _, name := range slices.Sorted(maps.Keys(s.Cluster.Connectors)) {
		c := s.Cluster.Connectors[name]
		say("%s\t%s\t%s\t%s\t%s\t%s\t%s\n", name, c.Target, c.Node, s.phase(name, c), lag(c.LagSeconds), commitLag(c), c.Position)
	}
	for _, part := range slices.Sorted(maps.Keys(s.Parts)) {
		name, ok := strings.CutPrefix(part, status.ConnectorPrefix)
		if _, known := s.Cluster.Connectors[name]; ok && !known {
			say("%s\t\t%s\t%s\t\t\t\n", name, s.Cluster.Node, s.part(name).Phase)
		}
	}
}

// printSources adds a second table with the database servers, once one has been checked.
func (s nodeStatus) printSources(t *tabwriter.Writer) {
	printf, first := printfTo(t), true
	for _, name := range slices.Sorted(maps.Keys(s.Cluster.Connectors)) {
		source := s.Cluster.Connectors[name].Source
		if source == nil {
			continue
		}
		replicaLag, purge := "", "unknown"
		if source.ReplicaLagSeconds != nil {
			replicaLag = lag(*source.ReplicaLagSeconds)
		}
		if source.SecondsUntilPurge != nil {
			purge = lag(*source.SecondsUntilPurge)
		} else if source.NeverPurged {
			purge = "never"
		}
		if first {
			printf("\nCONNECTOR\tREPLICATION\tREPLICA LAG\tTIME UNTIL BINLOG PURGE\n")
			first = false
		}
		printf("%s\t%s\t%s\t%s\n", name, source.Replication, replicaLag, purge)
	}
}

// sourceWarnings returns the warnings about a connector's server that are not among the reasons.
func (s nodeStatus) sourceWarnings(name string) (lines []string) {
	source := s.Cluster.Connectors[name].Source
	if source == nil {
		return nil
	}
	for _, warning := range source.Warnings {
		if !strings.Contains(s.Reasons[status.ReplicationPrefix+name], warning) {
			lines = append(lines, event.Printable("server of "+status.ConnectorPrefix+name+": "+warning))
		}
	}
	return lines
}

// phase says that a connector copies rows, which is a kind of running.
func (s nodeStatus) phase(name string, c cluster.ConnectorView) string {
	if p := s.part(name).Snapshot; p != nil && p.Running && c.Phase != "" {
		return c.Phase + ", snapshot"
	}
	return c.Phase
}

// part is what the node says of a connector that it runs.
func (s nodeStatus) part(name string) (c daemon.ConnectorStatus) {
	_ = json.Unmarshal(s.Parts[status.ConnectorPrefix+name], &c) // there is none, or it is of another version
	return c
}

func (s nodeStatus) snapshot(name string, columns int) []string {
	p := s.part(name).Snapshot
	if p == nil {
		return nil
	}
	title := "snapshot of " + event.Printable(name)
	if !p.Running {
		return []string{title + ": " + summary(p)}
	}
	lines := []string{title + ":"}
	for _, l := range progressBars(p, columns-2, mostTables+1) {
		lines = append(lines, "  "+l)
	}
	return lines
}

// increments are the tables of an incremental snapshot, as many as there is room for.
func (s nodeStatus) increments(name string) []string {
	p := s.part(name).Incremental
	if p == nil {
		return nil
	}
	title := "incremental snapshot of " + event.Printable(name)
	if p.Paused {
		title += ", paused"
	}
	lines := []string{title + ":"}
	all := incrementalLines(p)
	for _, l := range all[:min(len(all), mostTables)] {
		lines = append(lines, "  "+l)
	}
	if more := len(all) - mostTables; more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more", more))
	}
	return lines
}

// incrementalLines returns a line for each table.
func incrementalLines(p *daemon.IncrementalProgress) (lines []string) {
	for _, t := range p.Tables {
		line := event.Printable(t.Table) + "  " + strconv.FormatInt(t.Rows, 10) + " rows"
		if t.Expected > 0 {
			line += fmt.Sprintf(", %d %%", min(99, 100*t.Rows/t.Expected))
		}
		lines = append(lines, line)
	}
	return lines
}
