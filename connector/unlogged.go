package connector

import (
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// warnUnlogged names the captured columns that nobody knows once their row was updated.
func (a *advisor) warnUnlogged(tracker *schema.Tracker, info source.ServerInfo) {
	// 11.4 logs generated columns with every change, 11.8 for inserts only.
	if info.Flavor != event.MariaDB || !info.Release.AtLeast(11, 8, 0) {
		return
	}
	if columns := unlogged(tracker.Tables(), a.cfg.Filter); len(columns) > 0 {
		a.log.Warn("MariaDB from 11.8 on logs generated columns for inserts only: updates publish null or the placeholder for them, and name them in the header cdcd.unavailable",
			zap.Strings("columns", columns))
	}
}

// unlogged are the captured columns with an expression, by their full names. Those that
// say since when a row is as it is cannot be NULL, and are logged.
func unlogged(tables []*schema.Table, filter *config.Filter) (names []string) {
	for _, t := range tables {
		if !filter.Table(t.ID) {
			continue
		}
		for i := range t.Columns {
			if col := &t.Columns[i]; col.Generated && col.Nullable && filter.Column(t.ID, col.Name) {
				names = append(names, t.ID.String()+"."+col.Name)
			}
		}
	}
	slices.Sort(names)
	return names
}
