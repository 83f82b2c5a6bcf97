package transform

import "slices"

// legacyTransform is a transform whose output may differ from release 0.2. It reproduces that
// release if Context.legacyKeys is set.
type legacyTransform interface {
	// differsFrom02 reports whether the output can differ from release 0.2 with the configured
	// options.
	differsFrom02() bool
}

// keyWriter is a transform that may change the key without reading the value.
type keyWriter interface{ writesKey() bool }

// KeepLegacyKeys calls keep for each step whose keys or partitions may differ from release 0.2.
// If keep returns true, the step behaves as in that release.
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

// changedSince02 is an alternative to differsFrom02 for constructors. It records that the
// output may differ from release 0.2, which causes the transform to be built a second time. It
// returns true in that second build, which must reproduce the release.
func (o *Options) changedSince02() (legacy bool) {
	o.changed = true
	return o.as02
}

// legacyPair is a transform with its variant for release 0.2.
type legacyPair struct {
	side

	current, legacy Transform
}

// withLegacyVariant builds a transform, and its variant if it calls [Options.changedSince02].
func withLegacyVariant(o *Options, s side, build func(*Options) Transform) Transform {
	t := build(o)
	if !o.changed {
		return t
	}
	old := NewOptions(o.set)
	old.as02 = true
	legacy := build(old)
	if len(old.errs) > 0 {
		return t // release 0.2 refused these options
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

// currentTransform returns the step's transform without its variant for release 0.2.
func (s *Step) currentTransform() Transform {
	if pair, ok := s.Transform.(*legacyPair); ok {
		return pair.current
	}
	return s.Transform
}
