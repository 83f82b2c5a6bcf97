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

// connect reads the one form that is always taken.
func (f *file) connect(text []byte) error {
	const form = `not a connector in Kafka Connect's form, {"name": …, "config": {…}} with string values: %w`
	value, err := parseJSON(text)
	if err != nil {
		return fmt.Errorf(form, err)
	}
	object, ok := value.(map[string]any)
	if !ok {
		return fmt.Errorf(form, wanted("an object", value))
	}
	name, named := field(object, "name").(string)
	if field(object, "name") != nil && !named {
		return fmt.Errorf(form, fmt.Errorf("name: %w", wanted("a text", field(object, "name"))))
	}
	if field(object, "config") == nil || !named || name == "" {
		f.refuse(name, errors.New(`needs "name" and "config"; other forms are read with connectors: {directory: …, formats: all}`))
		return nil
	}
	f.named(name, field(object, "config"))
	for i := range f.found {
		f.found[i].Repeated = repeated(text)
	}
	return nil
}

// document takes what one document says. Where it is about something else, it is wrong if
// the file must be a connector's.
func (f *file) document(value any, must bool) {
	if list, ok := value.([]any); ok {
		for _, one := range list {
			f.document(one, must)
		}
		return
	}
	object, _ := value.(map[string]any)
	name, _ := field(object, "name").(string)
	switch {
	case object["kind"] != nil && object["apiVersion"] != nil:
		f.resource(object)
	case field(object, "config") != nil && field(object, "name") != nil:
		f.named(name, field(object, "config"))
	case isConnector(object):
		if field(object, "name") == nil {
			name = f.ownName()
		}
		f.named(name, object)
	case isListing(object):
		for _, name := range slices.Sorted(maps.Keys(object)) {
			f.addListed(object[name].(map[string]any), must)
		}
	case must && field(object, "config") != nil:
		f.refuse("", errors.New(`has "config", and no "name" beside it`))
	case must:
		f.refuse(name, errors.New(`no connector: want {"name": …, "config": {…}}, or the properties alone, "connector.class" among them`))
	}
}

// addListed adds the connector of one entry of a listing.
func (f *file) addListed(entry map[string]any, must bool) {
	first := len(f.found)
	f.document(entry["info"], must)
	status, _ := field(entry, "status").(map[string]any)
	connector, _ := field(status, "connector").(map[string]any)
	for i := first; i < len(f.found); i++ {
		f.found[i].PluginVersion, _ = field(connector, "version").(string)
	}
}

// named takes a connector's properties.
func (f *file) named(name string, config any) {
	object, ok := config.(map[string]any)
	if !ok {
		f.refuse(name, fmt.Errorf("config: %w", wanted("an object", config)))
		return
	}
	props, err := texts(object)
	if err != nil {
		f.refuse(name, err)
		return
	}
	f.add(name, props)
}

// field returns a value by its name, whose case does not matter where no other has it.
func field(object map[string]any, name string) any {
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

// isConnector tells whether properties are a connector's, be one missing.
func isConnector[V any](props map[string]V) bool {
	_, class := props["connector.class"]
	_, host := props["database.hostname"]
	return class || host
}

// isListing tells whether an object is the answer to GET /connectors?expand=info.
func isListing(object map[string]any) bool {
	for _, value := range object {
		one, _ := value.(map[string]any)
		if _, ok := one["info"].(map[string]any); !ok {
			return false
		}
	}
	return len(object) > 0
}

// texts are properties as Kafka Connect takes them: numbers and truth values without quotes,
// too; a null leaves one out.
func texts(object map[string]any) (property.Map, error) {
	props := make(property.Map, len(object))
	for _, name := range slices.Sorted(maps.Keys(object)) {
		switch value := object[name].(type) {
		case nil:
		case string:
			props[name] = value
		case bool, json.Number:
			props[name] = fmt.Sprint(value)
		default:
			return nil, fmt.Errorf("%s: want a text, a number, true or false", property.PublicName(name))
		}
	}
	return props, nil
}

// wanted says what stands where something else has to.
func wanted(want string, value any) error {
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
