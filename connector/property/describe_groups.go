package property

import (
	"strings"
	"sync"
)

// groupedProperties returns the properties for a configuration UI, in display order. Their
// groups and importance match Kafka Connect and Debezium.
func groupedProperties() (all []grouping) { //nolint:funlen // the body is one data table
	for _, g := range []struct{ group, importance, names string }{
		{"Common", "HIGH", `
			name connector.class tasks.max`},
		{"Common", "MEDIUM", `
			connector.plugin.version`},
		{"Common", "LOW", `
			tasks.max.enforce key.converter key.converter.plugin.version value.converter
			value.converter.plugin.version header.converter header.converter.plugin.version config.action.reload`},
		{"Transforms", "LOW", `
			transforms`},
		{"Predicates", "LOW", `
			predicates`},
		{"Error Handling", "MEDIUM", `
			errors.retry.timeout errors.retry.delay.max.ms errors.tolerance errors.log.enable
			cdcd.dead.letter.topic cdcd.dead.letter.max.consecutive cdcd.repair.exclude.list cdcd.source.logs.cascades cdcd.helper.tables
			cdcd.table.failure.handling.mode
			cdcd.repair.mode cdcd.repair.max.deletes cdcd.repair.max.writes cdcd.repair.explained.deletes cdcd.repair.cascades cdcd.verify.interval.ms
			errors.log.include.messages`},
		{"Contracts", "LOW", `
			cdcd.contracts cdcd.contract.files`},
		{"Pulsar", "LOW", `
			cdcd.sink.type cdcd.sink.pulsar.tenant cdcd.sink.pulsar.namespace cdcd.sink.pulsar.client.serviceUrl
			cdcd.sink.pulsar.null.key cdcd.sink.pulsar.client.tlsTrustCertsFilePath cdcd.sink.pulsar.client.authPluginClassName
			cdcd.sink.pulsar.client.authParams cdcd.sink.pulsar.producer.accessMode cdcd.sink.pulsar.producer.batcherBuilder
			cdcd.sink.pulsar.producer.chunkingEnabled cdcd.sink.pulsar.producer.compressionType`},
		{"Large Values", "LOW", `
			cdcd.large.values cdcd.large.threshold.bytes cdcd.large.store.url cdcd.large.store.endpoint
			cdcd.large.store.region cdcd.large.store.access.key.id cdcd.large.store.secret.access.key
			cdcd.large.store.sse cdcd.large.store.sse.kms.key.id cdcd.large.store.addressing.style`},
		{"Binlog Archive", "LOW", `
			cdcd.archive.enabled cdcd.archive.keys cdcd.archive.retention.ms cdcd.archive.retention.bytes
			cdcd.archive.segment.ms cdcd.archive.segment.bytes cdcd.archive.server.id cdcd.archive.store.url
			cdcd.archive.store.endpoint cdcd.archive.store.region cdcd.archive.store.access.key.id
			cdcd.archive.store.secret.access.key cdcd.archive.store.sse cdcd.archive.store.sse.kms.key.id
			cdcd.archive.store.addressing.style`},
		{"Object Store", "LOW", `
			cdcd.store.url cdcd.store.endpoint cdcd.store.region cdcd.store.access.key.id cdcd.store.secret.access.key
			cdcd.store.sse cdcd.store.sse.kms.key.id cdcd.store.addressing.style`},
		{"Topic Creation", "MEDIUM", `
			topic.creation.enable topic.creation.default.replication.factor topic.creation.default.partitions`},
		{"Topic Creation", "LOW", `
			topic.creation.groups cdcd.topic.compaction`},
		{"Exactly Once Support", "MEDIUM", `
			exactly.once.support transaction.boundary`},
		{"Exactly Once Support", "LOW", `
			transaction.boundary.interval.ms cdcd.commit.interval.ms cdcd.transaction.oversize cdcd.transaction.protocol
			cdcd.event.headers cdcd.context.headers cdcd.revision.headers cdcd.snapshot.keyless
			cdcd.snapshot.max.rows.per.second cdcd.snapshot.max.bytes.per.second
			cdcd.snapshot.keys.as.streamed cdcd.snapshot.new.tables`},
		{"offsets.topic", "LOW", `
			offsets.storage.topic`},
		{"Producer", "LOW", `
			producer.override.compression.type producer.override.client.id producer.override.linger.ms
			producer.override.batch.size producer.override.max.request.size producer.override.buffer.memory
			producer.override.request.timeout.ms producer.override.delivery.timeout.ms
			producer.override.transaction.timeout.ms producer.override.acks producer.override.enable.idempotence
			producer.override.max.in.flight.requests.per.connection producer.override.retries
			producer.override.retry.backoff.ms producer.override.max.block.ms
			producer.override.metadata.max.age.ms producer.override.partitioner.class
			producer.override.partitioner.ignore.keys producer.override.bootstrap.servers` + securityNames("producer.override.")},
		{"CONNECTION", "HIGH", `
			database.hostname database.port database.user database.password database.server.id`},
		{"CONNECTION", "LOW", `
			database.query.timeout.ms database.jdbc.driver database.protocol`},
		{"CONNECTION_ADVANCED", "MEDIUM", `
			skip.messages.without.change connect.timeout.ms cdcd.failover.timeout.ms cdcd.failover.stall.ms
			use.nongraceful.disconnect binlog.net.write.timeout
			binlog.net.read.timeout`},
		{"CONNECTION_ADVANCED", "LOW", `
			database.initial.statements connect.keep.alive connect.keep.alive.interval.ms
			connect.keep.alive.max.reconnect.attempts driver.allowPublicKeyRetrieval
			driver.wrapperPlugins driver.credentialType driver.iamRegion driver.region driver.iamHost
			driver.iamDefaultPort driver.awsProfile driver.roleArn driver.accessKeyId driver.secretKey`},
		{"CONNECTOR", "HIGH", `
			topic.prefix gtid.source.includes`},
		{"CONNECTOR", "MEDIUM", `
			topic.naming.strategy tombstones.on.delete event.converting.failure.handling.mode
			decimal.handling.mode include.schema.changes include.schema.comments bigint.unsigned.handling.mode
			time.precision.mode gtid.source.filter.dml.events gtid.source.excludes debezium.version
			cdcd.tinyint.int16.columns cdcd.key.compatibility`},
		{"CONNECTOR", "LOW", `
			binary.handling.mode schema.name.adjustment.mode field.name.adjustment.mode enable.time.adjuster cdcd.exact.values
			sourceinfo.struct.maker cdcd.topic.escape.names topic.delimiter topic.transaction topic.regex topic.replacement
			topic.key.enforce.uniqueness topic.key.field.name topic.key.field.regex topic.key.field.replacement`},
		{"CONNECTOR_ADVANCED", "HIGH", `
			notification.sink.topic.name notification.http.url`},
		{"CONNECTOR_ADVANCED", "MEDIUM", `
			signal.data.collection signal.enabled.channels notification.enabled.channels message.key.columns
			column.propagate.source.type datatype.propagate.source.type binlog.buffer.size include.query
			unavailable.value.placeholder`},
		{"CONNECTOR_ADVANCED", "LOW", `
			provide.transaction.metadata converters post.processors transaction.metadata.factory
			memory.management.schemas.class memory.management.tables.class schema.history.internal
			schema.history.internal.skip.unparseable.ddl schema.history.internal.store.only.captured.tables.ddl
			schema.history.internal.store.only.captured.databases.ddl min.row.count.to.stream.results
			gtid.ignore.on.recovery signal.kafka.topic signal.kafka.bootstrap.servers
			signal.kafka.poll.timeout.ms` + securityNames("signal.consumer.") + `
			signal.file notification.http.timeout.ms notification.http.retries
			notification.http.allow.private.networks`},
		{"CONNECTOR_SNAPSHOT", "MEDIUM", `
			snapshot.fetch.size snapshot.include.collection.list snapshot.mode.custom.name
			snapshot.mode.configuration.based.snapshot.data snapshot.mode.configuration.based.snapshot.schema
			snapshot.mode.configuration.based.start.stream
			snapshot.mode.configuration.based.snapshot.on.schema.error
			snapshot.mode.configuration.based.snapshot.on.data.error snapshot.max.threads
			snapshot.max.threads.multiplier query.fetch.size snapshot.lock.timeout.ms
			snapshot.select.statement.overrides snapshot.tables.order.by.row.count
			snapshot.query.mode.custom.name incremental.snapshot.chunk.size`},
		{"CONNECTOR_SNAPSHOT", "LOW", `
			snapshot.delay.ms internal.legacy.snapshot.max.threads legacy.snapshot.max.threads
			streaming.delay.ms incremental.snapshot.watermarking.strategy
			internal.snapshot.scan.all.columns.force snapshot.mode snapshot.query.mode
			incremental.snapshot.allow.schema.changes snapshot.locking.mode read.only`},
		{"ADVANCED", "MEDIUM", `
			max.queue.size max.batch.size poll.interval.ms max.queue.size.in.bytes
			event.processing.failure.handling.mode internal.log.position.check.enable
			internal.advanced.metrics.enable executor.shutdown.timeout.ms guardrail.collections.max
			guardrail.collections.limit.action signal.emit.failure.max.retries signal.emit.failure.backoff.ms
			statistics.metrics.enabled event.deserialization.failure.handling.mode
			inconsistent.schema.handling.mode resolve.create.table.like.schema`},
		{"ADVANCED", "LOW", `
			retriable.restart.connector.wait.ms skipped.operations errors.max.retries
			connection.validation.timeout.ms openlineage.integration.enabled
			openlineage.integration.config.file.path openlineage.integration.dataset.kafka.bootstrap.servers
			extended.headers.enabled custom.sanitize.pattern internal.offset.activity.monitor.interval.ms
			custom.metric.tags`},
		{"ADVANCED_HEARTBEAT", "MEDIUM", `
			heartbeat.interval.ms signal.poll.interval.ms`},
		{"ADVANCED_HEARTBEAT", "LOW", `
			heartbeat.topics.prefix heartbeat.action.query topic.heartbeat.prefix topic.heartbeat.name`},
		{"FILTERS", "HIGH", `
			table.include.list database.include.list`},
		{"FILTERS", "MEDIUM", `
			table.exclude.list column.exclude.list column.include.list database.exclude.list`},
		{"FILTERS", "LOW", `
			table.ignore.builtin`},
		{"CONNECTION_ADVANCED_SSL", "MEDIUM", `
			database.ssl.keystore database.ssl.keystore.password database.ssl.truststore
			database.ssl.truststore.password database.ssl.mode`},
	} {
		for name := range strings.FieldsSeq(g.names) {
			all = append(all, grouping{name, g.group, g.importance})
		}
	}
	return all
}

// grouping holds a property's group and importance in a configuration UI.
type grouping struct{ name, group, importance string }

// groups returns a cached map from each property name to its group in a configuration UI.
var groups = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for _, p := range groupedProperties() {
		all[p.name] = p.group
	}
	return all
})

// OfConnect reports whether Kafka Connect, rather than the connector, defines a property.
func OfConnect(name string) bool {
	if group, known := groups()[name]; known {
		return group != strings.ToUpper(group)
	}
	return strings.HasPrefix(name, "transforms.") || strings.HasPrefix(name, "predicates.") || strings.Contains(name, ".converter.")
}
