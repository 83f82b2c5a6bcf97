package simulation

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// settings holds the name of each option's value. It is never modified.
type settings map[string]string

func defaultSettings() settings {
	s := settings{}
	for _, o := range options() {
		s[o.name] = o.values[0].name
	}
	return s
}

// with returns a copy with the given assignments of the form option=value.
func (s settings) with(assignments ...string) (settings, error) {
	s = maps.Clone(s)
	for _, a := range assignments {
		name, chosen, _ := strings.Cut(a, "=")
		if !slices.ContainsFunc(findOption(name).values, func(v value) bool { return v.name == chosen }) {
			return s, fmt.Errorf("unknown option or value %q", a)
		}
		s[name] = chosen
	}
	return s, nil
}

// findOption returns the zero option if the name is unknown.
func findOption(name string) option {
	for _, o := range options() {
		if o.name == name {
			return o
		}
	}
	return option{}
}

// changed returns the assignments that differ from the defaults.
func (s settings) changed() (assignments []string) {
	for _, o := range options() {
		if s[o.name] != o.values[0].name {
			assignments = append(assignments, o.name+"="+s[o.name])
		}
	}
	return assignments
}

func (s settings) values() (chosen []value) {
	for _, o := range options() {
		chosen = append(chosen, o.values[slices.IndexFunc(o.values, func(v value) bool { return v.name == s[o.name] })])
	}
	return chosen
}

func (s settings) properties() property.Map {
	props := baseProperties()
	for _, v := range s.values() {
		maps.Copy(props, v.props)
	}
	if s["topology"] == "list" {
		delete(props, "database.port")
	}
	if s.hides() {
		rule := map[string]string{"exclude": "column.exclude.list", "mask": "column.mask.with.8.chars"}[s["hide"]]
		pattern := map[string]string{"off": secretTable + ".secret0", "on": s[exemptions] + `.*\.` + secretColumn.String()}[s["all-names"]]
		props[rule] = strings.TrimPrefix(props[rule]+","+pattern, ",")
	}
	if alias := props["transforms"]; alias != "" && s.isOn("all-names") {
		props["transforms."+alias+".topic.regex"] = `.*\._?(orders|items|users)(_.*)?`
	}
	return props
}

func (s settings) isOn(option string) bool { return s[option] == "on" }
func (s settings) hides() bool             { return s["hide"] != "off" }
func (s settings) hasGTIDs() bool          { return s["server"] != "mysql-without-gtids" }
func (s settings) hasReplica() bool        { return s["topology"] != "primary" }
func (s settings) hasSignalTable() bool    { return s.isOn("signal-table") || s.isOn("watermarks") }
func (s settings) level() offsets.Level    { return offsets.Level(must(strconv.Atoi(s["level"]))) }
func (s settings) verifies() bool          { return s.isOn("auto-repair") || s.isOn("schedule") }

func (s settings) logsCascades() bool { return s["server"] != "mariadb" && !s.isOn("native-keys") }

// looksUpCascades reports whether the connector may keep read views.
func (s settings) looksUpCascades() bool {
	return s.isOn("lookup") && s.isOn("foreign-key") && !s.logsCascades() && s.hasGTIDs() && !s.isOn("sources")
}

// isFiltered reports whether the transform Filter applies to a topic.
func (s settings) isFiltered(topic string) bool {
	props := s.properties()
	return props["transforms"] != "" && regexp.MustCompile("^"+props["transforms."+props["transforms"]+".topic.regex"]+"$").MatchString(topic)
}

// keepsKeys reports whether cdcd.repair.exclude.list names a table.
func (s settings) keepsKeys(table string) bool { return s.isOn("keep-keys") && table == contractTable }

// validate rejects the combinations that the manual excludes.
func (s settings) validate() error {
	switch {
	case s.hasReplica() && !s.hasGTIDs():
		return errors.New("a replica needs GTIDs")
	case s.hasReplica() && s.isOn("watermarks"):
		return errors.New("watermarks cannot be written to a replica")
	case s.isOn("backfill") && !s.hasGTIDs() && !s.hasSignalTable():
		return errors.New("a backfill needs GTIDs or a signal table")
	case s["snapshot"] == "initial_only" && s.isOn("backfill"):
		return errors.New("a backfill needs a stream")
	case s["snapshot"] == "initial_only" && (s.verifies() || s.isOn("lookup")):
		return errors.New("a verification or a lookup needs a stream")
	case s.level() < offsets.Newest:
		return config.Worker{}.CheckLevel(s.properties(), int(s.level()))
	}
	return nil
}

// outputs returns the table of each topic that a connector with these settings publishes.
func (s settings) outputs() map[string]string {
	captured := regexp.MustCompile("^(" + strings.ReplaceAll(s.properties()["table.include.list"], ",", "|") + ")$")
	outputs := allOutputs()
	maps.DeleteFunc(outputs, func(topic, table string) bool {
		if topic == contractTopic {
			return !s.isOn("contract")
		}
		return topic != s.changeTopic(table) || !captured.MatchString(table) || (isHelper(table) && (s.hides() || s.isOn("exclude-helpers")))
	})
	return outputs
}

func (s settings) changeTopic(table string) string { return s["prefix"] + "." + table }

// allOutputs returns the table of each topic that any settings publish.
func allOutputs() map[string]string {
	outputs := map[string]string{contractTopic: contractTable}
	for _, prefix := range findOption("prefix").values {
		for _, table := range allTables() {
			outputs[prefix.name+"."+table] = table
		}
	}
	return outputs
}
