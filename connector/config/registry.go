package config

import (
	"encoding/binary"
	"net/http"
	"strings"

	"cdcd/sink/kafka"
	"cdcd/sink/printer/avro"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - A redirect to another server is an error, so that credentials stay with the configured one.
//   - After a mere lookup (auto.register.schemas=false), Java runs no data contract rules. cdcd
//     then stops only for an encryption rule.
//   - Different structs with one name are numbered, as in Value2; Java registers the first for
//     both, or fails.
//   - Apicurio's auto-register.if-exists always reuses or creates a version with the record's
//     schema.
//   - Glue's converter accepts a key or value that is not a struct.

// The Avro converter classes. Debezium adjusts field names for Avro if the connector's
// configuration sets one of these classes. A setting in the worker's configuration does not
// count.
//
// Source: CommonConnectorConfig.isUsingAvroConverter.
const (
	confluentAvro = "io.confluent.connect.avro.AvroConverter"
	apicurioAvro  = "io.apicurio.registry.utils.converter.AvroConverter"
)

func (p *parser) usesAvro() bool {
	for _, name := range []string{"key.converter", "value.converter"} {
		if class := p.v.Text(name); !p.merged.isInherited(name) && (class == confluentAvro || class == apicurioAvro) {
			return true
		}
	}
	return false
}

// registryPrinter serializes records in a format that uses a schema registry.
// [registryPrinter.withClient] connects it to the registry.
type registryPrinter struct {
	avro.Converter

	// newPrinter builds the Protobuf or JSON Schema serializer. Its argument registers a
	// schema. For Avro, newPrinter is nil and the embedded Converter is used.
	newPrinter func(register func(avro.Schema) ([]byte, error)) shape.Printer

	// registry returns the client configuration. It is a function so that printing this struct
	// cannot reveal the credentials.
	registry    func() registry.Config
	subject     func(avro.Schema) (string, error)
	association registry.Association // without a topic
	// group returns a schema's Apicurio artifact group or Glue registry. If the function is nil, the
	// artifact.group-id option is used.
	group    func(avro.Schema) string
	idPrefix func(id int64) []byte        // encodes the schema id before the payload; may be nil
	labels   func(id int64) []shape.Label // encodes the schema id as record headers; may be nil

	id32 bool // idPrefix writes the id as a 32-bit integer
}

// withSchemaType returns a copy of r for a schema type other than Avro. The callback reports
// whether two schemas encode values identically.
func (r registryPrinter) withSchemaType(kind string, same func(local, registered string) bool) registryPrinter {
	c := r.registry()
	c.Type, c.Same, c.OtherSpelling = kind, same, nil
	r.registry = func() registry.Config { return c }
	return r
}

// KeepsNulls reports whether the printer is Avro's, and never replaces NULL with a default.
func (r registryPrinter) KeepsNulls() bool { return r.KeepNulls }

// confluentAvro parses the options of Confluent's AvroConverter.
func (p *parser) confluentAvro(name, prefix string) registryPrinter {
	r, docs := p.parseConfluentOptions(name, prefix), prefix+"discard.type.doc.default"
	r.Converter = avro.Converter{
		NoMeta:      !p.v.Bool(prefix + "connect.meta.data"),
		KeepNulls:   p.v.Bool(prefix + "ignore.default.for.nullables"),
		Scrub:       p.v.Bool(prefix + "scrub.invalid.names"),
		FieldDocs:   p.v.Bool(docs) && !p.legacyKeySchema(name, docs, "if a key column has a comment, the key's schema id differs from the one in cdcd 0.2"),
		BareBytes:   true,
		LegacyNames: p.legacyStructNames(name),
	}
	return r
}

// parseConfluentOptions reads the options that Confluent's three converters share.
func (p *parser) parseConfluentOptions(name, prefix string) registryPrinter {
	v, side := p.v, strings.TrimSuffix(name, ".converter")
	c := registry.Config{
		Name: name, Normalize: v.Bool(prefix + "normalize.schemas"), Header: http.Header{},
		OtherSpelling: avro.WidenFloatDefaults, DisabledRules: p.disabledRules(prefix + "rule.executors"),
	}
	p.checkConfluentOptions(prefix)
	p.registryTLS(&c, prefix+"schema.registry.")
	p.parseConfluentLogin(&c, prefix)
	p.parseConfluentProxy(&c, prefix)
	p.registryURLs(&c, prefix+"schema.registry.url")
	if !v.Bool(prefix + "auto.register.schemas") {
		switch id := v.Int(prefix + "use.schema.id"); {
		case id >= 0:
			c.Find, c.ID = registry.Fixed, id
		case v.Bool(prefix + "use.latest.version"):
			c.Find = registry.Latest
		default:
			c.Find = registry.LookUp
		}
	}
	r := p.parseSubjectStrategy(prefix, side)
	r.registry = func() registry.Config { return c }
	r.idPrefix, r.id32 = encodeID32, true
	return r
}

func encodeID32(id int64) []byte { return binary.BigEndian.AppendUint32([]byte{0}, uint32(id)) }
func encodeID64(id int64) []byte { return binary.BigEndian.AppendUint64([]byte{0}, uint64(id)) }

// registryURLs parses the registry's URLs. Credentials in a URL are used only if no others are
// configured.
func (p *parser) registryURLs(c *registry.Config, name string) {
	urls, user, err := registry.ParseURLs(p.v.List(name))
	if err != nil {
		p.fail(name, "%v", err)
		return
	}
	c.URLs = urls
	if user != nil && c.Header.Get("Authorization") == "" {
		password, _ := user.Password()
		c.Header.Set("Authorization", basicAuth(user.Username()+":"+password))
	}
}

// registryTLS parses the registry's ssl.* options. If none is set, the system defaults apply.
func (p *parser) registryTLS(c *registry.Config, prefix string) {
	props := map[string]string{}
	for name, value := range p.v.Under(prefix + "ssl.") {
		props["ssl."+name] = value
	}
	if len(props) == 0 {
		return
	}
	props["security.protocol"] = "SSL"
	parsed, err := kafka.ParseProperties(prefix, props)
	p.errs = append(p.errs, err)
	c.TLS, c.Trusted = parsed.TLS, parsed.Trusted
}
