package transform

import "slices"

// changedSince02 is a transform that may write other bytes than in release 0.2. It reproduces
// that release if Context.legacyKeys is set.
type changedSince02 interface {
	// differsFrom02 reports whether the options allow a difference.
	differsFrom02() bool
}

// keyWriter is a transform that may change the key without reading the value.
type keyWriter interface{ writesKey() bool }

// KeepLegacyKeys calls keep for each step that may give other keys or partitions than in
// release 0.2. If keep returns true, the step behaves as in that release.
func (chain Chain) KeepLegacyKeys(keep func(step string) bool) {
	reachesKey := false
	for i, s := range slices.Backward(chain) {
		reachesKey = reachesKey || chain[i:i+1].KeysFromValues()
		w, ok := s.Transform.(keyWriter)
		if !reachesKey && (!ok || !w.writesKey()) {
			continue
		}
		if t, ok := s.Transform.(changedSince02); ok && t.differsFrom02() {
			chain[i].legacyKeys = keep(s.Name)
		}
	}
}

// untrimmed is a transform whose options have surrounding blanks, which release 0.2 kept.
type untrimmed struct {
	side

	current, legacy Transform
}

// withUntrimmed builds a transform, and its variant for release 0.2 if an option was trimmed.
func withUntrimmed(build func(*Options, side) Transform, o *Options, s side) Transform {
	t := build(o, s)
	if !o.hasBlanks {
		return t
	}
	old := NewOptions(o.set)
	old.keepBlanks = true
	legacy := build(old, s)
	if len(old.errs) > 0 {
		return t // release 0.2 refused these options
	}
	return &untrimmed{side: s, current: t, legacy: legacy}
}

func (*untrimmed) differsFrom02() bool { return true }

func (t *untrimmed) Apply(c *Context, r *Record) (bool, error) {
	if c.legacyKeys {
		return t.legacy.Apply(c, r)
	}
	return t.current.Apply(c, r)
}
