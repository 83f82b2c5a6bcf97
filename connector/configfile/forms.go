package configfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
)

// readConnectJSON parses Kafka Connect's {"name": …, "config": {…}} layout, which every
// Reader accepts.
func (f *file) readConnectJSON(text []byte) error {
	const form = `not a connector definition: want Kafka Connect's JSON format, {"name": …, "config": {…}} with string values: %w`
	value, err := parseJSON(text)
	if err != nil {
		return fmt.Errorf(form, err)
	}
	object, ok := value.(map[string]any)
	if !ok {
		return fmt.Errorf(form, typeError("an object", value))
	}
	rawName, config := lookupField(object, "name"), lookupField(object, "config")
	name, isString := rawName.(string)
	if rawName != nil && !isString {
		return fmt.Errorf(form, fmt.Errorf("name: %w", typeError("a string", rawName)))
	}
	if config == nil || name == "" {
		f.addError(name, errors.New(`needs "name" and "config"; to accept other formats, set connectors: {directory: …, formats: all} in cdcd.yaml`))
		return nil
	}
	f.addConfig(name, config)
	checkMisplaced(f.found, object, "config", "config")
	for i := range f.found {
		f.found[i].Repeated = duplicateKeys(text)
	}
	return nil
}

// addDocument adds the connectors in a JSON or YAML document. If required is true, an
// unrecognized document is an error.
func (f *file) addDocument(value any, required bool) {
	if list, ok := value.([]any); ok {
		for _, one := range list {
			f.addDocument(one, required)
		}
		return
	}
	object, _ := value.(map[string]any)
	rawName, config := lookupField(object, "name"), lookupField(object, "config")
	name, _ := rawName.(string)
	switch {
	case object["kind"] != nil && object["apiVersion"] != nil:
		f.addResource(object)
	case config != nil && rawName != nil:
		first := len(f.found)
		f.addConfig(name, config)
		checkMisplaced(f.found[first:], object, "config", "config")
	case isConnector(object):
		if rawName == nil {
			name = f.defaultName()
		}
		f.addConfig(name, object)
	case isListing(object):
		for _, name := range slices.Sorted(maps.Keys(object)) {
			f.addListed(object[name].(map[string]any), required)
		}
	case required && config != nil:
		f.addError("", errors.New(`has "config" but no "name"`))
	case required:
		f.addError(name, errors.New(`no connector found: want {"name": …, "config": {…}}, or an object of properties that includes "connector.class"`))
	case value != nil:
		f.skippedDocument = true
	}
}

// addListed adds the connector in one entry of a response to GET /connectors?expand=info.
func (f *file) addListed(entry map[string]any, required bool) {
	first := len(f.found)
	f.addDocument(entry["info"], required)
	checkMisplaced(f.found[first:], entry, "info.config", "info")
	status, _ := lookupField(entry, "status").(map[string]any)
	connector, _ := lookupField(status, "connector").(map[string]any)
	for i := first; i < len(f.found); i++ {
		f.found[i].PluginVersion, _ = lookupField(connector, "version").(string)
	}
}

// addConfig converts a decoded config object to properties and adds the connector.
func (f *file) addConfig(name string, config any) {
	object, ok := config.(map[string]any)
	if !ok {
		f.addError(name, fmt.Errorf("config: %w", typeError("an object", config)))
		return
	}
	props, err := toProperties(object)
	if err != nil {
		f.addError(name, err)
		return
	}
	f.add(name, props)
}

// lookupField returns the value for name. It prefers an exact match to a case-insensitive one.
func lookupField(object map[string]any, name string) any {
	if value, ok := object[name]; ok {
		return value
	}
	for _, other := range slices.Sorted(maps.Keys(object)) {
		if strings.EqualFold(other, name) {
			return object[other]
		}
	}
	return nil
}

// isConnector reports whether props looks like a connector configuration, even an incomplete
// one.
func isConnector[V any](props map[string]V) bool {
	_, class := props["connector.class"]
	_, host := props["database.hostname"]
	return class || host
}

// isListing reports whether object is a response to GET /connectors?expand=info.
func isListing(object map[string]any) bool {
	for _, value := range object {
		one, _ := value.(map[string]any)
		if _, ok := one["info"].(map[string]any); !ok {
			return false
		}
	}
	return len(object) > 0
}

// toProperties converts decoded values to strings. Like Kafka Connect, it accepts unquoted
// numbers and booleans, and omits nulls.
func toProperties(object map[string]any) (property.Map, error) {
	props := make(property.Map, len(object))
	for _, name := range slices.Sorted(maps.Keys(object)) {
		switch value := object[name].(type) {
		case nil:
		case string:
			props[name] = value
		case bool, json.Number:
			props[name] = fmt.Sprint(value)
		case []any:
			return nil, fmt.Errorf("%s: want a comma-separated string, not a list", property.PublicName(name))
		default:
			return nil, fmt.Errorf("%s: want a string, a number, true or false", property.PublicName(name))
		}
	}
	return props, nil
}

// typeError returns an error with the expected type and the actual type of value.
func typeError(want string, value any) error {
	found := "null"
	switch value.(type) {
	case string:
		found = "string"
	case bool:
		found = "bool"
	case json.Number:
		found = "number"
	case []any:
		found = "array"
	case map[string]any:
		found = "object"
	}
	return fmt.Errorf("want %s, not %s", want, found)
}
