package property

import (
	"slices"

	"cdcd/internal/verify/repair"
)

func streamingRows() []Definition {
	return []Definition{
		supported("gtid.source.includes", Patterns, "").conflictsWith("gtid.source.excludes").
			doc("Captures only the transactions whose GTID has a matching server UUID (MariaDB: `<domain>-<server>`). After a failover, the new server need not have the others. Their DDL is still tracked."),
		supported("gtid.source.excludes", Patterns, "").doc("Like `gtid.source.includes`, for the transactions that do not match."),
		supported("gtid.source.filter.dml.events", Bool, "true").
			doc("Skips rows from excluded GTID sources. `false` publishes them, and stops the connector after a failover if the new server has purged unread ones."),
		ignored("gtid.ignore.on.recovery", Bool, "false", "unless the database server has changed, cdcd resumes by binlog file and offset"),
		ignored("binlog.buffer.size", Int, "0", "cdcd needs no binlog look-ahead buffer"),
		supported("max.queue.size.in.bytes", Long, "0").checked(atLeast(0)).
			doc("Maximum bytes of binlog that are read ahead of the producer; 0 selects 8 MiB."),
		ignored("max.queue.size", Int, "8192", "cdcd limits queues and batches by bytes, not by record count"),
		ignored("max.batch.size", Int, "2048", "cdcd limits queues and batches by bytes, not by record count"),
		ignored("poll.interval.ms", Millis, "500", "cdcd does not poll"),
		ignored("poll.dispatch.interval.ms", Millis, "0", "cdcd does not poll"),
		supported("streaming.delay.ms", Millis, "0").checked(atLeast(0)).
			doc("Delay between a snapshot of table rows and the start of streaming."),
		ignored("resolve.create.table.like.schema", Bool, "false", "cdcd tracks uncaptured tables' definitions too, so it can resolve `CREATE TABLE … LIKE`"),
		ignored("ddl.parser.type", Choice, "default", "cdcd has only one DDL parser").withChoices("default", "legacy"),
		supported("custom.metric.tags", List, "").
			doc("Extra labels for the connector, streaming and snapshot [metrics](metrics.md), as `<name>=<value>,…`. Invalid characters in names become `_`; `connector`, `class` and `reason` are reserved. A tag named `table`, `operation` or `le` is omitted from metrics that have that label."),
	}
}

func heartbeatRows() []Definition {
	return []Definition{
		supported("heartbeat.interval.ms", Millis, "0").checked(atLeast(0)).
			doc("Interval between heartbeat records, which show consumers that the connector runs; 0 disables them. They are written between transactions, even on an idle server."),
		supported("heartbeat.action.query", Text, "").containsSQL().doc("SQL statement that `database.user` runs with each heartbeat."),
		supported("topic.heartbeat.prefix", Text, "__debezium-heartbeat").
			doc("Start of the heartbeat topic's name, before the delimiter and `topic.prefix`."),
		supported("topic.heartbeat.name", Text, "").doc("Full name of the heartbeat topic, instead of one from `topic.heartbeat.prefix`."),
		ignored("heartbeat.topics.prefix", Text, "__debezium-heartbeat", "Debezium also ignores it; use `topic.heartbeat.prefix`"),
	}
}

func largeValueRows() []Definition {
	return slices.Concat([]Definition{
		supported("cdcd.large.values", Choice, "fail").withChoices("fail", "store", "chunk").since(3).
			doc("Handling of a [value that exceeds its topic's limit](../guides/large-values.md). `fail` rejects the row, `store` uploads the value and publishes a reference, and `chunk` publishes it in parts. The last two also apply above 64 MiB uncompressed. Without the ACL DescribeConfigs, cdcd assumes a limit of 1 MiB."),
		supported("cdcd.large.threshold.bytes", Int, "").since(3).checked(atLeast(1024)).
			doc("Also treats values above this uncompressed size as large; at least 1024. Uploads are sequential, so a low value limits throughput."),
	}, objectStoreRows("cdcd.large.store.", 3), sharedStoreRows())
}

func archiveRows() []Definition {
	return append([]Definition{
		supported("cdcd.archive.enabled", Bool, "false").since(3).
			doc("[Archives the binlog](../guides/archive.md), so that a purge loses no changes."),
		supported("cdcd.archive.keys", Password, "").since(3).
			doc("Encryption keys of the archive, each 32 bytes in Base64. The first encrypts, and all decrypt. Required in a cluster, as is the store's URL. Commas or white space separate keys, and `#` starts a comment. A single node's generated key also decrypts."),
		supported("cdcd.archive.retention.ms", Long, "604800000").since(3).checked(between(-1, century)).
			doc("The age at which a segment is deleted, unless the connector needs it; -1 for never. The age counts from the object's modification time."),
		supported("cdcd.archive.retention.bytes", Long, "-1").since(3).doc("Size limit of the archive; -1 for none. The oldest segments are deleted, or archiving pauses if the connector needs them. A larger transaction becomes a gap once it is published."),
		supported("cdcd.archive.segment.ms", Millis, "10000").since(3).checked(between(50, 3_600_000)).
			doc("How long a transaction may wait for its upload; 50 ms to an hour."),
		supported("cdcd.archive.segment.bytes", Int, "8388608").since(3).checked(between(4<<10, 32<<20)).
			doc("The compressed size of a full segment; 4 KiB to 32 MiB."),
		supported("cdcd.archive.server.id", Long, "").since(3).checked(between(1, 1<<32-1)).
			doc("The archiver's server ID as a replica. Must be unique among replicas; defaults to `database.server.id` XOR 0xCDCD0000."),
	}, archiveStoreRows()...)
}

func archiveStoreRows() []Definition {
	rows := objectStoreRows("cdcd.archive.store.", 3)
	for i, row := range rows {
		if row.Type != Choice {
			rows[i] = row.doc("Like the same [`cdcd.large.store.`](#large-values) property, for the archive.")
		}
	}
	rows[0] = rows[0].doc("Location of the archive, in the form of `cdcd.large.store.url`. A directory must be outside `node.data`, and shared by all nodes. If their user IDs differ, it and its subdirectories need a common group and the mode 2770.")
	return rows
}

const century = 100 * 365 * 24 * 3_600_000 // in milliseconds

func objectStoreRows(prefix string, level int) []Definition {
	return []Definition{
		supported(prefix+"url", Text, "").since(level).
			doc("Location of the store: `s3://bucket/prefix` (not S3 Express) or `file:///directory`. The path may contain only `A-Za-z0-9/._~=-`. A directory must exist, and be in the systemd unit's `ReadWritePaths`. Use one below the mount point, so that writes fail if the volume is unmounted. Files have mode 0640, so consumers need their group."),
		supported(prefix+"endpoint", Text, "").since(level).
			doc("URL of an S3-compatible server, without the bucket. Google: `https://storage.googleapis.com`, with the region `auto`, an HMAC key with `roles/storage.objectUser`, and no underscore in the bucket's name. Alibaba: `https://s3.oss-REGION.aliyuncs.com`. Tencent: `https://cos.REGION.myqcloud.com`."),
		supported(prefix+"region", Text, "").since(level).doc("Region of the bucket; defaults to that of the AWS environment."),
		supported(prefix+"access.key.id", Text, "").since(level).
			doc("Access key for the bucket, instead of the [AWS credential chain](configuration.md#aws-credentials)."),
		supported(prefix+"secret.access.key", Password, "").since(level).doc("Secret of the access key."),
		supported(prefix+"sse", Choice, "").withChoices("AES256", "aws:kms", "aws:kms:dsse").since(level).
			doc("Overrides the bucket's server-side encryption. `AES256` uses S3's keys, `aws:kms` a KMS key, and `aws:kms:dsse` two layers with a KMS key. With KMS, writers need `kms:GenerateDataKey`, and readers `kms:Decrypt`."),
		supported(prefix+"sse.kms.key.id", Text, "").since(level).doc("The key for `aws:kms` and `aws:kms:dsse`."),
		supported(prefix+"addressing.style", Choice, "").withChoices("path", "virtual").since(4).
			doc("`path` names the bucket in the URL's path, which is the default with an endpoint. `virtual` names it in the host name, which Alibaba and Tencent require."),
	}
}

func sharedStoreRows() []Definition {
	rows := objectStoreRows("cdcd.store.", 4)
	for i, row := range rows {
		text := "Default for the same `cdcd.large.store.` and `cdcd.archive.store.` property."
		if row.Type == Choice {
			text += " " + row.Note
		}
		rows[i] = row.doc(text)
	}
	rows[0] = rows[0].doc("One store for large values and the archive. A store with its own endpoint or directory inherits no `cdcd.store.` property. The two access key properties are overridden together, as are the two for `sse`.")
	return rows
}

func contractRows() []Definition {
	return []Definition{
		supported(Contracts, Text, "").since(3).
			doc("The [contracts](contracts.md) of published topics, as YAML documents separated by `---`. It is stored in clear, and references are not resolved."),
		supported(ContractFiles, List, "").since(3).
			doc("Contract files or directories, relative to the connector file. Their text is appended to `cdcd.contracts` when that file is read; the REST API rejects this property. A directory contributes its own `*.yaml` and `*.yml` files."),
	}
}

func repairRows() []Definition {
	return []Definition{
		supported("cdcd.repair.mode", Choice, "manual").withChoices("manual", "auto").since(4).
			doc("`auto` [verifies and repairs](../guides/auto-repair.md) the topics that may differ from their tables. `manual` only marks them, and leaves the repair to you."),
		supported("cdcd.repair.max.deletes", Text, repair.DefaultLimit).since(4).checked(checkRepairLimit).
			doc("The keys that the daemon's repairs may delete from a topic in 24 hours [without approval](../guides/auto-repair.md#approve-a-repair): a number, or a whole percentage of its live keys, which allows at least 10 unless it is 0%."),
		supported("cdcd.repair.max.writes", Text, repair.DefaultLimit).since(5).checked(checkRepairLimit).
			doc("Like `cdcd.repair.max.deletes`, for the rows that automatic repairs may publish although no [mark](../guides/marks.md) explains their difference."),
		supported("cdcd.repair.explained.deletes", Choice, "limit").withChoices("limit", "allow").since(5).
			doc("For the keys that `TRUNCATE TABLE` has removed: `limit` applies `cdcd.repair.max.deletes`, and `allow` deletes any number without approval."),
		supported("cdcd.repair.cascades", Choice, "scan").withChoices("scan", "lookup").since(5).
			doc("For the rows that a foreign key changes without row events: `lookup` [finds them by index](../guides/auto-repair.md#publish-cascades) and publishes them within seconds, without approval and in either repair mode. `scan` leaves them to a repair of the whole table."),
		supported("cdcd.verify.interval.ms", Millis, "0").since(4).checked(checkVerifyInterval).
			doc("[Verifies each topic](../guides/auto-repair.md#verify-on-a-schedule) once in this interval, from a second to a year; 0 disables the schedule."),
		supported("cdcd.repair.exclude.list", Patterns, "").since(4).
			doc("Tables whose topics are meant to keep removed rows. Rows that DDL or a cascade removes set no [mark](../guides/marks.md). A repair corrects their values, but deletes their keys only with `cdcd verify --repair --delete-extra`, or if you name the table without `--marked` or `--unverified`."),
		supported("cdcd.table.failure.handling.mode", Choice, "fail").withChoices("fail", "mark").since(5).
			doc("For a table that cannot be published because its topic or field names collide, or because it has no key for a compacted topic: `fail` stops the connector, and `mark` [withholds and marks](../guides/init.md#tables-that-cannot-be-published) only that table. `mark` also withholds a table whose key has an excluded column, unless `message.key.columns` names it. With `cdcd.topic.compaction`, `mark` also withholds a new table until it has a key or a blocking snapshot. Outboxes and tables with contracts are never withheld."),
		supported("cdcd.helper.tables", Choice, "auto").withChoices("auto", "exclude").since(5).
			doc("The copies that [online schema changes](../guides/hiding.md#online-schema-changes) make of a table. `exclude` does not publish them. `auto` publishes them only if the original is published and the connector hides nothing. A literal name in `table.include.list` is always published."),
		supported("cdcd.source.logs.cascades", Bool, "false").since(4).
			doc("On a replica, declares that every upstream server logs the rows that foreign keys cascade to. This silences the warning, and avoids [marks](../guides/marks.md) while the archive is read."),
	}
}

const failureModes = "`fail` stops the connector. `warn` drops the rows with a warning, and `skip` or `ignore` with an info message, unless the table has a contract."

func errorRows() []Definition {
	return []Definition{
		supported("event.processing.failure.handling.mode", Choice, "fail").withChoices("fail", "warn", "skip", "ignore").
			doc("Action for a row event that cannot be decoded. " + failureModes),
		warned("event.deserialization.failure.handling.mode", Choice, "fail", "Debezium 3.6 also ignores it; set event.processing.failure.handling.mode").withChoices("fail", "warn", "skip", "ignore").ignoredByDebezium().
			doc("How to handle a binlog event that cannot be deserialized."),
		supported("inconsistent.schema.handling.mode", Choice, "fail").withChoices("fail", "warn", "skip", "ignore").
			doc("Action for the rows of a table whose definition is unknown, and cannot be reloaded. " + failureModes + " Dropping lasts until the connector restarts. Rows that contradict a known definition always stop the connector."),
		warned("errors.tolerance", Choice, "none", stopsOnError).withChoices("none", "all").
			doc("Whether to skip records that cannot be converted."),
		supported("cdcd.dead.letter.topic", Text, "").since(3).
			doc("Skips rows that a transform, a converter or the size limit rejects, and [reports them](../guides/dead-letters.md) in this topic. It needs the ACLs of a table's topic. Connectors can share it, but it must receive no other records."),
		supported("cdcd.dead.letter.max.consecutive", Int, "100").since(3).checked(atLeast(1)).
			doc("The connector stops if one table exceeds this number of consecutive dead letters."),
		warned("errors.max.retries", Int, "-1", "transient errors are retried indefinitely").
			doc("Maximum number of retries after a transient error."),
		ignored("retriable.restart.connector.wait.ms", Millis, "10000", "cdcd uses its own backoff"),
		ignored("errors.retry.timeout", Millis, "0", "cdcd does not retry record conversion errors, which are permanent"),
		ignored("errors.retry.delay.max.ms", Millis, "60000", "cdcd does not retry record conversion errors, which are permanent"),
		ignored("errors.log.enable", Bool, "false", "fatal errors are always logged"),
		ignored("errors.log.include.messages", Bool, "false", "row values are never logged"),
		ignored("errors.deadletterqueue.*", Text, "", "applies only to sink connectors"),
		ignored("internal.custom.retriable.exception", Text, "", "cdcd classifies transient errors itself"),
	}
}

func internalRows() []Definition {
	return []Definition{
		ignored("executor.shutdown.timeout.ms", Millis, "4000", javaOnly),
		ignored("queue.provider.type", Text, "memory", javaOnly),
		ignored("statistics.metrics.enabled", Bool, "true", javaOnly),
		ignored("custom.sanitize.pattern", Text, "", "configuration values are never logged"),
		ignored("memory.management.schemas.class", Class, "io.debezium.relational.ConcurrentMapTableMappingStorage", javaOnly),
		ignored("memory.management.tables.class", Class, "io.debezium.relational.ConcurrentMapTableMappingStorage", javaOnly),
		ignored("memory.management.cache.size", Int, "1000", javaOnly),
		ignored("memory.management.tables.rocksdb.<option>", Text, "", javaOnly),
		ignored("memory.management.schemas.rocksdb.<option>", Text, "", javaOnly),
		warned("openlineage.integration.enabled", Bool, "false", "cdcd does not send OpenLineage events; derive lineage from the connector's configuration and `GET /connectors/NAME/topics`").
			doc("Whether to send lineage events to an OpenLineage server."),
		ignored("openlineage.integration.config.file.path", Text, "./openlineage.yml", "lineage events are not sent"),
		ignored("openlineage.integration.job.<option>", Text, "", "lineage events are not sent"),
		ignored("openlineage.integration.dataset.kafka.bootstrap.servers", Text, "", "lineage events are not sent"),
		ignored("internal.log.position.check.enable", Bool, "true", "cdcd always checks that the stored binlog position is available"),
		ignored("internal.advanced.metrics.enable", Bool, "false", javaOnly),
		ignored("internal.snapshot.scan.all.columns.force", Bool, "false", "cdcd reads all table definitions"),
		ignored("internal.offset.activity.monitor.interval.ms", Millis, "600000", "cdcd reports replication lag as a metric"),
		ignored("internal.signal.processor.semaphore.wait.ms", Millis, "10000", javaOnly),
		ignored("internal.signal.synchronous.batch.size", Int, "10", javaOnly),
		ignored("test.disable.global.locking", Text, "", "applies only to Debezium's tests"),
		ignored("skip.messages.with.unknown.ddl", Text, "", "Debezium has never had this property"),
	}
}

func oldNameRows() []Definition {
	return []Definition{
		renamed("database.server.name", "topic.prefix"),
		renamed("database.whitelist", "database.include.list"),
		renamed("database.blacklist", "database.exclude.list"),
		renamed("table.whitelist", "table.include.list"),
		renamed("table.blacklist", "table.exclude.list"),
		renamed("column.whitelist", "column.include.list"),
		renamed("column.blacklist", "column.exclude.list"),
		renamed("sanitize.field.names", "field.name.adjustment.mode"),
		renamed("database.history", "schema.history.internal"),
		ignored("database.history.*", Text, "", ownHistory),
		warned("snapshot.new.tables", Text, "", "removed from Debezium").ignoredByDebezium(),
		warned("gtid.new.channel.position", Text, "", "removed from Debezium").ignoredByDebezium(),
	}
}
