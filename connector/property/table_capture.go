package property

func captureRows() []Definition {
	return []Definition{
		supported("database.include.list", Patterns, "").conflictsWith("database.exclude.list").doc("Captures only the databases that match."),
		supported("database.exclude.list", Patterns, "").doc("Captures all databases except those that match."),
		supported("table.include.list", Patterns, "").conflictsWith("table.exclude.list").
			doc("Captures only the tables whose `database.table` matches."),
		supported("table.exclude.list", Patterns, "").doc("Captures all tables except those whose `database.table` matches."),
		supported("column.include.list", Patterns, "").conflictsWith("column.exclude.list").
			doc("Publishes only the columns whose `database.table.column` matches, in all tables. Record keys keep their columns."),
		supported("column.exclude.list", Patterns, "").
			doc("Omits the columns whose `database.table.column` matches. Record keys keep their columns."),
		refused("table.ignore.builtin", Bool, "true", "system databases are never captured").
			doc("Whether system databases, such as mysql and sys, are excluded from capture."),
		supported("message.key.columns", Text, "").
			doc("Columns of the record key, as regular expressions: `shop.orders:customer,id;shop.items:sku`. Other tables use the primary key, or else the first non-nullable unique key."),
		supported("skipped.operations", List, "t").checked(checkOperations).
			doc("Operations that produce no records: `c` (inserts), `u` (updates), `d` (deletes), `t` (TRUNCATE), or `none`."),
		supported("skip.messages.without.change", Bool, "false").doc("Skips an update that changes no column of the record's value, even if it changes the key."),
		supported("include.schema.changes", Bool, "true").
			doc("Publishes DDL statements and the resulting table definitions to the topic named by `topic.prefix`."),
		supported("include.schema.comments", Bool, "false").doc("Adds table and column comments to the published definitions and record schemas, which can change keys. MariaDB always has them."),
		supported("include.query", Bool, "false").
			doc("Publishes the SQL statement of each change in `source.query`. Requires `binlog_rows_query_log_events=ON` (MariaDB: `binlog_annotate_row_events=ON`). Statements expose all their values, even for masked, truncated or excluded columns and other tables."),
		supported("tombstones.on.delete", Bool, "true").
			doc("Follows each delete with a record that has a null value, so that log compaction can remove the key."),
		supported("provide.transaction.metadata", Bool, "false").
			doc("Fills the `transaction` field of each change, and publishes BEGIN and END events to the topic of `topic.transaction`. END counts the changes by table. Uncaptured transactions appear with a count of 0, and can dominate the topic."),
		refused("transaction.metadata.factory", Class, "io.debezium.pipeline.txmetadata.DefaultTransactionMetadataFactory", "cdcd writes only the default transaction metadata; remove the property").
			doc("Class that builds transaction metadata."),
		warned("guardrail.collections.max", Int, "0", "cdcd does not limit the number of captured tables").
			doc("Maximum number of captured tables."),
		ignored("guardrail.collections.limit.action", Choice, "warn", "cdcd does not limit the number of captured tables").withChoices("warn", "fail"),
	}
}

func valueRows() []Definition {
	return []Definition{
		supported("debezium.version", Choice, "3.6").since(2).withChoices("3.6", "3.7").
			doc("The [Debezium release](debezium-releases.md) whose records to reproduce: `3.6` or `3.7`."),
		supported("cdcd.key.compatibility", Choice, "auto").since(3).withChoices("auto", "0.2", "debezium").
			doc("Whose record keys, partitioning and schema ID encoding to follow [if they differ](../guides/upgrade.md#keys-after-an-upgrade): `debezium`, or `0.2` for that cdcd release. `auto` selects `0.2` only for connectors that ran on cdcd 0.1 or 0.2."),
		supported("cdcd.tinyint.int16.columns", Patterns, "").since(2).
			doc("TINYINT columns (`database.table.column`) that keep the schema type `int16` despite `debezium.version=3.7`. `ALTER TABLE` does not change that."),
		supported("decimal.handling.mode", Choice, "precise").withChoices("precise", "double", "string").
			doc("Format of DECIMAL values. `precise` is the unscaled integer in bytes (Base64 in JSON), with the scale in the schema; `double` is a number that can lose digits; `string` is exact, as in `\"19.90\"`."),
		supported("bigint.unsigned.handling.mode", Choice, "long").withChoices("long", "precise").
			doc("Format of BIGINT UNSIGNED values. `long` is a signed 64-bit integer, so values from 2^63 become negative; `precise` is an exact decimal in bytes."),
		supported("time.precision.mode", Choice, "adaptive_time_microseconds").adds(2, "structured").
			withChoices("adaptive_time_microseconds", "connect", "isostring", "microseconds", "nanoseconds", "structured").
			doc("Format of dates and times. With `adaptive_time_microseconds`, DATE is days since 1970, TIME is microseconds, and DATETIME is milliseconds since 1970, or microseconds if it has over three fraction digits. `microseconds` and `nanoseconds` use that unit for TIME and DATETIME. `connect` uses Kafka Connect's types, which keep only milliseconds, and `isostring` ISO 8601 strings; with both, a nullable TIME that is negative or exceeds a day becomes null. `structured` writes a field for each part, also for TIMESTAMP, which is otherwise an ISO 8601 string in UTC."),
		supported("binary.handling.mode", Choice, "bytes").withChoices("bytes", "base64", "base64-url-safe", "hex").
			doc("Format of BINARY, VARBINARY and BLOB values. `bytes` is the converter's binary type (Base64 in JSON); `base64`, `base64-url-safe` and `hex` are strings in that encoding."),
		supported("enable.time.adjuster", Bool, "true").
			doc("Maps years below 100 to 1970 through 2069, so `0099-01-01` is published as `1999-01-01`."),
		supported("cdcd.exact.values", Bool, "false").since(4).
			doc("Publishes [the values that `SELECT` returns](types.md), with dates and times as strings, in snapshots and in the stream. Set it before the first start, because it changes keys. It conflicts with `time.precision.mode` and `TimezoneConverter`."),
		supported("unavailable.value.placeholder", Text, "__debezium_unavailable_value").
			doc("Value to publish for a string or binary column that is missing from the binlog's row image."),
		ignored("event.converting.failure.handling.mode", Choice, "warn", "a conversion failure always stops the connector").withChoices("fail", "warn", "skip"),
		supported("converters", List, "").
			doc("Aliases of [column converters](transform-options.md), which change a column's type, such as TINYINT(1) to boolean. `<alias>.type` sets the class, and `<alias>.<option>` its options."),
		refused("post.processors", List, "", "cdcd does not run post-processors; for missing columns, set binlog_row_image=FULL, and for large values, cdcd.large.values").
			doc("Aliases of post processors, which modify change events."),
	}
}

func columnRows() []Definition {
	return []Definition{
		supported("column.truncate.to.<N>.chars", Patterns, "").
			doc("Truncates the string and binary columns whose `database.table.column` matches to length N, except in the record key."),
		refused("column.truncate.*", Patterns, "", "ignoring this property, as Debezium does, would publish values untruncated"),
		supported("column.mask.with.<N>.chars", Patterns, "").
			doc("Replaces the values of matching CHAR, VARCHAR, TEXT, ENUM and SET columns with N asterisks, even NULL, except in the record key. A match of another type stops the connector."),
		supported("column.mask.hash.v2.<algorithm>.with.salt.<salt>", Patterns, "").
			doc("Replaces the values of matching CHAR, VARCHAR, TEXT, ENUM and SET columns with a salted hash, such as `SHA-256`, except in the record key. The hash is hexadecimal, and cut to the column's length. The salt is stored encrypted, and may be a reference like `${env:NAME}`."),
		supported("column.mask.hash.<algorithm>.with.salt.<salt>", Patterns, "").
			doc("Like the `v2` form, but hashes Java's serialization of the string instead of its UTF-8 bytes."),
		refused("column.mask.*", Patterns, "", "ignoring this property, as Debezium does, would publish values unmasked"),
		supported("column.propagate.source.type", Patterns, "").
			doc("Adds the SQL type, length and scale as schema parameters to the columns whose `database.table.column` matches."),
		supported("datatype.propagate.source.type", Patterns, "").
			doc("Like `column.propagate.source.type`, for the columns whose `database.table.TYPE` matches."),
	}
}

const nameModes = "`none` keeps them, `avro` writes `_`, and `avro_unicode` writes an escape like `_u00e9`, also for underscores."

func namingRows() []Definition {
	return []Definition{
		supported("schema.name.adjustment.mode", Choice, "none").withChoices("none", "avro", "avro_unicode").
			doc("Handling of characters that Avro forbids in schema names: " + nameModes),
		supported("field.name.adjustment.mode", Choice, "none").withChoices("none", "avro", "avro_unicode").
			doc("Handling of characters that Avro forbids in field names: " + nameModes + " If the connector itself sets Confluent's or Apicurio's `AvroConverter`, `none` acts as `avro`."),
		supported("topic.naming.strategy", Class, "io.debezium.schema.DefaultTopicNamingStrategy").checked(checkNamingClass).
			doc("How topics are named. The default is `<prefix>.<database>.<table>`, with `_` for invalid characters. In the same package, `DefaultUnicodeTopicNamingStrategy` escapes them instead, and `DefaultRegexTopicNamingStrategy` applies `topic.regex`. The variants with `Schema` instead of `Default` omit the database, so tables with equal names share a topic."),
		supported("cdcd.topic.escape.names", Bool, "false").since(4).
			doc("Keeps the topics of all tables distinct, by writing dots and invalid characters in database and table names like `_u00e9`."),
		supported("topic.delimiter", Text, ".").doc("Delimiter between the prefix, database and table in a topic name."),
		ignored("topic.cache.size", Int, "10000", "cdcd computes topic names once per table definition"),
		supported("topic.transaction", Text, "transaction").
			doc("Name of the topic for BEGIN and END events, after `topic.prefix` and the delimiter."),
		supported("topic.regex", Text, "").
			doc("Selects the topics that a regex `topic.naming.strategy` renames. It must match all of `<prefix>.<database>.<table>`, case-sensitively."),
		supported("topic.replacement", Text, "").
			doc("New name of the topics that match `topic.regex`. `$1` and `${name}` insert capture groups."),
		supported("topic.key.enforce.uniqueness", Bool, "true").
			doc("With a regex `topic.naming.strategy`, adds a key field that identifies the table, so that tables can share a topic."),
		supported("topic.key.field.name", Text, "__dbz__physicalTableIdentifier").
			doc("Name of the field that `topic.key.enforce.uniqueness` adds."),
		supported("topic.key.field.regex", Text, "").doc("Regular expression that selects the values of `topic.key.field.name` to rewrite."),
		supported("topic.key.field.replacement", Text, "").doc("Replacement for the values that match `topic.key.field.regex`."),
		supported("extended.headers.enabled", Bool, "true").
			doc("Adds the `__debezium.context.*` headers, which identify the connector, task and run."),
		refused("sourceinfo.struct.maker", Class, "io.debezium.connector.mysql.MySqlSourceInfoStructMaker", "cdcd writes Debezium's standard source block; add fields with the InsertField transform").
			supportsOnly("io.debezium.connector.mysql.MySqlSourceInfoStructMaker", "io.debezium.connector.mariadb.MariaDbSourceInfoStructMaker").
			doc("Class that writes the source block of records."),
		ignored("source.struct.version", Text, "", "Debezium also ignores it"),
	}
}

// checkNamingClass validates topic.naming.strategy.
func checkNamingClass(class string) error {
	const prefix = "io.debezium.schema."
	return oneOf(class,
		prefix+"DefaultTopicNamingStrategy", prefix+"DefaultRegexTopicNamingStrategy", prefix+"DefaultUnicodeTopicNamingStrategy",
		prefix+"SchemaTopicNamingStrategy", prefix+"SchemaRegexTopicNamingStrategy", prefix+"SchemaUnicodeTopicNamingStrategy")
}
