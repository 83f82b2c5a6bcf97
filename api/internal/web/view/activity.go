package view

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"math"
	"slices"
	"strconv"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

const (
	visibleRows   = 10
	visibleErrors = 3
)

func collapsedTable[T any](items []T, name func(T) string, columns []column[T]) g.Node {
	return collapse(items, visibleRows, func(items []T) g.Node { return table(items, name, columns) })
}

func snapshots(p Page, d status.Detail) g.Node {
	list := urgentFirst(d.Snapshots, func(s status.Snapshot) bool { return s.State != "complete" })
	return g.If(len(list) > 0, card("snapshots", "Snapshots", g.Map(list, func(s status.Snapshot) g.Node {
		return snapshot(s, g.If(p.CanOperate && s.State != "complete", cancelControl(d, s)))
	})))
}

// cancelControl renders the link that cancels a snapshot, or the reason why there is none.
func cancelControl(d status.Detail, s status.Snapshot) g.Node {
	isBlocked := slices.ContainsFunc(d.Snapshots, func(s status.Snapshot) bool { return !s.Incremental && s.State == "running" })
	switch {
	case !s.Incremental:
		return hint("Only an incremental snapshot can be cancelled. Pausing the connector interrupts this one.")
	case isBlocked || !slices.Contains(availableActions(d.Summary), Snapshot):
		return hint("You can cancel this snapshot when the connector is streaming.")
	}
	return h.P(actionControl(d.Name, CancelSnapshot))
}

func snapshotTitle(s status.Snapshot) string {
	switch {
	case s.Incremental:
		return "Incremental snapshot"
	case s.Kind == status.InitialSnapshot:
		return "Initial snapshot"
	case s.Kind == status.BlockingSnapshot:
		return "Blocking snapshot"
	}
	return "Snapshot"
}

func snapshot(s status.Snapshot, control g.Node) g.Node {
	kind := snapshotTitle(s)
	type row = status.TableProgress
	return h.Div(key(kind),
		h.Div(h.Class("line"), h.H3(g.Text(kind)), h.P(h.Class("facts"),
			h.Span(text(progressLabel(s.Progress))), fact("Rows", rowsRead(s.Progress)), fact("Time left", timeLeft(s.Progress)),
		)),
		g.If(s.Percent >= 0 && s.State != "complete", h.Progress(h.Max("100"), h.Value(strconv.Itoa(s.Percent)), h.Aria("hidden", "true"))),
		collapsedTable(s.Tables, func(t row) string { return t.Table }, []column[row]{
			{"Table", false, func(t row) g.Node { return text(t.Table) }},
			{"State", true, func(t row) g.Node { return text(progressLabel(t.Progress)) }},
			{"Rows", true, func(t row) g.Node { return g.Text(rowsRead(t.Progress)) }},
			{"Time left", true, func(t row) g.Node { return g.Text(cmp.Or(timeLeft(t.Progress), "–")) }},
		}),
		omittedTables(s),
		control,
	)
}

func omittedTables(s status.Snapshot) g.Node {
	return g.If(s.Omitted > 0, hint(humanize.Plural(s.Omitted, "more table")+" not listed."))
}

func progressLabel(p status.Progress) string {
	if p.Percent < 0 || p.State == "waiting" || p.State == "complete" {
		return p.State
	}
	return p.State + ", " + strconv.Itoa(p.Percent) + "%"
}

func rowsRead(p status.Progress) string {
	if p.Expected <= p.Rows || p.State == "complete" {
		return formatCount(p.Rows)
	}
	return formatCount(p.Rows) + " of ~" + formatCount(p.Expected)
}

// timeLeft returns "" unless the snapshot is running.
func timeLeft(p status.Progress) string {
	switch {
	case p.State != "running":
		return ""
	case p.SecondsLeft <= 0:
		return "unknown"
	}
	return humanize.Duration(math.Ceil(p.SecondsLeft))
}

// coverage states the period that a list of n entries covers. It distinguishes an empty list
// from one that the owner did not report.
func coverage(since time.Time, n int) g.Node {
	switch {
	case since.IsZero():
		return g.If(n == 0, hint("Unknown: no node reports this now."))
	case n == 0:
		return hint("None since " + formatTime(since) + ".")
	}
	return hint("Recorded since " + formatTime(since) + ".")
}

func tableCounts(a status.Activity) g.Node {
	type row = status.TableCounts
	total := func(t row) uint64 { return t.Creates + t.Updates + t.Deletes + t.Reads + t.Truncates }
	tables := slices.Clone(a.Tables)
	slices.SortStableFunc(tables, func(a, b row) int { return cmp.Compare(total(b), total(a)) })
	return card("tables", "Changes by table", coverage(a.Since, len(tables)),
		collapsedTable(tables, func(t row) string { return t.Table }, []column[row]{
			{"Table", false, func(t row) g.Node { return text(cmp.Or(t.Table, "All other tables")) }},
			{"Creates", true, func(t row) g.Node { return g.Text(formatCount(t.Creates)) }},
			{"Updates", true, func(t row) g.Node { return g.Text(formatCount(t.Updates)) }},
			{"Deletes", true, func(t row) g.Node { return g.Text(formatCount(t.Deletes)) }},
			{"Snapshot rows", true, func(t row) g.Node { return g.Text(formatCount(t.Reads)) }},
			{"Truncates", true, func(t row) g.Node { return g.Text(formatCount(t.Truncates)) }},
		}),
	)
}

// entries renders a list whose items after the first limit are collapsed.
func entries[T any](items []T, limit int, render func(T) g.Node) g.Node {
	return collapse(items, limit, func(items []T) g.Node { return h.Ul(h.Class("entries"), g.Map(items, render)) })
}

func schemaChanges(a status.Activity) g.Node {
	return card("schema-changes", "Schema changes", coverage(a.Since, len(a.SchemaChanges)),
		entries(a.SchemaChanges, visibleRows, func(c status.SchemaChange) g.Node {
			return h.Li(key(c.Position+c.Table),
				h.P(h.Class("line"), h.B(text(c.Table)), h.Span(text(c.Change))),
				h.P(h.Class("facts"), h.Span(g.Text(formatTime(c.Time))), h.Span(text(c.Position))),
			)
		}),
	)
}

func contracts(list []status.Contract) g.Node {
	list = urgentFirst(list, func(c status.Contract) bool { return needsAttention(c.Health) })
	return g.If(len(list) > 0, card("contracts", "Contracts", entries(list, visibleRows, func(c status.Contract) g.Node {
		return h.Li(key(c.Topic),
			h.P(h.Class("line"), h.B(text(c.Topic)), badge(c.Health, cmp.Or(c.Text, string(c.Health)))),
			hint("Table "+c.Table),
		)
	})))
}

func (r *Renderer) recentErrors(connector string, list []status.RecentError, now time.Time) g.Node {
	return card("errors", "Recent errors", g.If(len(list) == 0, hint("None recorded.")),
		entries(list, visibleErrors, func(e status.RecentError) g.Node {
			sum := sha256.Sum256([]byte(e.Node + "\x00" + e.Message))
			return h.Li(key(hex.EncodeToString(sum[:8])),
				h.P(h.Class("facts"),
					h.B(g.Text(humanize.Duration(now.Sub(e.Time).Seconds())+" ago")),
					h.Span(g.Text(formatTime(e.Time))), fact("Node", e.Node),
					g.If(e.Count > 1, h.Span(g.Text(humanize.Plural(e.Count, "time")))),
				),
				message(e.Message),
				disclosure("What to do", r.remedy(e.Code, e.Message, connector, e.Node, retriesSection)),
			)
		}),
	)
}
