package property

import (
	"fmt"
	"slices"
	"strings"
)

const (
	jsonConverter  = "org.apache.kafka.connect.json.JsonConverter"
	noOption       = "the converters that cdcd has know no such option"
	daemonKafka    = "the Kafka cluster is set in cdcd.yaml, and for one connector by producer.override.bootstrap.servers"
	noLogin        = "cdcd's producer connects without it: leave it out"
	byteSerializer = "org.apache.kafka.common.serialization.ByteArraySerializer"
	twoFollow      = "the connector's own records have no other options"
)

// printers are the converters that cdcd writes records as, with and without their package.
func printers() (classes []string) {
	for pkg, names := range map[string][]string{
		"org.apache.kafka.connect.json.":       {"JsonConverter"},
		"org.apache.kafka.connect.storage.":    {"StringConverter"},
		"org.apache.kafka.connect.converters.": {"ByteArrayConverter", "ShortConverter", "IntegerConverter", "LongConverter", "FloatConverter", "DoubleConverter", "BooleanConverter"},
		"io.debezium.converters.":              {"BinaryDataConverter", "ByteArrayConverter"},
	} {
		for _, name := range names {
			classes = append(classes, pkg+name, name)
		}
	}
	slices.Sort(classes)
	return slices.Compact(classes)
}

func isPrinter(class string) error {
	if slices.Contains(printers(), class) {
		return nil
	}
	return fmt.Errorf("is none of %s", strings.Join(printers(), ", "))
}

// valuePrinters are those that write values only.
func valuePrinters() []string {
	return []string{"io.debezium.converters.CloudEventsConverter", "CloudEventsConverter"}
}

// cloudEvents are the options of CloudEventsConverter.
func cloudEvents(name string) []Definition {
	rows := []Definition{
		supported(name+".serializer.type", Choice, "json").of("json", "avro").note("of `CloudEventsConverter`: how the event is written"),
		supported(name+".data.serializer.type", Choice, "json").of("json", "avro").note("how its data are; `avro` needs a registry"),
		supported(name+".extension.attributes.enable", Bool, "true").note("attributes `iodebezium…`"),
		supported(name+".opentelemetry.tracing.attributes.enable", Bool, "false").note("an attribute `traceparent`, from the header of that name"),
		supported(name+".metadata.source", List, "value,id:generate,type:generate,traceparent:header,dataSchemaName:generate"),
		supported(name+".schema.cloudevents.name", Text, "").note("of the events' schema; without it `<prefix>.<database>.CloudEvents.Envelope`"),
		supported(name+".schema.name.adjustment.mode", Choice, "avro").of("none", "avro", "avro_unicode").note("of that name"),
		supported(name+".schema.data.name.source.header.enable", Bool, "false").note("the name of the data's schema comes from the header `dataSchemaName`, if `metadata.source` says so"),
		supported(name+".json.schemas.enable", Bool, "true").note("the data have their schema beside them"),
		supported(name+".json.decimal.format", Choice, "BASE64").of("BASE64", "NUMERIC"),
		supported(name+".json.replace.null.with.default", Bool, "true"),
		ignored(name+".json.schemas.cache.size", Int, "1000", "schemas are rendered once a table version"),
	}
	return append(rows, registryOptions(name+".avro", "value")...)
}

func converters() []Definition {
	rows := []Definition{}
	for _, side := range []string{"key", "value"} {
		name := side + ".converter"
		classes := append(printers(), registryConverters()...)
		classes = append(classes, "io.apicurio.registry.utils.converter.ExtJsonConverter")
		if side == "value" {
			classes = append(classes, valuePrinters()...)
			rows = append(rows, cloudEvents(name)...)
		}
		others := slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return class == jsonConverter || class == "JsonConverter" })
		rows = append(rows,
			refused(name, Class, jsonConverter, "others are not there yet").works(classes...).adds(2, others...),
			supported(name+".schemas.enable", Bool, "true").note("counts only with `"+name+"` beside it, as in Kafka Connect"),
			supported(name+".decimal.format", Choice, "BASE64").of("BASE64", "NUMERIC"),
			supported(name+".replace.null.with.default", Bool, "true"),
			supported(name+".delegate.converter.type", Class, "").checked(isPrinter).note("of `BinaryDataConverter`: writes what is no bytes"),
			supported(name+".delegate.converter.type.schemas.enable", Bool, "true"),
			supported(name+".delegate.converter.type.decimal.format", Choice, "BASE64").of("BASE64", "NUMERIC"),
			supported(name+".delegate.converter.type.replace.null.with.default", Bool, "true"),
			warned(name+".converter.encoding", Text, "UTF-8", "another encoding is refused with `StringConverter`").works("UTF-8", "UTF8"),
			ignored(name+".schemas.cache.size", Int, "1000", "schemas are rendered once a table version"),
			ignored(name+".plugin.version", Text, "", "cdcd has one version of it"),
			warned(name+".schema.registry.<option>", Text, "", noOption),
			warned(name+".*", Text, "", noOption))
		rows = append(rows, registryOptions(name, side)...)
	}
	return append(rows,
		refused("header.converter", Class, "org.apache.kafka.connect.storage.SimpleHeaderConverter", "others are not there").
			works("org.apache.kafka.connect.storage.SimpleHeaderConverter", "SimpleHeaderConverter",
				"org.apache.kafka.connect.storage.StringConverter", "StringConverter", jsonConverter, "JsonConverter").
			adds(2, "org.apache.kafka.connect.storage.StringConverter", "StringConverter", jsonConverter, "JsonConverter"),
		supported("header.converter.schemas.enable", Bool, "true").note("of `JsonConverter`"),
		supported("header.converter.decimal.format", Choice, "BASE64").of("BASE64", "NUMERIC"),
		supported("header.converter.replace.null.with.default", Bool, "true"),
		ignored("header.converter.plugin.version", Text, "", "cdcd has one version of it"),
		warned("header.converter.*", Text, "", twoFollow),
	)
}

func topicCreation() []Definition {
	return []Definition{
		supported("topic.creation.enable", Bool, "true").note("without it topics must exist"),
		supported("topic.creation.default.replication.factor", Int, "").checked(between(-1, 32767)).note("-1 or unset for the broker's default"),
		supported("topic.creation.default.partitions", Int, "").checked(between(-1, 100_000)).note("-1 or unset for the broker's default"),
		ignored("topic.creation.default.include", Patterns, ".*", "Kafka Connect does not read it either"),
		ignored("topic.creation.default.exclude", Patterns, "", "Kafka Connect does not read it either"),
		supported("topic.creation.default.<topic-config>", Text, ""),
		refused("topic.creation.groups", List, "", "all topics are made as topic.creation.default says"),
		refused("topic.creation.<group>.include", Patterns, "", "all topics are made as topic.creation.default says"),
		refused("topic.creation.<group>.exclude", Patterns, "", "all topics are made as topic.creation.default says"),
		refused("topic.creation.<group>.replication.factor", Int, "", "all topics are made as topic.creation.default says"),
		refused("topic.creation.<group>.partitions", Int, "", "all topics are made as topic.creation.default says"),
		refused("topic.creation.<group>.<topic-config>", Text, "", "all topics are made as topic.creation.default says"),
	}
}

func producer() []Definition {
	return append([]Definition{
		supported("producer.override.compression.type", Choice, "none").of("none", "gzip", "snappy", "lz4", "zstd"),
		supported("producer.override.client.id", Text, "").since(2).note("`client.id` of the `kafka` section where that is set, otherwise `cdcd-` and the connector's name"),
		supported("producer.override.linger.ms", Millis, "").checked(between(0, 60_000)).note("with `exactly.once.support=disabled`; in Kafka transactions records wait for the one before only"),
		supported("producer.override.batch.size", Int, "").checked(between(1, 1<<30)).note("cdcd's default is larger than Kafka's"),
		supported("producer.override.max.request.size", Int, "").checked(between(1024, 1<<30)).note("cdcd's default is larger than Kafka's"),
		supported("producer.override.buffer.memory", Long, "").checked(between(1, 1<<40)).note("at least 1048576: less is raised to that"),
		supported("producer.override.request.timeout.ms", Millis, "").checked(between(1000, 3600_000)),
		supported("producer.override.delivery.timeout.ms", Millis, "2147483647").checked(atLeast(1)).note("2147483647, Kafka Connect's default, is for ever"),
		supported("producer.override.transaction.timeout.ms", Millis, "60000").checked(between(1000, 1<<31-1)).note("how long readers may be held back when cdcd is gone for good; the brokers' transaction.max.timeout.ms bounds it"),
		warned("producer.override.acks", Text, "all", "cdcd always waits for all in-sync replicas").works("all", "-1"),
		warned("producer.override.enable.idempotence", Bool, "true", "cdcd's producer is always idempotent"),
		ignored("producer.override.max.in.flight.requests.per.connection", Int, "1", "cdcd keeps the order of each key with one"),
		ignored("producer.override.retries", Int, "2147483647", "cdcd tries as long as delivery.timeout.ms says"),
		ignored("producer.override.retry.backoff.ms", Millis, "100", "cdcd waits by its own rule"),
		ignored("producer.override.max.block.ms", Millis, "9223372036854775807", "cdcd waits as long as it takes"),
		ignored("producer.override.metadata.max.age.ms", Millis, "300000", "cdcd asks when a leader has moved"),
		refused("producer.override.partitioner.class", Class, "", "the partition is Kafka's default, murmur2 of the key"),
		refused("producer.override.partitioner.ignore.keys", Bool, "false", "the partition is Kafka's default, murmur2 of the key"),
		supported("producer.override.bootstrap.servers", List, "").since(2).note("another Kafka cluster than that of cdcd.yaml, [for this connector](../internals/exactly-once.md#a-kafka-cluster-for-one-connector)"),
		refused("producer.override.security.<option>", Text, "", noLogin),
		refused("producer.override.sasl.<option>", Password, "", noLogin),
		refused("producer.override.ssl.<option>", Password, "", noLogin),
		warned("producer.override.interceptor.classes", List, "", "interceptors do not run; one that may change records is refused"),
		refused("producer.override.key.serializer", Class, byteSerializer, "the converter writes the bytes"),
		refused("producer.override.value.serializer", Class, byteSerializer, "the converter writes the bytes"),
		warned("producer.override.*", Text, "", "cdcd's producer has no such setting"),
		ignored("admin.override.*", Text, "", daemonKafka),
		ignored("consumer.override.*", Text, "", daemonKafka),
	}, allSince(2, kafkaSecurity("producer.override.")...)...)
}

func delivery() []Definition {
	return []Definition{
		supported("exactly.once.support", Choice, "required").of("required", "requested", "disabled").note("`requested` falls back to at least once where the brokers are too old; `disabled` is at least once"),
		ignored("transaction.boundary", Choice, "poll", "a Kafka transaction holds whole transactions of the server, many small ones together").of("poll", "interval", "connector"),
		ignored("transaction.boundary.interval.ms", Millis, "", "Kafka transactions are cut when the one before is committed, not by time"),
		supported("cdcd.transaction.oversize", Choice, "fail").of("fail", "split").note("of cdcd: what becomes of a transaction of the server that takes longer than 0.8 of `producer.override.transaction.timeout.ms`; `split` has readers see it in parts, the later ones with a header `cdcd.split`"),
		supported("cdcd.transaction.protocol", Choice, "auto").since(2).of("auto", "classic").note("of cdcd: `classic` speaks the first protocol of Kafka transactions, also to brokers that do not show that they refuse late writes, as [Redpanda](../internals/exactly-once.md#what-it-needs)"),
		supported("cdcd.event.headers", Bool, "false").note("of cdcd: headers `cdcd.gtid` (or file:pos) and `cdcd.seq` (index of the row in its transaction) on every record, the same in every replay"),
		supported("cdcd.revision.headers", Bool, "false").since(2).note("of cdcd: headers `cdcd.revision` and `cdcd.stream` on every record of a row. Of two records of one row, the one with the larger [revision](revisions.md) is the later"),
		supported("cdcd.context.headers", List, "").since(2).checked(contextNames).note("of cdcd: names, such as `traceparent,tracestate,requestId`, whose values become headers of a change. They come from a [comment in the SQL statement](../guides/context.md) that made it, which the server must log: `binlog_rows_query_log_events=ON`, MariaDB `binlog_annotate_row_events=ON`"),
	}
}

func connect() []Definition {
	return []Definition{
		supported("transforms", List, "").since(2).note("those of [transforms.md](transforms.md)"),
		supported("transforms.*", Text, "").note("the type and the options of those that `transforms` names"),
		supported("predicates", List, "").since(2).note("`TopicNameMatches`, `HasHeaderKey` and `RecordIsTombstone`"),
		supported("predicates.*", Text, "").note("the type and the options of those that `predicates` names"),
		ignored("offsets.storage.topic", Text, "", "cdcd keeps positions in its own storage"),
		ignored("config.action.reload", Choice, "restart", "secrets are read at each start").of("restart", "none"),
		ignored("tasks.max.enforce", Bool, "true", "a connector has one task"),
		ignored("connector.plugin.version", Text, "", "cdcd has one version of it"),
	}
}
