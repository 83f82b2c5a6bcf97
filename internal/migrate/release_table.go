package migrate

import (
	"slices"
	"strings"

	"cdcd/schema"
)

// releaseChange is a change in the records of Debezium's MySQL and MariaDB connectors. It applies
// to a move if exactly one side has it. cdcd counts as the release that debezium.version selects.
type releaseChange struct {
	// since is the first release with the change. If it is zero, the row applies to every move.
	since release
	from  release // the first release with the earlier behavior, if older ones lack the feature
	class string  // the transform; empty for the connector
	text  string  // the earlier behavior, after "Debezium before VERSION"; a whole sentence if since is zero

	// when and column restrict the row to some configurations, and to some captured columns.
	when   func(options) bool
	column func(options, tableColumn) bool
	// carry edits the target's options so that the records stay the same. It reports whether that
	// was possible. Otherwise, or if it is nil, the records change with the given impact.
	carry  func(options) bool
	impact impact
	// linked lists options that depend on each other. If --set changes one, carry is not called.
	linked []string
}

// impact determines whether a change that cannot be carried over blocks a move.
type impact int

const (
	// minorImpact is for metadata, corrected values, and cases that cannot be detected in advance.
	minorImpact impact = iota
	// schemaImpact is for a column's schema. It blocks if the serialized key depends on that.
	schemaImpact
	// keyImpact is for values that a date converter may write differently. It blocks for a key column.
	keyImpact
	// rowImpact is for keys, topics, column values and the set of records. It always blocks.
	rowImpact
)

const (
	unwrapClass   = "ExtractNewRecordState"
	outboxClass   = "EventRouter"
	routerClass   = "ByLogicalTableRouter"
	timezoneClass = "TimezoneConverter"

	contextHeaders = "extended.headers.enabled"
	schemaNames    = "schema.name.adjustment.mode"
	fieldNames     = "field.name.adjustment.mode"
	onlyTables     = "schema.history.internal.store.only.captured.tables.ddl"
	onlyDatabases  = "schema.history.internal.store.only.captured.databases.ddl"
)

// oldestCompared is the first release that releaseChanges covers.
var oldestCompared = release{1, 9}

// releaseChanges returns every known change since oldestCompared, as read from the sources of each
// release. The rows are applied in order. docs/reference/debezium-releases.md lists the blocking ones.
func releaseChanges() []releaseChange {
	return slices.Concat(addedOptions(), connectorChanges(), columnChanges(), transformChanges(), metadataChanges())
}

func addedOptions() []releaseChange {
	const replaceNull = "replace.null.with.default"
	return []releaseChange{
		added(release{2, 0}, "", "topic.prefix", "topic.naming.strategy", "topic.delimiter", "topic.heartbeat.prefix", "topic.transaction", onlyTables),
		added(release{2, 2}, "", fieldNames, onlyDatabases),
		added(release{2, 2}, "", "skip.messages.without.change"),
		added(release{3, 6}, "", "topic.heartbeat.name"),
		added(release{2, 2}, unwrapClass, "drop.fields.header.name"),
		{since: release{3, 0, 5}, class: unwrapClass, text: "ignores " + replaceNull, when: equals(replaceNull, "false"), carry: removeIgnored(replaceNull), impact: rowImpact},
		added(release{2, 1}, outboxClass, "table.json.payload.null.behavior"),
		added(release{2, 5}, outboxClass, fieldNames),
		added(release{2, 3}, "PartitionRouting", "partition.hash.function"),
	}
}

func connectorChanges() []releaseChange {
	return []releaseChange{
		{text: "Debezium since 2.0 ignores the property names of 1.x, and later releases reject old snapshot modes", carry: replaceOldNames},
		oldDefault(release{}, release{2, 0}, "", schemaNames, "avro", "none"),
		renamed(release{2, 0}, "", "heartbeat.topics.prefix", "topic.heartbeat.prefix"),
		renamed(release{2, 0}, "", "database.history.store.only.captured.tables.ddl", onlyTables),
		renamed(release{2, 0}, "", "database.history.store.only.monitored.tables.ddl", onlyTables),
		{since: release{2, 0}, text: "names the transaction topic with transaction.topic", when: isTrue("provide.transaction.metadata"), carry: carryTransactionTopic, impact: rowImpact},
		{since: release{2, 0}, text: "has another source block with source.struct.version=v1", when: equals("source.struct.version", "v1"), impact: rowImpact},
		{since: release{2, 0}, text: "runs another connector with internal.implementation=legacy", when: equals("internal.implementation", "legacy"), impact: rowImpact},
		{since: release{2, 1}, text: "never publishes TRUNCATE", carry: skipTruncates},
		{since: release{2, 2}, text: "adjusts field names with sanitize.field.names", when: isTrue("sanitize.field.names"), carry: assign(fieldNames, "avro")},
		{
			since: release{2, 3}, text: "drops the first digit of the topic prefix from Avro schema names", impact: schemaImpact,
			when: func(o options) bool { return o.is(schemaNames, "avro") && startsWithDigit(o.comparison.prefix) },
		},
		{since: release{2, 3}, text: "reads signal.kafka.topic without signal.enabled.channels=kafka", when: isSet("signal.kafka.topic")},
		{since: release{2, 5}, text: "configures CloudEvents with metadata.location instead of metadata.source", from: release{2, 4}, when: equals("value.converter.metadata.location", "header"), impact: rowImpact},
		oldDefault(release{2, 2}, release{3, 0, 5}, "", onlyDatabases, "true", "false"),
		{since: release{3, 0, 8}, text: "prefers TLS in the MariaDB connector", carry: keepMariaDBEncrypted},
		{since: release{3, 2}, text: "writes no __debezium.context headers", carry: omitContextHeaders},
		{since: release{3, 2, 1}, from: release{3, 2}, text: "ignores extended.headers.enabled=false", when: equals(contextHeaders, "false"), carry: removeIgnored(contextHeaders)},
	}
}

func columnChanges() []releaseChange {
	return []releaseChange{
		{text: "a column that streamed DDL declared as BOOLEAN becomes an integer, because the server reports TINYINT(1); TinyIntOneToBooleanConverter keeps it a boolean", column: isTinyIntOne},
		{text: "Debezium ignores cdcd.tinyint.int16.columns, and writes int8", column: isKeptInt16, impact: schemaImpact},
		{since: release{2, 0}, text: "writes FLOAT as float64, with more digits", column: isPlainFloat, impact: rowImpact},
		{since: release{2, 0}, text: "omits column comments from the schemas", when: isTrue("include.schema.comments"), column: isCommented, impact: schemaImpact},
		{since: release{2, 0}, text: "keeps characters in schema names that a topic name cannot contain", when: equals(schemaNames, "none"), column: isKeyOfRenamedTopic, impact: schemaImpact},
		{since: release{2, 1, 2}, text: "omits the trailing zeros of a TIMESTAMP's fraction", column: hasTimestampFraction, impact: rowImpact},
		{since: release{2, 1, 4}, text: "treats a column as signed if streamed DDL declared it ZEROFILL without UNSIGNED", column: isZerofill},
		{since: release{2, 3}, from: release{2, 2}, text: "drops the first digit of a column's name from Avro field names", column: hasAdjustedDigit, impact: rowImpact},
		{since: release{2, 4}, text: "omits the precision from the schema of BIGINT UNSIGNED", when: equals("bigint.unsigned.handling.mode", "precise"), column: isUnsigned(schema.TypeBigInt), impact: schemaImpact},
		{since: release{2, 4}, text: "omits the parameter __debezium.source.column.name", column: isMapped(".propagate.source.type"), impact: schemaImpact},
		{since: release{2, 5, 3}, text: "orders message.key.columns as in the table; list them in that order to keep the keys", column: isReorderedKey, impact: rowImpact},
		{since: release{2, 5, 3}, text: "drops the sign of a TIME above -01:00:00 in snapshots", column: hasType(schema.TypeTime)},
		{since: release{2, 7}, text: "treats dates in the year 0 as zero dates in snapshots", column: hasType(schema.TypeDate, schema.TypeDatetime)},
		{since: release{2, 7}, text: "does not truncate binary columns", column: isTruncatedBinary, impact: rowImpact},
		{since: release{3, 0}, text: "does not support VECTOR", column: hasType(schema.TypeVector), impact: rowImpact},
		{since: release{3, 1, 2}, text: "does not support MariaDB's UUID", column: hasType(schema.TypeUUID), impact: rowImpact},
		{since: release{3, 4, 2}, text: "keeps a column required if streamed DDL redefined it without NULL or NOT NULL"},
		{since: release{3, 6, 1}, text: "writes int32 if streamed DDL declared a column INTEGER UNSIGNED", column: isUnsigned(schema.TypeInt)},
		{since: release{3, 7}, text: "writes a signed TINYINT as int16 instead of int8", column: isSignedTinyInt, impact: schemaImpact},
		{since: release{3, 7}, text: "converts a negative TINYINT to false in TinyIntOneToBooleanConverter", when: convertsTinyInt, column: hasType(schema.TypeTinyInt)},
		{since: release{3, 7}, text: "has no extensions field in spatial types other than POINT", column: isGeometry},
		{since: release{3, 7}, text: "escapes backslashes in ENUM and SET labels differently in the schema", column: hasEscapedLabel, impact: schemaImpact},
	}
}

func transformChanges() []releaseChange {
	expands := isTrue("table.expand.json.payload")
	return []releaseChange{
		{
			class: unwrapClass, text: "Debezium before 3.2 drops deletes by default; later releases read only delete.tombstone.handling.mode, not drop.tombstones and delete.handling.mode",
			carry: carryDeleteHandling, impact: rowImpact, linked: []string{deleteMode, oldDeleteMode, dropTombstones},
		},
		oldDefault(release{}, release{2, 0}, routerClass, schemaNames, "avro", "none"),
		{
			since: release{2, 3}, class: routerClass, text: "drops the first digit of the topic from Avro schema names", impact: schemaImpact,
			when: func(o options) bool {
				topic := o.get("topic.replacement")
				return o.is(schemaNames, "avro") && (startsWithDigit(topic) || (strings.HasPrefix(topic, "$") && startsWithDigit(o.comparison.prefix)))
			},
		},
		{since: release{3, 5, 1}, class: routerClass, text: "replaces NULL with the column's default"},
		{since: release{2, 0}, class: outboxClass, text: "reads the key from table.field.event.payload.id if table.field.event.key is unset or NULL", when: isSet("table.field.event.payload.id"), carry: carryOutboxKey, impact: rowImpact},
		renamed(release{2, 0}, outboxClass, "debezium.op.invalid.behavior", "table.op.invalid.behavior"),
		{since: release{2, 5}, class: outboxClass, text: "omits or reorders fields of the objects in an expanded array", when: expands},
		{since: release{3, 0}, class: outboxClass, text: "gives other names to the structs in nested expanded arrays", when: expands},
		{since: release{3, 6}, from: release{2, 5}, class: outboxClass, text: "has table.fields.additional.error.on.missing instead of table.field.additional.missing", carry: carryMissingFields},
		{since: release{2, 3}, class: "PartitionRouting", text: "chooses another partition if the hash is 2147483647"},
		{since: release{2, 4}, class: "ActivateTracingSpan", text: "uses OpenTracing instead of OpenTelemetry"},
		{since: release{3, 0, 8}, class: "ExtractChangedRecordState", text: "treats NULL as equal to the column's default"},
		{since: release{2, 6}, class: timezoneClass, text: "ignores the prefixes before., after. and source. in its lists", when: listsField(":before.", ":after.", ":source."), impact: rowImpact},
		{since: release{3, 0, 5}, class: timezoneClass, text: "also converts the tables that include.list omits", when: isSet("include.list"), impact: rowImpact},
		{since: release{3, 4}, class: timezoneClass, text: "does not convert source.ts_ms, ts_us and ts_ns", when: listsField(":source."), impact: rowImpact},
		{since: release{3, 7}, class: timezoneClass, text: "replaces NULL with the converted default"},
		{since: release{3, 7}, class: "GeometryFormatTransformer", text: "names the input with format, instead of the output", impact: rowImpact},
	}
}

func metadataChanges() []releaseChange {
	publishesDDL := func(o options) bool { return !o.is("include.schema.changes", "false") }
	return []releaseChange{
		{since: release{2, 0}, text: "has no versions in the schemas of the envelope, heartbeats, transactions and schema changes, and no name for the transaction block; a schema registry may reject the new schemas"},
		{since: release{2, 4}, text: "includes the table's definition in the schema change record of DROP TABLE", when: publishesDDL},
		{since: release{2, 5}, text: "sets source.ts_ms to the statement's second instead of the commit time, on MySQL with GTIDs"},
		{since: release{2, 6}, text: "has no ts_us and ts_ns in the envelope and in source, and has envelope version 1"},
		{since: release{2, 7}, text: "has transaction as the last field of the envelope"},
		{since: release{3, 0, 5}, text: "allows fewer values in the schema of source.snapshot"},
		{since: release{3, 1}, text: "has no version in the schema of source"},
	}
}
