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
			doc("When to publish existing rows before streaming. `initial`: if no position is stored. `initial_only`: the same, without streaming; a later switch to `initial` may repeat changes. `when_needed`: also if the position was purged. `always`: at every start. The last two miss the deletes in the skipped binlog. `no_data` (or `schema_only`, `never`): never; a new connector starts at the end of the binlog. `recovery` (or `schema_only_recovery`): never; reloads the table definitions and resumes, but stops at rows that predate their table's last ALTER. `configuration_based`: as `snapshot.mode.configuration.based.*` selects. `custom` is refused."),
		ignored("snapshot.mode.custom.name", Text, "", noClasses),
		supported("snapshot.mode.configuration.based.snapshot.data", Bool, "false").
			doc("With `configuration_based`, takes a snapshot at every start."),
		ignored("snapshot.mode.configuration.based.snapshot.schema", Bool, "false", "table definitions are always read at the first start, and published with `include.schema.changes`"),
		supported("snapshot.mode.configuration.based.start.stream", Bool, "false").
			doc("With `configuration_based`, streams changes from the binlog."),
		ignored("snapshot.mode.configuration.based.snapshot.on.schema.error", Bool, "false", ownHistory),
		supported("snapshot.mode.configuration.based.snapshot.on.data.error", Bool, "false").
			doc("With `configuration_based`, discards a purged binlog position and starts like a new connector."),
	}
}

func snapshotReadRows() []Definition {
	return []Definition{
		supported("snapshot.locking.mode", Choice, "").withChoices("minimal", "minimal_percona", "minimal_percona_no_table_locks", "extended", "none", "custom").
			checked(notCustom("choose another mode")).
			doc("How a snapshot gets a consistent view. `none` takes no lock; it needs GTIDs or MariaDB, and is then the default. `minimal`, otherwise the default, blocks writes briefly, which also helps if a busy server keeps invalidating the view. `extended` blocks writes throughout, and disables throttling. If the global lock is forbidden, as on RDS, both lock only the snapshot's tables. `minimal_percona` and `minimal_percona_no_table_locks` use Percona Server's backup lock. `custom` is refused."),
		ignored("snapshot.locking.mode.custom.name", Text, "", noClasses),
		supported("snapshot.lock.timeout.ms", Millis, "10000").checked(atLeast(0)).
			doc("Timeout for acquiring the snapshot's lock, rounded down to seconds, and at least one."),
		supported("snapshot.query.mode", Choice, "select_all").withChoices("select_all", "custom").
			checked(notCustom("use snapshot.select.statement.overrides")).
			doc("`select_all` reads every row of each table. `custom` is refused; use `snapshot.select.statement.overrides`."),
		ignored("snapshot.query.mode.custom.name", Text, "", noClasses),
		supported("snapshot.include.collection.list", Patterns, "").
			doc("Limits initial snapshots and automatic backfills to the captured tables whose `database.table` matches. Requested snapshots and contracts ignore it."),
		supported("snapshot.select.statement.overrides", List, "").
			doc("Tables (`database.table`) that a snapshot reads with your own SELECT, for example to omit old rows. Requested snapshots ignore it."),
		supported("snapshot.select.statement.overrides.<db.table>", Text, "").containsSQL().
			doc("The SELECT, which each listed table needs. It must return the key and the published columns."),
		supported("snapshot.delay.ms", Millis, "0").checked(atLeast(0)).doc("Delay before a snapshot."),
		supported("snapshot.fetch.size", Int, "").checked(atLeast(0)).
			doc("Maximum rows per query; automatic if 0 or unset. A positive value also reads MySQL FLOAT columns at full precision, as in Debezium."),
		ignored("min.row.count.to.stream.results", Int, "1000", "cdcd always streams query results, regardless of table size").checked(atLeast(0)),
		supported("snapshot.max.threads", Int, "1").checked(atLeast(1)).doc("Number of connections that read snapshot rows in parallel."),
		supported("snapshot.max.threads.multiplier", Int, "1").checked(atLeast(1)).
			doc("Splits large tables into up to this many parts per snapshot thread."),
		supported("snapshot.max.threads.multiplier.<db.table>", Int, "").checked(atLeast(1)).
			doc("Overrides `snapshot.max.threads.multiplier` for one table."),
		ignored("legacy.snapshot.max.threads", Bool, "false", splitsTables),
		ignored("internal.legacy.snapshot.max.threads", Bool, "false", splitsTables),
		supported("snapshot.tables.order.by.row.count", Choice, "disabled").withChoices("ascending", "descending", "disabled").
			doc("Order of the tables in a snapshot. `ascending` starts with the smallest, `descending` with the largest, and `disabled` follows `table.include.list`."),
		supported("cdcd.snapshot.max.rows.per.second", Long, "0").since(3).checked(between(0, 1<<50)).
			doc("Limits the average rate of rows that the server returns to all snapshot threads; 0 is unlimited. A change needs no restart, unless the value comes from a secret store or a program."),
		supported("cdcd.snapshot.max.bytes.per.second", Long, "0").since(3).checked(between(0, 1<<50)).
			doc("Like `cdcd.snapshot.max.rows.per.second`, in bytes."),
		supported("cdcd.snapshot.keyless", Choice, "exactly-once").withChoices("exactly-once", "at-least-once").
			doc("`exactly-once` snapshots a keyless table in one Kafka transaction, and fails if that takes too long; `at-least-once` uses several, and republishes an unfinished table after a restart."),
		supported("cdcd.snapshot.new.tables", Bool, "false").since(3).
			doc("[Snapshots a table](../guides/snapshots.md#adding-tables) when it becomes captured or gets a new topic, even with `no_data`. Enabling it alone snapshots nothing. A cluster needs `cluster.secret` to notice changes that involve references or transforms."),
		supported("cdcd.snapshot.keys.as.streamed", Bool, "false").since(3).
			doc("`true` encodes key columns identically in snapshot and streamed records. With `false`, the two [sometimes differ](../guides/snapshots.md#keys-in-snapshots), as in Debezium. With `ValueToKey`, `EventRouter` or `PartitionRouting`, it applies to every column. With those or `message.key.columns`, every FLOAT has all its digits."),
		ignored("query.fetch.size", Int, "0", noJDBC),
	}
}

func incrementalRows() []Definition {
	return []Definition{
		supported("incremental.snapshot.chunk.size", Int, "1024").checked(atLeast(1)).
			doc("Rows that an incremental snapshot reads at once. A chunk also ends at 16 MiB."),
		ignored("incremental.snapshot.allow.schema.changes", Bool, "false", "incremental snapshots always continue after a schema change"),
		supported("incremental.snapshot.watermarking.strategy", Choice, "insert_insert").withChoices("insert_insert", "insert_delete").
			doc("How a chunk is delimited in the signal table, if `read.only` is `false`. `insert_insert` inserts a row before and after it. `insert_delete` deletes the first row instead, which keeps the table small and needs the DELETE privilege."),
		supported("read.only", Bool, "").
			doc("`true` takes incremental snapshots without writing to the database; it needs GTIDs or MariaDB, and is then the default. `false` inserts watermark rows into `signal.data.collection`."),
	}
}

func historyRows() []Definition {
	return []Definition{
		ignored("schema.history.internal", Class, "io.debezium.storage.kafka.history.KafkaSchemaHistory", ownHistory),
		warned("schema.history.internal.skip.unparseable.ddl", Bool, "false", "cdcd skips unparseable DDL and reloads the affected table definitions if that is safe; otherwise the connector stops at those tables' next row change").
			doc("Whether to continue after unparseable DDL."),
		supported("schema.history.internal.store.only.captured.tables.ddl", Bool, "false").
			doc("Publishes schema changes only for captured tables. It also skips databases without captured tables, which speeds up a first start with thousands of tables."),
		supported("schema.history.internal.store.only.captured.databases.ddl", Bool, "false").
			doc("Loads, tracks and publishes table definitions only for captured databases."),
		ignored("schema.history.internal.kafka.bootstrap.servers", List, "", ownHistory),
		ignored("schema.history.internal.kafka.topic", Text, "", ownHistory),
		ignored("schema.history.internal.*", Text, "", ownHistory),
		warned("internal.schema.history.internal.ddl.filter", Text, "", "cdcd cannot filter DDL statements; setting this property is an error unless `include.schema.changes=false`"),
	}
}

func signalRows() []Definition {
	return append([]Definition{
		supported("signal.data.collection", Text, "").checked(checkSignalTable).
			doc("The `database.table` into which you insert [signals](signals.md), such as snapshot requests. It is always streamed to its own topic, but omitted from initial and blocking snapshots."),
		supported("signal.enabled.channels", List, "source").checked(checkSignalChannels).
			doc("Origins of signals: `source` (the signal table), `kafka` (the signal topic) and `file`. `jmx` and `in-process` cause a warning. `POST /connectors/<name>/signals` is always available."),
		supported("signal.poll.interval.ms", Millis, "5000").checked(between(1, 24*3600_000)).
			doc("Interval between reads of the signal topic and the signal file."),
		supported("signal.kafka.topic", Text, "").doc("Kafka topic to read signals from. Defaults to `<topic.prefix>-signal`."),
		supported("signal.kafka.bootstrap.servers", List, "").doc("Bootstrap brokers for the signal topic. Defaults to the producer's brokers."),
		ignored("signal.kafka.groupId", Text, "kafka-signal", "cdcd stores the signal topic's offset itself, without a consumer group"),
		supported("signal.kafka.poll.timeout.ms", Millis, "0").checked(between(0, 3600_000)).doc("Timeout for one poll of the signal topic."),
		warned("signal.consumer.*", Text, "", "unknown signal consumer option"),
		supported("signal.file", Text, "file-signals.txt").doc("File to read signals from, on the node that runs the connector."),
		ignored("signal.emit.failure.max.retries", Int, "0", "cdcd has its own retry policy"),
		ignored("signal.emit.failure.backoff.ms", Millis, "10000", "cdcd has its own retry policy"),
		supported("notification.enabled.channels", List, "").adds(2, "http").
			doc("Destinations of snapshot progress reports: `sink` (a topic), `log`, `http`, and `jmx`, which keeps the recent ones for `GET /connectors/<name>/notifications`."),
		supported("notification.sink.topic.name", Text, "").doc("Kafka topic for notifications. Required by the `sink` channel."),
		supported("notification.http.url", Password, "").since(2).
			doc("URL to which the `http` channel posts JSON, without proxies or redirects."),
		supported("notification.http.timeout.ms", Millis, "5000").since(2).checked(between(1, 3600_000)).
			doc("Timeout for posting a notification."),
		supported("notification.http.retries", Int, "2").since(2).checked(atLeast(0)).
			doc("Number of retries if posting a notification fails. `COMPLETED`, `ABORTED` and `SKIPPED` notifications get at least 3 retries. After the last retry or two minutes, a notification is dropped with a warning."),
		supported("notification.http.allow.private.networks", Bool, "false").since(2).
			doc("Allows loopback, private and link-local addresses in `notification.http.url`."),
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
