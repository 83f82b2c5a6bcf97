package transform

import "slices"

// KeysFromValues reports whether any transform in the chain derives a record's key or partition
// from the record's value.
func (chain Chain) KeysFromValues() bool {
	return slices.ContainsFunc(chain, func(s Step) bool {
		switch s.currentTransform().(type) {
		case *valueToKey, *outbox, *partitionRouting:
			return true
		}
		return false
	})
}

// DropsRows reports whether the chain may drop an insert or an update, or send it to another topic
// than the snapshot record of the same row.
func (chain Chain) DropsRows() bool {
	return slices.ContainsFunc(chain, func(s Step) bool {
		switch s.currentTransform().(type) {
		case drop, *filter, *contentRouter, *outbox, *schemaChangeFilter:
			return true
		case *regexRouter, *logicalRouter, *timestampRouter, *unwrap:
			return s.Predicate != nil
		}
		return false
	})
}
