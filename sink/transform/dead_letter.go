package transform

import (
	"slices"
	"strings"
)

// HidesField reports whether the chain may mask or remove a key field, or its copy in the value.
// It follows renames and ignores predicates, so it may also report a field that is published.
func (chain Chain) HidesField(field string) bool {
	names := []string{field} // every name that the field may have
	var delimiters []string
	isField := func(name string) bool {
		return slices.ContainsFunc(names, func(known string) bool {
			return name == known || slices.ContainsFunc(delimiters, func(d string) bool { return strings.HasSuffix(name, d+known) })
		})
	}
	for i := range chain {
		step := chain[i].currentTransform()
		if pair, ok := chain[i].Transform.(*legacyPair); ok && chain[i].legacyKeys {
			step = pair.legacy
		}
		switch t := step.(type) {
		case *maskField:
			if slices.ContainsFunc(t.fields, isField) {
				return true
			}
		case *replaceField:
			selectsKey := len(t.include) > 0 && (t.side == keySide || chain.KeysFromValues())
			if slices.ContainsFunc(t.exclude, isField) || selectsKey && !slices.ContainsFunc(t.include, isField) {
				return true
			}
			names = append(names, t.newNames(isField)...)
		case *hoistField:
			names = append(names, t.field)
		case *flatten:
			delimiters = append(delimiters, t.delimiter)
		}
	}
	return false
}

// newNames returns the new names of the renamed fields that match.
func (t *replaceField) newNames(matches func(string) bool) (names []string) {
	for from, to := range t.renames {
		if matches(from) {
			names = append(names, to)
		}
	}
	return names
}

// KeepingTombstones returns the chain for the tombstone of a skipped delete, or nil if the chain
// needs no change. ExtractNewRecordState may convert the delete to a tombstone and drop the
// original tombstone, which must be kept if the delete is skipped.
func (chain Chain) KeepingTombstones() (kept Chain) {
	for i := range chain {
		// With route.by.field, only the delete has the column that names the topic.
		u, ok := chain[i].currentTransform().(*unwrap)
		if !ok || u.routeBy != "" || u.onDelete != deleteTombstone && u.onDelete != deleteToNull {
			continue
		}
		if kept == nil {
			kept = slices.Clone(chain)
		}
		keeping := *u
		keeping.keepTombstones = true
		kept[i].Transform = &keeping
	}
	return kept
}
