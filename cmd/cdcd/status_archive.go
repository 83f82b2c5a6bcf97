package main

import (
	"maps"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

// archiveReport returns nil if a connector's binlog is not archived.
func (s nodeStatus) archiveReport(name string) *cluster.ArchiveReport {
	if source := s.Cluster.Connectors[name].Source; source != nil {
		return source.Archive
	}
	return nil
}

// printArchives prints a table of the binlog archives, if there are any.
func (s nodeStatus) printArchives(t *tabwriter.Writer) {
	printf, first := printfTo(t), true
	for _, name := range slices.Sorted(maps.Keys(s.Cluster.Connectors)) {
		a := s.archiveReport(name)
		if a == nil {
			continue
		}
		if first {
			printf("\nCONNECTOR\tARCHIVE\tNODE\tLAG\tSIZE\tGAPS\tOLDEST\tNEWEST\tMAY PURGE BEFORE\n")
			first = false
		}
		if a.Server != "" {
			name += " (" + event.Printable(a.Server) + ")"
		}
		size, gaps := humanize.Bytes(a.Bytes), strconv.Itoa(a.Gaps)
		if a.Unlisted {
			size, gaps = "unknown", "unknown"
		}
		oldest, newest := formatArchiveTimes(a.Oldest, a.Newest)
		printf("%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", name, a.State, a.Node, formatLag(a.LagSeconds), size, gaps, oldest, newest, event.Printable(a.File))
	}
}

// formatArchiveTimes formats a range in whole seconds. It starts at the next second, which cdcd
// offsets reset accepts: the archive may lack earlier transactions of the same one.
func formatArchiveTimes(oldest, newest time.Time) (from, to string) {
	if oldest.IsZero() {
		return "", ""
	}
	from = oldest.Add(time.Second).UTC().Format(time.RFC3339)
	return from, max(from, newest.UTC().Format(time.RFC3339))
}

func (s nodeStatus) archiveWarnings(name string) (lines []string) {
	a, prefix := s.archiveReport(name), "archive of "+status.ConnectorPrefix+name+": "
	if a != nil && a.Error != "" {
		lines = append(lines, event.Printable(prefix+a.Error))
	}
	if a != nil && a.PositionLost {
		fix := "cdcd archive ls shows the gaps"
		if a.Error != "" {
			fix = "fix the archive's error before you reset the offsets, because that part may only be unreadable"
		}
		lines = append(lines, event.Printable(prefix+"neither the archive nor the server has a part of the binlog that the connector needs; "+fix))
	}
	return lines
}
