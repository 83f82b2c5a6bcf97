name: shop
config:
  # The server is MySQL 9.7.4.
  connector.class: io.debezium.connector.mysql.MySqlConnector
  database.hostname: 'db.example'
  database.port: '3306'
  database.user: cdcd
  # A reference keeps the password out of this file.
  database.password: '${file:/etc/cdcd/shop.mysql.secret}'
  # Unless --mysql sets ssl-mode, TLS is required if the server offers it, but not verified.
  database.ssl.mode: required
  # No other replica or connector may use this id.
  database.server.id: '1658128911'
  # The tables to capture, as regular expressions.
  table.include.list: 'shop\..*'

  # Records have the envelope of this Debezium release.
  debezium.version: '3.7'
  # Values and keys are those of SELECT, in snapshots and in the stream; dates are strings.
  cdcd.exact.values: 'true'
  # Keys and values are JSON.
  key.converter: org.apache.kafka.connect.json.JsonConverter
  value.converter: org.apache.kafka.connect.json.JsonConverter
  # A schema in each record would add several kilobytes.
  key.converter.schemas.enable: 'false'
  value.converter.schemas.enable: 'false'
  # NULL is not replaced by the column's default.
  key.converter.replace.null.with.default: 'false'
  value.converter.replace.null.with.default: 'false'
  # A BIGINT UNSIGNED is a number instead of base64.
  key.converter.decimal.format: NUMERIC
  value.converter.decimal.format: NUMERIC
  # A DECIMAL is a string such as "19.90", which no JSON parser rounds.
  decimal.handling.mode: string
  # The consumer libraries recognize repeated and late records by these headers.
  cdcd.revision.headers: 'true'

  # Each table has the topic PREFIX.DATABASE.TABLE.
  topic.prefix: cdc
  # Tables whose names differ only in special characters get different topics.
  cdcd.topic.escape.names: 'true'
  # The most consumers that a group can use. A later change moves keys.
  topic.creation.default.partitions: '6'
  # One replica for each broker, up to three or the brokers' default.
  topic.creation.default.replication.factor: '1'
  # Writes continue while one of several replicas is unavailable.
  topic.creation.default.min.insync.replicas: '1'
  # The topic of a table with a key is compacted: it keeps each row's last state.
  cdcd.topic.compaction: 'true'
  # A consumer that lags by less than seven days sees every change.
  topic.creation.default.min.compaction.lag.ms: '604800000'
  # Deleted and overwritten values are compacted after at most 30 days.
  topic.creation.default.max.compaction.lag.ms: '2592000000'
  # A record can be up to 8 MiB after compression.
  topic.creation.default.max.message.bytes: '8388608'
  # Change events are repetitive, and compress well.
  producer.override.compression.type: zstd
  # A schema change topic would also expose the DDL of other tables.
  include.schema.changes: 'false'

  # An encrypted copy of the binlog in the data directory bridges a purge during an outage.
  cdcd.archive.enabled: 'true'
  # It covers seven days, or 5 GB; raise this limit for a busy server.
  cdcd.archive.retention.bytes: '5000000000'
  # A table that you add to the list gets a snapshot of its existing rows.
  cdcd.snapshot.new.tables: 'true'
  # A compacted topic rejects truncate events; a repair deletes the keys instead.
  skipped.operations: t
  # Topics are repaired after DDL or a cascade changes rows. Large deletes need approval.
  cdcd.repair.mode: auto
  # An oversized row is reported here and in the status, and does not stop the connector.
  cdcd.dead.letter.topic: cdc.shop-dead-letters
  # A huge transaction is published in parts, and does not stop the connector.
  cdcd.transaction.oversize: split
