package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"cdcd/event"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/overview"
	"cdcd/internal/health/status"
)

// Limits of the overview.
const (
	maxProblemLines = 3  // for the problems of nodes
	minSectionLines = 4  // a blank line, a title, a row and an ellipsis
	maxNodeWidth    = 12 // in terminal columns
)

// render returns one screen of cdcd status --watch. Space goes first to connectors with a problem,
// then to running snapshots, the other connectors, and the details of cdcd status.
func (p polledStatus) render(now time.Time, columns, height int) []string {
	o := p.status.buildOverview(p.received)
	o.Stale = cmp.Or(p.staleReason(now), o.Stale)
	lines := overviewHeader(o)
	room := height - 1 - len(lines)
	snapshots := p.status.runningSnapshots(columns)
	urgent := 2 // the table's header and its count of omitted connectors
	for _, c := range o.Connectors {
		if c.Problem != "" || c.SnapshotPercent != nil {
			urgent += rowHeight(c)
		}
	}
	lines = append(lines, connectorTable(o.Connectors, columns, min(room, max(urgent, room/2, room-len(snapshots))))...)
	if height-1-len(lines) >= min(len(snapshots), minSectionLines) {
		lines = append(lines, snapshots...)
	}
	if height-1-len(lines) >= minSectionLines {
		for _, section := range p.status.detailSections(columns) {
			if len(section) > 0 {
				lines = append(append(lines, ""), section...)
			}
		}
	}
	return fitToScreen(lines, columns, height)
}

// buildOverview adds the errors of the queried node that are missing from the cluster's view, as
// they are without a leader or in an older release.
func (s nodeStatus) buildOverview(now time.Time) status.Overview {
	o := overview.Build(s.Cluster, now)
	at := slices.IndexFunc(o.Nodes, func(n status.Node) bool { return n.ID == o.Node })
	if at < 0 {
		at, o.Nodes = len(o.Nodes), append(o.Nodes, status.Node{ID: o.Node, State: "unknown", Health: status.Unknown})
	}
	node := &o.Nodes[at]
	if len(node.Problems) > 0 {
		return o
	}
	for _, part := range slices.Sorted(maps.Keys(s.Reasons)) {
		name, ok := connectorOfPart(part)
		if _, listed := s.Cluster.Connectors[name]; !ok || !listed {
			node.Health, node.Problems = status.Warning, append(node.Problems, part+": "+s.Reasons[part])
		}
	}
	return o
}

// overviewHeader returns the staleness, the verdict, the nodes and a blank line.
func overviewHeader(o status.Overview) (lines []string) {
	if o.Stale != "" {
		lines = append(lines, "STALE: "+o.Stale)
	}
	var unhealthy, healthy, problems []string
	for _, n := range o.Nodes {
		if n.Health == status.Healthy {
			healthy = append(healthy, n.ID+" "+n.State)
		} else {
			unhealthy = append(unhealthy, n.ID+" "+n.State)
		}
		for _, problem := range n.Problems {
			problems = append(problems, "! "+n.ID+": "+problem)
		}
	}
	if more := len(problems) - maxProblemLines; more > 0 {
		problems = append(problems[:maxProblemLines-1], fmt.Sprintf("! … and %d more node problems", more+1))
	}
	_, verdict := humanize.Verdict(o)
	lines = append(lines, verdict, "Nodes of "+o.Cluster+": "+strings.Join(append(unhealthy, healthy...), ", "))
	return slices.Concat(lines, problems, []string{""})
}

func rowHeight(c status.Summary) int {
	if c.Problem != "" {
		return 2
	}
	return 1
}

// countFitting returns how many of the first connectors fit in the given number of lines.
func countFitting(connectors []status.Summary, room int) int {
	for i, c := range connectors {
		if room -= rowHeight(c); room < 0 {
			return i
		}
	}
	return len(connectors)
}

// connectorTable lists the connectors that fit in the given number of lines, and counts the rest.
func connectorTable(connectors []status.Summary, columns, room int) []string {
	if len(connectors) == 0 {
		return nil
	}
	n := countFitting(connectors, room-1)
	if n < len(connectors) {
		n = countFitting(connectors, room-2)
	}
	rows := [][]string{{"CONNECTOR", "STATE", "NODE", "LAG", "ROWS/S", "DATA LOSS IN"}}
	for _, c := range connectors[:n] {
		rows = append(rows, connectorCells(c))
	}
	aligned := alignRows(rows, columns-3)
	lines := []string{"  " + aligned[0]}
	marks := map[status.Health]string{status.Failing: "X ", status.Warning: "! ", status.Unknown: "? "}
	for i, c := range connectors[:n] {
		lines = append(lines, cmp.Or(marks[c.Health], "  ")+aligned[i+1])
		if c.Problem != "" {
			lines = append(lines, "    "+humanize.Problem(c.Problem, c.Cause.Context))
		}
	}
	if n < len(connectors) {
		lines = append(lines, describeOmitted(connectors[n:]))
	}
	return lines
}

func connectorCells(c status.Summary) []string {
	state := c.State
	if c.SnapshotPercent != nil && *c.SnapshotPercent >= 0 {
		state += fmt.Sprintf(" %d%%", *c.SnapshotPercent)
	}
	return []string{
		event.Printable(c.Name), state, truncateMiddle(event.Printable(c.Node), maxNodeWidth),
		humanize.Lag(c.LagSeconds), humanize.Rate(c.RowsPerSecond), humanize.UntilLoss(c.SecondsUntilLoss),
	}
}

// alignRows aligns the cells of connectorCells, and shortens the names to fit. Unlike tabwriter,
// it accounts for wide characters.
func alignRows(rows [][]string, columns int) (lines []string) {
	const textCells = 3 // the other cells are figures
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], textWidth(cell))
		}
	}
	for _, w := range widths[1:] {
		columns -= 2 + w
	}
	widths[0] = min(widths[0], max(columns, len(rows[0][0])))
	for _, row := range rows {
		var cells []string
		for i, cell := range row[:textCells] {
			cell = truncateMiddle(cell, widths[i])
			cells = append(cells, cell+strings.Repeat(" ", widths[i]-textWidth(cell)))
		}
		lines = append(lines, strings.Join(cells, "  ")+alignCells(row[textCells:], widths[textCells:]))
	}
	return lines
}

// truncateMiddle shortens a name to the given width. It keeps the end, which often distinguishes
// the shards of one database.
func truncateMiddle(name string, columns int) string {
	rest := textWidth(name)
	if rest <= columns {
		return name
	}
	for i, r := range name {
		if rest <= (columns-1)/2 {
			return truncateLine(name, columns-rest) + name[i:]
		}
		rest -= runeWidth(r)
	}
	return truncateLine(name, columns)
}

func describeOmitted(connectors []status.Summary) string {
	counts := map[status.Health]int64{}
	for _, c := range connectors {
		counts[c.Health]++
	}
	var parts []string
	for _, h := range status.ByUrgency() {
		if counts[h] > 0 {
			parts = append(parts, humanize.Count(counts[h])+" "+string(h))
		}
	}
	return "  … and " + humanize.Count(int64(len(connectors))) + " more: " + strings.Join(parts, ", ")
}

// runningSnapshots returns a blank line and the progress of the node's snapshots, or nil.
func (s nodeStatus) runningSnapshots(columns int) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(s.Cluster.Connectors)) {
		c := s.connectorStatus(name)
		if c.Snapshot != nil && c.Snapshot.Running {
			lines = append(lines, s.snapshotLines(name, columns)...)
		}
		if c.Incremental != nil {
			lines = append(lines, s.incrementalSection(name)...)
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return append([]string{""}, lines...)
}

// detailSections returns the parts of cdcd status that the overview lacks, the most important
// first. Some may be empty.
func (s nodeStatus) detailSections(columns int) [][]string {
	var finished []string
	names := slices.Sorted(maps.Keys(s.Cluster.Connectors))
	for _, name := range names {
		if p := s.connectorStatus(name).Snapshot; p != nil && !p.Running {
			finished = append(finished, s.snapshotLines(name, columns)...)
		}
	}
	positions := tableLines(func(t *tabwriter.Writer) {
		header := "CONNECTOR\tPOSITION\n"
		for _, name := range names {
			if position := s.Cluster.Connectors[name].Position; position != "" {
				printfTo(t)(header+"%s\t%s\n", name, position)
				header = ""
			}
		}
	})
	return [][]string{tableLines(s.printArchives), tableLines(s.printSources), positions, finished}
}

func tableLines(printTable func(*tabwriter.Writer)) []string {
	var text strings.Builder
	t := newTabWriter(&text)
	printTable(t)
	_ = t.Flush() // writing to a strings.Builder cannot fail
	return strings.FieldsFunc(text.String(), func(r rune) bool { return r == '\n' })
}
