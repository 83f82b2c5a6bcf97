package fallback

import (
	"maps"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// AddedTables handles the captured tables that the lists excluded when a chain was archived. It
// lasts for one session. The zero value only logs.
type AddedTables struct {
	// Backfill requests the backfill of a table, and reports whether that covers all its outputs.
	Backfill func(schema.ID) bool
	Marks    *mark.Recorder

	captured func(schema.ID) bool // the open chain's filter; nil if it is the connector's
	since    event.Position       // the position at which the chain was opened
	omitted  map[schema.ID]bool   // the tables that have been reported as missing
}

const (
	repairAdvice = "if their topics already had records, repair them to publish the missing deletes"
	maxNames     = 20
)

// Switch handles the tables whose changes end or begin at a position, from which the stream continues
// in chain, or on the server if chain is nil.
func (a *AddedTables) Switch(log *zap.Logger, filter *config.Filter, tracker *schema.Tracker, chain *archive.Origin, at event.Position) {
	before, after := a.captured, parseFilter(filter, chain)
	if before == nil && after == nil {
		return
	}
	ids := listCaptured(filter, tracker)
	a.handleOmitted(log, filter, ids) // DDL in the previous chain may have added tables
	var beginning []schema.ID
	for id := range a.omitted {
		if after == nil || after(id) {
			delete(a.omitted, id)
			beginning = append(beginning, id)
		}
	}
	a.captured, a.since = after, at
	a.handleOmitted(log, filter, ids)
	if len(beginning) > 0 {
		log.Info("changes of the tables that the archive lacked are published only from this position", logFields(beginning, at)...)
	}
}

// Filter returns the open chain's filter, or nil if it is the connector's.
func (a *AddedTables) Filter() func(schema.ID) bool { return a.captured }

// CheckChanges handles the tables that a statement in the open chain has created or renamed.
func (a *AddedTables) CheckChanges(log *zap.Logger, filter *config.Filter, changes []schema.Change) {
	var ids []schema.ID
	for _, ch := range changes {
		if (ch.Kind == schema.Lost || (ch.Table != nil && ch.Table.IsTable())) && filter.Table(ch.ID) {
			ids = append(ids, ch.ID)
		}
	}
	a.handleOmitted(log, filter, ids)
}

// handleOmitted backfills or reports, once, each of the captured tables that the open chain lacks.
func (a *AddedTables) handleOmitted(log *zap.Logger, filter *config.Filter, ids []schema.ID) {
	if a.captured == nil {
		return
	}
	if a.omitted == nil {
		a.omitted = map[schema.ID]bool{}
	}
	var backfilled, skipped []schema.ID
	at := a.since
	for _, id := range ids {
		switch {
		case a.captured(id) || a.omitted[id]:
			continue
		case filter.Signals(id):
			log.Warn("this part of the binlog archive lacks the signal table; send any signals in it again", zap.Stringer("position", at))
		case a.Backfill != nil && a.Backfill(id):
			backfilled = append(backfilled, id)
		default:
			skipped = append(skipped, id)
		}
		a.omitted[id] = true
	}
	a.warnOmitted(log, backfilled, at, "wait for their backfill; "+repairAdvice)
	a.warnOmitted(log, skipped, at, "snapshot them; "+repairAdvice)
}

// listCaptured includes the tables whose definitions are unknown.
func listCaptured(filter *config.Filter, tracker *schema.Tracker) []schema.ID {
	ids := slices.Collect(maps.Keys(tracker.Unread()))
	for _, t := range tracker.Tables() {
		ids = append(ids, t.ID)
	}
	return slices.DeleteFunc(ids, func(id schema.ID) bool { return !filter.Table(id) })
}

func (a *AddedTables) warnOmitted(log *zap.Logger, tables []schema.ID, at event.Position, fix string) {
	if len(tables) > 0 {
		a.Marks.Warn(log, mark.Of(mark.Skipped, tables...).At(at.String()), "the binlog archive has no rows of tables that were excluded at the time, so their archived changes are not published",
			append(logFields(tables, at), zap.String("fix", fix))...)
	}
}

// CountMissing returns the number of captured tables that a chain lacks. It adds one if the chain has
// other lists, because it may also lack tables that are created later.
func CountMissing(filter *config.Filter, tracker *schema.Tracker, chain archive.Origin) int {
	has := parseFilter(filter, &chain)
	if has == nil {
		return 0
	}
	return 1 + len(slices.DeleteFunc(listCaptured(filter, tracker), has))
}

// parseFilter returns the filter of a chain, or nil if the chain has every captured table. Lists
// that cannot be parsed match no table.
func parseFilter(filter *config.Filter, chain *archive.Origin) func(schema.ID) bool {
	if chain == nil || chain.SameFilter(filter.Origin()) {
		return nil
	}
	signals := chain.SignalTable
	lists, err := config.ParseLists(chain.Lists)
	return func(id schema.ID) bool {
		return strings.EqualFold(id.String(), signals) || (err == nil && lists.Table(id))
	}
}

func sortNames(ids []schema.ID) (names []string) {
	for _, id := range ids {
		names = append(names, id.String())
	}
	slices.Sort(names)
	return names
}

func logFields(ids []schema.ID, at event.Position) []zap.Field {
	tables := sortNames(ids)
	return []zap.Field{zap.Stringer("position", at), zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), maxNames)])}
}
