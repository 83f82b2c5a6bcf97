package config

import (
	"strings"

	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/shape"
)

const confluentJSON = "io.confluent.connect.json.JsonSchemaConverter"

// jsonSchema parses the options of Confluent's JsonSchemaConverter.
func (p *parser) jsonSchema(name, prefix string) registryPrinter {
	numeric := strings.EqualFold(p.v.Text(prefix+"decimal.format"), "NUMERIC")
	c := jsonschema.Converter{
		Payload: json.Converter{KeepNulls: p.v.Bool(prefix + "ignore.default.for.nullables"), DecimalNumeric: numeric},
		Numeric: numeric,
		Closed:  !p.v.Bool(prefix + "object.additional.properties"),

		LegacyNumbers: numeric && p.legacyKeySchema(name, prefix+"decimal.format", "if a key column has a DECIMAL default, the key's schema id may differ from the one in cdcd 0.2"),
	}
	r := p.parseConfluentOptions(name, prefix).withSchemaType("JSON", jsonschema.Same)
	r.newPrinter = func(register func(avro.Schema) ([]byte, error)) shape.Printer {
		c.Register = func(s jsonschema.Schema) ([]byte, error) { return register(avro.Schema(s)) }
		return c
	}
	return r
}
