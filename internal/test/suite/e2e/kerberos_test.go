package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/kdctest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

const krb5Module = "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true"

// startKerberosBroker returns a broker and the address of its Kerberos listener. A ticket lasts
// 4 s, and the broker rejects it 3 s later. A connection lasts 2 s.
func startKerberosBroker(t *testing.T, kdc *kdctest.KDC) (kafka *kafkatest.Cluster, address string) {
	t.Helper()
	const principal = "kafka/127.0.0.1"
	address, config := daemontest.Address(t), filepath.Join(t.TempDir(), "krb5.conf")
	fetch.Require(t, os.WriteFile(config, []byte("include "+kdc.Config+"\n[libdefaults]\nclockskew = 3\n"), 0o600))
	return kafkatest.Start(t, kafkatest.Config{
		SASLAddress: address,
		JVM:         []string{"-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Djava.security.krb5.conf=" + config},
		Properties: map[string]string{
			"sasl.enabled.mechanisms": "GSSAPI", "sasl.kerberos.service.name": "kafka", "connections.max.reauth.ms": "2000",
			"listener.name.sasl_plaintext.gssapi.sasl.jaas.config": fmt.Sprintf("%s isInitiator=false keyTab=%q principal=%q;",
				krb5Module, kdc.AddPrincipal(principal, "-maxlife", "4sec"), principal+"@"+kdctest.Realm),
		},
	}), address
}

func kerberosLogin(prefix, principal, keytab string) map[string]string {
	return map[string]string{
		prefix + "security.protocol": "SASL_PLAINTEXT", prefix + "sasl.mechanism": "GSSAPI", prefix + "sasl.kerberos.service.name": "kafka",
		prefix + "sasl.jaas.config": fmt.Sprintf("%s keyTab=%q principal=%q;", krb5Module, keytab, principal),
	}
}

func TestKerberos(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	kdc := kdctest.Start(t)
	t.Setenv("KRB5_CONFIG", kdc.Config)
	kafka, address := startKerberosBroker(t, kdc)
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)")
	for _, topic := range []string{"it-signal", "own-signal", "offsets", "status"} {
		kafka.CreateTopic(t, topic, 1, nil)
	}
	connector := func(name, id string, extra map[string]string) map[string]string {
		props := properties(server, extra)
		props["name"], props["topic.prefix"], props["database.server.id"], props["database.include.list"] = name, name, id, db
		props["topic.creation.default.partitions"], props["signal.enabled.channels"] = "1", "kafka"
		return props
	}
	store := t.TempDir()
	d := newDaemon(t, address, connector("it", "8601", map[string]string{
		"cdcd.dead.letter.topic": "letters", "cdcd.large.values": "store", "cdcd.large.store.url": "file://" + store,
	}))
	own := kerberosLogin("producer.override.", "producer", kdc.AddPrincipal("producer"))
	maps.Copy(own, kerberosLogin("signal.consumer.", "signals", kdc.AddPrincipal("signals")))
	d.Connector("own", connector("own", "8602", own))
	keytab := kdc.AddPrincipal("node")
	login := kerberosLogin("", "node@"+kdctest.Realm, keytab)
	d.Write("client.properties", kafkatest.Format(login))
	login["bootstrap.servers"] = address
	section, _ := json.Marshal(login)
	d.Write("cdcd.yaml", regexp.MustCompile(`(?m)^kafka: .*`).ReplaceAllLiteralString(d.Read("cdcd.yaml"), "kafka: "+string(section)))
	d.discreet()
	kdc.Stop()
	d.Start()
	d.Logs("cannot reach a KDC")
	kdc.Resume()
	d.streams("it")
	d.streams("own")

	rows := map[string]int{}
	insert := func() {
		server.Exec(t, fmt.Sprintf("INSERT INTO %s.t VALUES (%d)", db, len(rows)))
		rows[fmt.Sprint(len(rows))] = 1
	}
	writeUntil := func(description string, done func() bool) {
		t.Helper()
		for tick := range wait.Ticks(t.Context(), 200*time.Millisecond) {
			insert()
			if done() {
				return
			} else if tick > 200 {
				t.Fatalf("timed out: %s", description)
			}
		}
	}
	checkTopics := func() {
		t.Helper()
		d.delivers(kafka, "it."+db+".t", rows)
		d.delivers(kafka, "own."+db+".t", rows)
	}

	kdc.Admin("ktadd", "-k", keytab, "node") // invalidates the previous key
	before := kdc.Tickets("node")
	writeUntil("the first tickets expire", func() bool { return kdc.Tickets("node") >= before+4 })
	checkTopics()
	if strings.Contains(d.Log.String(), "SASL Authentication") {
		t.Error("a login failed")
	}

	kdc.Stop()
	writeUntil("the outage is reported", func() bool { return strings.Contains(fmt.Sprint(d.Part("it")), "cannot reach a KDC") })
	kdc.Resume()
	checkTopics()

	writer, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...))
	fetch.Require(t, err)
	defer writer.Close()
	produce := func(topic, key, value string) {
		fetch.Require(t, writer.ProduceSync(t.Context(), &kgo.Record{Topic: topic, Key: []byte(key), Value: []byte(value)}).FirstErr())
	}
	for _, name := range []string{"it", "own"} {
		produce(name+"-signal", name, `{"id": "signal-for-`+name+`", "type": "log", "data": {"message": "signal-for-`+name+`"}}`)
		d.Logs("signal-for-" + name)
	}
	if kdc.Tickets("producer") < 2 || kdc.Tickets("signals") < 2 {
		t.Error("the connector's own principals did not renew their tickets")
	}

	run := func(args ...string) {
		t.Helper()
		if args[0] != "init" {
			args = append(args, "--config", filepath.Join(d.Dir, "cdcd.yaml"))
		}
		before := kdc.Tickets("node")
		code, out, errs := cdcd(t, args...)
		t.Logf("cdcd %s:\n%s%s", args[0], out, errs)
		if tickets := kdc.Tickets("node") - before; code != 0 || tickets == 0 {
			t.Errorf("cdcd %s: exit code %d, %d tickets", args[0], code, tickets)
		}
	}
	run("verify", "it")
	d.governs("stop", "it") // from here on, only the commands request tickets
	d.governs("stop", "own")
	run("check", "--connect", filepath.Join(d.Dir, "connectors.d"))
	orphan := filepath.Join(store, "it", "it."+db+".t", "2020-01-01", strings.Repeat("a", 64))
	fetch.Require(t, errors.Join(os.MkdirAll(filepath.Dir(orphan), 0o700), os.WriteFile(orphan, nil, 0o600), os.Chtimes(orphan, time.Time{}, time.Now().AddDate(0, -1, 0))))
	run("store", "gc", "it")
	run("dead-letters", "it")
	run("init", "fresh", "--dir", t.TempDir(), "--kafka", address, "--kafka-config", filepath.Join(d.Dir, "client.properties"),
		"--mysql", fmt.Sprintf("mysql://%s:%s@%s:%d/%s", server.User, server.Password, server.Host, server.Port, db))

	_, body := d.Get("/connectors/it/offsets")
	var stored struct {
		Offsets []struct{ Offset json.RawMessage }
	}
	fetch.Require(t, json.Unmarshal([]byte(body), &stored))
	produce("offsets", `["old",{"server":"old"}]`, string(stored.Offsets[0].Offset))
	produce("status", "status-connector-old", `{"state":"STOPPED"}`)
	d.Write("old.properties", kafkatest.Format(connector("old", "8603", nil)))
	d.Write("worker.properties", kafkatest.Format(map[string]string{
		"offset.storage.topic": "offsets", "status.storage.topic": "status",
		"key.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter": "org.apache.kafka.connect.json.JsonConverter",
	}))
	run("migrate", "--from-file", filepath.Join(d.Dir, "old.properties"), "--worker", filepath.Join(d.Dir, "worker.properties"), "--debezium-release", "3.6.1")

	if code, text := d.offsets("show", "it"); code != 0 {
		t.Errorf("cdcd offsets show: %s", text)
	}
	d.resets("now")
	d.governs("resume", "it")
	d.governs("resume", "own")
	d.streams("it")
	insert()
	checkTopics()
	d.halt()
}
