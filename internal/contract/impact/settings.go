package impact

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/connector/layout"
	"cdcd/schema"
	"cdcd/sink/transform"
)

// exposure ranks how much of a column the records reveal.
type exposure int

const (
	excluded exposure = iota
	masked
	truncated
	published
)

func (e exposure) String() string {
	return [...]string{"excluded", "masked", "truncated", "published"}[e]
}

// exposure returns the exposure of column i in the value, before the transforms.
func (d *description) exposure(i int) exposure {
	s := d.field(i).Schema
	if s == nil {
		return excluded
	}
	for _, p := range s.Params {
		switch p.Key {
		case "masked":
			return masked
		case "truncateLength":
			return truncated
		}
	}
	return published
}

// sampleColumn returns the value of string column i for a fixed row, before the transforms.
func (d *description) sampleColumn(i int) []string {
	return d.SampleStrings(d.Insert.Value.Field("after").Field(d.field(i).Name))
}

// keyContains reports whether a record key contains column i. Masks and lists do not apply to keys.
func (d *description) keyContains(i int) bool {
	return slices.Contains(layout.Columns(d.Insert.Key), i)
}

// compareSettings reports the masks, lists and transforms that match other columns than before.
func (c *connector) compareSettings(old, next *description) []Finding {
	var found []Finding
	for i, column := range old.Columns {
		j := findReplacement(old, i, next)
		if j < 0 {
			continue
		}
		from, to := old.ID.String()+"."+column.Name, next.ID.String()+"."+next.Columns[j].Name
		before, after := old.exposure(i), next.exposure(j)
		f := Finding{Code: columnExposed, Before: before.String(), After: after.String()}
		switch {
		case (before != published || old.transformsHide(i)) && !old.keyContains(i) && next.keyContains(j):
			f = Finding{Code: columnExposed, Message: fmt.Sprintf("the hidden column %s becomes part of the record key, which is not masked or filtered", to)}
		case before == masked && after == masked && old.successor(i, next.version) == j && !slices.Equal(old.sampleColumn(i), next.sampleColumn(j)) && !next.isNew && next.publishes(j):
			f = Finding{
				Code: hashChanged, Before: old.describeColumn(i), After: next.describeColumn(j),
				Message: fmt.Sprintf("the same value of column %s gets another hash or mask; a hash is cut to the column's length", to),
			}
		case from == to || before == after:
			continue
		case old.successor(i, next.version) != j:
			if after < before {
				continue
			}
			f.Message = fmt.Sprintf("column %s is %s, and the new column %s, which may replace it, is %s", from, before, to, after)
		default:
			if after < before {
				f.Code = columnHidden
			}
			f.Message = fmt.Sprintf("column %s is %s, but is %s under the name %s", from, before, after, to)
		}
		found = append(found, f)
	}
	if key := c.cfg.Format.KeyColumns; key != nil && len(key(next.Table)) < len(key(old.Table)) {
		found = append(found, Finding{Code: keyColumnMissing, Message: fmt.Sprintf("message.key.columns matches fewer columns of table %s than before", next.ID)})
	}
	topics := next.topics
	if len(topics) == 0 {
		topics = old.topics
	}
	return forTopics(next.ID, topics, append(found, compareFieldUses(old, next)...)...)
}

func (c *connector) findExposures(old, next *description) []Finding {
	return slices.DeleteFunc(c.compareSettings(old, next), func(f Finding) bool { return f.Code != columnExposed })
}

// checkCopies reports DML that copies a hidden column to a published one.
func (c *connector) checkCopies(copies []schema.ColumnCopy) (found []Finding) {
	name := func(r schema.ColumnRef) string {
		return r.Table.String() + "." + c.tracker.Table(r.Table).Columns[r.Index].Name
	}
	for _, cp := range copies {
		before, after := c.findExposure(cp.From), c.findExposure(cp.To)
		if after <= max(before, masked) {
			continue
		}
		f := Finding{
			Code: columnExposed, Message: fmt.Sprintf("column %s is %s, but is copied to %s, which is %s", name(cp.From), before, name(cp.To), after),
			Fix: "mask or exclude the target column before the migration",
		}
		if c.tables[cp.From.Table] == nil { // a staging table is excluded without being secret
			f.Severity = Warning
		}
		found = append(found, forTopics(cp.To.Table, c.topicsOf(cp.To.Table), f)...)
	}
	return found
}

// findExposure returns the exposure of a column in its change topics, after the transforms.
func (c *connector) findExposure(r schema.ColumnRef) exposure {
	switch d := c.tables[r.Table]; {
	case d == nil || d.working != d:
	case d.publishes(r.Index):
		return d.exposure(r.Index)
	case d.transformsHide(r.Index):
		return masked
	}
	return excluded
}

// findReplacement returns the successor of column i. If there is none, it returns a new column with
// the same type, or -1. A table that is created and swapped in does not reveal its renames.
func findReplacement(old *description, i int, next *description) int {
	if j := old.successor(i, next.version); j >= 0 {
		return j
	}
	for j := range next.Columns {
		if next.successor(j, old.version) < 0 && next.Columns[j].Type == old.Columns[i].Type {
			return j
		}
	}
	return -1
}

// namesColumn reports whether a field has the name of column i, possibly with a prefix from Flatten.
func (d *description) namesColumn(field string, i int) bool {
	prefix, ok := strings.CutSuffix(field, d.field(i).Name)
	return ok && prefix != field && (prefix == "" || strings.HasPrefix(prefix, "before") || strings.HasPrefix(prefix, "after"))
}

func (d *description) transformsHide(i int) bool {
	for use, exists := range d.fields {
		if exists && use.Hides && d.namesColumn(use.Field, i) {
			return true
		}
	}
	return false
}

// compareFieldUses reports the fields that transforms no longer find.
func compareFieldUses(old, next *description) (found []Finding) {
	for _, use := range sortUses(old.fields) {
		f := Finding{Code: transformField, Message: fmt.Sprintf("transforms.%s no longer applies to field %s of table %s", use.Step, use.Field, next.ID)}
		lost := old.fields[use] && !next.fields[use]
		for i := range old.Columns {
			if !use.Hides || !old.fields[use] || !old.namesColumn(use.Field, i) {
				continue
			}
			if j := findReplacement(old, i, next); j >= 0 && next.exposure(j) > masked && !next.transformsHide(j) {
				lost, f.Code = true, columnExposed
				f.Message = fmt.Sprintf("transforms.%s hides field %s, but not column %s.%s, which replaces it", use.Step, use.Field, next.ID, next.Columns[j].Name)
			} else {
				f.Severity = Warning
			}
		}
		if lost && f.Code == transformField && namesSuccessor(use, old, next) {
			f.Severity, f.Fix = Note, "remove the old name from the transform after the migration"
		}
		if lost {
			found = append(found, f)
		}
	}
	return found
}

// namesSuccessor reports whether the step also names the renamed column.
func namesSuccessor(use transform.FieldUse, old, next *description) bool {
	use.Field = renameField(use.Field, old, next)
	return next.fields[use]
}

// renameField returns the name that a field has after its column is renamed, or "".
func renameField(field string, old, next *description) string {
	for i := range old.Columns {
		if j := old.successor(i, next.version); j >= 0 && old.Columns[i].Name != next.Columns[j].Name && old.namesColumn(field, i) {
			return strings.TrimSuffix(field, old.field(i).Name) + next.field(j).Name
		}
	}
	return ""
}

// findUnmatchedFields reports the fields that a transform names and that no table has.
func (c *connector) findUnmatchedFields() (found []Finding) {
	fields := map[transform.FieldUse]bool{}
	for _, d := range c.tables {
		for use, exists := range d.fields {
			fields[use] = fields[use] || exists
		}
	}
	for _, use := range sortUses(fields) {
		if !fields[use] {
			found = append(found, Finding{
				Code: transformField, Message: fmt.Sprintf("transforms.%s names field %s, which no record contains", use.Step, use.Field),
				Fix: "correct the name, unless a migration adds the column",
			})
		}
	}
	return found
}

func sortUses(fields map[transform.FieldUse]bool) []transform.FieldUse {
	return slices.SortedFunc(maps.Keys(fields), func(a, b transform.FieldUse) int {
		return cmp.Or(cmp.Compare(a.Step, b.Step), cmp.Compare(a.Field, b.Field))
	})
}
