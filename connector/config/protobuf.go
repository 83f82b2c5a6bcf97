package config

import (
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
)

const confluentProtobuf = "io.confluent.connect.protobuf.ProtobufConverter"

// parseProtobuf parses the options of Confluent's ProtobufConverter.
func (p *parser) parseProtobuf(name, prefix string) registryPrinter {
	c := protobuf.Converter{
		Optional:  p.v.Bool(prefix + "optional.for.nullables"),
		Wrappers:  p.v.Bool(prefix + "wrapper.for.nullables"),
		KeepNulls: p.v.Bool(prefix + "ignore.default.for.nullables"),
		Scrub:     p.v.Bool(prefix + "scrub.invalid.names"),
	}
	singleValue := p.countTransforms("ExtractField$Key", "EventRouter") > 0 &&
		p.legacyKeySchema(name, name, "if a record key is not a struct, its Protobuf schema id differs from the one in cdcd 0.2")
	c.LegacySchemas = p.legacyStructNames(name) || singleValue
	r := p.parseConfluentOptions(name, prefix).withSchemaType("PROTOBUF", protobuf.Same)
	r.newPrinter = func(register func(avro.Schema) ([]byte, error)) shape.Printer {
		c.Register = func(s protobuf.Schema) ([]byte, error) { return register(avro.Schema(s)) }
		return c
	}
	return r
}
