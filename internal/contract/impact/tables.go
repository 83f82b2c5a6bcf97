package impact

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/schema"
)

func (c *connector) checkChangeTopics(changes []*tableChange) (found []Finding) {
	next := map[schema.ID]*description{}
	for _, ch := range changes {
		if ch.after != nil && c.cfg.Filter.HasChangeTopic(ch.id) {
			next[ch.id] = c.describe(ch.after)
		}
	}
	for _, ch := range changes {
		if d := next[ch.id]; d != nil {
			displaced := ch.isRename() && next[ch.source.ID] != nil && ch.before == nil
			found = append(found, c.checkTable(ch, d, displaced)...)
		} else if old := c.tables[ch.id]; old != nil {
			found = append(found, checkRemoval(old, ch.movedTo, next)...)
		}
	}
	maps.Copy(c.tables, next)
	return found
}

// checkRemoval reports the topics that a dropped or renamed table no longer feeds.
func checkRemoval(old *description, movedTo *version, next map[schema.ID]*description) []Finding {
	f, topics := Finding{Code: tableDropped, Message: fmt.Sprintf("table %s is dropped; consumers keep its rows", old.ID)}, old.topics
	if movedTo != nil {
		f = Finding{Code: tableHidden, Message: fmt.Sprintf("table %s is renamed to %s, which the include and exclude lists do not select", old.ID, movedTo.ID)}
		if d := next[movedTo.ID]; d != nil {
			topics = slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return slices.Contains(d.topics, topic) })
			f = Finding{
				Code: tableRenamed, Message: fmt.Sprintf("table %s is renamed to %s, which changes its topic", old.ID, movedTo.ID),
				Before: strings.Join(old.topics, ", "), After: strings.Join(d.topics, ", "),
			}
		}
	}
	if old.isNew {
		f.Severity = Note
	}
	return forTopics(old.ID, topics, f)
}

// checkTable checks a new description. displaced is true for the old table of a swap, which
// normally receives no more rows.
func (c *connector) checkTable(ch *tableChange, d *description, displaced bool) []Finding {
	var source *description
	if ch.source != nil {
		source = c.tables[ch.source.ID]
	}
	old := c.tables[ch.id]
	if old == nil && source != nil && ch.isRename() && !displaced && slices.Equal(source.topics, d.topics) {
		old = source // transforms route both names to the same topics
	}
	if old == nil {
		return slices.Concat(d.failures, c.checkRegistries(d, false), c.checkNewTable(ch, source, d, displaced))
	}
	d.isNew = old.isNew
	found := slices.DeleteFunc(slices.Clone(d.failures), old.hasFailure)
	if old.working == nil || d.working == nil {
		d.working = cmp.Or(d.working, old.working)
		return append(found, c.checkRegistries(d, false)...)
	}
	old = old.working
	settings, records := c.compareSettings(old, d), c.compareRecords(old, d)
	if len(found) > 0 { // the failure already names the field
		settings = slices.DeleteFunc(settings, func(f Finding) bool { return f.Code == transformField })
	}
	if d.isNew {
		limitToWarnings(records)
	}
	if source != nil && ch.isRename() && source.working != nil {
		settings = append(settings, c.findExposures(source.working, d)...)
	}
	return slices.Concat(found, c.checkRegistries(d, false), settings, records, compareValues(old, d))
}

func (d *description) hasFailure(f Finding) bool {
	return slices.ContainsFunc(d.failures, func(known Finding) bool { return known.Message == f.Message })
}

// checkNewTable checks a table whose name had no change topic.
func (c *connector) checkNewTable(ch *tableChange, source, d *description, displaced bool) []Finding {
	d.isNew = true
	f := Finding{Code: tableAdded, Message: fmt.Sprintf("table %s is now published", d.ID)}
	if source == nil && ch.source != nil {
		f = Finding{Code: tableExposed, Message: fmt.Sprintf("the excluded table %s is renamed or copied to %s, which is published", ch.source.ID, d.ID)}
	}
	found := forTopics(d.ID, d.topics, f)
	if source != nil && source.working != nil && len(d.failures) == 0 {
		compare := c.findExposures
		if ch.isRename() && !displaced {
			compare = c.compareSettings
		}
		found = append(found, compare(source.working, d)...)
	}
	if displaced {
		limitToWarnings(found)
	}
	return found
}
