package main

import (
	"maps"
	"slices"
	"text/tabwriter"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/status"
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
	formatTime := func(at time.Time) string {
		if at.IsZero() {
			return ""
		}
		return at.UTC().Format(time.RFC3339)
	}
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
		printf("%s\t%s\t%s\t%s\t%s\t%d\t%s\t%s\t%s\n", name, a.State, a.Node, formatLag(a.LagSeconds), formatBytes(a.Bytes), a.Gaps,
			formatTime(a.Oldest), formatTime(a.Newest), event.Printable(a.File))
	}
}

func (s nodeStatus) archiveWarnings(name string) (lines []string) {
	a, prefix := s.archiveReport(name), "archive of "+status.ConnectorPrefix+name+": "
	if a != nil && a.Error != "" {
		lines = append(lines, event.Printable(prefix+a.Error))
	}
	if a != nil && a.PositionLost {
		lines = append(lines, event.Printable(prefix+"neither the archive nor the server has a part of the binlog that the connector needs; cdcd archive ls shows the gaps"))
	}
	return lines
}
