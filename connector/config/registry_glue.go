package config

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"cdcd/internal/base/glueframe"
	"cdcd/sink/printer/avro"
	"cdcd/sink/registry"
)

const glueAvro = "com.amazonaws.services.schemaregistry.kafkaconnect.AWSKafkaAvroConverter"

var (
	glueName   = regexp.MustCompile(`^[\w$#.-]{0,255}$`)
	glueRegion = regexp.MustCompile(`^[a-z\d-]*$`)
)

// parseGlue parses the options of AWSKafkaAvroConverter.
// Source: GlueSchemaRegistryConfiguration.
func (p *parser) parseGlue(name, prefix string) registryPrinter {
	g := &registry.Glue{
		Registry: p.glueRegistry(prefix), Region: p.glueOption(prefix + "region"),
		RoleARN: p.glueOption(prefix + "assumeRoleArn"), SessionName: p.glueOption(prefix + "assumeRoleSessionName"),
		Compatibility: p.v.Choice(p.use(prefix + "compatibility")),
	}
	g.Description = cmp.Or(p.glueOption(prefix+"description"), "DEFAULT-DESCRIPTION-"+g.Region+"-"+g.Registry)
	c := registry.Config{Name: name, Glue: g, Find: registry.LookUp}
	if p.v.Bool(p.use(prefix + "schemaAutoRegistrationEnabled")) {
		c.Find = registry.Register
	}
	if u := p.parseGlueURL(prefix + "endpoint"); u != nil {
		g.Endpoint = u.String()
	}
	if u := p.parseGlueURL(prefix + "proxyUrl"); u != nil {
		c.Proxy = http.ProxyURL(u)
	}
	p.checkGlueOptions(name, prefix)
	if c.Find == registry.Register && g.Compatibility != "NONE" {
		p.warnSharedGlueSchemas(name, prefix)
	}
	schemaName := p.glueOption(prefix + "schemaName")
	return registryPrinter{
		Converter: avro.Converter{NoMeta: !p.v.Bool(prefix + "connect.meta.data"), BareRecords: true, Glue: true},
		registry:  func() registry.Config { return c },
		subject:   func(s avro.Schema) (string, error) { return cmp.Or(schemaName, s.Topic), nil },
		group:     func(avro.Schema) string { return g.Registry },
	}
}

func (p *parser) glueOption(name string) string { return strings.TrimSpace(p.v.Text(p.use(name))) }

func (p *parser) glueRegistry(prefix string) string {
	return cmp.Or(p.glueOption(prefix+"registry.name"), "default-registry")
}

// parseGlueURL returns nil if the option is unset or invalid.
func (p *parser) parseGlueURL(name string) *url.URL {
	text := p.glueOption(name)
	if text == "" {
		return nil
	}
	if _, _, err := registry.ParseURLs([]string{text}); err != nil {
		p.fail(name, "%v", err)
		return nil
	}
	u, _ := url.Parse(text) // ParseURLs has validated it
	return u
}

func (p *parser) checkGlueOptions(name, prefix string) {
	if !glueRegion.MatchString(p.glueOption(prefix + "region")) {
		p.fail(prefix+"region", "want a region such as eu-west-1")
	}
	for _, option := range []string{"registry.name", "schemaName"} {
		if !glueName.MatchString(p.glueOption(prefix + option)) {
			p.fail(prefix+option, "want at most 255 letters, digits and characters of -_$#.")
		}
	}
	compression := p.use(prefix + "compression")
	if name == "key.converter" {
		p.refuseUnless(compression, "cdcd cannot reproduce Java's compressed bytes, so keys would move to other partitions; set it to NONE, and use new topics", "NONE")
	}
	if !p.v.Set(prefix + "schemaName") {
		p.refuseUnless(p.use(prefix+"schemaNameGenerationClass"), "cdcd runs no Java classes; set schemaName to the class's result, or remove the class to name schemas after their topics"+glueRenameAdvice(name),
			"com.amazonaws.services.schemaregistry.common.AWSSchemaNamingStrategyDefaultImpl")
	}
	p.refuseUnless(prefix+"tags", "Java's converter rejects it too; use aws glue tag-resource")
	p.refuseUnless(prefix+"metadata", "Java's converter rejects it too; use aws glue put-schema-version-metadata")
}

// glueRenameAdvice returns the clause to append to advice that renames a converter's schemas.
func glueRenameAdvice(converter string) string {
	if converter != "key.converter" {
		return ""
	}
	return " and use new topics, because a new schema UUID moves keys to other partitions"
}

// warnSharedGlueSchemas warns if unrelated record types become versions of one schema.
func (p *parser) warnSharedGlueSchemas(name, prefix string) {
	if p.v.Set(prefix + "schemaName") {
		p.warn(prefix+"schemaName", "all topics share this Glue schema, so its compatibility check may reject the second one; set "+prefix+"compatibility=NONE, or remove schemaName"+glueRenameAdvice(name))
	}
	const values = "value.converter."
	if name != "key.converter" || p.v.Text("value.converter") != glueAvro || p.glueRegistry(prefix) != p.glueRegistry(values) {
		return
	}
	for _, option := range []string{"region", "schemaName"} {
		if p.glueOption(prefix+option) != p.glueOption(values+option) {
			return
		}
	}
	p.warn(values+"registry.name", "keys and values share one Glue schema, whose compatibility check will reject one of them; use another registry for values, or set compatibility=NONE for both converters")
}

// warnUnusedGlueOptions reports Glue's options on another converter, because their names do not
// show that they belong to Glue.
func (p *parser) warnUnusedGlueOptions(prefix string) {
	for option := range strings.FieldsSeq("region endpoint proxyUrl assumeRoleArn registry.name schemaName schemaAutoRegistrationEnabled compatibility description") {
		if p.v.Set(prefix + option) {
			p.warn(prefix+option, "has no effect: it applies only to AWSKafkaAvroConverter")
		}
	}
}

// glueVersions is a [SchemaIDs] that knows Glue's UUIDs.
type glueVersions interface {
	GlueVersion(ctx context.Context, s registry.Schema) ([16]byte, error)
}

var _ glueVersions = (*registry.Client)(nil)

// resolveGlueHeader returns the bytes that precede the data of schema s.
func (r registryPrinter) resolveGlueHeader(ctx context.Context, client SchemaIDs, s avro.Schema) ([]byte, error) {
	schema, err := r.registrySchema(s)
	if err != nil {
		return nil, err
	}
	schema.Association.Topic = s.Topic
	versions, ok := client.(glueVersions)
	if !ok {
		return nil, fmt.Errorf("%s uses AWS Glue, but %T has no GlueVersion method; forward it to registry.Client.GlueVersion", r.registry().Name, client)
	}
	uuid, err := versions.GlueVersion(ctx, schema)
	return glueframe.Header(uuid), err
}
