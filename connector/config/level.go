package config

// CheckLevel returns an error that lists the properties of a connector, including those of the
// worker, that nodes of an older release would ignore or treat differently in a cluster at
// the given level.
func (w Worker) CheckLevel(props map[string]string, level int) error {
	g := w.mergeDefaults(props)
	inherited := func(name string) bool { return g.isInherited(name) || g.props[name] != props[name] }
	return w.References.CheckLevel(g.props, inherited, level)
}
