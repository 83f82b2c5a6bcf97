package impact

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/contract/sqlfiles"
	"cdcd/schema"
	"cdcd/sink/registry"
)

const (
	tables = `CREATE TABLE t (id INT PRIMARY KEY, email VARCHAR(50), n INT NOT NULL, total DECIMAL(10,2), at DATETIME(3), state ENUM('a','secret'));
		CREATE TABLE other (id INT PRIMARY KEY); CREATE VIEW recent AS SELECT * FROM t;
		CREATE PROCEDURE fill() INSERT IGNORE t SET id = 1; CREATE PROCEDURE wipe() TRUNCATE TABLE t`

	onlyT       = "table.include.list=d.t\n"
	mask        = "column.mask.hash.SHA-256.with.salt.secret=d.t.email\n"
	registryURL = "value.converter.schema.registry.url=http://u:secret@127.0.0.1:1\n"
	avro        = registryURL + "value.converter=io.confluent.connect.avro.AvroConverter\n"
	glue        = "value.converter=com.amazonaws.services.schemaregistry.kafkaconnect.AWSKafkaAvroConverter\nvalue.converter.schemaAutoRegistrationEnabled=true\nvalue.converter.compatibility="
	protobuf    = registryURL + "value.converter=io.confluent.connect.protobuf.ProtobufConverter\n"
	jsonSchema  = registryURL + "value.converter=io.confluent.connect.json.JsonSchemaConverter\n"
	unwrapped   = onlyT + "transforms=u,x\ntransforms.u.type=ExtractNewRecordState\ntransforms.x.type="
	enveloped   = onlyT + "transforms=x\ntransforms.x.type="
	groovy      = enveloped + "Filter\n.language=jsr223.groovy\n.condition="

	renameEmail = "ALTER TABLE t RENAME COLUMN email TO mail"
	swap        = "RENAME TABLE t TO old, new TO t"
)

func statements(script string) (list []sqlfiles.Statement) {
	for i, text := range strings.Split(script, ";") {
		sql, accepted, _ := strings.Cut(text, "#")
		list = append(list, sqlfiles.Statement{File: "m.sql", Line: i + 1, Column: 1, SQL: sql, Accepted: strings.Fields(accepted)})
	}
	return list
}

// check runs a script. A property that starts with a dot is an option of transform x.
func check(t testing.TB, dump, properties, script string) []Finding {
	t.Helper()
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "127.0.0.1", "database.user": "u",
		"database.server.id": "1", "topic.prefix": "p",
	}
	for line := range strings.Lines(strings.ReplaceAll(properties, "\n.", "\ntransforms.x.")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		props[name] = value
	}
	o := Options{Database: "d", Compatibility: registry.Level(props["level"])}
	delete(props, "level")
	cfg, _, err := config.Parse("shop", props)
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New()
	if err := LoadDump(tracker, statements(dump), "d"); err != nil {
		t.Fatal(err)
	}
	found, err := Check(t.Context(), []config.Config{cfg}, tracker, statements(script), o)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// A scenario's findings have the form LINE:CODE. A severity that is not the code's default follows a
// slash, and ! marks a stop.
type scenario struct{ properties, script, want string }

func runScenarios(t *testing.T, scenarios []scenario) {
	t.Helper()
	for _, s := range scenarios {
		t.Run("", func(t *testing.T) {
			var got []string
			found := check(t, tables, s.properties, s.script)
			for _, f := range found {
				text := fmt.Sprintf("%d:%s", f.Line, f.Code)
				if f.Severity != codes[f.Code].severity {
					text += "/" + string(f.Severity)
				}
				if f.Stops {
					text += "!"
				}
				got = append(got, text)
				if f.Fix == "" || f.Existing != (f.Line == 0) || strings.Contains(fmt.Sprint(f), "secret") {
					t.Errorf("malformed finding %+v", f)
				}
			}
			if !slices.Equal(got, strings.Fields(s.want)) {
				t.Errorf("%s\ngot  %s\nwant %s\n%v", s.script, got, s.want, found)
			}
		})
	}
}

func TestCheck_Finding(t *testing.T) {
	want := []Finding{{
		File: "m.sql", Line: 2, Column: 1, Severity: Error, Code: "unit-changed", Connector: "shop", Topic: "p.d.t", Table: "d.t",
		Message: "table d.t: field at changes from milliseconds to microseconds", Fix: fixConsumers, SchemaChanged: true,
		Before: "optional INT64 io.debezium.time.Timestamp", After: "optional INT64 io.debezium.time.MicroTimestamp",
	}}
	if got := check(t, tables, "", "BEGIN; ALTER TABLE t MODIFY at DATETIME(6)"); !slices.Equal(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestCheck_DateConverter(t *testing.T) {
	const dates = "converters=c\nc.type=io.debezium.connector.mysql.converters.MysqlDebeziumTimeConverter\nmessage.key.columns=d.t:at"
	runScenarios(t, []scenario{
		{dates, "ALTER TABLE t MODIFY at DATETIME(6)", ""},
		{dates, "ALTER TABLE t MODIFY at DATE", "1:key-changed 1:type-changed 1:values-unlogged"},
	})
}

func TestCheck_ExceededLimit(t *testing.T) {
	got := check(t, tables, "", "DO "+strings.Repeat("(", 40_000))
	if len(got) != 1 || !strings.Contains(got[0].Message, "nesting") || strings.Contains(got[0].Message, "tokens") || strings.Contains(got[0].Fix, "--after") {
		t.Errorf("got %+v, want only the nesting limit, and no advice to pass --after", got)
	}
}

func TestCheck_Statements(t *testing.T) {
	runScenarios(t, []scenario{
		{"", "ALTR TABLE t DROP n; CALL p('secret'); ALTER TABLE t DROP n", "1:invalid-statement 2:hidden-ddl 3:field-removed"},
		{"", "ALTER TABLE t DROP n, DROP PRIMARY KEY # field-removed typo; ALTER TABLE t DROP at", "1:unknown-code 1:key-changed 1:field-removed/note 2:field-removed"},
		{"", "DELETE FROM recent; CALL fill(); CALL wipe(); DROP VIEW IF EXISTS v, recent; DELETE FROM recent", "3:rows-unlogged 5:invalid-statement"},
		{"", "CREATE PROCEDURE IF NOT EXISTS wipe() DO 1; CALL wipe(); DROP PROCEDURE wipe; CREATE PROCEDURE IF NOT EXISTS wipe() DO 1; CALL wipe()", "2:rows-unlogged"},
		{"", "CREATE TABLE u SELECT 1 + 1", "1:unknown-definition"},
		{onlyT, "CREATE TABLE u SELECT 1 + 1; DROP TABLE IF EXISTS u, v, other", ""},
	})
}

func TestCheck_ConditionalDDL(t *testing.T) {
	guarded := func(ddl string) string {
		return "SET @s = IF(@missing, '" + ddl + "', 'DO 0'); PREPARE p FROM @s; EXECUTE p"
	}
	runScenarios(t, []scenario{
		{"", guarded("ALTER TABLE t ADD c INT") + "; CREATE INDEX i ON t (c)", "3:conditional-ddl 3:field-added"},
		{"", guarded("ALTER TABLE t ADD n INT") + "; CREATE INDEX i ON t (n)", "3:conditional-ddl"},
		{"", guarded("ALTER TABLE t DROP n"), "3:conditional-ddl 3:field-removed"},
		{"", guarded("ALTER TABLE t DROP n") + " # hidden-ddl; CREATE INDEX i ON t (n)", "3:conditional-ddl/note 3:field-removed/note 4:invalid-statement"},
		{"", "ALTER TABLE t DROP n # hidden-ddl", "1:field-removed"},
		{"", "SET sql_log_bin = 0;" + guarded("DELETE FROM t"), "4:binlog-disabled"},
	})
	found := check(t, tables, "", "DO 0; EXECUTE unknown # hidden-ddl; CREATE INDEX i ON t (c)")
	if len(found) != 2 || !strings.Contains(found[1].Message, "the cause may be DDL at m.sql:2") || strings.Contains(found[1].Fix, "correct") {
		t.Errorf("got %+v", found)
	}
}

func TestCheck_KeyChangeNamesTheDifference(t *testing.T) {
	for _, c := range []struct{ column, change, properties, want string }{
		{"INT DEFAULT 0", "ALTER id DROP DEFAULT", "", "id loses its default"},
		{"INT", "ALTER id SET DEFAULT 7", "", "id gets a default"},
		{"CHAR(9) DEFAULT ''", "ALTER id SET DEFAULT 'secret'", "", "id gets another default"},
		{"INT", "MODIFY id INT COMMENT 'secret'", "include.schema.comments=true", "id gets another comment"},
		{"ENUM('a')", "MODIFY id ENUM('secret')", "", "id gets other schema parameters"},
		{"DECIMAL(9,1)", "MODIFY id DECIMAL(9,2)", "decimal.handling.mode=string", "another encoding"},
	} {
		found := check(t, "CREATE TABLE t (id "+c.column+" PRIMARY KEY)", c.properties, "ALTER TABLE t "+c.change)
		if len(found) == 0 || found[0].Code != keyChanged || !strings.Contains(found[0].After, c.want) || strings.Contains(found[0].After, "secret") {
			t.Errorf("%s: got %+v, want %q", c.change, found, c.want)
		}
	}
}

func TestCheck_Fields(t *testing.T) {
	runScenarios(t, []scenario{
		{"", "ALTER TABLE t ADD INDEX (n), MODIFY email TEXT", ""},
		{"", renameEmail, "1:field-renamed"},
		{"", "ALTER TABLE t ADD c INT", "1:field-added"},
		{"", "ALTER TABLE t MODIFY n BIGINT", "1:type-widened 1:field-optional"},
		{"", "ALTER TABLE t MODIFY total DECIMAL(12,4)", "1:scale-changed"},
		{"decimal.handling.mode=double", "ALTER TABLE t MODIFY total DECIMAL(12,4)", ""},
		{"", "ALTER TABLE t MODIFY state ENUM('a','secret','secret2')", "1:labels-changed"},
		{"", "ALTER TABLE t ALTER email SET DEFAULT 'secret'; ALTER TABLE t MODIFY n INT NOT NULL FIRST", "1:schema-changed 2:schema-changed"},
		{"", "ALTER TABLE t MODIFY id BIGINT", "1:key-changed 1:type-widened"},
		{"key.converter=org.apache.kafka.connect.json.JsonConverter\nkey.converter.schemas.enable=false", "ALTER TABLE t MODIFY id BIGINT", "1:type-widened"},
		{"decimal.handling.mode=string\nmessage.key.columns=d.t:total", "ALTER TABLE t MODIFY total DECIMAL(30,2); ALTER TABLE t MODIFY total DECIMAL(32,4)", "2:key-changed"},
		{mask + unwrapped + "ValueToKey\n.fields=email", "ALTER TABLE t MODIFY email TEXT", "1:hash-changed 1:key-changed"},
		{"message.key.columns=d.t:state", "ALTER TABLE t MODIFY email TEXT; /*!99999 DROP TABLE t */", ""},
		{"message.key.columns=d.t:email", renameEmail, "1:key-column-missing 1:key-changed 1:field-renamed"},
		{"value.converter=io.debezium.converters.CloudEventsConverter", renameEmail, "1:field-renamed"},
	})
}

func TestCheck_MasksAndLists(t *testing.T) {
	runScenarios(t, []scenario{
		{mask, renameEmail, "1:column-exposed 1:field-renamed"},
		{mask, "ALTER TABLE t MODIFY email BLOB; ALTER TABLE t DROP n; ALTER TABLE t MODIFY email TEXT", "1:encoding-fails! 3:hash-changed 3:field-removed"},
		{mask, "ALTER TABLE t MODIFY email VARCHAR(64); ALTER TABLE t MODIFY email TEXT", "1:hash-changed"},
		{mask + "column.mask.hash.SHA-256.with.salt.other=d.t.mail", renameEmail, "1:hash-changed 1:field-renamed"},
		{"column.mask.with.3.chars=d.t.email", "ALTER TABLE t MODIFY email TEXT", ""},
		{mask, "ALTER TABLE t ADD mail TEXT; UPDATE t SET mail = LOWER(email), n = LENGTH(email), email = TRIM(email)", "1:field-added 2:column-exposed"},
		{mask, "ALTER TABLE t ADD c TEXT AS (LOWER(email)); ALTER TABLE t ADD e INT AS (LENGTH(email))", "1:field-added 1:values-unlogged 1:column-exposed 2:field-added 2:values-unlogged"},
		{mask, "UPDATE other o JOIN t x USING (id) SET o.id = x.email; UPDATE other JOIN t USING (id) SET other.id = n", "1:column-exposed"},
		{mask, "CREATE TABLE u (id INT, c TEXT); INSERT INTO u (c, id) SELECT email, id FROM t; INSERT u SELECT id, n FROM t", "1:table-added 2:column-exposed"},
		{"column.exclude.list=d.t.e?mail", "ALTER TABLE t ADD mail TEXT; UPDATE t SET mail = email", ""},
		{"table.exclude.list=d.t", "CREATE TABLE u LIKE t", "1:table-exposed"},
		{onlyT, "INSERT INTO t (id) SELECT * FROM other", "1:column-exposed/warning"},
		{unwrapped + "MaskField$Value\n.fields=email", "UPDATE t SET state = email", "1:column-exposed"},
		{mask, "CREATE TABLE backup AS SELECT * FROM t", "1:table-added 1:column-exposed"},
		{mask, "CREATE TABLE backup AS SELECT email AS mail FROM t", "1:table-added 1:column-exposed"},
		{mask, "RENAME TABLE t TO u", "1:table-renamed 1:table-added 1:column-exposed"},
		{"column.mask.with.3.chars=d.t.n", "ALTER TABLE t DROP at", "0:encoding-fails/warning!"},
		{"column.exclude.list=d.t.email", renameEmail, "1:column-exposed 1:field-added"},
		{"column.exclude.list=d.t.e?mail", renameEmail, ""},
		{"column.exclude.list=d.t.n", "ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (n)", "1:column-exposed! 1:key-changed"},
		{"column.include.list=.*id,d.t.email", renameEmail, "1:column-hidden 1:field-removed"},
		{onlyT, "RENAME TABLE t TO u", "1:table-hidden"},
		{"table.exclude.list=d.t", "RENAME TABLE t TO u", "1:table-exposed!"},
		{"", "DROP DATABASE d", "1:table-dropped 1:table-dropped"},
		{"", "DROP TABLE other; CREATE TABLE other (id INT)", "1:table-dropped 2:key-changed 2:field-optional"},
		{"", "CREATE TABLE u LIKE t; ALTER TABLE u DROP n; DROP TABLE u", "1:table-added 2:field-removed/warning 3:table-dropped/note"},
		{"transforms=x\n.type=ByLogicalTableRouter\n.topic.regex=.*\n.topic.replacement=all\n.key.enforce.uniqueness=false", "RENAME TABLE t TO u", ""},
		{onlyT + mask, "CREATE TABLE new LIKE t;" + swap + "; DROP TABLE old", "2:table-replaced"},
		{onlyT + mask, "CREATE TABLE new LIKE t; ALTER TABLE new CHANGE email mail TEXT;" + swap, "3:column-exposed 3:field-renamed 3:table-replaced"},
	})
}

func TestCheck_Registry(t *testing.T) {
	const retype = "ALTER TABLE t DROP state; ALTER TABLE t ADD state INT; ALTER TABLE t ADD c INT"
	runScenarios(t, []scenario{
		{avro, "ALTER TABLE t ADD c INT NOT NULL; ALTER TABLE t ADD e INT", "1:registry-incompatible! 1:field-added 1:values-unlogged 2:field-added"},
		{avro + "level=NONE", "ALTER TABLE t ADD c INT NOT NULL", "1:field-added 1:values-unlogged"},
		{avro, "ALTER TABLE t MODIFY n INT; ALTER TABLE t MODIFY n INT NOT NULL", "1:field-optional 2:field-required 2:values-unlogged"},
		{avro + "level=FORWARD", "ALTER TABLE t DROP n", "1:registry-incompatible! 1:field-removed"},
		{glue + "FORWARD", "ALTER TABLE t DROP n", "1:registry-incompatible! 1:field-removed"},
		{glue + "FORWARD\nlevel=BACKWARD", "ALTER TABLE t DROP n", "1:field-removed"},
		{glue + "DISABLED", "ALTER TABLE t ADD c INT", "1:registry-incompatible! 1:field-added"},
		{glue + "FULL_ALL", retype, "1:field-removed 2:registry-incompatible! 2:field-added 3:field-added"},
		{avro, retype, "1:field-removed 2:registry-version-skipped 2:field-added 3:field-added"},
		{avro + "level=FULL_TRANSITIVE", retype, "1:field-removed 2:registry-incompatible! 2:field-added 3:field-added"},
		{avro, "ALTER TABLE t ADD `a-b` INT, ADD a_b INT", "1:encoding-fails!"},
		{protobuf, "ALTER TABLE t ADD `a-b` INT", "1:encoding-fails! 1:field-added"},
		{avro + "value.converter.auto.register.schemas=false", "ALTER TABLE t ADD c INT", "1:registry-unregistered! 1:field-added"},
		{protobuf, "ALTER TABLE t MODIFY n BIGINT NOT NULL, ADD c POINT; ALTER TABLE t DROP c", "1:type-widened 1:field-added 2:registry-incompatible! 2:field-removed"},
		{protobuf, "ALTER TABLE t DROP email", "1:registry-incompatible! 1:field-removed 1:field-renumbered"},
		{protobuf + "value.converter.optional.for.nullables=true", "ALTER TABLE t ADD c FLOAT; ALTER TABLE t DROP c, ADD c VECTOR(1)", "1:field-added 2:registry-incompatible! 2:type-changed 2:source-switched"},
		{jsonSchema + "value.converter.decimal.format=NUMERIC", "ALTER TABLE t MODIFY total BLOB", "1:type-changed 1:values-unlogged"},
		{protobuf, "ALTER TABLE t DROP at", "1:registry-incompatible! 1:field-removed 1:field-renumbered"},
		{jsonSchema, "ALTER TABLE t DROP n; ALTER TABLE t ADD c INT", "1:field-removed 2:registry-incompatible! 2:field-added"},
		{jsonSchema + "value.converter.object.additional.properties=false", "ALTER TABLE t DROP n; ALTER TABLE t ADD c INT", "1:registry-incompatible! 1:field-removed 2:field-added"},
		{jsonSchema, "ALTER TABLE t MODIFY n INT, MODIFY email TEXT NOT NULL", "1:registry-incompatible! 1:field-required 1:field-optional 1:values-unlogged"},
	})
}

func TestCheck_Transforms(t *testing.T) {
	const routed = onlyT + "transforms=x,u,k\n.type=ContentBasedRouter\n.language=jsr223.groovy\n.topic.expression=key.id > 5 ? 'big' : null\n" +
		"transforms.u.type=ExtractNewRecordState\ntransforms.k.type=ValueToKey\ntransforms.k.fields=email\ntransforms.k.predicate=b\n" +
		"predicates=b\npredicates.b.type=TopicNameMatches\npredicates.b.pattern=big"
	const outbox = enveloped + "EventRouter\n.route.by.field=state\n.table.field.event.key=n\n.table.field.event.payload=email\n"
	runScenarios(t, []scenario{
		{unwrapped + "MaskField$Value\n.fields=email", renameEmail, "1:column-exposed! 1:field-renamed"},
		{unwrapped + "MaskField$Value\n.fields=email", "ALTER TABLE t MODIFY email BLOB", "1:transform-fails! 1:type-changed"},
		{unwrapped + "ReplaceField$Value\n.exclude=email", renameEmail, "1:column-exposed! 1:field-added"},
		{unwrapped + "ReplaceField$Value\n.exclude=email", "ALTER TABLE t DROP email", "1:transform-field-missing/warning"},
		{unwrapped + "ReplaceField$Value\n.renames=email:e,mail:e", renameEmail, "0:transform-field-missing/warning 1:transform-field-missing/note"},
		{unwrapped + "ReplaceField$Value\n.include=id", "ALTER TABLE t DROP n, ADD c INT DEFAULT 1", ""},
		{unwrapped + "Cast$Value\n.spec=n:string", "ALTER TABLE t DROP n", "1:transform-field-missing 1:field-removed"},
		{unwrapped + "Cast$Value\n.spec=at:string", "ALTER TABLE t MODIFY at DATETIME(6); ALTER TABLE t MODIFY at TIMESTAMP(6)", "1:unit-changed 2:type-changed 2:values-unlogged"},
		{unwrapped + "TimestampConverter$Value\n.field=at\n.target.type=string\n.format=yyyy", "ALTER TABLE t MODIFY at DATETIME(6)", "1:unit-changed"},
		{groovy + "value.after?.at > 5", "ALTER TABLE t MODIFY at DATETIME(6)", "1:unit-changed"},
		{groovy + "value.after?.at > 5\ntransforms=x,e\ntransforms.e.type=ExtractField$Value\ntransforms.e.field=op", "ALTER TABLE t MODIFY at DATETIME(6)", "1:unit-changed"},
		{unwrapped + "ReplaceField$Value\n.exclude=at", "ALTER TABLE t MODIFY at DATETIME(6)", ""},
		{unwrapped + "Cast$Value\n.spec=n:string", "ALTER TABLE t MODIFY n BIGINT NOT NULL; ALTER TABLE t MODIFY n TEXT NOT NULL", "2:type-changed/warning 2:values-unlogged"},
		{unwrapped + "ValueToKey\n.fields=email", renameEmail + "; ALTER TABLE t ADD c INT", "1:transform-fails!"},
		{enveloped + "PartitionRouting\n.partition.payload.fields=change.email\n.partition.topic.num=2", renameEmail, "1:transform-field-missing 1:field-renamed"},
		{enveloped + "TimezoneConverter\n.converted.timezone=+01:00\n.include.list=source:t:at", "ALTER TABLE t DROP at", "1:transform-field-missing 1:field-removed"},
		{groovy + "key.id > 5 && value.after?.email == 'secret'", renameEmail, "1:transform-fails! 1:field-renamed"},
		{groovy + "value.op != 'd' || value.before.email == 'secret'", renameEmail, "1:transform-fails! 1:field-renamed"},
		{groovy + "value.op != 'u' || value.before.email == 'secret'\nskipped.operations=u", renameEmail, "1:field-renamed"},
		{enveloped + "Filter\n.language=jsr223.graal.js\n.condition=value.op == 'c' && value.after.email == 'secret'", renameEmail, "1:transform-field-missing"},
		{routed, renameEmail, "1:transform-fails! 1:field-renamed"},
		{outbox, "ALTER TABLE t DROP at; ALTER TABLE t DROP email", "2:transform-fails!"},
		{outbox + ".table.fields.additional.placement=at:header", "ALTER TABLE t MODIFY at DATETIME(6)", "1:unit-changed"},
	})
}

func TestCheck_SampleRowFitsEveryType(t *testing.T) {
	dump := "CREATE TABLE t (id INT PRIMARY KEY"
	for i, name := range strings.Fields("BOOL SERIAL FLOAT DOUBLE DECIMAL(40,5) BIT BIT(9) YEAR DATE TIME DATETIME TIMESTAMP TEXT BINARY(4) ENUM('a') SET('a') JSON POINT GEOMETRY VECTOR(1) UUID INET4 INET6") {
		dump += fmt.Sprintf(", c%d %s NOT NULL", i, name)
	}
	for _, transform := range []string{
		"ExtractChangedRecordState\n.header.changed.name=c", "Flatten$Value", "SwapGeometryCoordinates", "VectorToJsonConverter",
		"TimezoneConverter\n.converted.timezone=+01:00", "EnforceRecordSize\n.max.bytes=100", "ActivateTracingSpan",
		"EventRouter\n.route.by.field=c12\n.table.field.event.key=id\n.table.field.event.payload=c16\n.table.expand.json.payload=true",
	} {
		found := check(t, dump+")", enveloped+transform+"\nprovide.transaction.metadata=true\ncdcd.context.headers=user", "DROP TABLE t")
		if len(found) != 1 || found[0].Code != tableDropped {
			t.Errorf("%s: %+v", transform, found)
		}
	}
	const stringKeys = "message.key.columns=d.t:.*\ndecimal.handling.mode=string\nbinary.handling.mode=hex\ntime.precision.mode=isostring"
	if found := check(t, dump+")", stringKeys, "ALTER TABLE t ADD INDEX (c0)"); len(found) > 0 {
		t.Errorf("got %+v", found)
	}
}

func TestCheck_RowsWithoutRecords(t *testing.T) {
	runScenarios(t, []scenario{
		{"", "TRUNCATE t; ALTER TABLE t DROP PARTITION p", "1:rows-unlogged 2:rows-unlogged"},
		{"skipped.operations=none", "TRUNCATE t", ""},
		{"", "ALTER TABLE t ENGINE=blackhole; ALTER TABLE t FORCE", "1:rows-unlogged"},
		{enveloped + "ExtractNewRecordState\nskipped.operations=none", "TRUNCATE t", "1:rows-unlogged"},
		{"", "ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES other (id) ON DELETE CASCADE", "1:cascading-key"},
		{"", "ALTER TABLE t ADD c CHAR(9) DEFAULT 'secret'", "1:field-added 1:values-unlogged"},
		{"", "ALTER TABLE t MODIFY email VARCHAR(5), MODIFY at DATETIME", "1:values-unlogged 1:values-unlogged"},
		{"", "ALTER TABLE t MODIFY at TIMESTAMP(3)", "1:type-changed 1:values-unlogged"},
		{"", "ALTER TABLE t MODIFY n INT AS (id + 1) STORED NOT NULL; ALTER TABLE t MODIFY n INT AS (id + 2) STORED NOT NULL; CREATE INDEX i ON t (n)", "1:values-unlogged 2:values-unlogged"},
		{"", "ALTER TABLE t DROP email, ADD email TEXT AFTER id", "1:source-switched"},
		{"", "ALTER IGNORE TABLE t ADD UNIQUE (email)", "1:rows-unlogged"},
		{onlyT, "SET sql_log_bin=0; DELETE FROM t; DELETE FROM other; ALTER TABLE t ADD c INT; SET sql_log_bin=1; DELETE FROM t", "2:binlog-disabled 4:field-added 4:binlog-disabled"},
		{"", "CREATE PROCEDURE p() BEGIN DELETE FROM t END; SET sql_log_bin=OFF; CALL p()", "3:binlog-disabled"},
		{"", "SET sql_log_bin=0; CALL fill()", "2:binlog-disabled"},
		{"", "SET binlog_format=2; SET STATEMENT binlog_format=MIXED FOR DELETE FROM t; DELETE FROM t", "2:statement-format!"},
		{"", "SET binlog_row_image=MINIMAL; DELETE FROM t; SET binlog_row_image=DEFAULT; DELETE FROM t", "2:partial-row-image"},
		{"", "SET binlog_format=STATEMENT; DELETE FROM t", "2:statement-format!"},
	})
}

func TestCheck_Contracts(t *testing.T) {
	contract := func(table, field string) string {
		return "table.exclude.list=.*\ncdcd.contracts={topic: t.v1, table: " + table + ", key: [id], fields: [{name: id, type: int64}, {optional: true, " + field + "}]}\n"
	}
	email, either := contract("d.t", "name: email, type: string"), contract("[d.u, d.t]", "name: e, type: string, from: [mail, email, null]")
	runScenarios(t, []scenario{
		{email, "ALTER TABLE t DROP n, MODIFY id BIGINT, MODIFY email TEXT FIRST, ADD c INT DEFAULT 1", ""},
		{email, renameEmail + "; ALTER TABLE t DROP n; ALTER TABLE t CHANGE mail email TEXT;" + renameEmail, "1:contract-column-missing! 4:contract-column-missing!"},
		{email, "ALTER TABLE t DROP PRIMARY KEY # contract-key-not-unique", "1:contract-key-not-unique/note!"},
		{email, "CREATE TABLE new LIKE t;" + swap, "2:table-replaced"},
		{email, "CREATE TABLE new LIKE t; RENAME TABLE t TO old; RENAME TABLE new TO t", "2:contract-table-missing!"},
		{email + "skipped.operations=none", "TRUNCATE t", "1:rows-unlogged"},
		{strings.Replace(email, "t.v1", "p.d.u", 1) + "table.exclude.list=d.t", "CREATE TABLE u (id INT); ALTER TABLE u ADD INDEX (id)", "1:contract-topic-collision!"},
		{either, renameEmail + "; RENAME TABLE t TO u", ""},
		{either, "ALTER TABLE t ADD mail TEXT; ALTER TABLE t DROP email; ALTER TABLE t DROP mail", "1:source-switched 3:source-switched"},
		{email + "column.exclude.list=d.t.state", "ALTER TABLE t DROP email, RENAME COLUMN state TO email", "1:source-switched 1:column-exposed"},
		{email + "column.mask.with.3.chars=d.t.state", "UPDATE t SET email = state; UPDATE t SET n = state, email = n", "1:column-exposed"},
		{email + mask, "UPDATE t SET email = LOWER(email); ALTER TABLE t MODIFY email TEXT", ""},
		{either + mask, "ALTER TABLE t DROP n", "0:contract-mask-escaped!"},
		{contract("d.t", "name: at, type: timestamp"), "ALTER TABLE t MODIFY at TIMESTAMP(6)", "1:values-unlogged"},
		{contract("d.t", "name: c, type: string"), "ALTER TABLE t ADD c TEXT", "0:contract-column-missing/warning!"},
		{contract("d.u", "name: c, type: string"), "DROP TABLE IF EXISTS u", "0:table-absent"},
		{contract("d.T", "name: email, type: string"), "", "0:contract-table-case"},
		{contract("d.u", "name: c, type: string"), "CREATE TABLE u LIKE t", "1:contract-column-missing!"},
	})
	if found := check(t, "CREATE TABLE t SELECT 1 + 1", email, ""); len(found) != 1 || found[0].Code != unknownDefinition {
		t.Errorf("got %+v", found)
	}
	found := check(t, tables, email, "ALTER TABLE t MODIFY email BLOB")
	if len(found) != 1 || found[0].Topic != "t.v1" || found[0].Before != "email VARCHAR(50)" || found[0].After != "email BLOB" {
		t.Errorf("got %+v", found)
	}
}

func FuzzCheck(f *testing.F) {
	f.Add("CREATE TABLE new LIKE t; ALTER TABLE new ADD c TEXT AS (email), CHANGE at on_ DATE;" + swap + "; INSERT INTO t SELECT * FROM old")
	f.Add("CREATE OR REPLACE TABLE t SELECT 1, n FROM t; RENAME TABLE other TO u, recent TO other; UPDATE t, u SET n = email; DROP DATABASE d")
	f.Fuzz(func(t *testing.T, script string) { check(t, tables, mask+protobuf, script) })
}

func BenchmarkCheck(b *testing.B) {
	var dump, script strings.Builder
	for i := range 3000 {
		fmt.Fprintf(&dump, ";CREATE TABLE t%d LIKE t", i)
		fmt.Fprintf(&script, "ALTER TABLE t%d ADD c INT;", i)
	}
	for name, properties := range map[string]string{"json": "", "avro": avro + "transforms=x\n.type=ExtractNewRecordState"} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				check(b, tables+dump.String(), properties, script.String())
			}
		})
	}
}
