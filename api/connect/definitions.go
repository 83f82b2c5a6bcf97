package connect

import (
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
)

// describeExtra returns the property definitions that a UI needs besides the standard ones: the
// options of the configured plugins, and every other property in config. UIs such as AKHQ drop
// any property without a definition when they save a connector.
// masked is config with its secrets masked.
func describeExtra(config, masked property.Map, standard []property.Described) (all []property.Described) {
	defined, groupSize := map[string]bool{}, map[string]int{}
	add := func(d property.Described) {
		if !defined[d.Name] {
			defined[d.Name] = true
			groupSize[d.Group]++
			d.Order = groupSize[d.Group]
			all = append(all, d)
		}
	}
	for _, d := range standard {
		defined[d.Name] = true
	}
	names, plugins := slices.Sorted(maps.Keys(config)), property.Plugins()
	for _, name := range names {
		prefix, group, kind := pluginSlot(name)
		i := slices.IndexFunc(plugins, func(p property.Plugin) bool { return p.Kind == kind && hasName(p, config[name]) })
		if i < 0 || len(name) > maxSlotName || len(all) > maxExtraDefinitions {
			continue
		}
		add(describeGeneric(name, property.Class, group))
		for _, d := range plugins[i].Describe() {
			d.Name, d.Group = prefix+d.Name, group
			add(d)
		}
	}
	for _, name := range names {
		kind := property.Text
		if value, found := masked[name]; found && value != config[name] {
			kind = property.Password
		}
		add(describeGeneric(name, kind, otherGroup))
	}
	return all
}

// These limits keep a small validation request from causing a huge response. The response
// normally describes every option of each configured plugin, and repeats the plugin's prefix in
// each option name. Above a limit, it describes only the options that the request sets.
const (
	maxSlotName         = 256
	maxExtraDefinitions = 1000
)

// otherGroup is the group under which a UI shows properties that have no specific definition.
const otherGroup = "Other"

func describeGeneric(name string, t property.Type, group string) property.Described {
	return property.Described{Definition: property.Definition{Name: name, Type: t}, Group: group, Importance: "LOW"}
}

// pluginSlot recognizes a property that selects a plugin class, such as transforms.x.type. It
// returns the prefix of the plugin's options, their group in a UI, and the kind of plugin. For
// any other property it returns empty strings.
func pluginSlot(name string) (prefix, group, kind string) {
	section, rest, _ := strings.Cut(name, ".")
	alias, isType := strings.CutSuffix(rest, ".type")
	switch {
	case name == "key.converter", name == "value.converter":
		return name + ".", "Converter: " + section, "converter"
	case name == "header.converter":
		return name + ".", "Converter: " + section, "header_converter"
	case isType && section == "transforms":
		return section + "." + alias + ".", "Transforms: " + alias, "transformation"
	case isType && section == "predicates":
		return section + "." + alias + ".", "Predicates: " + alias, "predicate"
	}
	return "", "", ""
}
