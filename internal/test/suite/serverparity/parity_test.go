package serverparity

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/debeziumtest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pulsartest"
)

const commonProperties = debeziumtest.FileStorage + `debezium.sink.type=pulsar
debezium.sink.pulsar.client.serviceUrl=%s
debezium.sink.pulsar.namespace=${NAMESPACE}
debezium.source.connector.class=io.debezium.connector.mysql.MySqlConnector
debezium.source.offset.flush.interval.ms=0
debezium.source.database.hostname=%s
debezium.source.database.port=%d
debezium.source.database.user=cdc
debezium.source.database.password=secret
debezium.source.database.server.id=${SERVER_ID}
debezium.source.topic.prefix=shop
debezium.source.database.include.list=shop
`

const unwrapped = `debezium.source.include.schema.changes=false
debezium.source.key.converter=org.apache.kafka.connect.storage.StringConverter
debezium.sink.pulsar.null.key=none
debezium.sink.pulsar.producer.batcherBuilder=KEY_BASED
debezium.sink.pulsar.producer.hashingScheme=Murmur3_32Hash
debezium.sink.pulsar.producer.compressionType=LZ4
%prod.debezium.format.schemas.enable=false
debezium.format.value.decimal.format=NUMERIC
debezium.transforms=unwrap,route
debezium.transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState
debezium.transforms.unwrap.add.headers=op,source.row,source.query
debezium.transforms.unwrap.add.fields=table
debezium.transforms.unwrap.add.fields.prefix=
debezium.transforms.route.type=org.apache.kafka.connect.transforms.RegexRouter
debezium.transforms.route.regex=shop\\.shop\\.(?<table>orders)$
debezium.transforms.route.replacement=routed-$1-$${table}
`

const byteValues = `debezium.source.include.schema.changes=false
debezium.format.key.schemas.enable=false
debezium.format.value=jsonbytearray
`

const setup = `CREATE USER cdc IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO cdc;
CREATE DATABASE shop; USE shop;
CREATE TABLE items (name VARCHAR(20) PRIMARY KEY, price DECIMAL(10,2), added DATETIME(3), image BLOB);
CREATE TABLE keyless (n INT);
CREATE TABLE markers (id INT PRIMARY KEY);
CREATE TABLE orders (id INT PRIMARY KEY, note VARCHAR(20) DEFAULT 'none');
INSERT INTO items VALUES ('snapshot', 1.5, '2026-01-02 03:04:05.678', x'00ff');
INSERT INTO keyless VALUES (0);
INSERT INTO orders VALUES (0, NULL)`

// changes is a format whose argument is the number of the marker.
const changes = `USE shop;
INSERT INTO items (name, price) VALUES ('a', 1), ('b', 2), ('c', 3), ('grün', 4), ('日本', 5), ('😀', 6), ('', 7), ('"', 8);
UPDATE items SET price = price + 1;
UPDATE items SET name = 'renamed' WHERE name = 'a';
DELETE FROM items;
INSERT INTO keyless VALUES (1), (NULL);
DELETE FROM keyless;
INSERT INTO orders VALUES (%[1]d, 'new');
DELETE FROM orders WHERE id < %[1]d;
INSERT INTO markers VALUES (%[1]d)`

func TestDebeziumServer(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("set CDCD_TEST_ALL to run Debezium Server")
	}
	fetch.Command(t, "jq")
	broker := pulsartest.Start(t, pulsartest.Config{})
	for name, properties := range map[string]string{"defaults": "", "unwrapped": unwrapped, "bytes": byteValues} {
		t.Run(name, func(t *testing.T) { compareAndMigrate(t, broker, properties) })
	}
}

func compareAndMigrate(t *testing.T, broker *pulsartest.Broker, properties string) {
	t.Helper()
	db := mysqltest.Start(t, mysqltest.MySQL80)
	db.Exec(t, setup)
	properties = fmt.Sprintf(commonProperties, broker.ServiceURL, db.Host, db.Port) + properties
	theirs, ours := newNamespace(t, broker), newNamespace(t, broker)
	server := debeziumtest.Start(t, debeziumtest.Config{
		Properties: properties, Environment: environment(theirs, 101), JVM: []string{"-Xmx400m", "-XX:TieredStopAtLevel=1"},
	})
	reference := startNode(t, properties, ours, 102)
	reference.runScript(t, "cdcd connectors apply application.properties")
	reference.Logs("streaming")

	db.Exec(t, fmt.Sprintf(changes, 1))
	theirs.awaitMarkers(t, 1, server.Done())
	offsets := stopAtMarker(t, server, db, 2)
	reference.stopAfterMarkers(t, 2)
	var documented cmp.Options
	if strings.HasSuffix(properties, byteValues) { // cdcd registers the STRING schema
		documented = cmp.Options{cmpopts.IgnoreFields(partition{}, "Schemas"), cmpopts.IgnoreFields(message{}, "SchemaVersion")}
	}
	if diff := cmp.Diff(theirs.read(t), ours.read(t), documented); diff != "" {
		t.Errorf("topics differ (-Debezium Server +cdcd):\n%s", diff)
	}

	db.Exec(t, fmt.Sprintf(changes, 3))
	reference.Start()
	reference.stopAfterMarkers(t, 3)
	successor := startNode(t, properties, theirs, 101)
	successor.Write("data/offsets.dat", offsets)
	guide := readFile(t, "../../../../docs/guides/debezium-server.md")
	for _, block := range regexp.MustCompile("(?s) {3}```sh\n(.*?)```").FindAllStringSubmatch(guide, -1) {
		successor.runScript(t, block[1])
	}
	successor.stopAfterMarkers(t, 4)
	want := ours.read(t)
	for key, messages := range want[markerTopic].Messages {
		if strings.Contains(key, `"id":2`) { // cdcd repeats Debezium's last transaction
			want[markerTopic].Messages[key] = slices.Repeat(messages, 2)
		}
	}
	if diff := cmp.Diff(want, theirs.read(t), documented); diff != "" {
		t.Errorf("topics differ (-only cdcd +after the migration):\n%s", diff)
	}
}

// stopAtMarker inserts a marker, stops the server after it has stored the marker's offset, and
// returns offsets.dat. The marker needs its own batch, because the server stores the offset of
// the batch's last acknowledgement.
func stopAtMarker(t *testing.T, server *debeziumtest.Server, db *mysqltest.Server, marker int) string {
	t.Helper()
	var gtids string
	if err := db.DB(t).QueryRow("SELECT @@gtid_executed").Scan(&gtids); err != nil {
		t.Fatal(err)
	}
	db.Exec(t, fmt.Sprintf("INSERT INTO shop.markers VALUES (%d)", marker))
	file := filepath.Join(server.Dir, "data", "offsets.dat")
	daemontest.Until(t, time.Minute, "the marker's offset is stored", server.Done(), func() bool {
		text, _ := os.ReadFile(file) // the file may not exist yet
		return strings.Contains(string(text), gtids)
	})
	if err := server.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	return readFile(t, file)
}

func environment(n namespace, serverID int) []string {
	return []string{"NAMESPACE=" + n.name, fmt.Sprint("SERVER_ID=", serverID)}
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// node is a cdcd process with application.properties in its directory.
type node struct {
	*daemontest.Daemon

	namespace   namespace
	environment []string
}

func startNode(t *testing.T, properties string, ns namespace, serverID int) node {
	t.Helper()
	n := node{namespace: ns, environment: environment(ns, serverID)}
	n.Daemon = daemontest.New(t, daemontest.Config{Environment: n.environment, Pulsar: map[string]string{"client.serviceUrl": ns.broker.ServiceURL}})
	n.Write("application.properties", properties)
	n.Start()
	n.Ready()
	return n
}

// runScript runs shell commands in the node's directory.
func (n node) runScript(t *testing.T, script string) {
	t.Helper()
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `cdcd() { "$0" "$@" --config cdcd.yaml; }; `+script, binary)
	cmd.Dir, cmd.Env = n.Dir, append(os.Environ(), n.environment...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// stopAfterMarkers stops the node gracefully, which flushes the messages of the other topics.
func (n node) stopAfterMarkers(t *testing.T, count int) {
	t.Helper()
	n.namespace.awaitMarkers(t, count, n.Done())
	if code, _ := n.Stop(); code != 0 {
		t.Fatalf("cdcd exited with code %d", code)
	}
}
