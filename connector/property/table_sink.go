package property

import "fmt"

func sinkRows() []Definition {
	const prefix = "cdcd.sink.pulsar."
	return allSince(3,
		supported("cdcd.sink.type", Choice, "kafka").withChoices("kafka", "pulsar").checked(checkSinkType).
			doc("The system that receives the records: `kafka` or `pulsar`. Defaults to `pulsar` if cdcd.yaml has [Pulsar settings](configuration.md#pulsar) and no Kafka brokers. To change the destination of an existing connector, stop it and run `cdcd offsets reset --to now` first; it then follows `snapshot.mode`."),
		supported(prefix+"tenant", Text, "").doc("Pulsar tenant of the topics. Defaults to the value in cdcd.yaml, or else `public`."),
		supported(prefix+"namespace", Text, "").doc("Pulsar namespace of the topics. Defaults to the value in cdcd.yaml, or else `default`."),
		supported(prefix+"null.key", Text, "").
			doc("Message key of a record without a key. Defaults to the value in cdcd.yaml, or else `default`."),
		supported(prefix+"client.serviceUrl", Text, "").
			doc("URL of the Pulsar brokers. If set, no `client.*` setting is inherited from cdcd.yaml."),
		supported(prefix+"client.tlsTrustCertsFilePath", Text, "").doc("File with the CA certificates of the brokers."),
		supported(prefix+"client.authPluginClassName", Text, "").doc("The [authentication method](pulsar.md), such as `AuthenticationToken`."),
		supported(prefix+"client.authParams", Password, "").
			doc("Credentials for the authentication method, such as `file:///path` for a token."),
		supported(prefix+"producer.accessMode", Text, "").
			doc("`Exclusive` (default) keeps other producers off the topics. `Shared` lets several connectors write to a topic, at least once."),
		supported(prefix+"producer.batcherBuilder", Text, "").
			doc("`KEY_BASED` (default) batches each key separately. `DEFAULT` mixes keys, which is faster but breaks the order of `Key_Shared` subscriptions."),
		supported(prefix+"producer.chunkingEnabled", Bool, "").doc("Splits large messages into chunks, and turns batching off."),
		supported(prefix+"producer.compressionType", Text, "").doc("Compression codec of messages: `NONE`, `LZ4`, `ZLIB`, `ZSTD` or `SNAPPY`."),
		supported(prefix+"*", Text, "").doc("Overrides any other [Pulsar setting](pulsar.md) for this connector."),
	)
}

func checkSinkType(value string) error {
	if err := oneOf(value, "kafka", "pulsar"); err != nil {
		return fmt.Errorf("%w; to reach another system, use a sink connector that copies the topics", err)
	}
	return nil
}
