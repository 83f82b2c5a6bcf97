package config

import (
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/format"
	"cdcd/sink/transform"
)

// maxChainLength limits the number of transforms, and of predicates, in a connector.
const maxChainLength = 1000

// chainNames returns the aliases listed in the named property, which is "transforms" or
// "predicates".
func (p *parser) chainNames(name string) []string {
	names := p.v.List(name)
	if len(names) > maxChainLength {
		p.fail(name, "exceeds the limit of %d names", maxChainLength)
		return nil
	}
	return names
}

// parseTransforms builds the chain of transforms with their predicates.
func (p *parser) parseTransforms() (chain transform.Chain) {
	predicates := map[string]transform.Predicate{}
	for _, name := range p.chainNames("predicates") {
		if _, repeated := predicates[name]; repeated {
			continue
		}
		prefix := "predicates." + name + "."
		o := transform.NewOptions(p.trimmedUnder(prefix))
		o.UsePatternBudget(&p.patterns)
		predicate, err := transform.NewPredicate(p.v.Text(prefix+"type"), o)
		if err != nil {
			p.fail(prefix+"type", "%v", err)
		}
		predicates[name] = predicate
		p.reportOptionProblems(prefix, o)
	}
	for _, name := range p.chainNames("transforms") {
		if i := slices.IndexFunc(chain, func(s transform.Step) bool { return s.Name == name }); i >= 0 {
			chain = append(chain, chain[i]) // the alias is listed twice, so reuse its transform
			continue
		}
		prefix := "transforms." + name + "."
		o := transform.NewOptions(p.v.Under(prefix))
		o.UsePatternBudget(&p.patterns)
		if _, recent := p.merged.props["topic.prefix"]; recent && format.Release(p.v.Choice(releaseProperty)) == format.Debezium37 {
			// Ignore the transform options that Debezium 3.7 removed. They still apply to a
			// Debezium 1.x configuration, which has no topic.prefix.
			o.IgnoreRemoved()
		}
		step := transform.Step{Name: name, Negate: strings.EqualFold(strings.TrimSpace(p.v.Text(prefix+"negate")), "true")}
		var err error
		if step.Transform, err = transform.New(p.v.Text(prefix+"type"), o); err != nil {
			p.fail(prefix+"type", "%v", err)
			continue
		}
		if named := strings.TrimSpace(p.v.Text(prefix + "predicate")); named != "" {
			known := false
			if step.Predicate, known = predicates[named]; !known {
				p.fail(prefix+"predicate", "%q is not listed in the predicates property", named)
			}
		}
		p.reportOptionProblems(prefix, o)
		chain = append(chain, step)
	}
	chain.KeepLegacyKeys(func(step string) bool {
		return p.legacyKeys("transforms."+step+".type", "this transform may produce different keys, partitions, topics or fields than in cdcd 0.2")
	})
	return chain
}

// trimmedUnder returns a predicate's options with surrounding whitespace trimmed, as in Kafka
// Connect. Nothing is trimmed if the connector must produce the same record keys as cdcd 0.2.
// Trimming could change which records match, and thus which keys are transformed.
func (p *parser) trimmedUnder(prefix string) map[string]string {
	options := p.v.Under(prefix)
	for _, name := range []string{"name", "pattern"} {
		if trimmed := java.Trim(options[name]); trimmed != options[name] && !p.legacyKeys(prefix+name, "Kafka Connect trims whitespace around this option's value, but cdcd 0.2 did not") {
			options[name] = trimmed
		}
	}
	return options
}

// reportOptionProblems records the errors and warnings for the options of a transform or
// predicate.
func (p *parser) reportOptionProblems(prefix string, o *transform.Options) {
	for _, e := range o.Errors() {
		p.fail(prefix+e.Name, "%s", e.Text)
	}
	for _, w := range o.Warnings() {
		p.warn(prefix+w.Name, w.Text)
	}
	for _, name := range o.Unknown() {
		p.warn(prefix+name, "has no effect: this transform or predicate has no such option; see docs/reference/transform-options.md")
	}
}
