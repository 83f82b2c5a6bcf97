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
