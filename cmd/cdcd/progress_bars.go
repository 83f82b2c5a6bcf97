package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/width"

	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/health/humanize"
)

// Limits of the progress display. Widths are in terminal columns.
const (
	maxTables    = 12
	minBarWidth  = 6 // a narrower bar is omitted
	maxBarWidth  = 30
	minNameWidth = 16 // names are never truncated below this width
)

// progressBars renders a snapshot's progress within the given terminal size: a line for each
// visible table, and one for the total.
func progressBars(p *daemon.SnapshotProgress, columns, lines int) []string {
	var rows []progressRow
	for _, t := range visibleTables(p.OfTables, min(max(lines-1, 0), maxTables)) {
		rows = append(rows, newProgressRow(truncateLine(event.Printable(t.Table), max(columns/3, minNameWidth)), t.Progress))
	}
	if len(p.OfTables) != 1 || len(rows) == 0 {
		rows = append(rows, newProgressRow(fmt.Sprintf("%d of %d tables", p.Tables-p.TablesLeft, p.Tables), p.Progress))
	}
	return layOut(rows, columns)
}

// visibleTables selects as many tables as fit in the given number of lines, starting just
// before the first table whose snapshot is incomplete.
func visibleTables(tables []daemon.TableProgress, room int) []daemon.TableProgress {
	if len(tables) <= room {
		return tables
	}
	at := slices.IndexFunc(tables, func(t daemon.TableProgress) bool { return !t.Complete })
	if at < 0 {
		at = len(tables)
	}
	if room > 1 {
		at--
	}
	from := min(max(at, 0), len(tables)-room)
	return tables[from : from+room]
}

// progressRow is one line of the display. A narrow terminal omits some of its cells.
type progressRow struct {
	name                                  string
	share                                 int    // percentage of the bar to fill
	percent, rows, of, bytes, speed, left string // formatted cells; "" if unknown
}

func newProgressRow(name string, p daemon.Progress) progressRow {
	r := progressRow{name: name, share: p.Percent, rows: humanize.Count(p.Rows), left: "queued"}
	if p.Expected > p.Rows && !p.Complete { // omit an estimate that was too low
		r.of = " of " + humanize.Count(p.Expected)
	}
	if p.Expected > 0 || p.Complete {
		r.percent = strconv.Itoa(p.Percent) + "%"
	}
	if !p.Begun() {
		return r
	}
	r.bytes, r.speed, r.left = humanize.Bytes(p.Bytes), humanize.Count(int64(p.RowsPerSecond))+"/s", ""
	switch {
	case p.Complete:
		r.left = "in " + humanize.Seconds(p.Seconds)
	case p.SecondsLeft > 0:
		r.left = humanize.Seconds(p.SecondsLeft) + " left"
	}
	return r
}

// leastDetail is the number of the most compact progress layout. Layout 0 shows everything, and
// each higher number omits more to fit a narrower terminal.
const leastDetail = 4

// cells returns the strings to display after the table name and the bar. The detail argument
// selects the layout, from 0 (everything) to leastDetail (most compact).
func (r progressRow) cells(detail int) []string {
	cells := []string{r.percent, r.rows + " rows", r.left}
	if detail < 1 {
		cells[1] = r.rows + r.of + " rows"
	}
	if detail < 4 {
		cells = slices.Insert(cells, 2, r.speed)
	}
	if detail < 2 {
		cells = slices.Insert(cells, 2, r.bytes)
	}
	return cells
}

// layOut aligns the rows in the most detailed layout that fits.
func layOut(rows []progressRow, columns int) []string {
	columns-- // some terminals wrap when the last column is filled
	for detail := 0; ; detail++ {
		if lines, fits := layOutIn(rows, columns, detail); fits || detail == leastDetail {
			return lines
		}
	}
}

func layOutIn(rows []progressRow, columns, detail int) (lines []string, fits bool) {
	names, widths, total := 0, []int(nil), 0
	for _, r := range rows {
		names = max(names, textWidth(r.name))
		for i, c := range r.cells(detail) {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], textWidth(c))
		}
	}
	for _, w := range widths {
		total += 2 + w
	}
	bar := min(columns-names-total-4, maxBarWidth)
	for _, r := range rows {
		line := r.name + strings.Repeat(" ", names-textWidth(r.name))
		if bar >= minBarWidth && detail < 3 {
			line += r.renderBar(bar)
		}
		lines = append(lines, truncateLine(strings.TrimRight(line+alignCells(r.cells(detail), widths), " "), columns))
	}
	return lines, bar >= minBarWidth || (detail == 3 && names+total <= columns)
}

func (r progressRow) renderBar(columns int) string {
	// Clamp the percentage, because the daemon that reported it may run another release.
	full := columns * min(max(r.share, 0), 100) / 100
	return "  [" + strings.Repeat("#", full) + strings.Repeat(".", columns-full) + "]"
}

// alignCells right-aligns each cell in its column.
func alignCells(cells []string, widths []int) string {
	var line strings.Builder
	for i, c := range cells {
		line.WriteString(strings.Repeat(" ", 2+widths[i]-textWidth(c)) + c)
	}
	return line.String()
}

// snapshotSummary returns the line that replaces the bars when a snapshot ends.
func snapshotSummary(p *daemon.SnapshotProgress) string {
	text := fmt.Sprintf("read %s from %s, %s, in %s (%s rows/s)", humanize.Plural(int(p.Rows), "row"), humanize.Plural(p.Tables, "table"), humanize.Bytes(p.Bytes), humanize.Seconds(p.Seconds), humanize.Count(int64(p.RowsPerSecond)))
	if p.Complete {
		return text
	}
	return fmt.Sprintf("interrupted with %s left: %s", humanize.Plural(p.TablesLeft, "table"), text)
}

// textWidth returns an upper bound of the terminal columns that text occupies.
func textWidth(text string) (columns int) {
	for _, r := range text {
		columns += runeWidth(r)
	}
	return columns
}

func runeWidth(r rune) int {
	if k := width.LookupRune(r).Kind(); k == width.EastAsianWide || k == width.EastAsianFullwidth {
		return 2
	}
	return 1
}

// truncateLine shortens a line to the given width, ending it with an ellipsis.
func truncateLine(line string, columns int) string {
	if textWidth(line) <= columns {
		return line
	}
	room := columns - 1
	for i, r := range line {
		if room -= runeWidth(r); room < 0 {
			return line[:i] + "…"
		}
	}
	return line
}
