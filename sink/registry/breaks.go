package registry

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

// Incompatibility describes a change that prevents a new Avro schema from reading values
// written with an old one.
type Incompatibility struct {
	Field string // the field's dotted path; "" for the whole value
	Rule  string // Avro's name for the incompatibility
	Why   string
}

// String returns the reason, followed in parentheses by Avro's name for it, such as
// TYPE_MISMATCH.
func (b Incompatibility) String() string { return b.Why + " (" + b.Rule + ")" }

// Column returns the table column that contains the field, without a "before." or "after."
// prefix.
func (b Incompatibility) Column() string {
	field := strings.TrimPrefix(strings.TrimPrefix(b.Field, "before."), "after.")
	name, _, _ := strings.Cut(field, ".")
	return name
}

// Breaks lists the reasons why values written with an old Avro schema (the first argument)
// cannot be read with a new one (the second). Registries reject these changes under BACKWARD
// compatibility, their default. Breaks returns nil if either schema is invalid.
//
// Source: schema resolution in the Avro specification; org.apache.avro.SchemaCompatibility.
func Breaks(written, next string) []Incompatibility {
	w, errW := parseAvro(written)
	r, errR := parseAvro(next)
	if errW != nil || errR != nil {
		return nil
	}
	return comparison{}.compareTypes(resolveReferences(r.Root()), resolveReferences(w.Root()), "")
}

// resolveReferences replaces each reference to a named Avro type by its definition. Unlike
// ExpandReferences in package avro, it also resolves recursive types, so the result may contain
// cycles.
func resolveReferences(root *avro.SchemaNode) *avro.SchemaNode {
	defined := map[string]*avro.SchemaNode{}
	for _, t := range listTypes(root, "") {
		// t.Type alone cannot distinguish a reference to a named type from a built-in type,
		// because an Avro record may be named "map".
		switch {
		case t.Name != "":
			defined[fullName(t.SchemaNode)] = t.SchemaNode
		case t.Items == nil && t.Values == nil && t.Branches == nil && !isPrimitive(t.Type):
			*t.SchemaNode = *cmp.Or(defined[t.scope+"."+t.Type], defined[t.Type], t.SchemaNode)
		}
	}
	return root
}

func isPrimitive(name string) bool {
	return slices.Contains([]string{"null", "boolean", "int", "long", "float", "double", "bytes", "string"}, name)
}

// comparison is the set of (reader, writer) Avro record types already compared. The "before"
// and "after" fields share a record type, whose incompatibilities would otherwise be reported
// twice.
type comparison map[[2]string]bool

// Avro's names for the kinds of incompatibility.
const (
	ruleMissingDefault = "READER_FIELD_MISSING_DEFAULT_VALUE"
	ruleTypeMismatch   = "TYPE_MISMATCH"
	ruleNameMismatch   = "NAME_MISMATCH"
	ruleMissingBranch  = "MISSING_UNION_BRANCH"
)

// compareTypes returns the incompatibilities between a reader's type and a writer's type.
func (c comparison) compareTypes(reader, writer *avro.SchemaNode, at string) (all []Incompatibility) {
	switch {
	case writer.Type == "union":
		for _, branch := range writer.Branches {
			all = append(all, c.compareTypes(reader, &branch, at)...)
		}
		return all
	case reader.Type == "union":
		return c.compareUnion(reader, writer, at)
	case reader.Type != writer.Type:
		if slices.Contains(promotions[reader.Type], writer.Type) {
			return nil
		}
		return []Incompatibility{{Field: at, Rule: ruleTypeMismatch, Why: typeName(writer) + " cannot be read as " + reader.Type}}
	case reader.Type == "array", reader.Type == "map":
		return c.compareTypes(cmp.Or(reader.Items, reader.Values), cmp.Or(writer.Items, writer.Values), at)
	case reader.Type == "record":
		return c.compareRecords(reader, writer, at)
	}
	return nil
}

// promotions maps a reader's type to the other writer types that it can read.
var promotions = map[string][]string{
	"long": {"int"}, "float": {"int", "long"}, "double": {"int", "long", "float"}, "string": {"bytes"}, "bytes": {"string"},
}

// compareUnion returns nil if any branch of the reader's union can read the writer's type.
func (c comparison) compareUnion(reader, writer *avro.SchemaNode, at string) []Incompatibility {
	missing := []Incompatibility{{Field: at, Rule: ruleMissingBranch, Why: typeName(writer) + " values cannot be read with the new schema"}}
	for _, branch := range reader.Branches {
		found := c.compareTypes(&branch, writer, at)
		if len(found) == 0 {
			return nil
		}
		if branch.Type == writer.Type {
			missing = found
		}
	}
	return missing
}

func typeName(t *avro.SchemaNode) string {
	if t.Type == "null" {
		return "NULL"
	}
	return t.Type
}

func (c comparison) compareRecords(reader, writer *avro.SchemaNode, at string) (all []Incompatibility) {
	pair := [2]string{fullName(reader), fullName(writer)}
	if c[pair] {
		return nil
	}
	c[pair] = true
	if a, b := shortName(reader.Name), shortName(writer.Name); a != b {
		return []Incompatibility{{Field: at, Rule: ruleNameMismatch, Why: fmt.Sprintf("the record %s was renamed to %s", b, a)}}
	}
	for _, f := range reader.Fields {
		within := strings.TrimPrefix(at+"."+f.Name, ".")
		i := slices.IndexFunc(writer.Fields, func(g avro.SchemaField) bool { return g.Name == f.Name })
		switch _, hasDefault := f.Props["@default"]; {
		case i >= 0:
			all = append(all, c.compareTypes(&f.Type, &writer.Fields[i].Type, within)...)
		case !hasDefault:
			all = append(all, Incompatibility{Field: within, Rule: ruleMissingDefault, Why: "it is new, NOT NULL, and has no default"})
		}
	}
	return all
}

func shortName(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

func fullName(n *avro.SchemaNode) string { return namespaceOf(n) + "." + shortName(n.Name) }
