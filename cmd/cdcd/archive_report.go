package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/health/humanize"
	"cdcd/internal/position"
)

func archiveListCommand() *cobra.Command {
	return archiveReportCommand(&cobra.Command{
		Use:   "ls CONNECTOR",
		Short: "List the archived ranges and gaps",
		Long: `List the ranges of the binlog that a connector's archive contains, and the gaps
between them. The command reads only a few segment headers. Use "cdcd archive
verify" to find damaged segments.` + archiveFileHelp,
		Example: "  cdcd archive ls shop\n  cdcd archive ls shop --file shop.json --json",
	}, listArchive)
}

func archiveVerifyCommand() *cobra.Command {
	return archiveReportCommand(&cobra.Command{
		Use:   "verify CONNECTOR",
		Short: "Check every archived segment",
		Long: `Download, authenticate and decode every segment of a connector's archive. The
exit status is 1 if a segment is unreadable, or if the archive has a gap or is
empty. Without --file, it is also 1 if the connector's stored position precedes
the archive. Segments that were deleted from either end of the archive leave no
gap, so check the printed range too.` + archiveFileHelp,
		Example: "  cdcd archive verify shop\n  cdcd archive verify shop --file shop.json --json",
	}, verifyArchive)
}

func archiveReportCommand(cmd *cobra.Command, report func(cmd *cobra.Command, f connectorSource, a *archive.Archive, asJSON bool) error) *cobra.Command {
	var f connectorSource
	var asJSON bool
	jsonFlags(cmd, &asJSON, "print JSON")
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return withArchive(cmd, f, func(a *archive.Archive, _ config.Config) error { return report(cmd, f, a, asJSON) })
	}
	f.register(cmd)
	return cmd
}

func listArchive(cmd *cobra.Command, _ connectorSource, a *archive.Archive, asJSON bool) error {
	c, err := a.List(cmd.Context())
	if err != nil {
		return err
	}
	return newArchiveListing(a, c).print(cmd.OutOrStdout(), asJSON)
}

func verifyArchive(cmd *cobra.Command, f connectorSource, a *archive.Archive, asJSON bool) error {
	progress := newStepProgress(cmd.ErrOrStderr())
	c, unreadable, err := a.Verify(cmd.Context(), func(done, total int64) { progress.report("verifying segments", done, total) })
	progress.erase()
	if err != nil {
		return err
	}
	l := newArchiveListing(a, c)
	for _, err := range unreadable {
		l.Unreadable = append(l.Unreadable, err.Error())
	}
	switch err := l.print(cmd.OutOrStdout(), asJSON); {
	case err != nil:
		return err
	case len(l.Unreadable)+len(l.Gaps) > 0:
		return fmt.Errorf("the archive has %s and %s; a connector cannot read the archive across them, so keep those binlogs if the server still has them", humanize.Plural(len(l.Unreadable), "unreadable segment"), humanize.Plural(len(l.Gaps), "gap"))
	case len(l.Ranges) == 0:
		return fmt.Errorf("the archive at %s is empty; check the store's URL, cluster.name and the connector's name", l.Location)
	case f.file == "":
		if err := verifyStoredPosition(cmd, f, c); err != nil {
			return err
		}
	}
	if asJSON {
		return nil
	}
	return printText(cmd.OutOrStdout(), "\nNo problems found.\n")
}

// verifyStoredPosition fails if the connector needs changes from before the archive. It reads the
// position after the listing, because retention may delete the segments of an older position.
func verifyStoredPosition(cmd *cobra.Command, f connectorSource, c *archive.Catalog) error {
	ctx := cmd.Context()
	finder, err := f.newFinder(cmd)
	if err != nil {
		return err
	}
	stored, err := finder.FetchPosition(ctx, f.connector)
	if err != nil || stored.IsZero() {
		return err
	}
	needed, err := position.Needed(stored)
	if err != nil {
		return err
	}
	first, _ := c.Oldest()
	if covers, err := position.Covers(needed, first.Start); covers || err != nil {
		return err
	}
	if _, reachable, err := c.Reach(ctx, needed); reachable || err != nil {
		return err
	}
	return fmt.Errorf("the connector needs the binlog after %s, but the archive starts at %s; do not purge the server's binlog, and check the store for missing segments", needed, first.Start)
}

// archiveListing is the output of cdcd archive ls and verify.
type archiveListing struct {
	Location   string         `json:"location"`
	Segments   int            `json:"segments"`
	Bytes      int64          `json:"bytes"`
	Ranges     []archiveRange `json:"ranges"`
	Gaps       []archiveGap   `json:"gaps"`
	Unreadable []string       `json:"unreadable,omitempty"`
}

type archiveRange struct {
	From     event.Position `json:"from"`
	To       event.Position `json:"to"`
	Oldest   time.Time      `json:"oldest"`
	Newest   time.Time      `json:"newest"`
	Segments int            `json:"segments"`
	Bytes    int64          `json:"bytes"`
	KeyIDs   []string       `json:"keyIds"`
}

type archiveGap struct {
	From    event.Position `json:"from,omitzero"`
	To      event.Position `json:"to,omitzero"`
	Segment string         `json:"segment,omitempty"`
	Error   string         `json:"error"`
}

func newArchiveListing(a *archive.Archive, c *archive.Catalog) archiveListing {
	l := archiveListing{Location: a.URL(), Segments: c.Segments(), Bytes: c.Bytes(), Ranges: []archiveRange{}, Gaps: []archiveGap{}}
	for _, s := range c.Spans() {
		oldest, newest := s.Times()
		l.Ranges = append(l.Ranges, archiveRange{s.First.Start, s.Last.End, oldest, newest, s.Segments, s.Bytes, s.KeyIDs})
	}
	for _, g := range c.Gaps() {
		l.Gaps = append(l.Gaps, archiveGap{g.From, g.To, g.Segment, g.Error()})
	}
	return l
}

func (l archiveListing) print(w io.Writer, asJSON bool) error {
	if asJSON {
		return printJSON(w, l)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "archive: %s\n%s, %s, %s\n", l.Location, humanize.Plural(l.Segments, "segment"), humanize.Bytes(l.Bytes), humanize.Plural(len(l.Gaps), "gap"))
	for i, r := range l.Ranges {
		oldest, newest := formatArchiveTimes(r.Oldest, r.Newest)
		fmt.Fprintf(&b, "\nrange %d: %s, %s\n  from: %s  %s\n  to:   %s  %s\n  keys: %s\n", i+1, humanize.Plural(r.Segments, "segment"), humanize.Bytes(r.Bytes),
			oldest, r.From, newest, r.To, strings.Join(r.KeyIDs, ", "))
	}
	for _, g := range l.Gaps {
		fmt.Fprintf(&b, "\n%s\n", g.Error)
	}
	if len(l.Unreadable) > 0 {
		fmt.Fprintf(&b, "\nunreadable:\n  %s\n", strings.Join(l.Unreadable, "\n  "))
	}
	return printText(w, b.String())
}
