package connect

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"cdcd/api/access"
	"cdcd/connector/config"
	"cdcd/connector/property"
)

// pluginAliases returns the short names of a class: its name without the package and, for a
// connector, also without the suffix "Connector".
func pluginAliases(p property.Plugin) []string {
	name := p.Class[strings.LastIndexByte(p.Class, '.')+1:]
	if p.Kind != "source" {
		return []string{name}
	}
	return []string{name, strings.TrimSuffix(name, "Connector")}
}

func hasName(p property.Plugin, name string) bool {
	return name == p.Class || slices.Contains(pluginAliases(p), name)
}

// findPlugin looks up a plugin by class name or alias.
func findPlugin(name string) (property.Plugin, bool) {
	all := property.Plugins()
	i := slices.IndexFunc(all, func(p property.Plugin) bool { return hasName(p, name) })
	if i < 0 {
		return property.Plugin{}, false
	}
	return all[i], true
}

// connectorClass resolves a connector's class name or alias to the fully qualified name.
func connectorClass(name string) (class string, known bool) {
	p, known := findPlugin(name)
	return p.Class, known && p.Kind == "source"
}

// connectorClasses returns the Debezium connector classes that cdcd replaces.
func connectorClasses() (all []string) {
	for _, p := range property.Plugins() {
		if p.Kind == "source" {
			all = append(all, p.Class)
		}
	}
	return all
}

// listPlugins lists the connector classes. With ?connectorsOnly=false it also lists the other
// plugins, such as converters and transforms.
func (c rest) listPlugins(r *http.Request) (reply, error) {
	type description struct {
		Class   string `json:"class"`
		Type    string `json:"type"`
		Version string `json:"version"`
	}
	only := r.URL.Query().Get("connectorsOnly")
	all := []description{}
	for _, p := range property.Plugins() {
		if (only != "" && !strings.EqualFold(only, "true")) || p.Kind == "source" {
			all = append(all, description{p.Class, p.Kind, versionOf(p.Class)})
		}
	}
	return ok(all), nil
}

func versionOf(class string) string {
	if strings.HasPrefix(class, "org.apache.kafka.") {
		return version
	}
	return config.DebeziumVersion
}

// definition describes a property to a user interface.
type definition struct {
	Name       string   `json:"name"`
	Type       string   `json:"type"`
	Required   bool     `json:"required"`
	Default    *string  `json:"default_value"`
	Importance string   `json:"importance"`
	Text       string   `json:"documentation"`
	Group      *string  `json:"group"`
	Order      int      `json:"order_in_group"`
	Width      string   `json:"width"`
	Label      string   `json:"display_name"`
	Dependents []string `json:"dependents"`
}

func definitionOf(d property.Described) definition {
	nilIfEmpty := func(text string) *string {
		if text == "" {
			return nil
		}
		return &text
	}
	label := strings.ReplaceAll(d.Name, ".", " ")
	_, first := utf8.DecodeRuneInString(label)
	return definition{
		Name: d.Name, Type: d.Kind(), Required: d.Required, Default: nilIfEmpty(d.Default), Importance: d.Importance, Text: d.Text,
		Group: nilIfEmpty(d.Group), Order: d.Order, Width: fieldWidth(d.Type), Label: strings.ToUpper(label[:first]) + label[first:], Dependents: []string{},
	}
}

func fieldWidth(t property.Type) string {
	switch t {
	case property.Bool, property.Int, property.Long, property.Millis:
		return "SHORT"
	case property.List, property.Patterns:
		return "LONG"
	case property.Text, property.Choice, property.Class, property.Password:
	}
	return "MEDIUM"
}

// pluginConfig responds with the definitions of a plugin's properties.
func (c rest) pluginConfig(r *http.Request) (reply, error) {
	p, known := findPlugin(r.PathValue("plugin"))
	if !known {
		return reply{}, newProblem(http.StatusNotFound, "Unknown plugin %s.", r.PathValue("plugin"))
	}
	all := []definition{}
	for _, d := range p.Describe() {
		all = append(all, definitionOf(d))
	}
	return ok(all), nil
}

// validation is the response of config/validate: each property's definition and errors.
type validation struct {
	Name    string          `json:"name"`
	Count   int             `json:"error_count"`
	Groups  []string        `json:"groups"`
	Configs []validProperty `json:"configs"`
}

type validProperty struct {
	Definition definition `json:"definition"`
	Value      validValue `json:"value"`
}

type validValue struct {
	Name        string   `json:"name"`
	Value       *string  `json:"value"`
	Recommended []string `json:"recommended_values"`
	Errors      []string `json:"errors"`
	Visible     bool     `json:"visible"`
}

// validateConfig runs the same checks as the creation of a connector.
func (c rest) validateConfig(r *http.Request) (reply, error) {
	p, err := readConfig(r)
	if err != nil {
		return reply{}, err
	}
	requested, class := r.PathValue("plugin"), p.set["connector.class"]
	fullName, _ := connectorClass(requested)
	if own, known := connectorClass(class); class != "" && (fullName == "" || (known && own != fullName) || !known) && requested != class {
		return reply{}, badRequest("Included connector type %s does not match request type %s", class, requested)
	}
	if err := checkClass(p.set); err != nil {
		return reply{}, err
	}
	if c.Access.Check(r, access.Administer) != nil {
		return describeWithoutValidation(p.set)
	}
	return ok(newValidation(p.set, c.findConfigErrors(r.Context(), p.set["name"], p))), nil
}

// describeWithoutValidation returns only the property definitions, which a read-only UI needs
// to display a configuration. Read-only callers may not validate, because validation resolves
// ${...} references and logs in to any server that the caller names. The response includes an
// error, so that scripts do not mistake it for success.
func describeWithoutValidation(config property.Map) (reply, error) {
	// Limit the request, because each property in it adds a full definition to the response.
	const maxProperties, maxNameBytes = 1000, 64 << 10
	nameBytes := 0
	for name := range config {
		nameBytes += len(name)
	}
	if len(config) > maxProperties || nameBytes > maxNameBytes {
		return reply{}, newProblem(http.StatusRequestEntityTooLarge,
			"a configuration with more than %d properties or %d bytes of property names requires the administer role", maxProperties, maxNameBytes)
	}
	return ok(newValidation(config, []configError{{"connector.class", "The configuration was not validated: validation requires http.token or a user with the administer role."}})), nil
}

func newValidation(config property.Map, errs []configError) validation {
	v := validation{Name: config["connector.class"], Count: len(errs), Configs: []validProperty{}}
	messages := map[string][]string{}
	for _, f := range errs {
		messages[f.property] = append(messages[f.property], f.text)
	}
	add := func(d property.Described, value *string) {
		if !slices.Contains(v.Groups, d.Group) {
			v.Groups = append(v.Groups, d.Group)
		}
		result := validValue{Name: d.Name, Value: value, Recommended: append([]string{}, d.Shown()...), Errors: append([]string{}, messages[d.Name]...), Visible: true}
		v.Configs = append(v.Configs, validProperty{definitionOf(d), result})
		delete(messages, d.Name)
	}
	standard, masked := property.Describe(), property.Mask(config)
	for _, d := range standard {
		if d.Name == "topic.prefix" && config[d.Name] == "" && property.TopicPrefix(config) != "" {
			d.Required = false // a Debezium 1.x configuration has database.server.name instead
		}
		add(d, shownValue(masked, d))
	}
	for _, d := range describeExtra(config, masked, standard) {
		add(d, nil) // omit the value, which may be a secret
	}
	for _, name := range slices.Sorted(maps.Keys(messages)) { // errors of properties that are not listed above
		add(describeGeneric(name, property.Text, otherGroup), nil)
	}
	return v
}

// shownValue returns a property's value or default for the validation response. As in Kafka
// Connect, only the Connect framework's own properties are shown. The result is nil for
// Debezium's properties.
func shownValue(config property.Map, d property.Described) *string {
	value, set := config[d.Name]
	if !set {
		value = d.Default
	}
	if !property.OfConnect(d.Name) || (value == "" && !set) {
		return nil
	}
	return &value
}
