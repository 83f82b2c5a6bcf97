package property

import "slices"

const (
	ownRetries          = "cdcd has its own retry policy"
	deserializationOnly = "applies only to deserialization"
	irrelevantToRecords = "does not affect MySQL or MariaDB records"

	selectsSchema = "cdcd cannot select a schema with this option; setting it is an error if `auto.register.schemas=false` and `use.schema.id` is unset"
	noRules       = "refused with Confluent's converters, because cdcd cannot run Schema Registry rules"
)

// registryConverters returns the converter classes that use a schema registry.
func registryConverters() []string {
	return []string{
		"io.confluent.connect.avro.AvroConverter", "io.apicurio.registry.utils.converter.AvroConverter",
		"io.confluent.connect.protobuf.ProtobufConverter", "io.confluent.connect.json.JsonSchemaConverter",
	}
}

// registryOptions returns a converter's schema registry options. The name argument is their
// prefix, such as "key.converter", and side is "key" or "value".
func registryOptions(name, side string) []Definition {
	rows := []Definition{
		supported(name+".connect.meta.data", Bool, "true").
			doc("Adds Kafka Connect's type names, defaults and parameters to Avro schemas, as `connect.*` properties."),
		supported(name+".scrub.invalid.names", Bool, "false").
			doc("Replaces invalid characters in the names of Avro and Protobuf schemas and fields."),
		supported(name+".ignore.default.for.nullables", Bool, "false").
			doc("If `true`, Confluent's converters write NULL instead of substituting the column default."),
		supported(name+".discard.type.doc.default", Bool, "false").since(3).
			doc("If `true`, Confluent's `AvroConverter` writes type descriptions and column comments to each Avro field's `doc`."),
		ignored(name+".enhanced.avro.schema.support", Bool, "false", irrelevantToRecords),
		ignored(name+".generalized.sum.type.support", Bool, "false", irrelevantToRecords),
		ignored(name+".allow.optional.map.keys", Bool, "false", irrelevantToRecords),
		ignored(name+".schemas.cache.config", Int, "1000", "cdcd builds schemas once per table definition"),
		ignored(name+".max.schemas.per.subject", Int, "1000", "cdcd caches every schema ID until the connector restarts"),

		supported(name+".schema.registry.url", List, "").
			doc("Schema registry URLs for Confluent's converters; all must belong to the same registry."),
		supported(name+".auto.register.schemas", Bool, "true").doc("Registers new schemas. If `false`, schemas must already be registered."),
		supported(name+".use.latest.version", Bool, "false").
			doc("With `auto.register.schemas=false`, writes with the subject's latest schema. Its fields, types and decimal scales must match the record's."),
		supported(name+".use.schema.id", Int, "-1").checked(between(-1, 1<<31-1)).
			doc("Like `use.latest.version`, for the schema with this ID; -1 for none."),
		warned(name+".use.schema.guid", Text, "", selectsSchema),
		warned(name+".use.latest.with.metadata", Text, "", selectsSchema),
		warned(name+".context.name.strategy", Class, "io.confluent.kafka.serializers.context.NullContextNameStrategy", "non-default values are refused with Confluent's converters"),
		warned(name+".execution.environment", Text, "CLIENT", "non-default values are refused with Confluent's converters"),
		warned(name+".rule.executors", List, "", noRules),
		supported(name+".rule.executors.<rule>.disabled", Bool, "").since(3).
			doc("`true` writes records without applying the named Schema Registry [rule](formats.md#the-registry), which cdcd cannot run."),
		warned(name+".rule.executors.<option>", Text, "", noRules),
		supported(name+".normalize.schemas", Bool, "false").doc("Asks the registry to normalize schemas, so that equivalent ones share an ID."),
		ignored(name+".latest.compatibility.strict", Bool, "true", "the latest registered schema's fields and types must always match the record's"),
		supported(name+"."+side+".subject.name.strategy", Class, "io.confluent.kafka.serializers.subject.TopicNameStrategy").
			adds(3, "AssociatedNameStrategy", "io.confluent.kafka.serializers.subject.AssociatedNameStrategy").
			doc("How subjects are named. The default is the topic followed by `-key` or `-value`. `RecordNameStrategy` uses the record type's name, `TopicRecordNameStrategy` the topic and that name, and `AssociatedNameStrategy` asks the registry."),
		supported(name+".subject.name.strategy.fallback.type", Choice, "TOPIC").since(3).deferErrors().withChoices("TOPIC", "RECORD", "TOPIC_RECORD", "NONE").
			doc("Subject of a topic for which `AssociatedNameStrategy` finds none: named after the `TOPIC`, the `RECORD` type, or both (`TOPIC_RECORD`). `NONE` stops the connector."),
		supported(name+".subject.name.strategy.kafka.cluster.id", Text, "").since(3).deferErrors().
			doc("Kafka cluster whose topics `AssociatedNameStrategy` looks up."),
		supported(name+".cdcd.proxy.from.environment", Bool, "false").since(3).
			doc("Applies `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` to registry requests."),
		supported(name+".request.header.<name>", Password, "").doc("HTTP header for registry requests."),
		ignored(name+".max.retries", Int, "3", ownRetries),
		ignored(name+".retries.wait.ms", Millis, "1000", ownRetries),
		ignored(name+".retries.max.wait.ms", Millis, "20000", ownRetries),
	}
	for _, prefix := range []string{name + ".", name + ".schema.registry."} {
		rows = append(rows, confluentClientOptions(prefix)...)
	}
	tls := name + ".schema.registry.ssl."
	rows = append(rows, storeOptions(tls)...)
	rows = append(rows,
		supported(tls+"truststore.certificates", Text, "").doc(inlineTrust),
		supported(tls+"keystore.certificate.chain", Text, "").doc(inlineCertificate),
		supported(tls+"keystore.key", Password, "").doc(inlineKey),
		supported(tls+"endpoint.identification.algorithm", Text, "https").
			doc("`https` verifies the registry's host name. Unlike in Confluent's converters, this cannot be turned off."))
	return append(rows, apicurioOptions(name, side)...)
}

// apicurioOptions returns the options of Apicurio's converters.
func apicurioOptions(name, side string) []Definition {
	const (
		serde      = "io.apicurio.registry.serde."
		otherClass = "non-default classes are refused with Apicurio's converters"
		otherValue = "non-default values are refused with Apicurio's `AvroConverter`"
	)
	option := name + ".apicurio.registry."
	rows := slices.Concat(storeOptions(option+"request.ssl."), apicurioLoginOptions(name+".apicurio.auth.", 0), apicurioLoginOptions(option+"auth.", 3))
	rows = append(rows, conditionalSince(4, supported(option+"canonicalize", Bool, "false").doc("API 3 only: also reuses a registered schema with other formatting."))...)
	return append(rows,
		supported(name+".cdcd.apicurio.version", Choice, "").since(3).withChoices("2", "3").
			doc("The [Apicurio converter release](formats.md#apicurios-wire-format) whose defaults to use: `2` writes the schema ID in a header, and `3` before the payload. Defaults to the release that `id-handler` implies, or else to the URL's API version. Required if a `v3` URL is a reference or contains a password."),
		supported(option+"url", Text, "").doc("URL of the Apicurio registry, which ends in `/apis/registry/v2` or `/apis/registry/v3`."),
		supported(option+"auto-register", Bool, "false").doc("Registers new schemas. If `false`, schemas must already be registered."),
		warned(option+"auto-register.if-exists", Text, "RETURN_OR_UPDATE", "cdcd reuses an identical schema version, or else registers a new one"),
		supported(option+"find-latest", Bool, "false").
			doc("Selects the latest registered schema if `auto-register=false`; its fields and types must match the record's."),
		supported(option+"headers.enabled", Bool, "true").
			doc("Writes the schema ID in a record header instead of before the payload. Apicurio 3 defaults to `false`."),
		supported(option+"headers."+side+".globalId.name", Text, "").since(3).doc("Renames the header `apicurio."+side+".globalId`."),
		supported(option+"headers."+side+".contentId.name", Text, "").since(3).doc("Renames the header `apicurio."+side+".contentId`."),
		supported(option+"as-confluent", Bool, "false").
			doc("Apicurio 2 only: writes a 4-byte schema ID before the payload, like Confluent; requires `headers.enabled=false`."),
		supported(option+"id-handler", Class, serde+"DefaultIdHandler").since(3).
			doc("Selects a 4-byte or 8-byte schema ID before the payload; Apicurio's built-in handler classes only. Apicurio 3 defaults to `Default4ByteIdHandler`."),
		supported(option+"use-id", Choice, "globalId").withChoices("globalId", "contentId").
			doc("The schema ID in records: `globalId` identifies an artifact version, and `contentId` the schema's text. Apicurio 3 defaults to `contentId`."),
		supported(option+"artifact-resolver-strategy", Class, serde+"strategy.TopicIdStrategy").since(3).
			doc("How artifacts are named. The default is the topic followed by `-key` or `-value`, and `SimpleTopicIdStrategy` the topic alone. With Avro, `RecordIdStrategy` uses the record type's name, `TopicRecordIdStrategy` the topic and that name, and `QualifiedRecordIdStrategy` the name with its namespace."),
		supported(option+"artifact.group-id", Text, "default").doc("Group that contains the artifacts."),
		supported(option+"artifact.artifact-id", Text, "").since(3).doc("One artifact for all schemas, instead of the strategy's."),
		warned(option+"artifact.version", Text, "", "refused with Apicurio's converters, because cdcd cannot select schemas by version"),
		warned(option+"dereference-schema", Bool, "true", "cdcd registers self-contained schemas, without schema references"),
		ignored(option+"serializer.dereference-schema", Bool, "true", "cdcd registers self-contained schemas, without schema references"),
		warned(option+"avro.encoding", Text, "BINARY", otherValue),
		warned(option+"use-schema-from-headers", Bool, "false", otherValue),
		warned(option+"avro-datum-provider", Class, serde+"avro.DefaultAvroDatumProvider", otherClass),
		warned(option+"converter.serializer", Class, serde+"avro.AvroKafkaSerializer", otherClass),
		warned(option+"headers.handler", Class, serde+"headers.DefaultHeadersHandler", otherClass),
		warned(option+"schema-resolver", Class, "io.apicurio.registry.resolver.DefaultSchemaResolver", otherClass),
		warned(option+"<option>", Text, "", noOption))
}

// storeOptions returns the keystore and truststore options, named as in Kafka's clients.
func storeOptions(prefix string) []Definition {
	return []Definition{
		supported(prefix+"truststore.location", Text, "").doc(trustFile),
		supported(prefix+"truststore.type", Text, "").doc(storeTypes),
		supported(prefix+"truststore.password", Password, "").doc(storePassword),
		supported(prefix+"keystore.location", Text, "").doc(identityFile),
		supported(prefix+"keystore.type", Text, "").doc(storeTypes),
		supported(prefix+"keystore.password", Password, "").doc(storePassword),
		supported(prefix+"key.password", Password, "").doc(keyPassword),
	}
}

// schemaFormatRows returns the options that are specific to Protobuf and JSON Schema.
func schemaFormatRows() (rows []Definition) {
	for _, side := range []string{"key", "value"} {
		name := side + ".converter."
		rows = append(rows, protobufOptions(name)...)
		rows = append(rows, jsonSchemaOptions(name)...)
		rows = append(rows, refused(name+side+".schema.id.serializer", Class, prefixID, "cdcd always writes the schema ID before the payload; remove the property").supportsOnly(prefixID))
	}
	return rows
}

const prefixID = "io.confluent.kafka.serializers.schema.id.PrefixSchemaIdSerializer"

func protobufOptions(name string) []Definition {
	return []Definition{
		supported(name+"optional.for.nullables", Bool, "false").
			doc("`ProtobufConverter` uses `optional` fields to distinguish NULL from 0 and empty strings."),
		supported(name+"wrapper.for.nullables", Bool, "false").
			doc("`ProtobufConverter` represents nullable columns with wrapper types such as `google.protobuf.StringValue`. This distinguishes NULL from 0 for readers without `optional`."),
		refused(name+"skip.known.types", Bool, "true", "cdcd never registers Protobuf's well-known types").supportsOnly("true"),
		ignored(name+"reference.lookup.only", Bool, "false", "cdcd's Protobuf schemas import only well-known types, which need no registration"),
		ignored(name+"reference.subject.name.strategy", Class, "", "cdcd's Protobuf schemas import only well-known types, which need no registration"),
		refused(name+"schema.format", Text, "", "cdcd registers Protobuf schemas only as `.proto` text").supportsOnly("", "ignore_extensions"),
		ignored(name+"enhanced.protobuf.schema.support", Bool, "false", deserializationOnly),
		ignored(name+"generate.index.for.unions", Bool, "true", deserializationOnly),
		ignored(name+"generate.struct.for.nulls", Bool, "false", deserializationOnly),
		ignored(name+"flatten.unions", Bool, "false", deserializationOnly),
		ignored(name+"int.for.enums", Bool, "false", deserializationOnly),
		ignored(name+"optional.for.proto2", Bool, "true", deserializationOnly),
		ignored(name+"wrapper.for.raw.primitives", Bool, "true", deserializationOnly),
	}
}

func jsonSchemaOptions(name string) []Definition {
	return []Definition{
		supported(name+"object.additional.properties", Bool, "true").
			doc("With `false`, `JsonSchemaConverter` forbids additional fields, so the registry accepts added columns but rejects dropped ones."),
		refused(name+"json.indent.output", Bool, "false", "cdcd writes compact JSON").supportsOnly("false"),
		refused(name+"json.default.property.inclusion", Text, "", "cdcd cannot reproduce this option's undocumented effect on records"),
		ignored(name+"json.fail.invalid.schema", Bool, "false", "cdcd's records always match their JSON Schema"),
		ignored(name+"json.fail.unknown.properties", Bool, "true", irrelevantToRecords),
		ignored(name+"json.write.dates.iso8601", Bool, "false", irrelevantToRecords),
		ignored(name+"json.schema.spec.version", Text, "draft_7", irrelevantToRecords),
		ignored(name+"json.oneof.for.nullables", Bool, "true", irrelevantToRecords),
		ignored(name+"json.envelope.detection", Bool, "true", irrelevantToRecords),
		ignored(name+"use.optional.for.nonrequired", Bool, "false", deserializationOnly),
		ignored(name+"flatten.singleton.unions", Bool, "true", deserializationOnly),
		ignored(name+"ignore.modern.dialects", Bool, "false", deserializationOnly),
		ignored(name+"preserve.additional.properties", Bool, "false", deserializationOnly),
	}
}
