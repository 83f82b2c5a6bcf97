package registry

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/avro"
)

// annotationKey matches the JSON keys of Avro schema attributes that do not affect the binary
// encoding. It cannot match inside a JSON string, because quotes are escaped there.
var annotationKey = regexp.MustCompile(`"(default|logicalType|precision|scale|order|aliases)"\s*:`)

var unknownType = regexp.MustCompile(`unknown (?:type|primitive) "(.*)"`)

// parseAvro parses a schema as leniently as a registry does. Package avro would reject an
// invalid default or decimal. To skip that validation, parseAvro renames such attributes to
// custom properties: "scale" becomes Props["@scale"].
func parseAvro(text string) (*avro.Schema, error) {
	s, err := avro.Parse(annotationKey.ReplaceAllString(text, `"@$1":`), allowAnyName())
	if err == nil {
		return s, nil
	}
	if !json.Valid([]byte(text)) {
		return nil, errors.New("the schema is not valid JSON")
	}
	if m := unknownType.FindStringSubmatch(err.Error()); m != nil {
		return nil, fmt.Errorf("the schema refers to unknown type %s", m[1])
	}
	return nil, errors.New("the schema is not valid Avro")
}

func allowAnyName() avro.SchemaOpt { return avro.WithLaxNames(func(string) error { return nil }) }

// logicalType returns the logical type of n, or "", and its scale.
func logicalType(n *avro.SchemaNode) (name string, scale int64) {
	name, _ = n.Props["@logicalType"].(string)
	scale, _ = n.Props["@scale"].(int64)
	return name, scale
}

// scopedType is an Avro type together with its enclosing namespace.
type scopedType struct {
	*avro.SchemaNode

	scope string
}

// listTypes returns n and all types nested in it, in the order of the schema's text.
func listTypes(n *avro.SchemaNode, scope string) []scopedType {
	all := []scopedType{{n, scope}}
	for i := range n.Fields {
		all = append(all, listTypes(&n.Fields[i].Type, namespaceOf(n))...)
	}
	for i := range n.Branches {
		all = append(all, listTypes(&n.Branches[i], scope)...)
	}
	if element := cmp.Or(n.Items, n.Values); element != nil {
		all = append(all, listTypes(element, scope)...)
	}
	return all
}

// namespaceOf returns the namespace of a named Avro type. A dotted name takes precedence over
// the "namespace" attribute.
func namespaceOf(n *avro.SchemaNode) string {
	if i := strings.LastIndexByte(n.Name, '.'); i >= 0 {
		return n.Name[:i]
	}
	return n.Namespace
}

// sameForm reports whether two Avro schemas have the same Parsing Canonical Form, as defined by
// the Avro specification, and so serialize values identically. If both schemas give a value a
// logical type, the logical types and their scales must be equal too.
func sameForm(a, b string) bool {
	x, errX := parseAvro(a)
	y, errY := parseAvro(b)
	if errX != nil || errY != nil || !bytes.Equal(x.Canonical(), y.Canonical()) {
		return false
	}
	return slices.EqualFunc(listTypes(x.Root(), ""), listTypes(y.Root(), ""), func(s, t scopedType) bool {
		name, scale := logicalType(s.SchemaNode)
		otherName, otherScale := logicalType(t.SchemaNode)
		return name == "" || otherName == "" || (name == otherName && scale == otherScale)
	})
}
