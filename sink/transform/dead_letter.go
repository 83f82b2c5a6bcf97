package transform

import (
	"slices"
	"strings"
)

// HidesField reports whether the chain may mask or remove a key field, or its copy in the value.
// It follows renames and ignores predicates, so it may also report a field that is published.
func (chain Chain) HidesField(field string) (hidden bool) {
	names := []string{field} // every name that the field may have
	var delimiters []string
	removed := map[side]bool{}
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
			hidden = hidden || slices.ContainsFunc(t.fields, isField)
		case *replaceField:
			if len(t.include) > 0 && !slices.ContainsFunc(t.include, isField) {
				removed[t.side], hidden = true, hidden || t.side == keySide
			}
			hidden = hidden || slices.ContainsFunc(t.exclude, isField)
			names = append(names, t.newNames(isField)...)
		case *extractField:
			if last := t.path[len(t.path)-1]; !isField(last) && last != envelopeAfter {
				removed[t.side] = true
			}
		case *valueToKey:
			removed[keySide] = removed[keySide] || !slices.ContainsFunc(t.fields, isField)
		case *outbox:
			removed[keySide] = true
		case *hoistField:
			names = append(names, t.field)
		case *flatten:
			delimiters = append(delimiters, t.delimiter)
		}
	}
	return hidden || (removed[keySide] && removed[valueSide])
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
// original tombstone, which must be kept if the delete is skipped. onDelete is tombstones.on.delete.
func (chain Chain) KeepingTombstones(onDelete bool) Chain {
	kept, last := slices.Clone(chain), -1
	for i := range kept {
		// With route.by.field, only the delete has the column that names the topic.
		u, ok := kept[i].currentTransform().(*unwrap)
		if !ok || u.routeBy != "" || (u.onDelete != deleteTombstone && u.onDelete != deleteToNull) {
			continue
		}
		kept[i].Transform, kept[i].Predicate, last = keepTombstone{u}, asDelete(kept[i].Predicate), i
	}
	if last < 0 {
		return nil
	}
	for i := range kept[:last] { // these steps would have received a delete, not a tombstone
		switch t := kept[i].currentTransform().(type) {
		case drop:
			kept[i].Predicate = asDelete(kept[i].Predicate)
		case *filter:
			keeping := *t
			if t.nullHandling == "drop" {
				keeping.nullHandling = "keep"
				kept[i].Transform = &keeping
			}
		}
	}
	if !onDelete {
		kept = slices.Insert(kept, last+1, Step{Transform: requireUnwrapped{}})
	}
	return kept
}

// asDelete returns a predicate that evaluates p as if the record had a value.
func asDelete(p Predicate) Predicate {
	if p == nil {
		return nil
	}
	return func(r *Record) bool {
		value := r.Value
		defer func() { r.Value = value }()
		r.Value = stringNode("")
		return p(r)
	}
}

// keepTombstone is ExtractNewRecordState for the tombstone of a skipped delete.
type keepTombstone struct{ *unwrap }

func (t keepTombstone) Apply(c *Context, r *Record) (bool, error) {
	c.unwrapped = true
	return true, t.addTombstoneHeaders(c, r)
}

// requireUnwrapped drops a tombstone to which predicates applied no keepTombstone step.
type requireUnwrapped struct{}

func (requireUnwrapped) Apply(c *Context, _ *Record) (bool, error) { return c.unwrapped, nil }
