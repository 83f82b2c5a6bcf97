package format

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format/internal/exact"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// The codes of the violations that [Encoder.CheckContracts] adds to those of package contract.
const (
	CodeTableMissing   = "contract-table-missing"
	CodeTableAmbiguous = "contract-table-ambiguous"
	CodeColumnExcluded = "contract-column-excluded"
	CodeColumnMasked   = "contract-column-masked"
	CodeMaskEscaped    = "contract-mask-escaped"
	CodeTopicCollision = "contract-topic-collision"
)

// CheckContracts checks the contracts that the changes of one statement affect, or all contracts if
// changes is nil. table returns a definition after the statement, or nil. The error joins
// [*contract.Violation] values. CheckContracts performs no I/O.
func (enc *Encoder) CheckContracts(changes []schema.Change, table func(schema.ID) *schema.Table) error {
	var errs []error
	for _, c := range enc.cfg.Contracts {
		var ids []schema.ID
		for _, change := range changes {
			ids = append(ids, change.ID)
		}
		for _, s := range c.Sources {
			errs = append(errs, enc.checkSource(c, s, changes, table)...)
			if changes == nil {
				ids = append(ids, s.Tables...)
			}
		}
		for _, t := range existingTables(ids, table) {
			// Transforms may route the records elsewhere, so their topics are checked when they run.
			if len(enc.cfg.Transforms) == 0 && enc.hasChangeTopic(t.ID) && enc.Feeds(t, c.Topic) {
				errs = append(errs, &contract.Violation{
					Code: CodeTopicCollision, Topic: c.Topic, Message: "the topic is also the change topic of table " + t.ID.String(),
					Fix: "rename the contract's topic, or exclude the table",
				})
			}
		}
	}
	return errors.Join(errs...)
}

// existingTables returns the distinct tables that ids name.
func existingTables(ids []schema.ID, table func(schema.ID) *schema.Table) (tables []*schema.Table) {
	seen := map[schema.ID]bool{}
	for _, id := range ids {
		if t := table(id); t != nil && t.IsTable() && !t.Dropped && !seen[t.ID] {
			tables, seen[t.ID] = append(tables, t), true
		}
	}
	return tables
}

func (enc *Encoder) checkSource(c *contract.Contract, s *contract.Source, changes []schema.Change, table func(schema.ID) *schema.Table) []error {
	var changed, removed []schema.ID
	for _, change := range changes {
		if change.Kind == schema.Renamed && s.Matches(change.Previous) {
			removed = append(removed, change.Previous)
		}
		switch {
		case !s.Matches(change.ID), change.Absent:
		case change.Kind == schema.Dropped:
			removed = append(removed, change.ID)
		default:
			changed = append(changed, change.ID)
		}
	}
	if changes != nil && changed == nil && removed == nil {
		return nil
	}
	switch tables := existingTables(slices.Concat(s.Tables, changed), table); {
	case len(tables) == 1:
		indexes, violations := enc.bindIndexes(c, s, tables[0])
		if violations == nil {
			_, violations = enc.bindSource(c, s, tables[0], indexes)
		}
		return violations
	case len(tables) > 1:
		return []error{&contract.Violation{
			Code: CodeTableAmbiguous, Topic: c.Topic, Message: fmt.Sprintf("the alternative tables %s and %s both exist", tables[0].ID, tables[1].ID),
			Fix: "name only one of them in the contract",
		}}
	case removed != nil:
		return []error{&contract.Violation{
			Code: CodeTableMissing, Topic: c.Topic, Message: fmt.Sprintf("table %s no longer exists", removed[0]),
			Fix: "list both names of a renamed table, as in table: [OLD, NEW], or remove the contract",
		}}
	}
	return nil
}

// bindIndexes is [contract.Contract.Bind] with separate violations.
func (enc *Encoder) bindIndexes(c *contract.Contract, s *contract.Source, t *schema.Table) ([]int, []error) {
	// MySQL has no system versioning, so Bind must not omit a generated column from a unique key.
	if times, ok := t.RowTimes(); ok && enc.cfg.Connector == "mysql" {
		t = new(*t)
		t.Columns = slices.Clone(t.Columns)
		t.Columns[times[0]].Generated = false
	}
	indexes, err := c.Bind(s, t)
	return indexes, contract.SplitErrors(err)
}

// bindSource returns the column of each field of s, which is nil if the column is absent.
func (enc *Encoder) bindSource(c *contract.Contract, s *contract.Source, t *schema.Table, indexes []int) (columns []*shape.Column, violations []error) {
	columns = make([]*shape.Column, len(indexes))
	for i, index := range indexes {
		if index < 0 {
			continue
		}
		f := &s.Fields[i]
		v := enc.checkAlternatives(s, f, t.ID, &t.Columns[index])
		if v == nil {
			columns[i], v = enc.bindField(f, t, index, slices.Contains(c.Key, f.Name) || s.Reads(f.Name))
		}
		if v != nil {
			v.Topic, v.Field = c.Topic, f.Name
			violations = append(violations, v)
		}
	}
	return columns, violations
}

// valueMapper returns the mapper that changes a column's values in contracts, or nil. A mask takes
// precedence over truncation.
func (enc *Encoder) valueMapper(id schema.ID, column, typeName string) (found *Mapper) {
	for i := range enc.cfg.Mappers {
		switch m := &enc.cfg.Mappers[i]; {
		case !m.Matches(id, column, typeName):
		case m.Action.masks:
			return m
		case m.Action.truncates && found == nil:
			found = m
		}
	}
	return found
}

// checkAlternatives requires that a column is included and has the same mapper under every name
// that the contract allows for it and its table. Otherwise a rename could publish a secret.
func (enc *Encoder) checkAlternatives(s *contract.Source, f *contract.Field, table schema.ID, def *schema.Column) *contract.Violation {
	mapper := enc.valueMapper(table, def.Name, typeName(def))
	for _, id := range append([]schema.ID{table}, s.Tables...) {
		for _, name := range append([]string{def.Name}, f.From...) {
			if !enc.isCaptured(id, name) {
				return &contract.Violation{
					Code: CodeColumnExcluded, Message: fmt.Sprintf("column %s.%s is excluded", id, name),
					Fix: "change column.include.list or column.exclude.list, or remove the column from the contract; a published optional field can use from: [UNUSED, null]",
				}
			}
			if other := enc.valueMapper(id, name, typeName(def)); other != mapper {
				return &contract.Violation{
					Code: CodeMaskEscaped, Message: fmt.Sprintf("%s applies to only one of %s.%s and %s.%s", cmp.Or(mapper, other).Property, table, def.Name, id, name),
					Fix: "list both names in that property",
				}
			}
		}
	}
	return nil
}

func invalidValueError(f *contract.Field, def *schema.Column) error {
	fix := ""
	if f.Optional { // a required field cannot become optional
		fix = "; set null_if_invalid to publish null"
	}
	return rowerror.Mark(problem.Errorf("contract.invalid-value", "the value is invalid for the %s field %s: %s%s", f.Type.Kind, f.Name, exact.DescribeInvalid(def, f.Type), fix))
}

// bindField returns the conversion from a column to a field. If needsStored is true, a mapper must
// not change the values.
func (enc *Encoder) bindField(f *contract.Field, t *schema.Table, index int, needsStored bool) (*shape.Column, *contract.Violation) {
	def := t.Columns[index]
	bound := &shape.Column{Index: index, Name: def.Name}
	bound.Reading, bound.Accepts = exact.Reading(&def, f.Type)
	if !f.NullIfInvalid {
		bound.Misfit = invalidValueError(f, &def)
	}
	m := enc.valueMapper(t.ID, def.Name, typeName(&def))
	// As in a change topic, truncation skips numbers, bits, geometries and vectors.
	if m == nil || (m.Action.truncates && bound.Accepts&shape.KindsOf(event.String, event.Binary) == 0) {
		return bound, nil
	}
	refuse := func(reason string) *contract.Violation {
		return &contract.Violation{
			Code: CodeColumnMasked, Message: fmt.Sprintf("%s applies to column %s.%s, but %s", m.Property, t.ID, def.Name, reason),
			Fix: "remove the column from that property, or change the contract",
		}
	}
	if m.Action.masks {
		if !isText(def.Type) {
			return nil, refuse("only CHAR, VARCHAR, TEXT, ENUM and SET can be masked")
		}
		// A hash is otherwise cut to the column's length, so widening the column would change it.
		def.Type, def.Length = schema.TypeText, -1
	}
	col := column{schema: shape.Schema{Kind: f.Schema().Kind}, streamed: bound.Reading}
	m.Action.apply(enc, &def, &col)
	switch {
	case col.schema.Params == nil: // the column is too short to be truncated
	case needsStored:
		return nil, refuse("the key or a condition needs the stored value")
	case f.Type.Kind == contract.JSON:
		return nil, refuse("the result would not be valid JSON")
	}
	bound.Reading, bound.Null = col.streamed, col.null
	return bound, nil
}
