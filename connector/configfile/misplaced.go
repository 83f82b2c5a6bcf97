package configfile

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/base/message"
)

var (
	// hidingName matches the properties that can hide data, other than the include and exclude lists.
	hidingName = regexp.MustCompile(`^(column\.(mask|truncate)|(transforms|predicates|snapshot\.select\.statement\.overrides)($|\.))|\.with\.salt\.`)
	// commentName matches the customary names of JSON comments and of fields that only hold YAML anchors.
	commentName = regexp.MustCompile(`^([_#/.]|x-)`)
)

// checkMisplaced looks for properties in the fields that surround the connectors' configuration, and
// one level below them. It rejects a connector if ignoring a property could expose data, and
// warns otherwise. section names the correct location, and skip the fields that need no check.
func checkMisplaced(connectors []Connector, object map[string]any, section string, skip ...string) {
	for _, field := range slices.Sorted(maps.Keys(object)) {
		if slices.Contains(skip, field) || commentName.MatchString(field) {
			continue
		}
		for i := range connectors {
			connectors[i].checkField(field, object[field], section)
		}
	}
}

// checkField accepts the copies of properties that YAML anchors leave outside the configuration.
func (c *Connector) checkField(field string, value any, section string) {
	nested, isObject := value.(map[string]any)
	if used, isSet := c.Config[field]; !isSet || !isObject && used != fmt.Sprint(value) {
		c.reportMisplaced(field, value, section)
	}
	mayHoldDefaults := section == "config" // the other layouts have fixed fields
	for _, name := range slices.Sorted(maps.Keys(nested)) {
		used, isSet := c.Config[name]
		isCopy := isSet && (mayHoldDefaults || used == fmt.Sprint(nested[name]))
		if !isCopy && !commentName.MatchString(name) {
			c.reportMisplaced(name, nested[name], section)
		}
	}
}

func (c *Connector) reportMisplaced(name string, value any, section string) {
	switch {
	case c.Err != nil, value == nil, value == "", name == "name":
	case name == property.ContractFiles && len(c.contractFiles) > 0: // inlineContracts has removed it from Config
	case mayHideData(name):
		*c = Connector{Name: c.Name, Path: c.Path, Err: fmt.Errorf("%s: %s must be inside %q; move it there, because ignoring it could publish data that it should hide",
			c.Path, property.PublicName(name), section)}
	case property.Known(name):
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: has no effect; move it into %q", property.PublicName(name), section))
	}
}

// mayHideData reports whether name is a filter, mask or transform property, or a misspelt list.
func mayHideData(name string) bool {
	const maxTypos = 3
	name = strings.ToLower(strings.TrimSpace(name))
	for _, kind := range []string{"database.", "table.", "column."} {
		for _, list := range []string{"include.list", "exclude.list", "whitelist", "blacklist"} {
			if len(name) <= len(kind+list)+maxTypos && message.EditDistance(kind+list, name) <= maxTypos {
				return true
			}
		}
	}
	return hidingName.MatchString(name)
}
