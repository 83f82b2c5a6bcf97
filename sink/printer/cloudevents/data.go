package cloudevents

import (
	"encoding/binary"
	"strconv"

	"cdcd/sink/shape"
)

// eventData is the data attribute of an event.
type eventData struct {
	node   *shape.Node
	schema *shape.Node   // the dataschema attribute; nil if the data is inline
	late   *blockPatcher // inserts transaction metadata into Avro data; nil if not needed
}

func (e *composer) contentType() string {
	if e.Data != nil {
		return "application/avro"
	}
	return "application/json"
}

// buildData returns the data attribute of the CloudEvent. Normally the data contains only the
// "before" and "after" fields. If the source is MariaDB or the metadata comes from headers, the
// data is the whole record value.
//
// Source: RecordAndMetadataBaseImpl.dataSchema, RecordAndMetadataHeaderImpl.dataSchema.
func (e *composer) buildData() eventData {
	s := shape.Schema{Kind: shape.Struct, Name: "io.debezium.connector." + e.Connector + ".Data"}
	if e.Headers.DataName {
		v, known := e.requiredHeader("dataSchemaName").Known()
		s.Name = string(v.Bytes)
		if !known {
			e.setError("header dataSchemaName must be a constant, but its value depends on the row; use a fixed value, or dataSchemaName:generate in metadata.source")
		}
	}
	if e.Connector != "mysql" || e.Headers.Change {
		s.Fields = e.value.Schema.Fields
		return eventData{node: &shape.Node{Schema: &s, Source: e.value.Source, Parts: e.value.Parts}}
	}
	rows := []string{"before", "after"}
	var parts []*shape.Node
	for _, name := range rows {
		n := e.value.Field(name)
		if n == nil {
			e.setError("the change event lacks the field %s; change the transform that removes it", name)
			return eventData{}
		}
		parts = append(parts, n)
	}
	return eventData{node: s.Struct(rows, parts)}
}

// encodeData registers the data's schema and returns the data as a Bytes node.
func (e *composer) encodeData(topic string, d eventData) eventData {
	if e.Apart {
		topic += "-data"
	}
	write, err := e.Data.Writer(topic, d.node.Schema)
	if err != nil {
		e.setError("data: %w", err)
		return d
	}
	const minPrefixLen = 5                 // a zero magic byte and a four-byte schema ID
	prefix := write(nil, new(shape.Value)) // encoding null produces only the prefix
	if len(prefix) < minPrefixLen {
		e.setError("the encoded CloudEvents data attribute does not start with a schema ID")
		return d
	}
	id := int32(binary.BigEndian.Uint32(prefix[1:]))
	known := withoutLate(d.node)
	result := eventData{
		schema: stringNode(e.Registry + "/schemas/ids/" + strconv.Itoa(int(id))),
		node: &shape.Node{Schema: shape.Plain(shape.Bytes), Source: shape.Computed(func(r *shape.Row) (_ shape.Value, err error) {
			if r.Whole, err = known.Value(r); err != nil {
				return shape.Value{}, err
			}
			return r.Room.Written(&r.Whole, write), nil
		})},
	}
	if containsLate(d.node) {
		result.late = &blockPatcher{printer: e.Data, prefixLen: len(prefix), data: d.node}
	}
	return result
}

// withoutLate returns n with null in place of its transaction metadata, which is known only
// after encoding.
func withoutLate(n *shape.Node) *shape.Node {
	if _, late := n.Source.(shape.Late); late {
		return &shape.Node{Schema: n.Schema, Source: shape.Constant{}}
	}
	if n.Source != nil {
		return n
	}
	result := &shape.Node{Schema: n.Schema, Parts: make([]*shape.Node, len(n.Parts))}
	for i, part := range n.Parts {
		result.Parts[i] = withoutLate(part)
	}
	return result
}
