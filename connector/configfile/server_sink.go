package configfile

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/connector/property"
)

const (
	producerPrefix = "debezium.sink.kafka.producer."
	overridePrefix = "producer.override."
)

// translateSink translates debezium.sink.*, and reports whether the sink is supported.
func (t *serverTranslation) translateSink() bool {
	switch t.sink = t.readLiteral(sinkTypeName); {
	case t.sink == "kafka":
		t.translateKafka()
	case t.sink == "pulsar":
		t.translatePulsar()
	case t.sink == "":
		t.fail(sinkTypeName, "is required; want kafka or pulsar")
		return false
	case hasAnyPrefix(t.sink, `"`, "'"):
		t.fail(sinkTypeName, removeQuotes)
		return false
	default:
		t.fail(sinkTypeName, "the sink %.40q is not supported; use kafka or pulsar, and a sink connector to reach another system", t.sink)
		return false
	}
	t.props["cdcd.sink.type"], t.sources["cdcd.sink.type"] = t.sink, sinkTypeName
	return true
}

// Source: KafkaChangeConsumer.
func (t *serverTranslation) translateKafka() {
	const serializers = "org.apache.kafka.common.serialization."
	for _, option := range t.listOptions(producerPrefix) {
		name := producerPrefix + option
		switch option {
		case "key.serializer", "value.serializer":
			if !slices.Contains([]string{"", serializers + "StringSerializer", serializers + "ByteArraySerializer"}, t.readLiteral(name)) {
				t.fail(name, "want Kafka's StringSerializer or ByteArraySerializer; select the encoding with debezium.format.*")
			}
		case "serializer.encoding", "key.serializer.encoding", "value.serializer.encoding":
			if !slices.Contains([]string{"", "UTF-8", "UTF8"}, strings.ToUpper(t.readLiteral(name))) {
				t.fail(name, "cdcd writes strings only in UTF-8")
			}
		default:
			t.copyProperty(overridePrefix+option, name)
		}
	}
	// Without a protocol, the connector would send the node's credentials to the file's brokers.
	// With ssl.* or sasl.* options, package config requires an explicit protocol.
	secure := slices.ContainsFunc(property.KafkaSecurity(), func(option string) bool { return t.props[overridePrefix+option] != "" })
	if t.props[overridePrefix+"bootstrap.servers"] != "" && !secure {
		t.setDefault(overridePrefix+"security.protocol", "PLAINTEXT")
	}
	if name := "debezium.sink.kafka.wait.message.delivery.timeout.ms"; t.readValue(name) != "" {
		t.warn(name, "has no effect: cdcd retries until producer.delivery.timeout.ms, by default indefinitely")
	}
	if name := sourcePrefix + "exactly.once.support"; t.readValue(name) == "" {
		t.warn(name, "defaults to required, so cdcd uses Kafka transactions, unlike Debezium Server; use isolation.level=read_committed in consumers, or set it to disabled")
	}
}

// Source: PulsarChangeConsumer.
func (t *serverTranslation) translatePulsar() {
	const source, target = "debezium.sink.pulsar.", "cdcd.sink.pulsar."
	for _, option := range t.listOptions(source) {
		t.copyProperty(target+option, source+option)
	}
	if key, set := t.props[target+"null.key"]; set && key == "" {
		t.fail(source+"null.key", `an empty key is not supported; remove the line to use "default"`)
	}
	// Topics and keys must not depend on the pulsar section of cdcd.yaml.
	t.setDefault(target+"tenant", "public")
	t.setDefault(target+"namespace", "default")
	t.setDefault(target+"null.key", "default")
}

func (t *serverTranslation) setDefault(target, value string) {
	t.props[target] = cmp.Or(t.props[target], value)
}
