package impact

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"cdcd/connector/layout"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// compareRecords compares each record of a table with the record of the same kind and topic before.
func (c *connector) compareRecords(old, next *description) (found []Finding) {
	for _, topic := range old.topics {
		diff := recordDiff{converters: c.describer, old: old, next: next, seen: map[[2]*shape.Schema]bool{}}
		for kind := range next.Kinds {
			before, after := old.recordsOf(kind, topic), next.recordsOf(kind, topic)
			for i := range min(len(before), len(after)) {
				diff.compareRecord(before[i], after[i])
			}
		}
		diff.compareTransformInputs()
		if diff.changed && len(diff.found) == 0 {
			diff.found = []Finding{{Code: schemaChanged, Message: fmt.Sprintf("table %s: the schema changes in a name, default, comment, parameter or the order of fields", next.ID)}}
		}
		for _, f := range forTopics(next.ID, []string{topic}, diff.found...) {
			f.SchemaChanged = diff.changed
			found = append(found, f)
		}
	}
	return found
}

func (d *description) recordsOf(kind int, topic string) []transform.Branch {
	return slices.DeleteFunc(slices.Clone(d.Kinds[kind].Branches), func(b transform.Branch) bool { return topicName(b) != topic })
}

// recordDiff collects the differences between the records of one topic.
type recordDiff struct {
	converters *layout.Describer
	old, next  *description
	seen       map[[2]*shape.Schema]bool // the pairs of keys or values already compared
	found      []Finding
	changed    bool // see Finding.SchemaChanged
}

func (d *recordDiff) compareKeys(a, b transform.Branch) {
	x, y, differ := d.findDifference(a.Key, b.Key)
	if differ {
		d.noteChange(d.converters.Key, d.old.KeySchemas, d.next.KeySchemas)
	}
	before, after := d.old.SampleStrings(a.Key), d.next.SampleStrings(b.Key)
	if (differ && !bytes.Equal(d.sampleKey(a.Topic, x), d.sampleKey(b.Topic, y))) || (len(before) == len(after) && !slices.Equal(before, after)) {
		oldKey, newKey := describeKeys(x, y)
		d.found = append(d.found, Finding{
			Code: keyChanged, Before: oldKey, After: newKey, Fix: layout.KeyChangeFix(x, y, d.next.Table),
			Message: fmt.Sprintf("the serialized keys of table %s change; rows may move to other partitions, and a compacted topic retains the old keys", d.next.ID),
		})
	}
}

func (d *recordDiff) compareRecord(a, b transform.Branch) {
	d.compareKeys(a, b)
	if x, y, differ := d.findDifference(a.Value, b.Value); differ {
		d.noteChange(d.converters.Value, d.old.ValueSchemas, d.next.ValueSchemas)
		d.compareField("field ", "", x, y)
	}
	for _, h := range a.Headers {
		if !strings.HasPrefix(h.Name, "__debezium.") {
			d.compareField("header ", h.Name, schemaOf(a.Header(h.Name)), schemaOf(b.Header(h.Name)))
		}
	}
}

// compareTransformInputs reports the columns that a transform now reads in another unit, type or
// scale, although its output keeps its schema.
func (d *recordDiff) compareTransformInputs() {
	for _, use := range sortUses(d.next.fields) {
		for j := range d.next.Columns {
			if i := d.next.successor(j, d.old.version); i >= 0 && !use.Hides && d.next.fields[use] && d.next.namesColumn(use.Field, j) {
				d.compareInput(use, d.old.field(i).Schema, d.next.field(j).Schema)
			}
		}
	}
}

func (d *recordDiff) compareInput(use transform.FieldUse, a, b *shape.Schema) {
	input := recordDiff{converters: d.converters, old: d.old, next: d.next}
	input.compareField("in the input of transforms."+use.Step+", field ", use.Field, a, b)
	for _, f := range input.found {
		reported := slices.ContainsFunc(d.found, func(known Finding) bool {
			return known.Code == f.Code && known.Before == f.Before && known.After == f.After
		})
		if reported || !slices.Contains([]string{unitChanged, typeChanged, scaleChanged}, f.Code) {
			continue
		}
		f.Fix = "check that the transform produces the same results"
		if timeUnit(a) == timeUnit(b) {
			f.Severity = Warning // the transform may exist to absorb this change
		}
		d.found = append(d.found, f)
	}
}

// findDifference returns the schemas of two nodes, and true the first time that they differ.
func (d *recordDiff) findDifference(a, b *shape.Node) (x, y *shape.Schema, differ bool) {
	pair := [2]*shape.Schema{schemaOf(a), schemaOf(b)}
	differ, d.seen[pair] = !d.seen[pair] && !reflect.DeepEqual(pair[0], pair[1]), true
	return pair[0], pair[1], differ
}

func (d *recordDiff) noteChange(c layout.Converter, old, next []registry.Schema) {
	d.changed = d.changed || c.Registry == nil || !slices.Equal(old, next)
}

func (d *recordDiff) sampleKey(topic string, s *shape.Schema) (sample []byte) {
	if s != nil {
		sample, _, _ = d.converters.Key.Sample(topic, s) // an error is among the table's failures
	}
	return sample
}

func schemaOf(n *shape.Node) *shape.Schema {
	if n == nil || n.IsNull() {
		return nil
	}
	return n.Schema
}

func (d *recordDiff) report(code, part, path, change string, a, b *shape.Schema) {
	// Without the image's name, a change to both images is reported once.
	name := part + strings.TrimPrefix(strings.TrimPrefix(path, "before."), "after.")
	if path == "" {
		name = "the value"
	}
	d.found = append(d.found, Finding{Code: code, Message: fmt.Sprintf("table %s: %s %s", d.next.ID, name, change), Before: describeType(a), After: describeType(b)})
}

// compareField compares two schemas, either of which may be nil.
func (d *recordDiff) compareField(part, path string, a, b *shape.Schema) {
	report := func(code, change string) { d.report(code, part, path, change, a, b) }
	switch {
	case a == b:
		return
	case a == nil:
		report(fieldAdded, "is now published")
		return
	case b == nil:
		report(fieldRemoved, "is removed")
		return
	case a.Kind == shape.Struct && b.Kind == shape.Struct:
		d.compareStructs(part, path, a, b)
	case timeUnit(a) != "" && timeUnit(b) != "" && timeUnit(a) != timeUnit(b):
		report(unitChanged, "changes from "+timeUnit(a)+" to "+timeUnit(b))
	case a.Name == b.Name && ((a.Kind < b.Kind && b.Kind <= shape.Int64) || (a.Kind == shape.Float32 && b.Kind == shape.Float64)):
		report(typeWidened, "gets a wider type")
	case a.Kind == shape.Int16 && b.Kind == shape.Boolean:
		report(typeChanged, "changes its type, unless the connector already tracks it as BOOL, which a server prints as TINYINT(1)")
	case a.Kind != b.Kind || a.Name != b.Name:
		report(typeChanged, "changes its type")
	case a.Scale() != b.Scale():
		report(scaleChanged, "changes its scale, so the same bytes mean another number")
	case !slices.Equal(sortedLabels(a), sortedLabels(b)):
		report(labelsChanged, "changes its labels")
	}
	if !a.Optional && b.Optional {
		report(fieldOptional, "may now be null")
	} else if a.Optional && !b.Optional {
		report(fieldRequired, "is now required")
	}
}

func (d *recordDiff) compareStructs(part, path string, a, b *shape.Schema) {
	within := func(name string) string { return strings.TrimPrefix(path+"."+name, ".") }
	r, matched := d.converters.Value.Registry, map[string]bool{}
	checkNumbers := part == "field " && r != nil && r.Type == "PROTOBUF"
	for i, f := range a.Fields {
		name := f.Name
		if b.Field(name) == nil {
			if to := renameField(name, d.old, d.next); b.Field(to) != nil {
				d.report(fieldRenamed, part, within(name), "is renamed to "+to, f.Schema, b.Field(to))
				name = to
			}
		}
		next := b.Field(name)
		matched[name] = true
		d.compareField(part, within(name), f.Schema, next)
		if checkNumbers && next != nil && (i >= len(b.Fields) || b.Fields[i].Name != name) {
			d.report(fieldRenumbered, part, within(name), "is the first to get another Protobuf field number, so generated code misreads it", f.Schema, next)
			checkNumbers = false
		}
	}
	for _, f := range b.Fields {
		if !matched[f.Name] {
			d.compareField(part, within(f.Name), nil, f.Schema)
		}
	}
}

// timeUnit returns the unit of a numeric date or time, or "".
func timeUnit(s *shape.Schema) string {
	switch s.Name[strings.LastIndexByte(s.Name, '.')+1:] {
	case "Date":
		return "days"
	case "Time", "Timestamp":
		return "milliseconds"
	case "MicroTime", "MicroTimestamp":
		return "microseconds"
	case "NanoTime", "NanoTimestamp":
		return "nanoseconds"
	}
	return ""
}

// sortedLabels returns the escaped labels of an ENUM or SET.
func sortedLabels(s *shape.Schema) []string {
	for _, p := range s.Params {
		if p.Key == "allowed" {
			return slices.Sorted(strings.SplitSeq(strings.ReplaceAll(p.Value, `\,`, `\;`), ","))
		}
	}
	return nil
}

// describeType omits labels and defaults, which are SQL literals.
func describeType(s *shape.Schema) string {
	if s == nil {
		return "absent"
	}
	text := s.String()
	if s.Name == shape.DecimalName {
		text += fmt.Sprintf(" with scale %d", s.Scale())
	}
	if n := len(sortedLabels(s)); n > 0 {
		text += fmt.Sprintf(" with %d labels", n)
	}
	if s.Optional {
		return "optional " + text
	}
	return text
}

func describeKey(s *shape.Schema) string {
	if s == nil {
		return "no key"
	}
	var fields []string
	for _, f := range s.Fields {
		fields = append(fields, f.Name+" "+describeType(f.Schema))
	}
	return cmp.Or(strings.Join(fields, ", "), describeType(s))
}

// describeKeys returns two different descriptions of keys whose serialized forms differ.
func describeKeys(a, b *shape.Schema) (before, after string) {
	before, after = describeKey(a), describeKey(b)
	switch {
	case before != after || a == nil:
		return before, after
	case a.Name != b.Name:
		return before + " in schema " + a.Name, after + " in schema " + b.Name
	}
	for i := range min(len(a.Fields), len(b.Fields)) {
		if change := describeAttribute(a.Fields[i].Schema, b.Fields[i].Schema); change != "" {
			return before, fmt.Sprintf("%s (%s %s)", after, a.Fields[i].Name, change)
		}
	}
	return before, fmt.Sprintf("%s (the key %s)", after, cmp.Or(describeAttribute(a, b), "has another encoding of the same values"))
}

// describeAttribute describes a difference that describeType omits, or returns "".
func describeAttribute(a, b *shape.Schema) string {
	switch {
	case a.Default != nil && b.Default == nil:
		return "loses its default, which is part of the key's schema"
	case a.Default == nil && b.Default != nil:
		return "gets a default, which is part of the key's schema"
	case !reflect.DeepEqual(a.Default, b.Default):
		return "gets another default, which is part of the key's schema"
	case !reflect.DeepEqual(a.Doc, b.Doc):
		return "gets another comment, which is part of the key's schema"
	case !slices.Equal(a.Params, b.Params):
		return "gets other schema parameters, such as labels or a precision"
	}
	return ""
}
