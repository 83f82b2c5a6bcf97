package ledger

import (
	"cmp"
	"maps"
	"slices"

	"cdcd/event"
	"cdcd/internal/hide"
	"cdcd/internal/reset/rewind"
	"cdcd/schema"
)

// Reset adds the links of the statements that a reset skips or repeats to its result. cfg needs no
// Tracker. It returns [ErrExposed] if the connector would have to stop.
func Reset(cfg Config, request rewind.Request, found *rewind.Result) error {
	history := slices.DeleteFunc(slices.Clone(request.History), func(t *schema.Table) bool { return request.Version > 0 && t.Version > request.Version })
	cfg.Tracker = request.NewTracker()
	l, err := Open(cfg, history, request.Read, found.End)
	if err != nil || !l.policy.hidesAny() || len(found.Tables) == 0 {
		return err
	}
	if len(history) > 0 {
		if err := l.skip(history, found); err != nil {
			return err
		}
	}
	if err := l.repeat(slices.Concat(request.History, found.Tables), found); err != nil {
		return err
	}
	found.Tables = append(found.Tables, l.TakeEntries()...)
	found.Version = cfg.Tracker.Version()
	return nil
}

// skip follows the statements that the connector will never read.
func (l *Ledger) skip(history []*schema.Table, found *rewind.Result) error {
	if err := l.moveTo(history); err != nil {
		return err
	}
	if err := l.followAll(found.Skipped); err != nil || found.Loaded == nil {
		return err
	}
	if err := l.cfg.Tracker.Restore(found.Loaded, newestVersion(found.Loaded)); err != nil {
		return err
	}
	return l.Start(true)
}

// repeat finds the former names of the columns that are hidden today. A rule may be newer than their renames.
func (l *Ledger) repeat(history []*schema.Table, found *rewind.Result) error {
	original := maps.Clone(l.links.records)
	for count := -1; ; { // each pass reaches one rename further back
		if err := l.rewindTo(history, found.Position, found.End); err != nil {
			return err
		}
		if count >= len(l.state.Aliases) || len(found.Repeated) == 0 {
			break
		}
		count = len(l.state.Aliases)
		if err := l.followAll(found.Repeated); err != nil {
			return err
		}
		for id := range l.links.records { // a rewind hides no further column at the end of the binlog
			l.links.end(id, found.Repeated[len(found.Repeated)-1].Group, func(link hide.Link) bool {
				return !slices.Contains(original[id].Links, link)
			})
		}
	}
	return l.check(l.listTables())
}

func (l *Ledger) rewindTo(history []*schema.Table, from, end event.Position) (err error) {
	if l.links.ahead, err = findAhead(slices.Collect(maps.Values(l.links.records)), from, end); err != nil {
		return err
	}
	return l.moveTo(history)
}

// moveTo makes the definitions at the end of a history the current ones.
func (l *Ledger) moveTo(history []*schema.Table) error {
	if err := l.cfg.Tracker.Restore(history, newestVersion(history)); err != nil {
		return err
	}
	l.rememberHistory(history)
	err := l.startHelpers(l.listTables(), false)
	l.links.stale = true
	l.refresh()
	return err
}

func newestVersion(history []*schema.Table) schema.Version {
	return slices.MaxFunc(history, func(a, b *schema.Table) int { return cmp.Compare(a.Version, b.Version) }).Version
}

func (l *Ledger) followAll(statements []schema.DDL) error {
	for _, d := range statements {
		_, err := l.Follow(d, func(d schema.DDL) ([]schema.Change, error) {
			changes, _ := l.cfg.Tracker.Follow(d) // the reset has verified that the connector may skip it
			return changes, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
