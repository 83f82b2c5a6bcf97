package property

const glueConverter = "com.amazonaws.services.schemaregistry.kafkaconnect.AWSKafkaAvroConverter"

// glueOptions returns the options of AWSKafkaAvroConverter. The name argument is their prefix.
func glueOptions(name string) []Definition {
	const (
		javaMap = "refused with AWS Glue, whose Java converter cannot read it from a connector's configuration either"
		cached  = "cdcd caches every schema ID until the connector restarts"
	)
	return conditionalSince(4,
		supported(name+".region", Text, "").doc("The region of [AWS Glue](formats.md#aws-glue); defaults to that of the node."),
		supported(name+".endpoint", Text, "").doc("Replaces the URL of AWS Glue."),
		supported(name+".proxyUrl", Text, "").doc("The proxy for AWS Glue; defaults to `HTTPS_PROXY`."),
		supported(name+".assumeRoleArn", Text, "").doc("An IAM role to assume for AWS Glue."),
		supported(name+".assumeRoleSessionName", Text, "kafka-connect-session").doc("Session name for `assumeRoleArn`."),
		supported(name+".registry.name", Text, "default-registry").doc("The registry in AWS Glue."),
		supported(name+".schemaName", Text, "").doc("One Glue schema for all topics; by default, a schema has its topic's name."),
		supported(name+".schemaAutoRegistrationEnabled", Bool, "false").
			doc("Registers new schemas. If `false`, schemas must already be in AWS Glue."),
		supported(name+".compatibility", Choice, "BACKWARD").
			withChoices("NONE", "DISABLED", "BACKWARD", "BACKWARD_ALL", "FORWARD", "FORWARD_ALL", "FULL", "FULL_ALL").
			doc("Rule for later versions of a new Glue schema. With `BACKWARD`, a version must read its predecessor's data; `FORWARD` is the reverse, and `FULL` both. `BACKWARD_ALL`, `FORWARD_ALL` and `FULL_ALL` check every earlier version. `NONE` accepts any version, and `DISABLED` no new one."),
		supported(name+".description", Text, "").doc("The description of new Glue schemas."),
		warned(name+".compression", Choice, "NONE", "cdcd writes uncompressed values, which Glue's deserializers also read, and refuses `ZLIB` for keys; use `producer.override.compression.type`").withChoices("NONE", "ZLIB"),
		warned(name+".schemaNameGenerationClass", Class, "com.amazonaws.services.schemaregistry.common.AWSSchemaNamingStrategyDefaultImpl", "non-default classes are refused with AWS Glue, unless `schemaName` overrides them"),
		warned(name+".tags", Text, "", javaMap),
		warned(name+".metadata", Text, "", javaMap),
		ignored(name+".cacheSize", Int, "200", cached),
		ignored(name+".timeToLiveMillis", Long, "86400000", cached),
		ignored(name+".avroRecordType", Text, "", deserializationOnly),
		ignored(name+".secondaryDeserializer", Class, "", deserializationOnly),
		ignored(name+".dataFormat", Text, "", "`AWSKafkaAvroConverter` also ignores it"),
		ignored(name+".userAgentApp", Text, "", "`AWSKafkaAvroConverter` also ignores it"))
}
