package cloudevents

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// composer builds a CloudEvent from a record.
type composer struct {
	Converter

	value       *shape.Node
	source, op  *shape.Node
	transaction *shape.Node // the change's transaction metadata; nil if there is none
	header      func(name string) *shape.Node

	names []string
	parts []*shape.Node
	err   error // the first error
}

// Envelop implements [shape.Enveloper].
// Source: CloudEventsConverter.fromConnectData, convertToCloudEventsFormat.
func (c Converter) Envelop(topic string, value *shape.Node, header func(name string) *shape.Node) (*shape.Envelope, error) {
	if value == nil || value.IsNull() {
		return nil, nil
	}
	e := &composer{Converter: c, value: value, header: header}
	if c.Contract {
		return e.envelopContract(topic)
	}
	switch found := e.findMetadata(); {
	case !found && e.err != nil && value.Source != nil:
		return &shape.Envelope{Value: e.errorNode()}, nil
	case !found:
		return nil, e.err
	}
	data := e.buildData()
	if c.Data != nil && e.err == nil {
		data = e.encodeData(topic, data)
	}
	e.addCoreAttributes()
	e.addAttribute("datacontenttype", stringNode(e.contentType()))
	if data.schema != nil {
		e.addAttribute("dataschema", data.schema)
	}
	if c.Trace {
		e.addAttribute("traceparent", e.requiredHeader("traceparent"))
	}
	if c.Extensions {
		e.addExtensions()
	}
	e.addAttribute("data", data.node)
	name := e.schemaName()
	if e.err != nil {
		return nil, e.err
	}
	result := &shape.Envelope{Value: (&shape.Schema{Kind: shape.Struct, Name: name}).Struct(e.names, e.parts)}
	if data.late != nil {
		result.Complete = data.late.patchEvent
		if c.Apart {
			data.late.event = result.Value.Schema
		}
	}
	return result, nil
}

func (e *composer) addAttribute(name string, n *shape.Node) {
	if slices.Contains(e.names, name) && e.err == nil {
		e.err = problem.Errorf("format.field-name", "the event has two attributes named %s; rename the field that a transform added to the source struct", name)
	}
	e.names, e.parts = append(e.names, name), append(e.parts, n)
}

func (e *composer) setError(format string, args ...any) {
	if e.err == nil {
		e.err = fmt.Errorf(format, args...)
	}
}

// findMetadata locates source, op and transaction. It returns false after an error, or if the
// record is not a change and thus produces no event.
func (e *composer) findMetadata() bool {
	s := e.value.Schema
	switch {
	case e.Headers.Change:
		e.source, e.op, e.transaction = e.header("source"), e.header("op"), e.header("transaction")
		if e.source == nil || e.op == nil {
			return false
		}
		if s.Kind != shape.Struct {
			e.setError("the record value must be a struct to be used as CloudEvents data, but has type %s", s)
		}
	case s.Name == "":
		e.setError("cannot recognize a change event, because its %s schema has no name; set metadata.source=header", s)
	case !strings.HasSuffix(s.Name, ".Envelope"):
		return false
	default:
		e.source, e.op, e.transaction = e.value.Field("source"), e.value.Field("op"), e.value.Field("transaction")
		if e.source == nil || e.op == nil {
			e.setError("the change event lacks the source or op field; change the transform that removes it")
		}
	}
	return e.err == nil
}

// sourceField returns a field of the source block.
func (e *composer) sourceField(field string) *shape.Node {
	if n := e.source.Field(field); n != nil {
		return n
	}
	e.setError("the source block has no field %s, which CloudEventsConverter needs; change the transform that removes it", field)
	return stringNode("")
}

// addCoreAttributes adds the attributes that every event has.
// Source: CloudEventsMaker, MySqlCloudEventsMaker, MariaDbCloudEventsMaker.
func (e *composer) addCoreAttributes() {
	var id, kind *shape.Node
	id = shape.Joined(stringNode("name:"), e.sourceField("name"), stringNode(";file:"), e.sourceField("file"), stringNode(";pos:"), e.sourceField("pos"))
	if e.Headers.ID {
		id = e.requiredHeader("id")
	}
	kind = stringNode("io.debezium.connector." + e.Connector + ".DataChangeEvent")
	if e.Headers.Type {
		kind = e.requiredHeader("type")
	}
	e.addAttribute("id", e.propagateNull(id))
	e.addAttribute("source", shape.Joined(stringNode("/debezium/"+e.Connector+"/"), e.sourceField("name")))
	e.addAttribute("specversion", stringNode("1.0"))
	e.addAttribute("type", kind)
	e.addAttribute("time", timeNode(e.sourceField("ts_ms"), appendTime))
}

// addExtensions adds op, and the fields of source and transaction, as extension attributes.
func (e *composer) addExtensions() {
	e.addAttribute(ExtensionName("op"), &shape.Node{Schema: shape.Plain(shape.String), Source: e.op.Source})
	for _, f := range e.source.Schema.Fields {
		e.addAttribute(ExtensionName(f.Name), e.convertAttribute("source."+f.Name, e.sourceField(f.Name)))
	}
	var block []*shape.Node // fields of the transaction metadata; empty if it is null
	if e.transaction != nil {
		block = e.transaction.Open()
	}
	for i, name := range []string{"id", "total_order", "data_collection_order"} {
		n := stringNode("")
		n.Source = (shape.Constant{})
		if i < len(block) {
			n = e.convertAttribute("transaction."+name, block[i])
		}
		e.addAttribute(ExtensionName("tx"+name), &shape.Node{Schema: n.Schema.Maybe(), Source: n.Source})
	}
}

// schemaName is the name of the event's schema.
func (e *composer) schemaName() string {
	name := stringNode(e.Name)
	if e.Name == "" {
		name = shape.Joined(e.sourceField("name"), stringNode("."), e.sourceField("db"), stringNode(".CloudEvents.Envelope"))
	}
	v, ok := name.Known()
	if !ok {
		e.setError("cannot derive the schema name, because the source.db field can differ between rows; set schema.cloudevents.name")
	}
	return shape.AdjustSchemaName(e.Adjust, string(v.Bytes))
}
