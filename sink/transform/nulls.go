package transform

import "cdcd/sink/shape"

// Differences from Debezium:
//   - If a required field is null after a transform, and has a default or the converter writes no
//     schema, the record gets null or that default; Java fails.
//   - A field or record that a later transform drops is never converted, so it cannot fail.

// prepareNulls adjusts r so that the transform handles nulls and tombstones as it would in
// Kafka Connect. If the key or value is null in the current row, it becomes a constant null. If
// this step stops a tombstone from sharing the headers of its delete event, r.Deleted is
// cleared.
func (s *Step) prepareNulls(c *Context, r *Record) error {
	if r.Deleted != nil && s.copiesHeadersOfDelete(r) {
		r.Deleted = nil
	}
	for _, side := range []side{keySide, valueSide} {
		n := side.nodePtr(r)
		if *n == nil || s.legacyKeys || (!s.readsFields(side) && (s.Predicate == nil || side == keySide)) {
			continue
		}
		var err error
		if *n, err = resolveNull(c, *n); err != nil {
			return err
		}
	}
	return nil
}

// resolveNull returns a constant null if n is null in the current row, and n otherwise.
// Transforms work on record templates, not rows, so they can recognize a tombstone only by a
// constant null. This matters if the whole record value is a nullable column or an outbox
// payload.
func resolveNull(c *Context, n *shape.Node) (*shape.Node, error) {
	switch n.Source.(type) {
	case nil, shape.Constant, shape.Late:
		return n, nil
	case *shape.Column, shape.Computed, shape.EventInt, shape.EventString, shape.RowNumber:
	}
	if !n.Schema.Optional {
		return n, nil
	}
	isNull, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := n.Value(row)
		return shape.Flag(v.Null()), err
	})
	if isNull.Num != 0 {
		n = constantNode(n.Schema, shape.Value{})
	}
	return n, err
}

// unhoistNulls undoes HoistField for a null key or value, if this step would read its fields.
// HoistField wraps such a null in a schemaless map, and cdcd's transforms do not support
// schemaless values.
func (s *Step) unhoistNulls(r *Record) {
	for _, side := range []side{keySide, valueSide} {
		if n := side.nodePtr(r); *n != nil && (*n).Schema.Schemaless && s.readsFields(side) {
			*n = nil
		}
	}
}

// readsFields reports whether the transform may read fields from the given side of a record
// (key or value).
func (s *Step) readsFields(of side) bool {
	switch t := s.currentTransform().(type) {
	case *hoistField, *regexRouter, *timestampRouter, *insertHeader, *dropHeaders, drop:
		return false
	case interface{ operand() side }:
		return t.operand() == of
	case *logicalRouter, *unwrap, *filter, *contentRouter, *recordSize:
		return true
	}
	return of == valueSide
}

// copiesHeadersOfDelete reports whether this step would stop tombstone r from sharing headers
// with its delete event. In Kafka Connect, the two records share one header list until a
// transform copies the delete event's headers. Headers added to the delete event after that do
// not appear on the tombstone.
//
// Source: SourceRecord.newRecord.
func (s *Step) copiesHeadersOfDelete(r *Record) bool {
	deleted := *r
	deleted.Value, deleted.Deleted = r.Deleted, nil
	if s.Predicate != nil && s.Predicate(&deleted) == s.Negate {
		return false
	}
	switch t := s.currentTransform().(type) {
	case *regexRouter:
		matches, _ := t.topic.TryMatches(r.Topic) // any error was already reported for the preceding delete event
		return matches
	case *hoistField, *extractField, *valueToKey, *timestampRouter, *insertHeader, *dropHeaders:
		return true
	case interface{ operand() side }:
		return t.operand() == valueSide || r.Key != nil
	}
	return false
}
