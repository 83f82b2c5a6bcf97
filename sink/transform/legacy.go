package transform

import "slices"

// legacyTransform is a transform whose behaviour has changed since cdcd 0.2. If
// Context.legacyKeys is set, the transform behaves as in 0.2.
type legacyTransform interface {
	// differsFrom02 reports whether the output can differ from release 0.2 with the configured
	// options.
	differsFrom02() bool
}

// keyWriter is a transform that may change the key without reading the value.
type keyWriter interface{ writesKey() bool }

// KeepLegacyKeys calls keep with the name of each transform that may produce different record
// keys or partitions than in cdcd 0.2. If keep returns true, that transform behaves as in 0.2.
func (chain Chain) KeepLegacyKeys(keep func(step string) bool) {
	reachesKey := false
	for i, s := range slices.Backward(chain) {
		reachesKey = reachesKey || chain[i:i+1].KeysFromValues()
		w, ok := s.Transform.(keyWriter)
		if !reachesKey && (!ok || !w.writesKey()) {
			continue
		}
		if t, ok := s.Transform.(legacyTransform); ok && t.differsFrom02() {
			chain[i].legacyKeys = keep(s.Name)
		}
	}
}

// changedSince02 records that the transform's output with these options has changed since cdcd
// 0.2. If a constructor calls it, [withLegacyVariant] runs the constructor a second time. The
// result is true only in the second run, which must build a transform that behaves as in 0.2.
func (o *Options) changedSince02() (legacy bool) {
	o.changed = true
	return o.as02
}

// legacyPair holds two versions of a transform: the current one, and one that behaves as in
// cdcd 0.2.
type legacyPair struct {
	side

	current, legacy Transform
}

// withLegacyVariant builds a transform. If the constructor calls [Options.changedSince02], it
// also builds a version that behaves as in cdcd 0.2, and returns both as a [legacyPair].
func withLegacyVariant(o *Options, s side, build func(*Options) Transform) Transform {
	t := build(o)
	if !o.changed {
		return t
	}
	old := NewOptions(o.set)
	old.as02 = true
	legacy := build(old)
	if len(old.errs) > 0 {
		return t // cdcd 0.2 rejected these options, so there is nothing to preserve
	}
	if o.affectsKey {
		s = keySide
	}
	return &legacyPair{side: s, current: t, legacy: legacy}
}

func (*legacyPair) differsFrom02() bool { return true }

func (t *legacyPair) Apply(c *Context, r *Record) (bool, error) {
	if c.legacyKeys {
		return t.legacy.Apply(c, r)
	}
	return t.current.Apply(c, r)
}

// currentTransform returns the step's transform with this release's behaviour, never the
// variant that imitates cdcd 0.2.
func (s *Step) currentTransform() Transform {
	if pair, ok := s.Transform.(*legacyPair); ok {
		return pair.current
	}
	return s.Transform
}
