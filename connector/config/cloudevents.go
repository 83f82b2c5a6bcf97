package config

import (
	"regexp"
	"strings"

	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

const cloudEvents = "io.debezium.converters.CloudEventsConverter"

// cloudEvents parses the options of Debezium's CloudEventsConverter.
// Source: CloudEventsConverter.configure, CloudEventsConverterConfig.
func (p *parser) cloudEvents(prefix string) shape.Printer {
	v := p.v
	c := cloudevents.Converter{
		Connector:  string(flavorOfClass(v.Text("connector.class"))),
		Name:       v.Text(prefix + "schema.cloudevents.name"),
		Adjust:     v.Choice(prefix + "schema.name.adjustment.mode"),
		Extensions: v.Bool(prefix + "extension.attributes.enable"),
		Trace:      v.Bool(prefix + "opentelemetry.tracing.attributes.enable"),
		Headers:    p.eventHeaders(prefix),
	}
	if (c.Trace || c.Headers != cloudevents.Headers{}) {
		const name = "header.converter"
		if !strings.HasSuffix(v.Text(name), "JsonConverter") || !v.Bool(name+".schemas.enable") {
			p.fail(name, "want org.apache.kafka.connect.json.JsonConverter with schemas enabled: CloudEventsConverter cannot read other header formats")
		}
	}
	text := json.Converter{
		KeepNulls:      !v.Bool(prefix + "json.replace.null.with.default"),
		DecimalNumeric: strings.EqualFold(v.Text(prefix+"json.decimal.format"), "NUMERIC"),
	}
	inAvro := v.Choice(prefix+"serializer.type") == "avro"
	if v.Choice(prefix+"data.serializer.type") == "avro" {
		c.Data, c.Registry = p.eventData(prefix + "avro.")
		c.Apart = inAvro
	} else if v.Bool(prefix + "json.schemas.enable") {
		text.Framed = "data"
	}
	switch {
	case !inAvro:
		c.Events = text
	case c.Data == nil:
		p.fail(prefix+"data.serializer.type", "want avro, because a CloudEvent with serializer.type=avro cannot contain JSON data")
	default:
		c.Events = c.Data
	}
	return c
}

// eventData returns the Avro serializer for the CloudEvents data attribute, and the schema
// registry URL to publish in each event. Credentials are removed from the URL.
func (p *parser) eventData(prefix string) (shape.Printer, string) {
	const side = "value.converter"
	url := prefix + "apicurio.registry.url"
	if !p.v.Set(url) {
		url = prefix + "schema.registry.url"
		return p.confluentAvro(side, prefix), withoutUser(p.v.Text(url))
	}
	return p.apicurioAvro(side, prefix, false), withoutUser(p.v.Text(url))
}

func withoutUser(urls string) string {
	return strings.TrimRight(regexp.MustCompile(`//[^/@,]*@`).ReplaceAllString(urls, "//"), ",")
}

// eventHeaders parses metadata.source, which selects the CloudEvents attributes that are read
// from record headers.
// Source: CloudEventsConverterConfig.metadataSource.
func (p *parser) eventHeaders(prefix string) cloudevents.Headers {
	const value, header, generate = "value", "header", "generate"
	name, trace := prefix+"metadata.source", p.v.Bool(prefix+"opentelemetry.tracing.attributes.enable")
	all, others := value, p.v.List(name)
	if len(others) > 0 {
		all, others = strings.ToLower(others[0]), others[1:]
	}
	if all != value && all != header {
		p.fail(name, "the first item must be one of: value, header")
	}
	from := map[string]string{"id": all, "type": all, "traceparent": all, "dataSchemaName": all}
	for _, item := range others {
		field, source, _ := strings.Cut(item, ":")
		source = strings.ToLower(strings.TrimSpace(source))
		if from[field] == "" || (source != header && source != generate) {
			p.fail(name, "%s: want id, type, traceparent or dataSchemaName, followed by :header or :generate", item)
		}
		from[field] = source
	}
	for _, field := range []string{"id", "type"} {
		if from[field] == value {
			p.fail(name, "cannot read the attribute %s from the record value: want %[1]s:generate or %[1]s:header", field)
		}
	}
	if trace && from["traceparent"] != header {
		p.fail(name, "must include traceparent:header, because the traceparent attribute can only be read from a record header")
	}
	return cloudevents.Headers{
		Change: all == header, ID: from["id"] == header, Type: from["type"] == header,
		DataName: from["dataSchemaName"] == header && p.v.Bool(prefix+"schema.data.name.source.header.enable"),
	}
}
