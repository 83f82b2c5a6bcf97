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
	if used, isSet := c.Config[field]; !isSet || (!isObject && used != fmt.Sprint(value)) {
		c.reportMisplaced(field, value, section)
	}
	for _, name := range slices.Sorted(maps.Keys(nested)) {
		if commentName.MatchString(name) {
			continue
		}
		if joined := field + "." + name; beginsFilter(joined, nested[name]) && !mayHideData(name) { // as in column: {exclude.list: …}
			c.checkField(joined, nested[name], section)
		}
		c.checkNested(name, nested[name], section)
	}
}

// beginsFilter reports whether name may hide data, alone or joined with the keys nested in value.
func beginsFilter(name string, value any) bool {
	nested, _ := value.(map[string]any)
	for key, member := range nested {
		if beginsFilter(name+"."+key, member) {
			return true
		}
	}
	return mayHideData(name)
}

// checkNested checks a member of a block, which may hold notes, or defaults that the connector overrides.
func (c *Connector) checkNested(name string, value any, section string) {
	used, isSet := c.Config[name]
	switch {
	case c.Err != nil, isEmpty(value), isSet && used == fmt.Sprint(value):
	case isSet && section == "config": // the other layouts have fixed fields, and thus no defaults
		if mayHideData(name) {
			c.Warnings = append(c.Warnings, fmt.Sprintf("%s: a different value outside %q has no effect; move it there, or prefix its block with x-", property.PublicName(name), section))
		}
	case c.namesUndefinedAliases(name, value):
		c.warnMisplaced(name, section)
	default:
		c.reportMisplaced(name, value, section)
	}
}

// namesUndefinedAliases reports whether a field lists transforms or predicates that have no options
// in the configuration. Options outside it are rejected separately.
func (c *Connector) namesUndefinedAliases(name string, value any) bool {
	aliases, isString := value.(string)
	if !isString || (name != "transforms" && name != "predicates") {
		return false
	}
	for alias := range strings.SplitSeq(aliases, ",") {
		for option := range c.Config {
			if strings.HasPrefix(option, name+"."+strings.TrimSpace(alias)+".") {
				return false
			}
		}
	}
	return true
}

func (c *Connector) reportMisplaced(name string, value any, section string) {
	switch {
	case c.Err != nil, isEmpty(value), name == "name":
	case name == property.ContractFiles && len(c.contractFiles) > 0: // inlineContracts has removed it from Config
	case mayHideData(name):
		*c = Connector{Name: c.Name, Path: c.Path, Err: fmt.Errorf("%s: %s must be inside %q; move it there, because ignoring it could publish data that it should hide",
			c.Path, property.PublicName(name), section)}
	case property.Known(name):
		c.warnMisplaced(name, section)
	}
}

func (c *Connector) warnMisplaced(name, section string) {
	c.Warnings = append(c.Warnings, fmt.Sprintf("%s: has no effect; move it into %q", property.PublicName(name), section))
}

func isEmpty(value any) bool {
	switch v := value.(type) {
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return value == nil || value == ""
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
