package config

import (
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/json"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

const apicurioJSON = "io.apicurio.registry.utils.converter.ExtJsonConverter"

// extJSONPrinter serializes records as JSON with a schema id, like Apicurio's ExtJsonConverter.
// [OpenRegistry] connects it to the schema registry each time the connector starts.
type extJSONPrinter struct {
	json.Converter

	registry func() registry.Config // a function, so that fmt cannot print the credentials
	subject  func(topic string) (string, error)
}

// extJSON parses the options of Apicurio's ExtJsonConverter.
func (p *parser) extJSON(name, prefix string) shape.Printer {
	if latest := prefix + "apicurio.registry.find-latest"; p.v.Bool(latest) && !p.v.Bool(prefix+"apicurio.registry.auto-register") {
		p.fail(latest, "is not supported with ExtJsonConverter; set auto-register=true, or remove this option and register the schema first")
	}
	c := p.apicurioRegistry(name, prefix)
	c.Artifact, c.GlobalID = "KCONNECT", p.apicurioRelease(prefix, true) == 2
	artifact := p.apicurioArtifacts(name, prefix, false)
	subject := func(topic string) (string, error) { return artifact.subject(avro.Schema{Topic: topic}) }
	text := p.parseJSONConverter(name, prefix)
	text.Schemas = false
	return extJSONPrinter{Converter: text, registry: func() registry.Config { return c }, subject: subject}
}
