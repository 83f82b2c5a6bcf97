package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
)

// Worker is what all connectors of a node have in common. That of the zero Worker write JSON
// with schemas.
type Worker struct {
	// Properties are those that Kafka Connect's worker has for all connectors, by their names
	// there. The converters and debezium.version count for connectors that do not set them;
	// nothing else does.
	Properties map[string]string
	References property.References
}

// defaultConverters are the properties of a worker that connectors take over, with the classes that
// count where only options are set.
var defaultConverters = map[string]string{
	"key.converter":    "org.apache.kafka.connect.json.JsonConverter",
	"value.converter":  "org.apache.kafka.connect.json.JsonConverter",
	"header.converter": "org.apache.kafka.connect.storage.SimpleHeaderConverter",
}

// Check returns what a user should know of the properties, and an error with all that would
// keep connectors from running.
func (w Worker) Check() ([]property.Warning, error) {
	var warnings []property.Warning
	for _, name := range slices.Sorted(maps.Keys(w.Properties)) {
		if converterOf(name) == "" && name != releaseProperty {
			warnings = append(warnings, property.Warning{Name: property.PublicName(name), Text: "has no effect: only converters and debezium.version are set for all connectors"})
		}
	}
	p := parse("worker", w.complete(map[string]string{ // the least that a connector has
		"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "h", "database.user": "u", "database.server.id": "1",
	}), property.Parse)
	return append(warnings, p.warnings...), errors.Join(p.errs...)
}

// ParseConfig is [Parse] for a connector of the worker. What there is to know of the
// worker's own properties is left to Check.
func (w Worker) ParseConfig(name string, props map[string]string) (Config, []property.Warning, error) {
	return w.parse(name, props, w.References.Parse)
}

// Inspect returns what ParseConfig would say of a connector that runs elsewhere: references
// are not looked up. It cannot read the connector's state, so it also warns about keys that
// depend on that state.
func (w Worker) Inspect(name string, props map[string]string) ([]property.Warning, error) {
	c, warnings, err := w.parse(name, props, property.Inspect)
	if c.Keys == "" && c.legacy != nil {
		warnings = append(warnings, legacyWarnings("if it first ran before the cluster was finalized to release 0.3, ", c.legacy.differences)...)
	}
	return warnings, err
}

func (w Worker) parse(name string, props map[string]string, read func(map[string]string) (property.Values, []property.Warning, error)) (Config, []property.Warning, error) {
	g := w.complete(props)
	p := parse(name, g, read)
	warnings := slices.DeleteFunc(p.warnings, func(warning property.Warning) bool { return g.inherits(warning.Name) })
	if p.legacy { // also for the worker's converters, because the connector chose the keys
		warnings = append(warnings, legacyWarnings("", p.keyDifferences)...)
	}
	for _, option := range g.idle {
		warnings = append(warnings, property.Warning{Name: property.PublicName(option), Text: "has no effect without " + converterOf(option) + " beside it, as in Kafka Connect: the worker's converter counts, with its own options"})
	}
	if err := errors.Join(p.errs...); err != nil {
		return Config{}, warnings, fmt.Errorf("connector %s:\n%w", name, err)
	}
	return p.config, warnings, nil
}

// mergedProps is a connector's configuration, completed.
type mergedProps struct {
	props     map[string]string
	inherited []string // converters that are the worker's
	idle      []string // options of the connector's own that these replace
}

// complete gives a connector the worker's release and converters, unless it names its
// own. As in Kafka Connect a converter comes with all of its options, and without others.
func (w Worker) complete(props map[string]string) mergedProps {
	g := mergedProps{props: map[string]string{}}
	maps.Copy(g.props, props)
	if release := w.Properties[releaseProperty]; release != "" && strings.TrimSpace(props[releaseProperty]) == "" {
		g.props[releaseProperty] = release
	}
	for _, converter := range slices.Sorted(maps.Keys(defaultConverters)) {
		own := w.under(converter)
		if len(own) == 0 || strings.TrimSpace(props[converter]) != "" {
			continue
		}
		for name := range props {
			if converterOf(name) == converter {
				delete(g.props, name)
				if name != converter {
					g.idle = append(g.idle, name)
				}
			}
		}
		g.inherited = append(g.inherited, converter)
		g.props[converter] = defaultConverters[converter]
		maps.Copy(g.props, own)
	}
	slices.Sort(g.idle)
	return g
}

// under are a converter and its options.
func (w Worker) under(converter string) map[string]string {
	own := map[string]string{}
	for name, value := range w.Properties {
		if converterOf(name) == converter && strings.TrimSpace(value) != "" {
			own[name] = value
		}
	}
	return own
}

// inherits tells whether a property is the worker's.
func (g mergedProps) inherits(name string) bool {
	return slices.Contains(g.inherited, converterOf(name))
}

// converterOf returns the converter that a property sets or is an option of, "" for others.
func converterOf(name string) string {
	for converter := range defaultConverters {
		if name == converter || strings.HasPrefix(name, converter+".") {
			return converter
		}
	}
	return ""
}
