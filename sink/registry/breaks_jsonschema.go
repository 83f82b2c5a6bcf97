package registry

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// jsonSchema holds the constraints that the JSON Schema converter writes.
type jsonSchema struct {
	Type                 string
	ConnectType          string       `json:"connect.type"`
	OneOf                []jsonSchema // null and one other type
	Properties           map[string]jsonSchema
	Items                *jsonSchema
	AdditionalProperties any
}

// jsonSchemaBreaks is [Breaks] for JSON Schema.
// Source: io.confluent.kafka.schemaregistry.json.diff.
func jsonSchemaBreaks(written, next string) []Incompatibility {
	var w, r jsonSchema
	if json.Unmarshal([]byte(written), &w) != nil || json.Unmarshal([]byte(next), &r) != nil {
		return nil
	}
	return compareJSONSchemas(r, w, "")
}

func (s jsonSchema) nonNull() jsonSchema {
	if len(s.OneOf) > 0 {
		return s.OneOf[len(s.OneOf)-1]
	}
	return s
}

func compareJSONSchemas(reader, writer jsonSchema, at string) (all []Incompatibility) {
	if writer.OneOf != nil && reader.OneOf == nil {
		return []Incompatibility{{Field: at, Rule: "TYPE_CHANGED", Why: "NULL values cannot be read with the new schema"}}
	}
	reader, writer = reader.nonNull(), writer.nonNull()
	switch {
	case reader.ConnectType == "bytes" && writer.ConnectType == "bytes": // even if one is a numeric decimal
		return nil
	case reader.Type != writer.Type && (reader.Type != "number" || writer.Type != "integer"):
		return []Incompatibility{{Field: at, Rule: "TYPE_CHANGED", Why: writer.Type + " cannot be read as " + reader.Type}}
	case reader.Items != nil && writer.Items != nil:
		return compareJSONSchemas(*reader.Items, *writer.Items, at)
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(reader.Properties)), maps.Keys(writer.Properties))
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		r, read := reader.Properties[name]
		w, written := writer.Properties[name]
		field := strings.TrimPrefix(at+"."+name, ".")
		switch {
		case read && written:
			all = append(all, compareJSONSchemas(r, w, field)...)
		case read && writer.AdditionalProperties == nil:
			all = append(all, Incompatibility{Field: field, Rule: "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", Why: "it is new, and object.additional.properties is true"})
		case written && reader.AdditionalProperties != nil:
			all = append(all, Incompatibility{Field: field, Rule: "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL", Why: "it was removed, and object.additional.properties is false"})
		}
	}
	return all
}
