package config

import (
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
)

const (
	sinkTypeProperty = "cdcd.sink.type"
	pulsarType       = "pulsar"
	pulsarPrefix     = "cdcd.sink.pulsar."
)

func selectsPulsar(props map[string]string) bool {
	return strings.EqualFold(strings.TrimSpace(props[sinkTypeProperty]), pulsarType)
}

// parseSinkType adapts c to a sink other than Kafka, if the connector selects one.
func (p *parser) parseSinkType(c *Config) {
	if strings.Contains(p.merged.props[sinkTypeProperty], "${") {
		p.errs = append(p.errs, property.Error{Name: sinkTypeProperty, Text: "must not be a ${…} reference, which could differ between nodes; write kafka or pulsar"})
		return
	}
	options := p.v.Under(pulsarPrefix)
	for _, option := range slices.Sorted(maps.Keys(options)) {
		if name := pulsarPrefix + option; !p.v.Set(name) {
			delete(options, option)
			if p.v.Reference(name) != "" { // the node's brokers or namespace would silently apply
				p.fail(name, "the reference is empty; give it a value, or remove the property")
			}
		}
	}
	if !selectsPulsar(p.merged.props) {
		if len(options) > 0 {
			p.fail(sinkTypeProperty, "the connector has %s* properties, but would write to Kafka; set %s=pulsar, or remove them", pulsarPrefix, sinkTypeProperty)
		}
		return
	}
	c.SinkType, c.SinkOptions = pulsarType, map[string]property.Secret{}
	for name, value := range options {
		c.SinkOptions[name] = property.NewSecret(value)
	}
	c.TextKeys, c.TextValues = p.writesText("key.converter"), p.writesText("value.converter")
	c.Delivery, c.Snapshot.Keyless = Disabled, KeylessAtLeastOnce
	c.Large.Directory = "~" + pulsarType + "/"
	p.refuseKafkaSettings()
	p.warnJSONHeaders()
}

// warnJSONHeaders warns if cdcd's own headers get the JSON encoding that is the default for Pulsar.
func (p *parser) warnJSONHeaders() {
	for _, name := range []string{"cdcd.context.headers", property.Contracts} {
		if p.v.Set(name) && strings.HasSuffix(p.v.Text("header.converter"), "JsonConverter") {
			p.warn(name, "its headers become JSON in Pulsar's message properties; for plain values, use SimpleHeaderConverter as header.converter (debezium.format.header.class in a Debezium Server file)")
		}
	}
}

// writesText reports whether a converter's output is always UTF-8 text.
func (p *parser) writesText(converter string) bool {
	switch class := p.v.Text(converter); class[strings.LastIndexByte(class, '.')+1:] {
	case "", "JsonConverter", "ExtJsonConverter", "StringConverter":
		return true
	case "CloudEventsConverter":
		return p.v.Choice(converter+".serializer.type") == "json"
	}
	return false
}

// kafkaSettings lists the settings that only a Kafka sink can apply. The first match is used.
var kafkaSettings = []struct {
	prefix string
	value  string // the refused value or list item; empty for all
	fix    string
}{
	{"exactly.once.support", "required", "remove it: cdcd skips the streamed changes that Pulsar already has, but snapshot rows can repeat"},
	{"cdcd.commit.interval.ms", "", "use " + pulsarPrefix + "producer.batchingMaxPublishDelayMicros"},
	{"cdcd.transaction.", "", "remove it: cdcd uses no transactions on Pulsar"},
	{"cdcd.snapshot.keyless", "exactly-once", "remove it: an unfinished table is published again after a restart"},
	{"cdcd.large.values", LargeChunk, "use store, or replace it with " + pulsarPrefix + "producer.chunkingEnabled=true"},
	{"cdcd.topic.compaction", "true", "remove it, and run pulsar-admin namespaces set-compaction-threshold"},
	{"topic.creation.", "", "remove it, and create the topics or run pulsar-admin namespaces set-auto-topic-creation"},
	{"producer.override.bootstrap.servers", "", "use " + pulsarPrefix + "client.serviceUrl"},
	{"producer.override.compression.type", "", "use " + pulsarPrefix + "producer.compressionType"},
	{"producer.override.", "", "remove it, or use its equivalent in " + pulsarPrefix + "client.* or " + pulsarPrefix + "producer.*"},
	{"signal.enabled.channels", "kafka", otherSignalChannels},
	{"signal.kafka.", "", otherSignalChannels},
	{"signal.consumer.", "", otherSignalChannels},
}

const otherSignalChannels = "remove it, and use the source or file channel, or POST /connectors/<name>/signals"

// refuseKafkaSettings checks only the properties that are set, because some defaults need Kafka.
// It accepts those that have no effect with Kafka either.
func (p *parser) refuseKafkaSettings() {
	for _, name := range slices.Sorted(maps.Keys(p.merged.props)) {
		if strings.TrimSpace(p.merged.props[name]) == "" || !property.Counts(name) {
			continue
		}
		for _, s := range kafkaSettings {
			isRefused := func(item string) bool { return strings.EqualFold(item, s.value) }
			if strings.HasPrefix(name, s.prefix) && (s.value == "" || (p.v.Set(name) && slices.ContainsFunc(p.v.List(name), isRefused))) {
				p.dropWarnings(name)
				// p.fail would skip a property whose reference is unresolved.
				p.errs = append(p.errs, property.Error{Name: property.PublicName(name), Text: strings.TrimSpace(s.value + " does not apply to Pulsar; " + s.fix)})
				break
			}
		}
	}
}

// checkSink records the results of [Worker.CheckSink].
func (p *parser) checkSink(w Worker) {
	if w.CheckSink == nil || p.v.Wrong(sinkTypeProperty) {
		return
	}
	warnings, errs := w.CheckSink(p.config)
	p.warnings = append(p.warnings, warnings...)
	for _, e := range errs {
		if e.Code == "config.property-name" { // even if the value is an unresolved reference
			p.errs = append(p.errs, e)
			continue
		}
		p.fail(e.Name, "%s", e.Text)
	}
}
