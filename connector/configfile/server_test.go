package configfile_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/connector/configfile"
)

const (
	serverBase = `debezium.source.connector.class=MySql
debezium.source.topic.prefix=shop
`
	kafkaServer  = serverBase + "debezium.sink.type=kafka\n"
	pulsarServer = serverBase + "debezium.sink.type=pulsar\n"
)

// readServer reads a file in which ~ stands for "debezium.".
func readServer(t *testing.T, text string) *configfile.Connector {
	t.Helper()
	found := file(t, "application.properties", strings.ReplaceAll(text, "~", "debezium."))
	if len(found) != 1 {
		t.Fatalf("%s: found %+v", text, found)
	}
	return &found[0]
}

func TestServer_Translation(t *testing.T) {
	f := func(text string, added ...string) {
		t.Helper()
		const json = "org.apache.kafka.connect.json.JsonConverter"
		want := map[string]string{
			"connector.class": "MySql", "topic.prefix": "shop", "cdcd.sink.type": "kafka",
			"key.converter": json, "value.converter": json, "header.converter": json,
		}
		for _, pair := range added {
			name, value, _ := strings.Cut(pair, "=")
			want[name] = value
		}
		if c := readServer(t, kafkaServer+text); c.Err != nil || c.Name != "shop" || !maps.Equal(c.Config, want) {
			t.Errorf("%s:\n got %s %v, %v\nwant %v", text, c.Name, c.Config, c.Err, want)
		}
	}
	f("~source.offset.storage.redis.password=x\n~source.topic.creation.default.partitions=3\n~source.key.converter=x")
	f("~format.value=\n~transforms=\n~transforms.a.type=x")
	f("~source.name=shop\n~source.topic.prefix=${CDCD_UNSET}", "topic.prefix=${env:CDCD_UNSET}")
	t.Setenv("CDCD_CLASS", "MariaDb")
	f("~source.connector.class=${CDCD_CLASS}", "connector.class=MariaDb")
	f("DEBEZIUM_SOURCE_DATABASE_PORT=1", "database.port=1")
	f("~source.database.password=${DEBEZIUM_SOURCE_DATABASE_PASSWORD}", "database.password=${env:DEBEZIUM_SOURCE_DATABASE_PASSWORD}")
	f("~transforms=a\n~transforms.a.prefix=\n~predicates=p\n~predicates.p.type=x", "transforms=a", "transforms.a.prefix=", "predicates=p", "predicates.p.type=x")
	f("~format.schemas.enable=false\n~format.key.schemas.enable=true\n~source.value.converter.schemas.enable=true",
		"key.converter.schemas.enable=true", "value.converter.schemas.enable=false", "header.converter.schemas.enable=false")
	f("~source.converter.a=1\n~source.key.converter.a=2", "key.converter.a=2", "value.converter.a=1")
	f("~format.value=avro\n~format.value.subject.name.strategy=x",
		"value.converter=io.confluent.connect.avro.AvroConverter", "value.converter.value.subject.name.strategy=x")
	f("~format.value=avro\n~format.apicurio.registry.url=u", "key.converter.apicurio.registry.url=u", "value.converter.apicurio.registry.url=u",
		"key.converter=io.apicurio.registry.utils.converter.ExtJsonConverter", "value.converter=io.apicurio.registry.utils.converter.AvroConverter")
	f("~format.header=clientprovided\n~format.header.class=StringConverter", "header.converter=StringConverter")
	f("~sink.kafka.producer.bootstrap.servers=k\n~sink.kafka.producer.key.serializer=org.apache.kafka.common.serialization.StringSerializer",
		"producer.override.bootstrap.servers=k", "producer.override.security.protocol=PLAINTEXT")
	f("~sink.kafka.producer.bootstrap.servers=k\n~sink.kafka.producer.sasl.mechanism=PLAIN",
		"producer.override.bootstrap.servers=k", "producer.override.sasl.mechanism=PLAIN")
	f("%prod.~sink.type=pulsar\n~sink.pulsar.tenant=t\n~sink.kafka.producer.acks=1",
		"cdcd.sink.type=pulsar", "cdcd.sink.pulsar.tenant=t", "cdcd.sink.pulsar.namespace=default", "cdcd.sink.pulsar.null.key=default")
	f("quarkus.profile=p,q\n%q.~source.a=q\n%p.~source.a=p\n%q,z.~source.b=qz\n%p.~source.b=p\n%q.~source.c=q\n%q,z.~source.c=qz\n%q.~source.d=\n~source.d=x\n%prod.~source.e=x",
		"a=q", "b=qz", "c=q", "d=")
}

// Except for references, the expected values are those of SmallRye Config 3.16.0.
func TestServer_Expressions(t *testing.T) {
	t.Setenv("CDCD_SET", "s3cret")
	for value, want := range map[string]string{
		"$1": "$1", "$$1": "$1", "$$$1": "$$1", "a$": "a$", "X$Value": "X$Value", "$}x": "$}x", `a\$b`: "a$b", `a\.b`: `a\.b`, `a\\b`: `a\\b`,
		"$${a}": "${a}", "$$${a}": "$A", `\${a}`: "${a}", `\\${a}`: `\${a}`,
		"${a:d}": "A", "${no:}": "", "${no:-d}": "-d", "${no:h:9092}": "h:9092", "${no:${a}}": "A", "${a:${no}}": "A", "${empty:d}": "",
		"${no:{x}}y": "{x}y", "${a:{x}}y": "A}y", "${no:a$}": "a$", "${no:$${a}}": "${a}",
		"${CDCD_SET:d}": "${env:CDCD_SET}", "${cdcd.set}": "${env:CDCD_SET}", "${CDCD_UNSET}": "${env:CDCD_UNSET}", "$${file:/p}": "${file:/p}",
	} {
		c := readServer(t, kafkaServer+"a=A\nempty=\n~source.k="+strings.ReplaceAll(value, `\`, `\\`))
		if c.Err != nil || c.Config["k"] != want {
			t.Errorf("%s: got %q, %v; want %q", value, c.Config["k"], c.Err, want)
		}
	}
}

func TestServer_ErrorsNameTheLine(t *testing.T) {
	t.Setenv("CDCD_ESCAPED", "s3cret$$")
	var doubling strings.Builder
	for i := range 30 {
		fmt.Fprintf(&doubling, "\nv%d=%s${v%d:}${v%[3]d:}", i, strings.Repeat("x", 4000), i+1)
	}
	for _, test := range [][2]string{
		{"~sink.type=kinesis", `the sink "kinesis" is not supported`},
		{`~sink.type="kafka"`, "remove the quotation marks"},
		{"~format.key=${CDCD_UNSET}", "the environment variable is not set"},
		{"~format.header=avro", `the format "avro" is not supported`},
		{"~format.value=clientprovided", "clientprovided requires debezium.format.value.class"},
		{"~sink.kafka.producer.value.serializer=Mine", "want Kafka's StringSerializer"},
		{"~sink.kafka.producer.serializer.encoding=UTF-16", "cdcd writes strings only in UTF-8"},
		{"~sink.pulsar.null.key=\n~sink.type=pulsar", "an empty key"},
		{"~source.cdcd.sink.type=pulsar", "use debezium.sink.*"},
		{"~transforms.a.type=PartitionRouting\n~transforms=a", "Debezium Server ignores the partition"},
		{"~source.transforms.a.table.fields.additional.placement=a:header,b:partition\n~source.transforms=a", "Debezium Server ignores the partition"},
		{"DEBEZIUM_SORCE_COLUMN_MASK_HASH_MD5_WITH_SALT_s3cret=a", "needs the prefix"},
		{"quarkus.config.locations=other", "is not supported"},
		{"~source.k=${s3cret", "${ has no closing brace"},
		{"~source.k=${s3cret}", "${…} names no property"},
		{"~source.k=${aes::s3cret}", "unsupported expression"},
		{"~source.k=${file:/s3cret}", "${provider:path} means a variable"},
		{"~source.k=${CDCD_ESCAPED}", "the environment variable contains an escape"},
		{"~source.k=${~source.k}", "the ${…} expressions are circular"},
		{"~source.k=${v0}" + doubling.String(), "the ${…} expressions are circular or too large"},
	} {
		c := readServer(t, kafkaServer+test[0])
		if got := fmt.Sprint(c.Err); !strings.Contains(got, "(line 4): "+test[1]) || strings.Contains(got, "s3cret") || c.Name != "shop" {
			t.Errorf("%.80s: got %s, want %s", test[0], got, test[1])
		}
	}
}

func TestServer_ConnectFileWithLeftoverSink(t *testing.T) {
	if c := readServer(t, java+"~sink.type=redis"); c.Err != nil || c.Config["database.hostname"] != "db" {
		t.Errorf("got %+v", c)
	}
}

func TestServer_ProfileFileRefused(t *testing.T) {
	path := readServer(t, kafkaServer).Path
	if err := os.WriteFile(filepath.Join(filepath.Dir(path), "application-prod.properties"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := (configfile.Reader{All: true}).File(path)[0].Err; !strings.Contains(fmt.Sprint(err), "merge the two files") {
		t.Errorf("got %v", err)
	}
}

func TestServer_Warnings(t *testing.T) {
	if got := readServer(t, pulsarServer+"quarkus.log.level=INFO\na=1\n~source.k=${a}").Warnings; len(got) != 1 || !strings.Contains(got[0], "not imported") {
		t.Errorf("got %q, want only the warning about offsets", got)
	}
	t.Setenv("DEBEZIUM_SOURCE_SNAPSHOT_MODE", "never")
	for _, line := range []string{
		"~source.snapshot.mode=initial", "~source.k=${no:d}", "%dev.~source.k=1", "quarkus.http.port=1", "~transforms.a.type=x", "~fromat.value=avro",
		"~source.value.converter=x", "~source.topic.creation.enable=false", "~source.exactly.once.support=", "~sink.kafka.wait.message.delivery.timeout.ms=1",
		"~transforms.a.type=EventRouter\n~transforms=a", "~format.value=jsonbytearray\n~sink.type=pulsar",
	} {
		if got := readServer(t, kafkaServer+line).Warnings; strings.Count(strings.Join(got, "\n"), "(line 4): ") != 1 {
			t.Errorf("%s: got %q, want one warning for line 4", line, got)
		}
	}
}

func TestServer_LocateProperties(t *testing.T) {
	c := readServer(t, kafkaServer+"%prod.~format.schemas.enable=maybe")
	got := c.LocateProperties("error: a\nkey.converter.schemas.enable: b\nThe 'database.user' value c\nvalue.converter.schema.registry.url: d")
	want := "error: a\n%prod.debezium.format.schemas.enable (line 4): b\nThe 'debezium.source.database.user' value c\ndebezium.format.value.schema.registry.url: d"
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Release 0.2 skips the file. An error would make the node unready after an upgrade.
func TestServer_YAMLIsSkipped(t *testing.T) {
	if found := file(t, "application.yaml", "debezium: {sink: {type: kafka}, source: {}}"); len(found) > 0 {
		t.Errorf("found %+v", found)
	}
}

func TestServer_WrappedSecretIsNotQuoted(t *testing.T) {
	c := readServer(t, pulsarServer+"~sink.pulsar.client.authParams=token:a\ns3cret.s3cret\ns3cret==")
	if got := fmt.Sprint(c.Warnings); strings.Contains(got, "s3cret") || !strings.Contains(got, "line 6") {
		t.Errorf("got %s", got)
	}
}
