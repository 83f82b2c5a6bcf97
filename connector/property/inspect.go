package property

// Inspect is like [Parse] for a connector that runs on another machine. It neither resolves
// references nor validates their values, so the returned Values cannot be used to run the
// connector.
func Inspect(props map[string]string) (Values, []Warning, error) {
	return parse(props, References{}, true)
}

// inspectReferences validates a property without resolving its references. It returns false if
// the value contains none.
func (p *parser) inspectReferences(name, value string) bool {
	references := reference.FindAllStringSubmatch(value, -1)
	if len(references) == 0 {
		return false
	}
	d, known := p.v.index.find(name)
	for _, m := range references {
		if isReference(m[1], m[2]) || known && !d.hasEffect() {
			continue
		}
		if _, _, err := resolve(m[0], readText); err != nil { // the reference is invalid on every machine
			p.fail(name, "%v", err)
			return true
		}
	}
	p.v.invalid[name] = true // suppress errors that depend on the unresolved value
	switch {
	case !known:
		p.unknown = append(p.unknown, name)
	case d.Type == Text || d.Type == Password:
		p.v.set[name] = reference.ReplaceAllString(value, "x")
		p.checkSupport(d, name, "", "")
	}
	return true
}
