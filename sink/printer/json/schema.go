package json

import (
	"strconv"

	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// kinds maps Kafka Connect types to JsonConverter's type names.
var kinds = [...]string{
	shape.Int8: "int8", shape.Int16: "int16", shape.Int32: "int32", shape.Int64: "int64",
	shape.Float32: "float", shape.Float64: "double", shape.Boolean: "boolean", shape.String: "string",
	shape.Bytes: "bytes", shape.Array: "array", shape.Map: "map", shape.Struct: "struct",
}

// appendSchema appends a schema. field is the field's name, or "" if s is not a field.
// Source: JsonConverter.asJsonSchema.
func (c Converter) appendSchema(dst []byte, s *shape.Schema, field string) []byte {
	dst = append(dst, `{"type":"`...)
	dst = append(dst, kinds[s.Kind]...)
	dst = append(dst, '"')
	dst = c.appendMembers(dst, s)
	dst = append(dst, `,"optional":`...)
	dst = strconv.AppendBool(dst, s.Optional)
	if s.Name != "" {
		dst = appendMember(dst, "name", s.Name)
	}
	if s.Version != 0 || s.ZeroVersion {
		dst = append(dst, `,"version":`...)
		dst = strconv.AppendInt(dst, int64(s.Version), 10)
	}
	if s.Doc != nil {
		dst = appendMember(dst, "doc", *s.Doc)
	}
	dst = appendParams(dst, s.Params)
	if s.Default != nil {
		dst = append(dst, `,"default":`...)
		dst = c.appendValue(dst, s, s.Default)
	}
	if field != "" {
		dst = appendMember(dst, "field", field)
	}
	return append(dst, '}')
}

// appendMembers appends the nested schemas of an array, map or struct.
func (c Converter) appendMembers(dst []byte, s *shape.Schema) []byte {
	switch s.Kind {
	case shape.Array:
		return c.appendSchema(append(dst, `,"items":`...), s.Items, "")
	case shape.Map:
		dst = c.appendSchema(append(dst, `,"keys":`...), s.Keys, "")
		return c.appendSchema(append(dst, `,"values":`...), s.Items, "")
	case shape.Struct:
		dst = append(dst, `,"fields":[`...)
		for i, f := range s.Fields {
			dst = printing.AppendComma(dst, i)
			dst = c.appendSchema(dst, f.Schema, f.Name)
		}
		return append(dst, ']')
	}
	return dst
}

func appendParams(dst []byte, params []shape.Param) []byte {
	if len(params) == 0 {
		return dst
	}
	dst = append(dst, `,"parameters":`...)
	for i, p := range params {
		dst = append(dst, "{,"[min(i, 1)])
		dst = appendString(dst, []byte(p.Key))
		dst = append(dst, ':')
		dst = appendString(dst, []byte(p.Value))
	}
	return append(dst, '}')
}

func appendMember(dst []byte, name, value string) []byte {
	dst = append(dst, `,"`...)
	dst = append(dst, name...)
	dst = append(dst, `":`...)
	return appendString(dst, []byte(value))
}
