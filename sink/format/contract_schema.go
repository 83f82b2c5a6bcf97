package format

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/sink/contract"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/printer/plain"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// ContractSchemas returns the Kafka Connect schemas of the records of c. They depend only on c.
func (*Encoder) ContractSchemas(c *contract.Contract) (key, value *shape.Schema) {
	namespace := contractNamespace(c.Topic)
	key = &shape.Schema{Kind: shape.Struct, Name: namespace + ".Key"}
	data := &shape.Schema{Kind: shape.Struct, Name: namespace + ".Data", Optional: true}
	var row *shape.Schema
	for _, s := range c.Sources {
		row = data
		if s.Name != "" {
			row = &shape.Schema{Kind: shape.Struct, Name: namespace + "." + strings.ToUpper(s.Name[:1]) + s.Name[1:] + "Data", Optional: true}
			data.Fields = append(data.Fields, shape.Field{Name: s.Name, Schema: row})
		}
		for i := range s.Fields {
			if f := &s.Fields[i]; !f.Hidden {
				row.Fields = append(row.Fields, shape.Field{Name: f.Name, Schema: publishedSchema(c, f)})
			}
		}
	}
	for _, name := range c.Key {
		key.Fields = append(key.Fields, shape.Field{Name: name, Schema: row.Field(name)})
	}
	time := contract.Field{Type: contract.Type{Kind: contract.Timestamp}}
	return key, &shape.Schema{Kind: shape.Struct, Name: namespace + ".Event", Fields: []shape.Field{
		{Name: "type", Schema: shape.Plain(shape.String)},
		{Name: "time", Schema: time.Schema()},
		{Name: "data", Schema: data},
		{Name: "previous", Schema: data},
	}}
}

// contractNamespace converts a topic name to a valid Avro namespace and Protobuf package.
func contractNamespace(topic string) string {
	parts := strings.Split(topic, ".")
	for i, part := range parts {
		parts[i] = cmp.Or(shape.AdjustFieldName(string(NamesAvro), part), "_")
	}
	return strings.Join(parts, ".")
}

// RegisterContract passes the schemas of c to the key and value converters, exactly as
// [Encoder.Plan] does, but without a table.
func (enc *Encoder) RegisterContract(c *contract.Contract) error {
	key, value := enc.ContractSchemas(c)
	none := nullNode(value.Field("data"))
	_, err := enc.newContractCompiler(c).compileForm(&transform.Record{
		Topic: c.Topic, Key: givenNode(key, 0), Value: eventNode(value, "", none, none), Headers: enc.tags,
	}, nil)
	return err
}

func nullNode(s *shape.Schema) *shape.Node { return &shape.Node{Schema: s, Source: shape.Constant{}} }

// eventNode returns the value of a contract's record.
func eventNode(s *shape.Schema, eventType string, data, previous *shape.Node) *shape.Node {
	return &shape.Node{Schema: s, Parts: []*shape.Node{
		{Schema: s.Field("type"), Source: shape.Constant{Value: shape.Text(eventType)}},
		{Schema: s.Field("time"), Source: shape.EventInt(func(e *shape.Event) (int64, bool) { return eventMicros(e.Meta), true })},
		data, previous,
	}}
}

func (enc *Encoder) newContractCompiler(c *contract.Contract) *compiler {
	comp := enc.newCompiler(c.Topic)
	comp.forContract, comp.keys.printer, comp.values.printer = true, contractPrinter(enc.key), contractPrinter(enc.value)
	return comp
}

// contractPrinter overrides the converter options that would break a contract.
func contractPrinter(p shape.Printer) shape.Printer {
	switch c := p.(type) {
	case protobuf.Converter:
		c.Optional = c.Optional || !c.Wrappers // otherwise NULL and zero have the same encoding
		c.Gregorian = true
		return c
	case jsonschema.Converter:
		c.Closed = true // a new property of an open object is not backward compatible
		return c
	case cloudevents.Converter:
		c.Contract = true
		return c
	case plain.Bytes:
		if c.Delegate != nil {
			return contractPrinter(c.Delegate)
		}
	}
	return p
}

// checkContractConverters returns an error if a converter cannot write a contract's records.
func (enc *Encoder) checkContractConverters() error {
	for _, c := range enc.cfg.Contracts {
		key, value := enc.ContractSchemas(c)
		if err := enc.checkContractPrinter(enc.key, key); err != nil {
			return fmt.Errorf("key.converter: contract %s: %w", c.Topic, err)
		}
		if err := enc.checkContractPrinter(enc.value, value); err != nil {
			return fmt.Errorf("value.converter: contract %s: %w", c.Topic, err)
		}
	}
	return nil
}

func (enc *Encoder) checkContractPrinter(p shape.Printer, s *shape.Schema) error {
	switch c := contractPrinter(p).(type) {
	case plain.Number, plain.Bytes:
		return errors.New("this converter cannot write a struct; use JSON, Avro or Protobuf, or move the contract to another connector")
	case plain.String:
		if name := findBytesField(s); name != "" {
			return fmt.Errorf("StringConverter would write only the length of the bytes field %s; use another converter", name)
		}
	case cloudevents.Converter:
		if c.Trace && !slices.Contains(enc.cfg.Tags, "traceparent") {
			return errors.New("opentelemetry.tracing.attributes.enable needs the traceparent header; add traceparent to cdcd.context.headers")
		}
	}
	return nil
}

// findBytesField returns the name of a field of type bytes at any depth, or "" if there is none.
func findBytesField(s *shape.Schema) string {
	for _, f := range s.Fields {
		if f.Schema.Kind == shape.Bytes && f.Schema.Name != shape.DecimalName {
			return f.Name
		}
		if name := findBytesField(f.Schema); name != "" {
			return name
		}
	}
	return ""
}
