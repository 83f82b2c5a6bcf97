package registry

import (
	"encoding/json"
	"slices"
	"strings"
)

// sameForm reports whether values of two Avro schemas have the same bytes and the same names.
// If both schemas give a value a logical type, the types and their scales must be equal too.
// Source: the parsing canonical form of Avro's specification.
func sameForm(a, b string) bool {
	x, okX := canonical(a)
	y, okY := canonical(b)
	if !okX || !okY || x.String() != y.String() {
		return false
	}
	for at, logical := range x.logicalTypes {
		if other, ok := y.logicalTypes[at]; ok && other != logical {
			return false
		}
	}
	return true
}

// canonicalForm is the text of a schema without its annotations.
type canonicalForm struct {
	strings.Builder

	logicalTypes map[int]logicalType // by the offset of the type in the text
}

type logicalType struct {
	name  string
	scale float64
}

func canonical(schema string) (*canonicalForm, bool) {
	var tree any
	if json.Unmarshal([]byte(schema), &tree) != nil {
		return nil, false
	}
	b := &canonicalForm{logicalTypes: map[int]logicalType{}}
	return b, appendForm(b, tree, "")
}

var primitives = []string{"null", "boolean", "int", "long", "float", "double", "bytes", "string"}

// appendForm appends what counts of a schema within a namespace; false where it is none.
func appendForm(b *canonicalForm, schema any, space string) bool {
	switch s := schema.(type) {
	case string:
		if !slices.Contains(primitives, s) {
			s = fullName(s, space)
		}
		b.WriteString(s)
		return true
	case []any:
		b.WriteByte('[')
		for _, branch := range s {
			if !appendForm(b, branch, space) {
				return false
			}
			b.WriteByte(',')
		}
		b.WriteByte(']')
		return true
	case map[string]any:
		return appendObject(b, s, space)
	}
	return false
}

func appendObject(b *canonicalForm, s map[string]any, space string) bool {
	if within, ok := s["namespace"].(string); ok {
		space = within
	}
	name, _ := s["name"].(string)
	name = fullName(name, space)
	switch kind := s["type"]; kind {
	case "record":
		if i := strings.LastIndexByte(name, '.'); i >= 0 {
			space = name[:i]
		}
		b.WriteString("record " + name + "{")
		fields, _ := s["fields"].([]any)
		for _, field := range fields {
			f, ok := field.(map[string]any)
			if !ok {
				return false
			}
			of, _ := f["name"].(string)
			b.WriteString(of + ":")
			if !appendForm(b, f["type"], space) {
				return false
			}
			b.WriteByte(';')
		}
		b.WriteByte('}')
		return true
	case "array", "map":
		b.WriteString(kind.(string) + " ")
		return appendForm(b, cmpOr(s["items"], s["values"]), space)
	case "enum", "fixed": // which no record has
		return false
	default:
		if logical, ok := s["logicalType"].(string); ok {
			scale, _ := s["scale"].(float64)
			b.logicalTypes[b.Len()] = logicalType{logical, scale}
		}
		return appendForm(b, kind, space)
	}
}

func cmpOr(a, b any) any {
	if a != nil {
		return a
	}
	return b
}

func fullName(name, space string) string {
	if space == "" || strings.Contains(name, ".") {
		return name
	}
	return space + "." + name
}
