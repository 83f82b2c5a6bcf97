package property

const (
	ownRetries = "cdcd tries again by its own rule"
	asAvro     = "of `AvroConverter`"
	forReaders = "counts only where Kafka Connect reads"
	asSame     = "changes nothing in these records"

	selectsSchema = "refused if it would select the schema, which needs `auto.register.schemas=false`"
	noRules       = "refused with Confluent's converters, because cdcd cannot run rules"
)

// registryConverters are the classes that register their schemas.
func registryConverters() []string {
	return []string{
		"io.confluent.connect.avro.AvroConverter", "io.apicurio.registry.utils.converter.AvroConverter",
		"io.confluent.connect.protobuf.ProtobufConverter", "io.confluent.connect.json.JsonSchemaConverter",
	}
}

// registryOptions are those of converters with a schema registry, side being whose.
func registryOptions(name, side string) []Definition {
	rows := []Definition{
		supported(name+".connect.meta.data", Bool, "true").note(asAvro),
		supported(name+".scrub.invalid.names", Bool, "false").note(asAvro + " and `ProtobufConverter`"),
		supported(name+".ignore.default.for.nullables", Bool, "false").note("of Confluent's converters: NULL stays NULL in a column with a default"),
		supported(name+".discard.type.doc.default", Bool, "false").since(3).note("of Confluent's `AvroConverter`: a field has the `doc` of its type or column"),
		ignored(name+".enhanced.avro.schema.support", Bool, "false", asSame),
		ignored(name+".generalized.sum.type.support", Bool, "false", asSame),
		ignored(name+".allow.optional.map.keys", Bool, "false", asSame),
		ignored(name+".schemas.cache.config", Int, "1000", "schemas are rendered once a table version"),
		ignored(name+".max.schemas.per.subject", Int, "1000", "a schema is asked for once a session"),

		supported(name+".schema.registry.url", List, "").note("of Confluent's converters: several stand for each other"),
		supported(name+".auto.register.schemas", Bool, "true").note("without it the schema must be there"),
		supported(name+".use.latest.version", Bool, "false").note("counts with `auto.register.schemas=false`; the subject's latest schema must have the same fields and types"),
		supported(name+".use.schema.id", Int, "-1").checked(between(-1, 1<<31-1)).note("counts with `auto.register.schemas=false`; the schema must have the same fields and types"),
		warned(name+".use.schema.guid", Text, "", selectsSchema),
		warned(name+".use.latest.with.metadata", Text, "", selectsSchema),
		warned(name+".context.name.strategy", Class, "io.confluent.kafka.serializers.context.NullContextNameStrategy", "another class is refused with Confluent's converters"),
		warned(name+".execution.environment", Text, "CLIENT", "another value is refused with Confluent's converters"),
		warned(name+".rule.executors", List, "", noRules),
		supported(name+".rule.executors.<rule>.disabled", Bool, "").since(3).note("`true` writes records although their schema has this [rule](formats.md#the-registry)"),
		warned(name+".rule.executors.<option>", Text, "", noRules),
		supported(name+".normalize.schemas", Bool, "false"),
		ignored(name+".latest.compatibility.strict", Bool, "true", "the latest schema must have the same fields and types"),
		supported(name+"."+side+".subject.name.strategy", Class, "io.confluent.kafka.serializers.subject.TopicNameStrategy").
			note("also `RecordNameStrategy` and `TopicRecordNameStrategy`"),
		supported(name+".request.header.<name>", Password, "").note("a header of each request to the registry"),
		ignored(name+".max.retries", Int, "3", ownRetries),
		ignored(name+".retries.wait.ms", Millis, "1000", ownRetries),
		ignored(name+".retries.max.wait.ms", Millis, "20000", ownRetries),
	}
	for _, prefix := range []string{name + ".", name + ".schema.registry."} {
		rows = append(rows,
			supported(prefix+"basic.auth.credentials.source", Text, "URL").note("`URL` or `USER_INFO`"),
			supported(prefix+"basic.auth.user.info", Password, "").note("`user:password`"),
			supported(prefix+"bearer.auth.credentials.source", Text, "").note("`STATIC_TOKEN`"),
			supported(prefix+"bearer.auth.token", Password, ""))
	}
	tls := name + ".schema.registry.ssl."
	rows = append(rows, storeOptions(tls)...)
	rows = append(rows,
		supported(tls+"truststore.certificates", Text, "").note("certificates in PEM"),
		supported(tls+"keystore.certificate.chain", Text, "").note("the client's certificate in PEM"),
		supported(tls+"keystore.key", Password, "").note("its key in PEM"),
		supported(tls+"endpoint.identification.algorithm", Text, "https").note("the name in the certificate is always checked, which Confluent's client does not do by default"))
	return append(rows, apicurioOptions(name, side)...)
}

// apicurioOptions are the options of Apicurio's converters.
func apicurioOptions(name, side string) []Definition {
	const (
		serde      = "io.apicurio.registry.serde."
		otherClass = "a class that is not Apicurio's default is refused with its converters"
		otherValue = "another value is refused with Apicurio's `AvroConverter`"
	)
	option := name + ".apicurio.registry."
	return append(storeOptions(option+"request.ssl."),
		supported(name+".cdcd.apicurio.version", Choice, "").since(3).of("2", "3").
			note("of cdcd: the [release of Apicurio's converter](formats.md#apicurios-wire-format) to reproduce. Unset, it is 2, with a warning if that matters"),
		supported(option+"url", Text, "").note("version 2 of Apicurio's API, `…/apis/registry/v2`; version 3 is refused"),
		supported(option+"auto-register", Bool, "false").note("without it the schema must be there"),
		warned(option+"auto-register.if-exists", Text, "RETURN_OR_UPDATE", "cdcd reuses a version with the same content, and otherwise creates one"),
		supported(option+"find-latest", Bool, "false").note("counts without `auto-register`; the latest schema must have the same fields and types"),
		supported(option+"headers.enabled", Bool, "true").note("the id is in a header instead of before the data. The default of release 3 is `false`"),
		supported(option+"headers."+side+".globalId.name", Text, "").since(3).note("renames the header `apicurio."+side+".globalId`"),
		supported(option+"headers."+side+".contentId.name", Text, "").since(3).note("renames the header `apicurio."+side+".contentId`"),
		supported(option+"as-confluent", Bool, "false").note("of release 2: an id of 4 bytes before the data. It needs `headers.enabled=false`"),
		supported(option+"id-handler", Class, serde+"DefaultIdHandler").since(3).note("the size of an id before the data; Apicurio's own classes only. The default of release 3 is `Default4ByteIdHandler`"),
		supported(option+"use-id", Choice, "globalId").of("globalId", "contentId").note("the default of release 3 is `contentId`"),
		supported(option+"artifact-resolver-strategy", Class, serde+"strategy.TopicIdStrategy").since(3).
			note("also `SimpleTopicIdStrategy`, and with Avro `RecordIdStrategy`, `TopicRecordIdStrategy` and `QualifiedRecordIdStrategy`"),
		supported(option+"artifact.group-id", Text, "default"),
		supported(option+"artifact.artifact-id", Text, "").since(3),
		warned(option+"artifact.version", Text, "", "refused with Apicurio's converters"),
		warned(option+"dereference-schema", Bool, "true", "schemas are registered in one piece"),
		ignored(option+"serializer.dereference-schema", Bool, "true", "schemas are registered in one piece"),
		warned(option+"avro.encoding", Text, "BINARY", otherValue),
		warned(option+"use-schema-from-headers", Bool, "false", otherValue),
		warned(option+"avro-datum-provider", Class, serde+"avro.DefaultAvroDatumProvider", otherClass),
		warned(option+"converter.serializer", Class, serde+"avro.AvroKafkaSerializer", otherClass),
		warned(option+"headers.handler", Class, serde+"headers.DefaultHeadersHandler", otherClass),
		warned(option+"schema-resolver", Class, "io.apicurio.registry.resolver.DefaultSchemaResolver", otherClass),
		supported(name+".apicurio.auth.username", Text, ""),
		supported(name+".apicurio.auth.password", Password, ""),
		warned(option+"<option>", Text, "", noOption))
}

// storeOptions are the files of certificates, as Kafka's clients name them.
func storeOptions(prefix string) []Definition {
	return []Definition{
		supported(prefix+"truststore.location", Text, "").note(trustFile),
		supported(prefix+"truststore.type", Text, "").note(storeTypes),
		supported(prefix+"truststore.password", Password, "").note(noPEMPassword),
		supported(prefix+"keystore.location", Text, "").note(identityFile),
		supported(prefix+"keystore.type", Text, "").note(storeTypes),
		supported(prefix+"keystore.password", Password, "").note(noPEMPassword),
		supported(prefix+"key.password", Password, "").note(keyPassword),
	}
}

// described are the options that only Protobuf and JSON Schema have.
func described() (rows []Definition) {
	for _, side := range []string{"key", "value"} {
		name := side + ".converter."
		rows = append(rows, protobufOptions(name)...)
		rows = append(rows, jsonSchemaOptions(name)...)
		rows = append(rows, refused(name+side+".schema.id.serializer", Class, prefixID, "the id of a schema stands in front of what it describes").works(prefixID))
	}
	return rows
}

const prefixID = "io.confluent.kafka.serializers.schema.id.PrefixSchemaIdSerializer"

func protobufOptions(name string) []Definition {
	return []Definition{
		supported(name+"optional.for.nullables", Bool, "false").note("of `ProtobufConverter`: tells NULL from 0 and from an empty text, by fields that are `optional`"),
		supported(name+"wrapper.for.nullables", Bool, "false").note("the same, by messages such as `google.protobuf.StringValue`"),
		refused(name+"skip.known.types", Bool, "true", "the messages that every registry has are not registered").works("true"),
		ignored(name+"reference.lookup.only", Bool, "false", "schemas refer only to what every registry has"),
		ignored(name+"reference.subject.name.strategy", Class, "", "schemas refer only to what every registry has"),
		refused(name+"schema.format", Text, "", "schemas are registered as text").works("", "ignore_extensions"),
		ignored(name+"enhanced.protobuf.schema.support", Bool, "false", forReaders),
		ignored(name+"generate.index.for.unions", Bool, "true", forReaders),
		ignored(name+"generate.struct.for.nulls", Bool, "false", forReaders),
		ignored(name+"flatten.unions", Bool, "false", forReaders),
		ignored(name+"int.for.enums", Bool, "false", forReaders),
		ignored(name+"optional.for.proto2", Bool, "true", forReaders),
		ignored(name+"wrapper.for.raw.primitives", Bool, "true", forReaders),
	}
}

func jsonSchemaOptions(name string) []Definition {
	return []Definition{
		supported(name+"object.additional.properties", Bool, "true").note("of `JsonSchemaConverter`: `false` has the schemas allow no other fields; a registry takes new columns then, and refuses dropped ones"),
		refused(name+"json.indent.output", Bool, "false", "records have no blanks between their values").works("false"),
		refused(name+"json.default.property.inclusion", Text, "", "what it leaves out of such records is not documented"),
		ignored(name+"json.fail.invalid.schema", Bool, "false", "records match their schema"),
		ignored(name+"json.fail.unknown.properties", Bool, "true", asSame),
		ignored(name+"json.write.dates.iso8601", Bool, "false", asSame),
		ignored(name+"json.schema.spec.version", Text, "draft_7", asSame),
		ignored(name+"json.oneof.for.nullables", Bool, "true", asSame),
		ignored(name+"json.envelope.detection", Bool, "true", asSame),
		ignored(name+"use.optional.for.nonrequired", Bool, "false", forReaders),
		ignored(name+"flatten.singleton.unions", Bool, "true", forReaders),
		ignored(name+"ignore.modern.dialects", Bool, "false", forReaders),
		ignored(name+"preserve.additional.properties", Bool, "false", forReaders),
	}
}
