package config

import (
	"cmp"
	"encoding/binary"
	"errors"
	"net/http"
	"strings"

	"cdcd/connector/property"
	"cdcd/sink/printer/avro"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

const (
	apicurioOptions = "apicurio.registry."
	apicurioVersion = "cdcd.apicurio.version"
)

// apicurioAvro parses the options of Apicurio's AvroConverter. hasHeaders is false inside
// CloudEventsConverter, which cannot write headers.
func (p *parser) apicurioAvro(name, prefix string, hasHeaders bool) registryPrinter {
	side, options := strings.TrimSuffix(name, ".converter"), prefix+apicurioOptions
	framingOf := func(release int) apicurioFraming { return p.apicurioFraming(release, side, options, hasHeaders) }
	release := p.apicurioRelease(prefix, framingOf(2) != framingOf(3))
	framing := framingOf(release)
	p.checkApicurioAvroOptions(options, framing.header != "")
	if framing.header == "" && framing.size == 0 {
		p.fail(options+"id-handler", "is not supported: want one of Apicurio's own handlers")
	}
	if old := p.legacyFraming(side, options, hasHeaders); release == 2 && old != framing &&
		p.legacyKeys(name, "Apicurio's converter writes the schema id with a different location or size than cdcd 0.2") {
		framing = old
	}
	if dereference := options + "dereference-schema"; release == 3 && !p.v.Set(dereference) {
		p.warn(dereference, "is not set, but cdcd behaves as if it were true, so a schema with nested records gets a different id than with Apicurio's converter")
	}

	c := p.apicurioRegistry(name, prefix)
	c.GlobalID = framing.id == "globalId"
	r := p.apicurioArtifacts(name, prefix, true)
	r.registry = func() registry.Config { return c }
	r.Converter = avro.Converter{
		NoMeta:      !p.v.Bool(prefix + "connect.meta.data"),
		BareRecords: !p.legacyUnions(name),
		ScaleLast:   release == 3,
		LegacyNames: p.legacyStructNames(name),
	}
	switch framing.size {
	case 4:
		r.idPrefix, r.id32 = encodeID32, true
	case 8:
		r.idPrefix = encodeID64
	default:
		r.labels = func(id int64) []shape.Label {
			return []shape.Label{
				{Name: framing.header, Value: binary.BigEndian.AppendUint64(nil, uint64(id))},
				{Name: "apicurio." + side + ".encoding", Value: []byte("BINARY")},
			}
		}
	}
	return r
}

// apicurioRelease returns the major release of Apicurio's converter, 2 or 3, whose wire format
// cdcd writes. It warns if the choice affects the records and cannot be inferred from the
// configuration.
func (p *parser) apicurioRelease(prefix string, matters bool) int {
	name := prefix + apicurioVersion
	var handler apicurioIDHandler // the id-handler class implies an Apicurio release
	if option := prefix + apicurioOptions + "id-handler"; p.v.Set(option) {
		handler = apicurioIDHandlers()[strings.TrimSpace(p.v.Text(option))]
	}
	switch {
	case p.v.Choice(name) == "3" || (!p.v.Set(name) && (handler.release == 3 || (handler.release == 0 && p.urlImpliesRelease3(prefix)))):
		if !p.legacyKeys(name, "release 3 of Apicurio's converter writes schema ids differently") {
			return 3
		}
	case matters && !p.v.Set(name) && handler.release == 0:
		p.warn(name, "is not set, so records have the format of release 2 of Apicurio's converter; set it to 2, or to 3 for the format of Debezium 3.6")
	}
	return 2
}

// urlImpliesRelease3 reports whether the URL has the API that only release 3 of the converter can
// use. It records an error if a reference or a secret hides the API, because offline checks could
// not determine the format, and a new value would move keys without an edit.
func (p *parser) urlImpliesRelease3(prefix string) bool {
	name, url := prefix+apicurioVersion, prefix+apicurioOptions+"url"
	if p.v.Wrong(name) { // may be an unresolved reference
		return false
	}
	if isApicurioAPI3(property.Mask(property.Map{url: p.merged.props[url]})[url]) {
		p.warn(name, "is not set, so the URL selects the format of release 3 of Apicurio's converter; "+
			"set it to 3 or, if the topics have the format of release 2, to 2, so that keys keep their partitions")
		return true
	}
	if isApicurioAPI3(p.v.Text(url)) {
		p.fail(name, "is required if the URL for Apicurio's API 3 is a ${…} reference or a secret; set it to 3, or to 2 if the topics have the format of release 2")
	}
	return false
}

// isApicurioAPI3 reports whether the first URL of a list selects version 3 of Apicurio's API.
func isApicurioAPI3(urls string) bool {
	first, _, _ := strings.Cut(urls, ",")
	return strings.HasSuffix(strings.TrimRight(strings.TrimSpace(first), "/"), "/apis/registry/v3")
}

// apicurioFraming describes how a record carries its schema id.
type apicurioFraming struct {
	id     string // the kind of schema id: globalId or contentId
	size   int    // bytes in the schema id prefix; 0 if the id is in a header
	header string // the name of the header that carries the id, if any
}

// apicurioIDHandler describes a class that writes the schema id before the data.
type apicurioIDHandler struct{ release, size int }

func apicurioIDHandlers() map[string]apicurioIDHandler {
	const serde = "io.apicurio.registry.serde."
	return map[string]apicurioIDHandler{
		serde + "DefaultIdHandler": {2, 8}, serde + "Legacy4ByteIdHandler": {2, 4},
		serde + "Default4ByteIdHandler": {3, 4}, serde + "OptimisticFallbackIdHandler": {3, 4}, serde + "Legacy8ByteIdHandler": {3, 8},
	}
}

// apicurioFraming determines how records carry their schema id, using the defaults of the given
// Apicurio release. If headers are enabled, the options that put the id before the payload are
// ignored.
// Source: AbstractKafkaSerializer.serialize in release 2, KafkaSerializer.serialize in release
// 3.
func (p *parser) apicurioFraming(release int, side, options string, hasHeaders bool) apicurioFraming {
	f, inHeaders := apicurioFraming{id: p.v.Choice(options + "use-id"), size: 8}, p.v.Bool(options+"headers.enabled")
	if release == 3 {
		f.size, inHeaders = 4, inHeaders && p.v.Set(options+"headers.enabled")
		if !p.v.Set(options + "use-id") {
			f.id = "contentId"
		}
	}
	switch handler := options + "id-handler"; {
	case inHeaders && hasHeaders:
		name := strings.TrimSpace(p.v.Text(options + "headers." + side + "." + f.id + ".name"))
		f.size, f.header = 0, cmp.Or(name, "apicurio."+side+"."+f.id)
	case release == 2 && p.v.Bool(options+"as-confluent"):
		f.size = 4
	case p.v.Set(handler):
		f.size = apicurioIDHandlers()[strings.TrimSpace(p.v.Text(handler))].size
	}
	return f
}

// legacyFraming returns how cdcd 0.2 wrote the schema id. In that release, the as-confluent
// option overrode headers.enabled, and id-handler and custom header names were ignored.
func (p *parser) legacyFraming(side, options string, hasHeaders bool) apicurioFraming {
	id := p.v.Choice(options + "use-id")
	switch {
	case p.v.Bool(options + "as-confluent"):
		return apicurioFraming{id: id, size: 4}
	case p.v.Bool(options+"headers.enabled") && hasHeaders:
		return apicurioFraming{id: id, header: "apicurio." + side + "." + id}
	}
	return apicurioFraming{id: id, size: 8}
}

// apicurioRegistry parses the registry's connection and schema lookup options.
func (p *parser) apicurioRegistry(name, prefix string) registry.Config {
	v, options := p.v, prefix+apicurioOptions
	p.checkApicurioOptions(options)
	c := registry.Config{Name: name, API: registry.Apicurio, Header: http.Header{}}
	if v.Set(options + "artifact.group-id") {
		c.Group = v.Text(options + "artifact.group-id")
	}
	p.parseApicurioLogin(&c, prefix)
	p.parseEnvironmentProxy(&c, prefix)
	p.registryURLs(&c, options+"url")
	if ifExists := options + "auto-register.if-exists"; v.Text(ifExists) == "FIND_OR_CREATE_VERSION" {
		p.dropWarnings(ifExists) // the name of the default in release 3
	}
	canonicalize := options + "canonicalize"
	if isApicurioAPI3(v.Text(options + "url")) {
		c.Normalize = v.Bool(p.use(canonicalize))
	} else if v.Bool(canonicalize) && !v.Wrong(options+"url") {
		p.warnings = append(p.warnings, property.Warning{Name: canonicalize, Differs: true, Text: "has no effect: it applies only to /apis/registry/v3, and the registry URL names another API"})
	}
	p.registryTLS(&c, options+"request.")
	if !v.Bool(options + "auto-register") {
		c.Find = registry.LookUp
		if v.Bool(options + "find-latest") {
			c.Find = registry.Latest
		}
	}
	return c
}

// apicurioArtifacts parses the options that determine the Apicurio artifact ID and group under
// which a schema is registered. It sets only r.subject and r.group. Strategies based on the
// Avro record name are rejected unless isAvro is true.
// Source: AbstractSchemaResolver.resolveArtifactReference.
func (p *parser) apicurioArtifacts(name, prefix string, isAvro bool) (r registryPrinter) {
	side, option := strings.TrimSuffix(name, ".converter"), prefix+apicurioOptions+"artifact-resolver-strategy"
	strategy := strings.TrimPrefix(strings.TrimSpace(p.v.Text(option)), "io.apicurio.registry.serde.")
	if strategy = cmp.Or(strategy, "strategy.TopicIdStrategy"); strategy != "strategy.TopicIdStrategy" &&
		p.legacyKeySchema(name, option, "cdcd 0.2 and Debezium register the key schema as different Apicurio artifacts") {
		strategy = "strategy.TopicIdStrategy"
	}
	namespace := func(s avro.Schema) string { return s.Name[:max(0, strings.LastIndexByte(s.Name, '.'))] }
	byRecord := func(artifact func(avro.Schema) string) func(avro.Schema) (string, error) {
		return func(s avro.Schema) (string, error) {
			if s.Name == "" {
				return "", errors.New("cannot name the Apicurio artifact after the Avro record type, because the " + side + " is not a struct; use TopicIdStrategy")
			}
			return artifact(s), nil
		}
	}
	switch {
	case strategy == "strategy.TopicIdStrategy":
		r.subject = func(s avro.Schema) (string, error) { return s.Topic + "-" + side, nil }
	case strategy == "strategy.SimpleTopicIdStrategy":
		r.subject = func(s avro.Schema) (string, error) { return s.Topic, nil }
	case isAvro && strategy == "avro.strategy.QualifiedRecordIdStrategy":
		r.subject = byRecord(func(s avro.Schema) string { return s.Name })
	case isAvro && strategy == "avro.strategy.RecordIdStrategy":
		r.group, r.subject = namespace, byRecord(func(s avro.Schema) string { return simpleClassName(s.Name) })
	case isAvro && strategy == "avro.strategy.TopicRecordIdStrategy":
		r.group, r.subject = namespace, byRecord(func(s avro.Schema) string { return s.Topic + "-" + simpleClassName(s.Name) })
	default:
		p.fail(option, "want Apicurio's TopicIdStrategy or SimpleTopicIdStrategy, or with Avro RecordIdStrategy, TopicRecordIdStrategy or QualifiedRecordIdStrategy")
	}
	option = prefix + apicurioOptions + "artifact.artifact-id"
	id := p.v.Text(option)
	if p.v.Set(option) && !p.legacyKeySchema(name, option, "cdcd 0.2 and Debezium register the key schema as different Apicurio artifacts") {
		r.subject = func(avro.Schema) (string, error) { return id, nil }
	}
	return r
}
