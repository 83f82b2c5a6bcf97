package property

import (
	"slices"
	"strings"
)

// Inspect is like [Parse] for a connector that runs on another machine. It does not resolve
// references such as ${env:NAME} or validate their values, so the returned Values cannot be
// used to run the connector.
func Inspect(props map[string]string) (Values, []Warning, error) {
	return parse(props, References{}, true)
}

// Offline returns a copy of r that leaves references unresolved, and rejects only those that would
// fail on any machine. Its Parse is [Inspect].
func (r References) Offline() References {
	r.offline = true
	return r
}

// IsOffline reports whether r is a result of [References.Offline].
func (r References) IsOffline() bool { return r.offline }

// isWellFormed returns false for a reference that its provider rejects without any I/O.
func (r References) isWellFormed(provider, target string) bool {
	return isReference(provider, target) && (provider != execProvider || slices.Contains(r.Programs, strings.Fields(target)[0]))
}

// inspectReferences validates a property without resolving the ${provider:…} references in
// its value. It returns false if the value contains no reference.
func (p *parser) inspectReferences(name, value string) bool {
	references := reference.FindAllStringSubmatch(value, -1)
	if len(references) == 0 {
		return false
	}
	d, known := p.v.index.find(name)
	for _, m := range references {
		if isReference(m[1], m[2]) || (known && !d.hasEffect()) {
			continue
		}
		// This reference is malformed and would fail on any machine, so report the error now.
		if _, err := Resolve(m[0]); err != nil {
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
