package registry

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

// Break is a reason why values cannot be read with another schema than their own.
type Break struct {
	Field string // with the names of those that it is in, and dots between; "" for all of the value
	Rule  string // as Avro calls it
	Why   string
}

// String returns the reason, and the rule behind it.
func (b Break) String() string { return b.Why + " (" + b.Rule + ")" }

// Column is the column that the field is, or is in, of the images that a change has of a row.
func (b Break) Column() string {
	field := strings.TrimPrefix(strings.TrimPrefix(b.Field, "before."), "after.")
	name, _, _ := strings.Cut(field, ".")
	return name
}

// Breaks returns why what was written with one schema of Avro cannot be read with the next
// one: the changes that a registry refuses with the compatibility BACKWARD, which is the
// default. Nothing is said of what is no schema.
// Source: the schema resolution of Avro's specification; org.apache.avro.SchemaCompatibility.
func Breaks(written, next string) []Break {
	w, errW := parseAvro(written)
	r, errR := parseAvro(next)
	if errW != nil || errR != nil {
		return nil
	}
	return comparison{}.breaks(resolveReferences(r.Root()), resolveReferences(w.Root()), "")
}

// resolveReferences replaces each reference by its definition. Unlike the library's
// ExpandReferences, it also resolves recursive types, so the result may contain cycles.
func resolveReferences(root *avro.SchemaNode) *avro.SchemaNode {
	defined := map[string]*avro.SchemaNode{}
	for _, t := range listTypes(root, "") {
		switch { // Type does not identify a reference: a record may be named "map"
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

// comparison has the pairs of records that were compared: each breaks once, also where
// both images of a row have it.
type comparison map[[2]string]bool

// The rules of Avro that a change may break.
const (
	lacksDefault = "READER_FIELD_MISSING_DEFAULT_VALUE"
	otherType    = "TYPE_MISMATCH"
	otherName    = "NAME_MISMATCH"
	lacksBranch  = "MISSING_UNION_BRANCH"
)

// breaks compares the type that a reader has with the one that values were written as.
func (c comparison) breaks(reader, writer *avro.SchemaNode, at string) (all []Break) {
	switch {
	case writer.Type == "union":
		for _, branch := range writer.Branches {
			all = append(all, c.breaks(reader, &branch, at)...)
		}
		return all
	case reader.Type == "union":
		return c.branch(reader, writer, at)
	case reader.Type != writer.Type:
		if slices.Contains(readable[reader.Type], writer.Type) {
			return nil
		}
		return []Break{{Field: at, Rule: otherType, Why: typeName(writer) + " cannot be read as " + reader.Type}}
	case reader.Type == "array", reader.Type == "map":
		return c.breaks(cmp.Or(reader.Items, reader.Values), cmp.Or(writer.Items, writer.Values), at)
	case reader.Type == "record":
		return c.record(reader, writer, at)
	}
	return nil
}

// readable are the types that a reader of another one takes.
var readable = map[string][]string{
	"long": {"int"}, "float": {"int", "long"}, "double": {"int", "long", "float"}, "string": {"bytes"}, "bytes": {"string"},
}

// branch finds the branch of a union that reads a type.
func (c comparison) branch(reader, writer *avro.SchemaNode, at string) []Break {
	missing := []Break{{Field: at, Rule: lacksBranch, Why: typeName(writer) + " cannot be read any more"}}
	for _, branch := range reader.Branches {
		found := c.breaks(&branch, writer, at)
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

func (c comparison) record(reader, writer *avro.SchemaNode, at string) (all []Break) {
	pair := [2]string{fullName(reader), fullName(writer)}
	if c[pair] {
		return nil
	}
	c[pair] = true
	if a, b := shortName(reader.Name), shortName(writer.Name); a != b {
		return []Break{{Field: at, Rule: otherName, Why: fmt.Sprintf("the record %s is called %s now", b, a)}}
	}
	for _, f := range reader.Fields {
		within := strings.TrimPrefix(at+"."+f.Name, ".")
		i := slices.IndexFunc(writer.Fields, func(g avro.SchemaField) bool { return g.Name == f.Name })
		switch _, hasDefault := f.Props["@default"]; {
		case i >= 0:
			all = append(all, c.breaks(&f.Type, &writer.Fields[i].Type, within)...)
		case !hasDefault:
			all = append(all, Break{Field: within, Rule: lacksDefault, Why: "it is new, NOT NULL, and has no default"})
		}
	}
	return all
}

func shortName(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

func fullName(n *avro.SchemaNode) string { return namespaceOf(n) + "." + shortName(n.Name) }
