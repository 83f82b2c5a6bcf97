package combination

// Each line of these tables is a template of properties, separated by "; ".
//
//   - <a|b> selects one alternative. A property with an empty value is omitted; write '' to keep it.
//   - @column is the name of a column, and @field that of a field of the value at this point of
//     the chain. Sometimes it names a field that does not exist there.
//   - In a converter, transform or predicate, the first item is the class and the other names
//     are relative to its prefix. A name that begins with "/" is a property of the connector.

// option is a template of connector properties, with the percentage of generated configurations
// that include it.
type option struct {
	percent  int
	template string
}

// optionTemplates returns the templates of connector properties that may affect any part of any
// record.
func optionTemplates() []option {
	return []option{
		{15, "connector.class=io.debezium.connector.mariadb.MariaDbConnector"},
		{25, "debezium.version=3.7; cdcd.tinyint.int16.columns=<|.*tiny>"},
		{60, "snapshot.mode=<no_data|no_data|initial|initial_only|always|when_needed>"},
		{10, `snapshot.include.collection.list=shop\.o.*`},
		{10, "cdcd.snapshot.max.<rows.per.second=<1|1000>|bytes.per.second=<300|1000>>"},
		{20, "cdcd.snapshot.keys.as.streamed=true"},
		{10, "cdcd.snapshot.new.tables=true"},
		{10, "cdcd.repair.exclude.list=.*; cdcd.source.logs.cascades=<true|false>; cdcd.helper.tables=<auto|exclude>"},
		{20, "cdcd.key.compatibility=<0.2|debezium>"},
		{40, "cdcd.transaction.oversize=split"},
		{30, "cdcd.dead.letter.topic=" + deadLetterTopic + "; cdcd.dead.letter.max.consecutive=<|3>"},
		{10, `table.exclude.list=shop\.<log|orders_2>`},
		{15, `column.exclude.list=.*\.@column`},
		{10, `message.key.columns=shop.<log|orders>:<name|qty|id,created>`},
		{40, "skipped.operations=<none|none|none|d|u|c,t>"},
		{10, "skip.messages.without.change=true"},
		{10, "include.query=true"},
		{5, "include.schema.comments=true"},
		{25, "decimal.handling.mode=<double|string>"},
		{15, "bigint.unsigned.handling.mode=precise"},
		{25, "time.precision.mode=connect"},
		{12, "cdcd.exact.values=true; time.precision.mode="},
		{4, "cdcd.topic.compaction=true; cdcd.topic.escape.names=true"},
		{4, "cdcd.table.failure.handling.mode=mark"},
		{20, "binary.handling.mode=<base64|base64-url-safe|hex>"},
		{5, "enable.time.adjuster=false"},
		{5, "unavailable.value.placeholder=<?|hex:00ff>"},
		{10, `column.mask.with.<0|5>.chars=.*\.<name|name|text|state|@column>`},
		{10, `column.mask.hash.<v2.|>SHA-256.with.salt.pepper=.*\.<name|name|text>`},
		{10, `column.truncate.to.<0|2>.chars=.*\.<name|text|bin|payload>`},
		{10, "column.propagate.source.type=.*"},
		{5, `datatype.propagate.source.type=.*\.<VARCHAR|DECIMAL>`},
		{25, "schema.name.adjustment.mode=<avro|avro_unicode>"},
		{15, "field.name.adjustment.mode=<avro|avro_unicode>"},
		{5, `topic.naming.strategy=io.debezium.schema.DefaultRegexTopicNamingStrategy; topic.regex=(.*)_\d; topic.replacement=$1`},
		{5, "converters=bool; bool.type=io.debezium.connector.binlog.converters.TinyIntOneToBooleanConverter"},
		{5, "converters=zero; zero.type=io.debezium.connector.binlog.converters.ZeroDateFallbackConverter; zero.fallback.date=<|2000-01-01>"},
		{5, `converters=jdbc; jdbc.type=io.debezium.connector.binlog.converters.JdbcSinkDataTypesConverter; jdbc.selector.boolean=.*\.flag; jdbc.selector.string=.*\.name`},
		{8, dateConverterOption},
		{3, "producer.override.security.protocol=SASL_SSL; producer.override.sasl.mechanism=OAUTHBEARER; " +
			"producer.override.sasl.oauthbearer.token.endpoint.url=https://id.invalid/token; producer.override.sasl.oauthbearer.assertion.file=assertion.jwt"},
		{3, "producer.override.security.protocol=SASL_SSL; producer.override.sasl.mechanism=GSSAPI; producer.override.sasl.kerberos.service.name=kafka; " +
			`producer.override.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${env:CDCD_TEST_KEYTAB}" principal="cdcd";`},
		{20, "header.converter=org.apache.kafka.connect.json.JsonConverter; header.converter.schemas.enable=<true|false>"},
		{3, "header.converter=org.apache.kafka.connect.storage.StringConverter"},
	}
}

// independentOption is a connector option that must change only specific headers, fields and
// topics. A test checks this by comparing the records with the option on and off. All string
// fields except "template" are regular expressions; an empty one matches nothing.
type independentOption struct {
	percent  int
	template string
	headers  string // names of the headers that the option adds or changes
	fields   string // names of the value fields that the option changes
	topics   string // topics to which the option adds records
	// The on/off comparison is skipped if a transform or predicate property matches this
	// pattern. With such a property, the option may change other data too.
	unless string
}

func independentOptions() []independentOption {
	return []independentOption{
		{percent: 40, template: "provide.transaction.metadata=true", fields: "transaction|iodebeziumtx", topics: `\.transaction$`, unless: `(value\.|t\d\.fields?=(\w+,)?)(\w*transaction|renamed)`},
		{percent: 30, template: "include.schema.changes=true", topics: "^p$"},
		{percent: 70, template: "tombstones.on.delete=true", headers: `cdcd\.revision`, topics: `\.shop\.`},
		// Only the first heartbeat is due, because a restart begins a new interval.
		{percent: 20, template: "heartbeat.interval.ms=3600000", topics: "heartbeat"},
		// Never enable notifications in the base configuration. Their IDs are random, so the
		// records would differ after a restart.
		{percent: 0, template: "notification.enabled.channels=sink; notification.sink.topic.name=notes", topics: "^notes$"},
		{percent: 10, template: "topic.creation.groups=g; topic.creation.g.include=<.*|p>; topic.creation.g.retention.ms=-1"},
		{percent: 5, template: "database.hostname=a:3306,b:3307; cdcd.failover.timeout.ms=<500|5000>; cdcd.failover.stall.ms=<1000|30000>"},
		{percent: 5, template: "driver.wrapperPlugins=iam; driver.iamRegion=<|eu-west-1>"},
		{percent: 10, template: "cdcd.repair.mode=auto; cdcd.repair.max.writes=<0|50%>; cdcd.repair.explained.deletes=<limit|allow>"},
		{percent: 10, template: "cdcd.repair.cascades=lookup; cdcd.repair.mode=<|auto>"},
		{percent: 10, template: "cdcd.repair.max.deletes=<0|25|100%>"},
		{percent: 10, template: "cdcd.verify.interval.ms=<1000|86400000>"},
		{percent: 10, template: "cdcd.commit.interval.ms=<0|500>"},
		{percent: 30, template: "cdcd.event.headers=true", headers: `cdcd\.(gtid|seq)`},
		{percent: 30, template: "cdcd.revision.headers=true", headers: `cdcd\.(revision|stream)`},
		{percent: 30, template: "cdcd.context.headers=user,traceparent", headers: "user|traceparent", unless: "EnforceRecordSize|(headers|name)=(h,)?user"},
		{percent: 50, template: "extended.headers.enabled=true", headers: `__debezium\.context`, unless: "EnforceRecordSize"},
		{percent: 30, template: "exactly.once.support=disabled", headers: `cdcd\.(split|revision)`},
		{percent: 10, template: "cdcd.large.values=chunk; cdcd.large.threshold.bytes=<1024|3000>"},
		{percent: 0, template: "cdcd.large.values=store; cdcd.large.threshold.bytes=<1024|3000>; cdcd.<large.store|store>.url=s3://replaced; cdcd.store.addressing.style=<|path|virtual>"},
		{percent: 10, template: "max.queue.size.in.bytes=<1|4096>"},
		{percent: 0, template: "transforms=noop; transforms.noop.type=" + kafka + "DropHeaders; transforms.noop.headers=absent"},
	}
}

// weighted is a template of connector properties, with its relative probability of being
// chosen.
type weighted struct {
	weight   int
	template string
}

const (
	kafka    = "org.apache.kafka.connect.transforms."
	debezium = "io.debezium.transforms."

	// The registry is in memory. Nothing connects to these URLs.
	confluentURL = "schema.registry.url=http://registry.invalid"
	apicurioURL  = "apicurio.registry.url=http://registry.invalid/apis/registry/v<2|3|3; apicurio.registry.canonicalize=true>; apicurio.registry.auto-register=true"

	jsonOptions = "decimal.format=<|NUMERIC>; replace.null.with.default=<|false>"
	nulls       = "; replace.null.with.default=<||false>"
	groovy      = "; language=jsr223.groovy; null.handling.mode=<||drop>"
)

// converterTemplates returns the converter configurations that suit both keys and values.
func converterTemplates() []weighted {
	return []weighted{
		{16, "org.apache.kafka.connect.json.JsonConverter; schemas.enable=<true|true|false>; " + jsonOptions},
		{8, "io.confluent.connect.avro.AvroConverter; " + confluentURL + "; connect.meta.data=<|false>; ignore.default.for.nullables=<|true>; scrub.invalid.names=<|true>; discard.type.doc.default=<|true>"},
		{3, "io.apicurio.registry.utils.converter.AvroConverter; " + apicurioURL + "; cdcd.apicurio.version=2; apicurio.registry.headers.enabled=<|false>; apicurio.registry.as-confluent=<|true>; apicurio.registry.use-id=<|contentId>; " +
			"apicurio.registry.artifact-resolver-strategy=<||io.apicurio.registry.serde.strategy.SimpleTopicIdStrategy>"},
		{2, "io.apicurio.registry.utils.converter.AvroConverter; " + apicurioURL + "; <cdcd.apicurio.version=3|apicurio.registry.headers.enabled=false; apicurio.registry.id-handler=io.apicurio.registry.serde.Legacy4ByteIdHandler>"},
		{2, "io.apicurio.registry.utils.converter.ExtJsonConverter; " + apicurioURL + "; cdcd.apicurio.version=<|2|3>"},
		{3, glueTemplate},
		{5, "io.confluent.connect.protobuf.ProtobufConverter; " + confluentURL + "; <optional|wrapper>.for.nullables=<|true>; ignore.default.for.nullables=<|true>; scrub.invalid.names=<true|true|>"},
		{4, "io.confluent.connect.json.JsonSchemaConverter; " + confluentURL + "; decimal.format=<|NUMERIC>; object.additional.properties=<|false>; ignore.default.for.nullables=<|true>"},
		{2, "org.apache.kafka.connect.storage.StringConverter"},
	}
}

// valueConverters returns the converter configurations that suit only record values.
func valueConverters() []weighted {
	const cloudEvents = "io.debezium.converters.CloudEventsConverter; extension.attributes.enable=<||false>; "
	return []weighted{
		{3, cloudEvents + "json.schemas.enable=<|false>; json.decimal.format=<|NUMERIC>"},
		{2, cloudEvents + "serializer.type=<json|avro>; data.serializer.type=avro; avro." + confluentURL + "; /field.name.adjustment.mode=avro"},
		{1, "io.confluent.connect.avro.AvroConverter; " + confluentURL + "; value.subject.name.strategy=AssociatedNameStrategy; subject.name.strategy.fallback.type=<|RECORD|NONE>"},
		{2, "io.debezium.converters.<BinaryData|ByteBuffer|ByteArray>Converter; delegate.converter.type=org.apache.kafka.connect.json.JsonConverter"},
	}
}

// keyConverters returns the converter configurations that suit only record keys. These
// converters accept only a primitive, so each comes with transforms that extract one from the
// key.
func keyConverters() []weighted {
	const keyOf = "; /transforms=cast,key; /transforms.key.type=" + kafka + "ExtractField$Key; /transforms.key.field=id; " +
		"/transforms.cast.type=" + kafka + "Cast$Key; /transforms.cast.spec=id:"
	const pkg = "org.apache.kafka.connect.converters."
	return []weighted{
		{2, pkg + "<ShortConverter" + keyOf + "int16|IntegerConverter" + keyOf + "int32|LongConverter" + keyOf + "int64|FloatConverter" + keyOf + "float32|" +
			"DoubleConverter" + keyOf + "float64|BooleanConverter" + keyOf + "boolean|ByteArrayConverter" + keyOf + "string>"},
	}
}

// unwrap is the template for ExtractNewRecordState. drawChain favours it, because many other
// transforms need a flat row.
const unwrap = debezium + "<ExtractNewRecordState|ExtractNewRecordState|UnwrapFromEnvelope>; " +
	"<delete.tombstone.handling.mode=<drop|drop|tombstone|rewrite|rewrite-with-tombstone|delete-to-tombstone>|drop.tombstones=false>; " +
	"add.fields=<|op,table|source.ts_ms:added; add.fields.prefix=''|transaction.id:added_transaction,transaction.total_order:added_transaction_order; add.fields.prefix=''>; add.headers=<||op,lsn|db,transaction.id>; route.by.field=<|||||name>; " +
	"drop.fields.header.name=<||changed>; drop.fields.from.key=<|true>; drop.fields.keep.schema.compatible=<|false>"

func transformTemplates() []weighted {
	return []weighted{
		{4, unwrap},
		{8, debezium + "outbox.EventRouter; table.expand.json.payload=<true|true|>; table.fields.additional.placement=<|type:header|type:envelope:kind,qty:header>; route.tombstone.on.empty.payload=<|true>; table.json.payload.null.behavior=<|optional_bytes>; table.field.event.timestamp=<||created>; field.name.adjustment.mode=<|avro>"},
		{6, debezium + "Filter" + groovy + `; topic.regex=.*shop.*; condition=<value.op != 'd'|value.op != 'd'|value.op != 'r'|value.after?.qty != 7|key?.id != 3|value.before != value.after|value.@field != null>`},
		{3, debezium + "Filter" + groovy + "; topic.regex=.*shop.*; condition=key == null || 1 / (key.id % 2) != 0; /cdcd.dead.letter.topic=" + deadLetterTopic},
		{3, debezium + "ContentBasedRouter" + groovy + `; topic.regex=.*shop.*; topic.expression=<value.op == 'u' ? 'updates' : null|'t_' + value.after?.qty|value.@field == null ? 'empty' : topic>`},
		{2, debezium + `<ByLogicalTableRouter|ToLogicalTopicRouter>; topic.regex=<(.*)_\d|(.*)\.shop\..*>; topic.replacement=$1; key.enforce.uniqueness=<|false>; key.field.name=<|shard>`},
		{3, debezium + "ExtractChangedRecordState; header.changed.name=changed; header.unchanged.name=<|unchanged>"},
		{2, debezium + "ExtractSchemaToNewRecord"},
		{3, debezium + "HeaderToValue; <headers=<h|changed|user|__op|__debezium.newkey>; fields=<added|added|a.x|after.added>|headers=h,user; fields=a.x,<a|b>.y>; operation=<move|copy>"},
		{3, debezium + "partitions.PartitionRouting; partition.payload.fields=<change.@column|change.id,source.table>; partition.topic.num=<1|7>; partition.hash.function=<|murmur>"},
		{3, debezium + "TimezoneConverter; converted.timezone=<+05:30|America/Los_Angeles>; <include|exclude>.list=<|source:orders|source:orders:created>"},
		{1, debezium + "SchemaChangeEventFilter; schema.change.event.exclude.list=<ALTER|CREATE,DROP|TRUNCATE>"},
		{1, debezium + "SwapGeometryCoordinates; srids=<|0,4326>"},
		{1, debezium + "GeometryFormatTransformer; format=<wkb|ewkb>"},
		{1, debezium + "VectorToJsonConverter"},
		{2, debezium + "EnforceRecordSize; max.bytes=<100|1000|100000>; min.field.size=<0|4>"},
		{2, debezium + "tracing.ActivateTracingSpan"},
		{1, "io.debezium.connector.mysql.transforms.ReadToInsertEvent"},
		{6, kafka + "ReplaceField$Value; <exclude=@field|exclude=@field|include=@field,@field|renames=@field:<renamed|renamed|@field>>" + nulls},
		{1, kafka + "ReplaceField$Key; <exclude=id|renames=id:key>"},
		{3, kafka + "InsertField$<Value|Value|Key>; <static.field=<region|region|@field>; static.value=eu|topic.field=<topic|topic!>|partition.field=part|timestamp.field=at>" + nulls},
		{3, kafka + "HoistField$<Value|Value|Key>; field=<wrapped|after>"},
		{2, kafka + "ExtractField$Value; field=<@field|@field|after.id; field.syntax.version=V2>" + nulls},
		{1, kafka + "ExtractField$Key; field=id"},
		{3, kafka + "HeaderFrom$<Value; fields=@field|Value; fields=@field|Key; fields=id>; headers=h; operation=<move|copy>" + nulls},
		{2, kafka + "SetSchemaMetadata$<Value|Key>; schema.name=<com.example.Row|Row|p.shop.orders.Envelope>; schema.version=<|0|2>" + nulls},
		{3, kafka + "Flatten$<Value|Value|Key>; delimiter=<_|_|>"},
		{3, kafka + "MaskField$<Value; fields=@field|Value; fields=@field|Key; fields=id>; replacement=<||1|9.99>" + nulls},
		{3, kafka + "Cast$<Value; spec=@field|Value; spec=@field|Key; spec=id>:<string|string|int8|int32|int64|float32|float64|boolean>" + nulls},
		{3, kafka + "TimestampConverter$<Value; field=<created|ts_ms|@field>|Value; field=<created|ts_ms>|Key; field=created>; target.type=<string|unix|Date|Time|Timestamp>; format=yyyy-MM-dd" + nulls},
		{2, kafka + "ValueToKey; fields=<@field|@field,@field>" + nulls},
		{3, kafka + `InsertHeader; header=h; value.literal=<text|5|1.50|null|[1,300]|{"a":"b"}|{"a":1,"b":[]}|2024-03-10>`},
		{1, kafka + "DropHeaders; headers=<h|__debezium.oldkey,__debezium.newkey|id>"},
		{2, kafka + `RegexRouter; regex=<p\.shop\.(.*)|(.*)>; replacement=<$1.x|all>`},
		{1, kafka + "TimestampRouter"},
		{3, kafka + "Filter"},
	}
}

func predicateTemplates() []weighted {
	return []weighted{
		{10, kafka + `predicates.TopicNameMatches; pattern=.*\.shop\..*`},
		{2, kafka + `predicates.TopicNameMatches; pattern=<.*orders.*|.*\.outbox|.*transaction>`},
		{1, kafka + "predicates.HasHeaderKey; name=<h|user|__debezium.newkey>"},
		{2, kafka + "predicates.RecordIsTombstone"},
	}
}
