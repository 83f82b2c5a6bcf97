package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/message"
	"cdcd/sink/contract"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/printer/plain"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
)

// CheckContractEdit rejects a configuration change that could break the consumers of a published
// topic. The keys argument is the key version in the connector's state. The result joins
// [property.Error] values.
func (w Worker) CheckContractEdit(stored, next map[string]string, keys event.KeyVersion) error {
	before, after := Contracts(stored), Contracts(next)
	var kept []string
	for _, c := range after {
		if slices.ContainsFunc(before, func(old *contract.Contract) bool { return old.Topic == c.Topic }) {
			kept = append(kept, c.Topic)
		}
	}
	if len(kept) == 0 {
		return nil
	}
	const maxNamed, unused = 5, "If the connector has never run with a contract, you can instead remove it, apply that change, and add it again"
	var errs []error
	if err := contract.CheckEdit(before, after); err != nil {
		errs = append(errs, property.Error{Name: property.Contracts, Text: err.Error() + ". " + unused})
	}
	for _, side := range []string{"key", "value", "header"} {
		a, b := w.converterSettings(stored, side), w.converterSettings(next, side)
		if maps.Equal(a, b) || reflect.DeepEqual(w.parseWireFormat(a, side, keys), w.parseWireFormat(b, side, keys)) {
			continue
		}
		errs = append(errs, property.Error{Name: side + ".converter", Text: fmt.Sprintf(
			"changing %s would alter the wire format or schema of %s; publish a new topic version from a second connector. %s",
			message.List(property.Changes(a, b), maxNamed), message.List(kept, maxNamed), unused)})
	}
	return errors.Join(errs...)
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
	p := parser{v: v, legacy: cmp.Or(keyVersion(v), keys) == event.LegacyKeys}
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
