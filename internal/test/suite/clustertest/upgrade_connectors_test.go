package clustertest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/connecttest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/pulsartest"
	"cdcd/internal/test/env/registrytest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/oracle/checker"
)

// These steps of TestUpgrade_NewFeatures need connectors of their own, because they change the
// format or the target, or repeat records.

// properties returns a connector that snapshots and streams the given tables.
func (u *upgraded) properties(name, tables string, changes map[string]string) map[string]string {
	u.serverID++
	props := daemontest.Capturing(u.server, u.side, 1)
	maps.Copy(props, map[string]string{
		"database.hostname": u.server.Host, "database.port": fmt.Sprint(u.server.Port), "database.server.id": fmt.Sprint(u.serverID),
		"topic.prefix": name, "table.include.list": tables, "snapshot.mode": "initial", "topic.creation.default.partitions": "1",
	})
	maps.Copy(props, changes)
	return props
}

func (u *upgraded) createConnector(name string, props map[string]string) {
	u.t.Helper()
	if code, body := u.Leader().Configure(name, props); code != http.StatusCreated {
		u.t.Fatalf("create %s: %d %s", name, code, body)
	}
}

// throttleSnapshot starts a parallel snapshot that would take 1,000 seconds, and removes the limit.
func (u *upgraded) throttleSnapshot() {
	const name, rows = "throttled", 10_000
	table, years := u.createTable(name, rows), u.side+".years"
	u.server.Exec(u.t, "ANALYZE TABLE "+table, "CREATE TABLE "+years+" (id YEAR PRIMARY KEY)", "INSERT INTO "+years+" VALUES (0)")
	u.createConnector(name, u.properties(name, table+","+years, map[string]string{
		"snapshot.max.threads": "2", "cdcd.snapshot.max.rows.per.second": "10", "cdcd.snapshot.max.bytes.per.second": "1000000",
		"cdcd.snapshot.keys.as.streamed": "true", "notification.enabled.channels": "jmx",
	}))
	if n := len(u.awaitRecords(name+"."+table, 20)); n > rows/10 {
		u.t.Errorf("the throttled snapshot has already published %d rows", n)
	}
	u.setProperties(u.Leader(), name, map[string]string{"cdcd.snapshot.max.rows.per.second": "0"}, http.StatusOK)
	u.awaitRows(name+"."+table, rows)
	u.awaitResponse(name, "/connectors/"+name+"/notifications", "TABLE_CHUNK_COMPLETED")
	u.match(string(u.awaitRecords(name+"."+years, 1)[0].Key), `"id":1900`)
}

func (u *upgraded) publishChunks() {
	const name = "chunked"
	table, text := u.createTable(name, 1), oversizedText(rand.New(rand.NewPCG(1, 1)))
	u.server.Exec(u.t, "UPDATE "+table+" SET note='"+text+"'")
	u.createConnector(name, u.properties(name, table, map[string]string{"cdcd.large.values": "chunk", "cdcd.large.threshold.bytes": "10000"}))
	var value strings.Builder
	for _, part := range u.awaitRecords(name+"."+table, len(text)/10000) {
		value.Write(part.Value)
	}
	if strings.Count(value.String(), `"note":"`+text+`"`) != 1 {
		u.t.Error("the parts do not contain the value exactly once")
	}
}

// rewindServerFile creates a connector from Debezium Server's file, and rewinds it to a time
// between two inserts.
func (u *upgraded) rewindServerFile() {
	const name = "rewound"
	table := u.createTable(name, 1)
	topic := name + "." + table
	u.kafka.CreateTopic(u.t, topic, 1, nil)
	lines := []string{"debezium.sink.type=kafka", "debezium.format.schemas.enable=false"}
	for key, value := range daemontest.WithoutKafka(u.properties(name, table, nil)) {
		lines = append(lines, "debezium.source."+key+"="+value)
	}
	u.command(0, "connectors", "apply", "--stopped", u.writeFile("application.properties", strings.Join(lines, "\n")))
	u.awaitStopped(featureTimeout, name)
	u.command(0, "connectors", "resume", name)
	u.awaitRows(topic, 1)
	u.server.Exec(u.t, "INSERT INTO "+table+" (id) VALUES (2)")
	to := wait.NextSecond().Format(time.RFC3339)
	u.server.Exec(u.t, "INSERT INTO "+table+" (id) VALUES (3)")
	u.awaitRows(topic, 3)
	u.command(0, "connectors", "stop", name)
	u.awaitStopped(featureTimeout, name)
	u.command(0, "offsets", "reset", "--connector", name, "--to", to, "--yes")
	u.command(0, "connectors", "resume", name)
	u.match(string(u.awaitRecords(topic, 4)[3].Key), `"id":3`)
}

// watchDirectory enables connectors.watch in a rolling restart, and then adds a file.
func (u *upgraded) watchDirectory() {
	const name = "watched"
	for _, n := range u.Nodes {
		n.Stop()
		n.Write("cdcd.yaml", strings.Replace(n.Read("cdcd.yaml"), "./connectors.d", "{directory: ./connectors.d, watch: true}", 1))
		n.Start()
		u.Until(featureTimeout, n.ID+" is ready", func() bool { code, _ := n.Get("/readyz/node"); return code == http.StatusOK })
	}
	u.Ready()
	table := u.createTable(name, 1)
	props := u.properties(name, table, nil)
	for _, n := range u.Nodes {
		n.Connector(name, props)
	}
	u.awaitRows(name+"."+table, 1)
}

// logInToRegistry uses a mock registry that requires an OAuth token, a cluster and a pool.
func (u *upgraded) logInToRegistry() {
	const name, option = "oauth", "value.converter.bearer.auth."
	mock := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch _, password, _ := r.BasicAuth(); {
		case r.URL.Path == "/token" && password == "client-secret":
			_, _ = w.Write([]byte(`{"access_token":"granted","expires_in":3600}`))
		case r.Header.Get("Authorization") == "Bearer granted" && r.Header.Get("Target-Sr-Cluster") == "lsrc" && r.Header.Get("Confluent-Identity-Pool-Id") == "pool":
			_, _ = w.Write([]byte(`{"id":7}`))
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer mock.Close()
	table := u.createTable(name, 1)
	u.createConnector(name, u.properties(name, table, map[string]string{
		"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": mock.URL,
		option + "credentials.source": "OAUTHBEARER", option + "issuer.endpoint.url": mock.URL + "/token",
		option + "client.id": "cdcd", option + "client.secret": "client-secret", option + "logical.cluster": "lsrc", option + "identity.pool.id": "pool",
	}))
	defer u.command(0, "connectors", "stop", name)
	u.match(fmt.Sprintf("%x", u.awaitRecords(name+"."+table, 1)[0].Value), "^0000000007")
}

// mockAWS serves secrets and credentials to the nodes that start afterwards.
func mockAWS(t *testing.T) {
	t.Helper()
	secrets := awstest.Secrets{"secretsmanager eu-west-1 cdcd": `{"user":"iam"}`, "ssm eu-west-1 /mode": "initial"}
	var sessions atomic.Int32 // the RDS mock rejects a repeated token
	url := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			secrets.ServeHTTP(w, r)
			return
		}
		_, _ = fmt.Fprintf(w, `{"AccessKeyId":"id","SecretAccessKey":"s3cret","Token":"%d"}`, sessions.Add(1))
	})
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url)
	t.Setenv("AWS_REGION", "eu-west-1")
}

func (u *upgraded) logInWithIAM() {
	const name = "iam"
	table := u.createTable(name, 1)
	u.server.Exec(u.t, "CREATE USER iam", "GRANT ALL ON *.* TO iam")
	host, port, _ := net.SplitHostPort(awstest.StartRDS(u.t, u.server.Addr(), "eu-west-1").Addr)
	props := u.properties(name, table, map[string]string{
		"database.hostname": host, "database.port": port, "driver.wrapperPlugins": "iam",
		"database.user": "${secretsmanager:cdcd:user}", "snapshot.mode": "${ssm::/mode}",
	})
	delete(props, "database.password")
	u.createConnector(name, props)
	defer u.command(0, "connectors", "stop", name)
	u.awaitRows(name+"."+table, 1)
	u.server.Exec(u.t, "INSERT INTO "+table+" VALUES ()")
	u.awaitRows(name+"."+table, 2)
}

// useApicurio writes Apicurio 3's framing: a zero byte and a four-byte content id.
func (u *upgraded) useApicurio() {
	const name, option = "apicurio", "value.converter.apicurio.registry."
	registry, table := registrytest.Start(u.t), u.createTable(name, 1)
	u.createConnector(name, u.properties(name, table, map[string]string{
		"value.converter": "io.apicurio.registry.utils.converter.AvroConverter", "value.converter.cdcd.apicurio.version": "3",
		option + "url": registry.Native(), option + "auto-register": "true", option + "artifact.artifact-id": "chosen",
	}))
	defer u.command(0, "connectors", "stop", name)
	u.match(fmt.Sprintf("%x", u.awaitRecords(name+"."+table, 1)[0].Value), "^0000000001")
	if _, err := registry.Ask(u.t.Context(), http.MethodGet, "/subjects/chosen/versions", ""); err != nil {
		u.t.Error(err)
	}
}

// migrateFromDebezium moves a connector from Kafka Connect. Only Debezium's last transaction may repeat.
func (u *upgraded) migrateFromDebezium() {
	const name = "migrated"
	worker, table := connecttest.Start(u.t, u.kafka, connecttest.Config{}), u.createTable(name, 1)
	topic := name + "." + table
	worker.Create(name, u.properties(name, table, map[string]string{
		"schema.history.internal.kafka.bootstrap.servers": u.kafka.Bootstrap(), "schema.history.internal.kafka.topic": name + "-history",
		"schema.history.internal.kafka.query.timeout.ms": "60000", "heartbeat.interval.ms": "200",
	}))
	u.awaitRows(topic, 1)
	u.server.Exec(u.t, "INSERT INTO "+table+" (id) VALUES (2)")
	u.awaitRows(topic, 2)
	u.Until(featureTimeout, "the connector can move", func() bool {
		out, err := u.Nodes[0].CommandWithin(featureTimeout, "migrate", "--from", worker.URL())
		if err != nil && !strings.Contains(out, "has no offset") && !strings.Contains(out, "snapshot is unfinished") {
			u.t.Fatalf("%v: %s", err, out)
		}
		return err == nil
	})
	u.command(0, "migrate", "--from", worker.URL(), "--apply", name)
	worker.Stop()
	u.server.Exec(u.t, "INSERT INTO "+table+" (id) VALUES (3)")
	var keys []byte
	u.Until(featureTimeout, "cdcd continues the topic", func() bool {
		keys = joinKeys(u.awaitRecords(topic, 3))
		return slices.Contains(keys, '3')
	})
	u.match(string(keys), `^{"id":1}({"id":2}){1,2}{"id":3}$`)
}

func joinKeys(records []kafkatest.Record) (keys []byte) {
	for _, r := range records {
		keys = append(keys, r.Key...)
	}
	return keys
}

// publishToPulsar captures the bank's accounts a second time, and kills that connector's owner.
func (u *upgraded) publishToPulsar() {
	const name = "pulsar"
	broker, table := pulsartest.Start(u.parent, pulsartest.Config{}), u.db+".account"
	namespace := broker.Namespace(u.parent)
	topic := "public/" + namespace + "/" + name + "." + table
	broker.CreateTopic(u.t, topic, 2)
	u.createConnector(name, daemontest.WithoutKafka(u.properties(name, table, map[string]string{
		"database.include.list": u.db, "cdcd.sink.type": "pulsar",
		"cdcd.sink.pulsar.client.serviceUrl": broker.ServiceURL, "cdcd.sink.pulsar.namespace": namespace,
	})))
	client := broker.Client(u.t)
	defer client.Close()
	consumer, err := client.Subscribe(pulsar.ConsumerOptions{Topic: topic, SubscriptionName: "test"})
	if err != nil {
		u.t.Fatal(err)
	}
	u.Until(featureTimeout, "a streamed message has an id", func() bool {
		return len(consumer.Chan()) > 0 && (<-consumer.Chan()).Properties()["cdcd.message.id"] != ""
	})
	u.sleep(3 * time.Second) // stores a position after the snapshot, which would otherwise repeat
	from, owner := u.executedGTIDs(), u.Owner(name)
	u.awaitNextTransaction()
	owner.Kill()
	owner.Start()
	u.Ready()
	u.afterLoad = append(u.afterLoad, func() {
		end := u.executedGTIDs()
		u.Until(featureTimeout, "Pulsar has every change", func() bool { return strings.Contains(u.View().Connectors[name].Position, end) })
		c := checker.Config{Server: u.server, Tables: checker.Tables(name, u.db, "account"), From: from}
		checker.RunPulsar(u.t, c, checker.Pulsar{Broker: broker, Namespace: namespace}).Check(u.t)
	})
}
