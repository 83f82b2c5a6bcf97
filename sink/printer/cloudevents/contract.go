package cloudevents

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"

	"cdcd/event"
	"cdcd/sink/shape"
)

// envelopContract wraps the value of a contract's record, which becomes the data attribute.
func (e *composer) envelopContract(topic string) (*shape.Envelope, error) {
	data := eventData{node: e.value}
	if e.Data != nil {
		data = e.encodeData(topic, data)
	}
	e.addAttribute("id", &shape.Node{Schema: shape.Plain(shape.String), Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		return r.Room.Number(0, appendRandomUUID), nil
	})})
	e.addAttribute("source", stringNode("/cdcd/"+topic))
	e.addAttribute("specversion", stringNode("1.0"))
	e.addAttribute("type", e.value.Field("type"))
	e.addAttribute("time", timeNode(e.value.Field("time"), func(dst []byte, us int64) []byte { return event.CivilAt(us).AppendInstant(dst, 6) }))
	e.addAttribute("datacontenttype", stringNode(e.contentType()))
	if data.schema != nil {
		e.addAttribute("dataschema", data.schema)
	}
	if e.Trace { // optional, because snapshot rows and untagged statements have no trace
		trace := e.requiredHeader("traceparent")
		e.addAttribute("traceparent", &shape.Node{Schema: trace.Schema.Maybe(), Source: trace.Source})
	}
	e.addAttribute("data", data.node)
	if e.err != nil {
		return nil, e.err
	}
	name := e.value.Schema.Name
	s := shape.Schema{Kind: shape.Struct, Name: name[:strings.LastIndexByte(name, '.')+1] + "CloudEvent"}
	return &shape.Envelope{Value: s.Struct(e.names, e.parts)}, nil
}

// appendRandomUUID appends a version 4 UUID. A binlog position would not be a unique id: the rows
// in a snapshot or a compressed transaction share one, and a resumed event renumbers its rows.
// CloudEvents allows a duplicate to have a new id, but consumers drop a distinct event with a used one.
func appendRandomUUID(dst []byte, _ int64) []byte {
	high, low := rand.Uint64(), rand.Uint64() //nolint:gosec // an id must be unique, not secret
	var b [16]byte
	binary.BigEndian.PutUint64(b[:8], high&^0xf000|0x4000)
	binary.BigEndian.PutUint64(b[8:], low>>2|1<<63)
	return shape.AppendUUID(dst, &b)
}
