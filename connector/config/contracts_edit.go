package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/problem"
	"cdcd/sink/contract"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/printer/plain"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
)

// Published describes what the consumers of a connector's contracts may depend on.
type Published struct {
	Contracts []string                // the values of cdcd.contracts that it has run with, newest first
	Config    property.Map            // its stored configuration
	Keys      event.KeyVersion        // the key version in its state
	Others    map[string]property.Map // the configurations of the other connectors
}

// CheckContractEdit rejects a configuration that could break the consumers of a published topic.
// The result joins [property.Error] values.
func (w Worker) CheckContractEdit(p Published, next property.Map) error {
	contracts := Contracts(next[property.Contracts])
	var errs []error
	if err := contract.CheckEdit(Contracts(p.Contracts...), contracts); err != nil {
		errs = append(errs, property.Error{Name: property.Contracts, Text: contractErrorText(err), Code: problem.Of(err).Code})
	}
	if kept := sharedTopics(Contracts(p.Config[property.Contracts]), contracts); kept != "" {
		for _, c := range w.changedConverters(p.Config, next, p.Keys) {
			errs = append(errs, property.Error{Name: c.converter, Text: fmt.Sprintf(
				"changing %s would alter the wire format or schema of %s; "+
					"publish a new topic version from a second connector or, if the topic has no records yet, remove its contract, apply that change, and add it again", message.List(c.properties, maxNamed), kept)})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(p.Others)) {
		if topics := w.conflictingTopics(p.Others[name], next, contracts); topics != "" {
			errs = append(errs, property.Error{Name: property.Contracts, Text: fmt.Sprintf(
				"connector %s publishes %s with an incompatible contract or converter; use the same ones, or choose another topic", name, topics)})
		}
	}
	return errors.Join(errs...)
}

// conflictingTopics lists the topics that another connector publishes in another form. Connectors may
// share a topic, as the shards of a table do, and either may be the first to append a field.
func (w Worker) conflictingTopics(other, next property.Map, contracts []*contract.Contract) string {
	const brokers = "producer.override.bootstrap.servers"
	text := other[property.Contracts]
	if other[brokers] != next[brokers] || !slices.ContainsFunc(contracts, func(c *contract.Contract) bool { return strings.Contains(text, c.Topic) }) {
		return ""
	}
	theirs := Contracts(text)
	if len(w.changedConverters(other, next, event.DebeziumKeys)) == 0 {
		theirs = slices.DeleteFunc(theirs, func(c *contract.Contract) bool {
			one := []*contract.Contract{c}
			return contract.CheckEdit(one, contracts) == nil || contract.CheckEdit(contracts, one) == nil
		})
	}
	return sharedTopics(theirs, contracts)
}

// maxNamed limits the topics or properties that an error lists.
const maxNamed = 5

// sharedTopics lists the topics that both a and b define, or returns "".
func sharedTopics(a, b []*contract.Contract) string {
	var topics []string
	for _, c := range b {
		if slices.ContainsFunc(a, func(other *contract.Contract) bool { return other.Topic == c.Topic }) {
			topics = append(topics, c.Topic)
		}
	}
	return message.List(topics, maxNamed)
}

type converterChange struct {
	converter  string
	properties []string
}

// changedConverters returns the converters whose wire format differs.
func (w Worker) changedConverters(old, next property.Map, keys event.KeyVersion) (changes []converterChange) {
	for _, side := range []string{"key", "value", "header"} {
		a, b := w.converterSettings(old, side), w.converterSettings(next, side)
		if !maps.Equal(a, b) && !reflect.DeepEqual(w.parseWireFormat(a, side, keys), w.parseWireFormat(b, side, keys)) {
			changes = append(changes, converterChange{side + ".converter", property.Changes(a, b)})
		}
	}
	return changes
}

// converterSettings returns the properties that determine the key, value or header converter.
func (w Worker) converterSettings(props map[string]string, side string) map[string]string {
	settings := w.mergeDefaults(props).props
	maps.DeleteFunc(settings, func(name, _ string) bool {
		return converterOf(name) != side+".converter" && name != keyCompatibilityProperty
	})
	return settings
}

// parseWireFormat ignores errors, because the settings are not a whole configuration, and stored
// references to credentials may no longer resolve.
func (w Worker) parseWireFormat(settings map[string]string, side string, keys event.KeyVersion) any {
	v, _, _ := w.References.Parse(settings)
	p := parser{merged: mergedProps{props: settings}, v: v, legacy: cmp.Or(keyVersion(v), keys) == event.LegacyKeys}
	if side == "header" {
		return wireFormat(p.headerPrinter())
	}
	return wireFormat(p.parsePrinter(side))
}

// wireFormat returns the settings of a printer that consumers depend on, for [reflect.DeepEqual].
// It omits registry access, and the handling of defaults, which contracts do not have.
func wireFormat(printer shape.Printer) any {
	switch p := printer.(type) {
	case registryPrinter:
		return p.wireFormat()
	case extJSONPrinter:
		return []any{wireFormat(p.Converter), p.registry().GlobalID}
	case plain.Bytes: // a published key or value is a struct, which the delegate writes
		return wireFormat(p.Delegate)
	case json.Converter:
		p.KeepNulls = false
		return p
	case avro.Converter:
		p.KeepNulls = false
		return p
	case protobuf.Converter:
		p.KeepNulls, p.Register = false, nil
		return p
	case jsonschema.Converter:
		p.Payload, p.Register = nil, nil
		return p
	case cloudevents.Converter:
		events, data := wireFormat(p.Events), wireFormat(p.Data)
		p.Events, p.Data, p.Registry = nil, nil, ""
		return []any{p, events, data}
	}
	return printer
}

// wireFormat returns the format of the payload and of the schema id.
func (r registryPrinter) wireFormat() any {
	var payload shape.Printer = r.Converter
	if r.newPrinter != nil {
		payload = r.newPrinter(nil)
	}
	var headers []shape.Label
	if r.labels != nil {
		headers = r.labels(0)
	}
	return []any{wireFormat(payload), headers, r.id32, r.registry().GlobalID}
}
