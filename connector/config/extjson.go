package config

import (
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/json"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

const apicurioJSON = "io.apicurio.registry.utils.converter.ExtJsonConverter"

// numberedJSON writes JSON with the numbers that its schemas have in a registry, which a
// session asks.
type numberedJSON struct {
	json.Converter

	registry func() registry.Config // as with [registered]
	subject  func(topic string) (string, error)
}

// extJSON reads Apicurio's ExtJsonConverter of keys or values.
func (p *parser) extJSON(name, prefix string) shape.Printer {
	if latest := prefix + "apicurio.registry.find-latest"; p.v.Bool(latest) && !p.v.Bool(prefix+"apicurio.registry.auto-register") {
		p.fail(latest, "is not there with ExtJsonConverter: want auto-register=true, or the schema in the registry")
	}
	c := p.apicurioRegistry(name, prefix)
	c.Artifact, c.GlobalID = "KCONNECT", p.apicurioRelease(prefix, true) == 2
	artifact := p.apicurioArtifacts(name, prefix, false)
	subject := func(topic string) (string, error) { return artifact.subject(avro.Schema{Topic: topic}) }
	text := p.json(name, prefix)
	text.Schemas = false
	return numberedJSON{Converter: text, registry: func() registry.Config { return c }, subject: subject}
}
