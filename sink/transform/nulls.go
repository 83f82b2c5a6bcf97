package transform

import "cdcd/sink/shape"

// prepareNulls makes the step see nulls as it would in Kafka Connect. It replaces a key or
// value that is null in the current row with a constant null, and tracks whether a tombstone
// still shares its delete event's headers.
func (s *Step) prepareNulls(c *Context, r *Record) error {
	if r.Deleted != nil && s.copiesHeadersOfDelete(r) {
		r.Deleted = nil
	}
	for _, side := range []side{keySide, valueSide} {
		n := side.nodePtr(r)
		if *n == nil || s.legacyKeys || !s.readsFields(side) && (s.Predicate == nil || side == keySide) {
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
// Transforms see only record templates, so they need this to recognize a tombstone when a
// nullable column or an outbox payload has become the whole value.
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

// unhoistNulls restores a null key or value that HoistField wrapped in a schemaless map, if
// this step would read its fields. This is needed because cdcd does not implement Kafka
// Connect's transforms for schemaless values.
func (s *Step) unhoistNulls(r *Record) {
	for _, side := range []side{keySide, valueSide} {
		if n := side.nodePtr(r); *n != nil && (*n).Schema.Schemaless && s.readsFields(side) {
			*n = nil
		}
	}
}

// readsFields reports whether the transform may read the fields of the key or of the value.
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

// copiesHeadersOfDelete reports whether this step, in Kafka Connect, would copy the headers of
// the delete event that precedes tombstone r. The two records initially share one header list.
// After a copy, headers that later steps add to the delete event no longer appear on the
// tombstone.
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
