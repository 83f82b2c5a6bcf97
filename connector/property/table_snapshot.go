package property

import (
	"errors"
	"strings"
)

func snapshotRows() []Definition {
	return append(append(snapshotModeRows(), snapshotReadRows()...), incrementalRows()...)
}

func snapshotModeRows() []Definition {
	return []Definition{
		supported("snapshot.mode", Choice, "initial").
			withChoices("always", "initial", "initial_only", "no_data", "recovery", "when_needed", "configuration_based", "custom", "schema_only", "schema_only_recovery", "never").
			checked(notCustom("choose another mode, or reproduce the class's behaviour with configuration_based")).
			note("`schema_only` and `never` mean `no_data`, and `schema_only_recovery` means `recovery`; `custom` is refused"),
		ignored("snapshot.mode.custom.name", Text, "", noClasses),
		supported("snapshot.mode.configuration.based.snapshot.data", Bool, "false").note("`true` takes a snapshot at every start, as in Debezium"),
		ignored("snapshot.mode.configuration.based.snapshot.schema", Bool, "false", "table definitions are always read at the first start, and published with `include.schema.changes`"),
		supported("snapshot.mode.configuration.based.start.stream", Bool, "false"),
		ignored("snapshot.mode.configuration.based.snapshot.on.schema.error", Bool, "false", ownHistory),
		supported("snapshot.mode.configuration.based.snapshot.on.data.error", Bool, "false").note("`true` discards a purged binlog position and starts like a new connector"),
	}
}

func snapshotReadRows() []Definition {
	return []Definition{
		supported("snapshot.locking.mode", Choice, "").withChoices("minimal", "minimal_percona", "minimal_percona_no_table_locks", "extended", "none", "custom").
			checked(notCustom("choose another mode")).
			note("defaults to `none` if the server has GTIDs, which allow consistent snapshots without locks, and otherwise to `minimal`. Percona modes require the MySQL connector; `custom` is refused"),
		ignored("snapshot.locking.mode.custom.name", Text, "", noClasses),
		supported("snapshot.lock.timeout.ms", Millis, "10000").checked(atLeast(0)).note("the timeout has a resolution of one second"),
		supported("snapshot.query.mode", Choice, "select_all").withChoices("select_all", "custom").
			checked(notCustom("use snapshot.select.statement.overrides")).note("`custom` is refused"),
		ignored("snapshot.query.mode.custom.name", Text, "", noClasses),
		supported("snapshot.include.collection.list", Patterns, "").note("limits the snapshot to these captured tables; defaults to all"),
		supported("snapshot.select.statement.overrides", List, "").note("each listed table needs a SELECT in `snapshot.select.statement.overrides.<db.table>`; without one, cdcd fails, whereas Debezium reads all rows"),
		supported("snapshot.select.statement.overrides.<db.table>", Text, "").containsSQL(),
		supported("snapshot.delay.ms", Millis, "0").checked(atLeast(0)),
		supported("snapshot.fetch.size", Int, "").checked(atLeast(0)).note("maximum rows per query; automatic if 0 or unset. A positive value also reads MySQL FLOAT columns at full precision, as in Debezium"),
		ignored("min.row.count.to.stream.results", Int, "1000", "cdcd always streams query results, regardless of table size").checked(atLeast(0)),
		supported("snapshot.max.threads", Int, "1").checked(atLeast(1)),
		supported("snapshot.max.threads.multiplier", Int, "1").checked(atLeast(1)).note("splits large tables into up to this many parts per snapshot thread"),
		supported("snapshot.max.threads.multiplier.<db.table>", Int, "").checked(atLeast(1)),
		ignored("legacy.snapshot.max.threads", Bool, "false", splitsTables),
		ignored("internal.legacy.snapshot.max.threads", Bool, "false", splitsTables),
		supported("snapshot.tables.order.by.row.count", Choice, "disabled").withChoices("ascending", "descending", "disabled").note("by default, tables follow the order of `table.include.list`"),
		supported("cdcd.snapshot.max.rows.per.second", Long, "0").since(3).checked(between(0, 1<<50)).note("cdcd only: [throttles](../guides/snapshots.md#throttling) all snapshots; 0 is unlimited. A change needs no restart"),
		supported("cdcd.snapshot.max.bytes.per.second", Long, "0").since(3).checked(between(0, 1<<50)).note("cdcd only: [throttles](../guides/snapshots.md#throttling) all snapshots; 0 is unlimited. A change needs no restart"),
		supported("cdcd.snapshot.keyless", Choice, "exactly-once").withChoices("exactly-once", "at-least-once").note("cdcd only: `exactly-once` snapshots a keyless table in one Kafka transaction, and fails if that takes too long; `at-least-once` uses several, and republishes an unfinished table after a restart"),
		supported("cdcd.snapshot.new.tables", Bool, "false").since(3).note("cdcd only: `true` [snapshots newly captured tables](../guides/snapshots.md#automatic-backfill) while streaming continues"),
		supported("cdcd.snapshot.keys.as.streamed", Bool, "false").since(3).note("cdcd only: `true` encodes key columns identically in snapshot and streamed records. With `false`, the two [sometimes differ](../guides/snapshots.md#keys-in-snapshots), as in Debezium"),
		ignored("query.fetch.size", Int, "0", noJDBC),
	}
}

func incrementalRows() []Definition {
	return []Definition{
		supported("incremental.snapshot.chunk.size", Int, "1024").checked(atLeast(1)).note("number of rows per chunk"),
		ignored("incremental.snapshot.allow.schema.changes", Bool, "false", "incremental snapshots always continue after a schema change"),
		supported("incremental.snapshot.watermarking.strategy", Choice, "insert_insert").withChoices("insert_insert", "insert_delete"),
		supported("read.only", Bool, "").note("`false` makes incremental snapshots write watermarks to the signal table. If unset, they write watermarks only if the server lacks GTIDs"),
	}
}

func historyRows() []Definition {
	return []Definition{
		ignored("schema.history.internal", Class, "io.debezium.storage.kafka.history.KafkaSchemaHistory", ownHistory),
		warned("schema.history.internal.skip.unparseable.ddl", Bool, "false", "cdcd skips unparseable DDL and reloads the affected table definitions if that is safe; otherwise the connector stops at those tables' next row change"),
		supported("schema.history.internal.store.only.captured.tables.ddl", Bool, "false").note("publishes schema changes only for captured tables, and tracks no table definitions in databases without captured tables"),
		supported("schema.history.internal.store.only.captured.databases.ddl", Bool, "false").note("loads, tracks and publishes table definitions only for captured databases"),
		ignored("schema.history.internal.kafka.bootstrap.servers", List, "", ownHistory),
		ignored("schema.history.internal.kafka.topic", Text, "", ownHistory),
		ignored("schema.history.internal.*", Text, "", ownHistory),
		warned("internal.schema.history.internal.ddl.filter", Text, "", "cdcd cannot filter DDL statements; setting this property is an error unless `include.schema.changes=false`"),
	}
}

func signalRows() []Definition {
	return append([]Definition{
		supported("signal.data.collection", Text, "").checked(checkSignalTable).note("`<database>.<table>`; always captured, regardless of filters"),
		supported("signal.enabled.channels", List, "source").checked(checkSignalChannels).note("supports `source`, `kafka` and `file`. The values `jmx` and `in-process` cause a warning. `POST /connectors/<name>/signals` is always available"),
		supported("signal.poll.interval.ms", Millis, "5000").checked(between(1, 24*3600_000)),
		supported("signal.kafka.topic", Text, "").note("defaults to `<topic.prefix>-signal`"),
		supported("signal.kafka.bootstrap.servers", List, "").note("defaults to the producer's brokers"),
		ignored("signal.kafka.groupId", Text, "kafka-signal", "cdcd stores the signal topic's offset itself, without a consumer group"),
		supported("signal.kafka.poll.timeout.ms", Millis, "0").checked(between(0, 3600_000)),
		warned("signal.consumer.*", Text, "", "unknown signal consumer option"),
		supported("signal.file", Text, "file-signals.txt").note("file path on the node that runs the connector"),
		ignored("signal.emit.failure.max.retries", Int, "0", "cdcd has its own retry policy"),
		ignored("signal.emit.failure.backoff.ms", Millis, "10000", "cdcd has its own retry policy"),
		supported("notification.enabled.channels", List, "").adds(2, "http").note("`sink`, `log`, `http`, `jmx`. Instead of JMX, `GET /connectors/<name>/notifications` returns recent notifications"),
		supported("notification.sink.topic.name", Text, "").note("required by the `sink` channel"),
		supported("notification.http.url", Password, "").since(2).note("required by the `http` channel, which posts JSON without proxies or redirects"),
		supported("notification.http.timeout.ms", Millis, "5000").since(2).checked(between(1, 3600_000)),
		supported("notification.http.retries", Int, "2").since(2).checked(atLeast(0)).note("`COMPLETED`, `ABORTED` and `SKIPPED` notifications get at least 3 retries. After the last retry or two minutes, a notification is dropped with a warning"),
		supported("notification.http.allow.private.networks", Bool, "false").since(2).note("allows loopback, private and link-local addresses"),
	}, kafkaSecurity("signal.consumer.")...)
}

// checkSignalTable validates signal.data.collection.
func checkSignalTable(value string) error {
	database, table, ok := strings.Cut(value, ".")
	if !ok || strings.TrimSpace(database) == "" || strings.TrimSpace(table) == "" {
		return errors.New("want <database>.<table>")
	}
	return nil
}

// checkSignalChannels validates signal.enabled.channels.
func checkSignalChannels(value string) error {
	for _, channel := range splitList(value) {
		if err := oneOf(channel, "source", "kafka", "file", "jmx", "in-process"); err != nil {
			return err
		}
	}
	return nil
}
