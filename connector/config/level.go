package config

// CheckLevel checks that all nodes support a connector's properties, including the defaults
// from cdcd.yaml. The error lists the properties that older nodes might ignore or treat
// differently. The level argument is the release that all nodes support: 2 means cdcd 0.2.
func (w Worker) CheckLevel(props map[string]string, level int) error {
	g := w.mergeDefaults(props)
	inherited := func(name string) bool { return g.isInherited(name) || g.props[name] != props[name] }
	return w.References.CheckLevel(g.props, inherited, level)
}
