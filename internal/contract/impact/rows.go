package impact

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/schema"
)

// checkRows reports the effects that concern change topics and contracts alike: mainly rows that
// change without records.
func (c *connector) checkRows(out schema.Outcome, changes []*tableChange) (found []Finding) {
	report := func(id schema.ID, code, problem string) {
		f := Finding{Code: code, Message: fmt.Sprintf("table %s: %s", id, problem), Stops: code == statementFormat}
		found = append(found, forTopics(id, slices.Concat(c.topicsOf(id), c.contractTopics(id)), f)...)
	}
	for _, id := range out.Unknown {
		report(id, unknownDefinition, "its columns cannot be determined without a server")
	}
	for _, id := range out.Written {
		switch {
		case out.BinlogOff:
			report(id, binlogDisabled, "rows may change while sql_log_bin is 0, so no records are written")
		case out.StatementFormat:
			report(id, statementFormat, "rows change while binlog_format is not ROW")
		case out.PartialRowImage:
			report(id, partialRowImage, "rows change while binlog_row_image is not FULL, so records may lack values, and the connector may stop")
		}
	}
	for _, ch := range changes {
		if ch.after == nil {
			continue
		}
		if out.BinlogOff {
			report(ch.id, binlogDisabled, "the definition changes while sql_log_bin is 0, so the connector may stop or misread later rows")
		}
		if ch.before != nil && ch.before.Engine != ch.after.Engine && strings.EqualFold(ch.after.Engine, "BLACKHOLE") {
			report(ch.id, rowsUnlogged, "the BLACKHOLE engine removes all rows without records")
		}
		if out.Cascades {
			report(ch.id, cascadingKey, "the server does not log the changes that a cascading foreign key makes")
		}
		if ch.before != nil && ch.isRename() {
			report(ch.id, tableReplaced, fmt.Sprintf("the rows of %s replace its rows without records", ch.source.ID))
		}
	}
	return append(found, c.checkUnlogged(out)...)
}

// checkUnlogged reports the operations that the server logs without their rows.
func (c *connector) checkUnlogged(out schema.Outcome) (found []Finding) {
	for _, u := range out.Unlogged {
		if c.tracker.Table(u.Table) == nil {
			continue // reported as a dropped table
		}
		topics := c.contractTopics(u.Table)
		if u.Operation != "TRUNCATE TABLE" || out.BinlogOff || !c.publishesTruncate(u.Table) {
			topics = append(topics, c.topicsOf(u.Table)...)
		}
		found = append(found, forTopics(u.Table, topics, Finding{Code: rowsUnlogged, Message: fmt.Sprintf("table %s: %s changes rows without records", u.Table, u.Operation)})...)
	}
	return found
}

func (c *connector) publishesTruncate(id schema.ID) bool {
	return c.tables[id] != nil && c.tables[id].Truncates
}

// compareValues reports the fields of a change topic whose values change in existing rows.
func compareValues(old, next *description) (found []Finding) {
	for j, column := range next.Columns {
		i := old.Column(column.Name)
		if i < 0 {
			i = next.successor(j, old.version)
		}
		if changed := compareSources(column.Name, old.version, i, next.version, j); changed != nil && !next.isNew && next.publishes(j) {
			found = append(found, changed...)
		}
	}
	return forTopics(next.ID, next.topics, found...)
}

// compareSources reports whether a field has other values in existing rows, if it read column i of
// old and now reads column j of next. An index is -1 if there is no column.
func compareSources(field string, old *version, i int, next *version, j int) []Finding {
	code, problem := valuesUnlogged, ""
	switch {
	case i < 0 && j < 0:
	case j < 0:
		code, problem = sourceSwitched, "becomes null"
	case i < 0:
		if c := next.Columns[j]; !c.Nullable || c.Generated || c.Default.Kind > schema.DefaultNull || next.successor(j, old) >= 0 {
			problem = "gets a value"
		}
	case old.successor(i, next) != j:
		code, problem = sourceSwitched, "gets the values of another column"
	case next.Columns[j].Generated && (!old.Columns[i].Generated || old.definitions[i] != next.definitions[j]):
		problem = "may be recomputed"
	default:
		problem = describeConversion(&old.Columns[i], &next.Columns[j])
	}
	if problem == "" {
		return nil
	}
	return []Finding{{
		Code: code, Before: old.describeColumn(i), After: next.describeColumn(j),
		Message: fmt.Sprintf("table %s: in existing rows, field %s %s, but no records are written", next.ID, field, problem),
	}}
}

func (v *version) describeColumn(i int) string {
	if i < 0 {
		return "absent"
	}
	return v.Columns[i].Name + " " + v.Columns[i].TypeWithoutLabels()
}

// describeConversion describes how redefining a column may change its values, or returns "".
func describeConversion(a, b *schema.Column) string {
	switch {
	case a.Type == schema.TypeDatetime && b.Type == schema.TypeTimestamp, a.Type == schema.TypeTimestamp && b.Type == schema.TypeDatetime:
		return "shifts by the session's time zone offset"
	case !a.ConvertsUnchanged(b):
		return "may be rounded, truncated or converted"
	case a.Nullable && !b.Nullable:
		return "may get a value in place of NULL"
	}
	return ""
}
