package registry

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

type protobufField struct{ name, label, kind string }

var protobufLine = regexp.MustCompile(`^( *)(?:message (\S+) \{|(optional |repeated )?(\S+) (\S+) = \d+)`)

// parseProtobuf returns the package of a schema, and the fields of each message by its nested name.
// It relies on the converter's indentation and consecutive field numbers.
func parseProtobuf(text string) (pkg string, messages map[string][]protobufField) {
	messages = map[string][]protobufField{}
	var path []string
	for line := range strings.Lines(text) {
		switch m := protobufLine.FindStringSubmatch(line); {
		case strings.HasPrefix(line, "package "):
			pkg = line
		case m == nil:
		case m[2] != "":
			path = append(path[:min(len(path), len(m[1])/2)], m[2])
			messages[strings.Join(path, ".")] = nil
		default:
			name := strings.Join(path, ".")
			messages[name] = append(messages[name], protobufField{name: m[5], label: m[3], kind: m[4]})
		}
	}
	return pkg, messages
}

// scalarGroups maps interchangeable scalar types to the same number.
var scalarGroups = map[string]int{"int32": 1, "int64": 1, "bool": 1, "string": 2, "bytes": 2, "float": 3, "double": 4}

// protobufBreaks is [Breaks] for Protobuf, which matches fields by number.
// Source: io.confluent.kafka.schemaregistry.protobuf.diff.
func protobufBreaks(written, next string) (all []Incompatibility) {
	oldPackage, oldMessages := parseProtobuf(written)
	newPackage, newMessages := parseProtobuf(next)
	if oldPackage != newPackage {
		return []Incompatibility{{Rule: "PACKAGE_CHANGED", Why: "the package was renamed"}}
	}
	for _, name := range slices.Sorted(maps.Keys(oldMessages)) {
		fields, exists := newMessages[name]
		if !exists {
			all = append(all, Incompatibility{Rule: "MESSAGE_REMOVED", Why: "the message " + name + " was removed"})
		}
		all = append(all, compareProtobufFields(oldMessages[name], fields)...)
	}
	return all
}

// compareProtobufFields stops at the first incompatible field that was renumbered, because the later
// ones have the same cause.
func compareProtobufFields(written, next []protobufField) (all []Incompatibility) {
	for i, f := range next[:min(len(next), len(written))] {
		old, rule := written[i], "FIELD_SCALAR_KIND_CHANGED"
		switch a, b := scalarGroups[old.kind], scalarGroups[f.kind]; {
		case a == b && a != 0 && a != scalarGroups["string"] && old.label != f.label && old.label != "" && f.label != "":
			rule = "FIELD_NUMERIC_LABEL_CHANGED"
		case old.kind == f.kind, a == b && a != 0:
			continue
		case a == b:
			rule = "FIELD_NAMED_TYPE_CHANGED"
		case a == 0 || b == 0:
			rule = "FIELD_KIND_CHANGED"
		}
		all = append(all, Incompatibility{Field: f.name, Rule: rule, Why: fmt.Sprintf("field number %d changed from %s to %s", i+1, old.label+old.kind, f.label+f.kind)})
		if f.name != old.name {
			break
		}
	}
	return all
}
