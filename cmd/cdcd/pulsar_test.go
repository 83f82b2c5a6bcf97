package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pulsartest"
)

// The database and the Pulsar broker are both at a closed port.
func TestPulsarOnlyNode(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = closed.Close()
	f := folder{t: t, path: t.TempDir(), port: closed.Addr().(*net.TCPAddr).Port, password: "p"}
	f.write("cdcd.yaml", fmt.Sprintf(`node: {id: n1, data: ./data}
http: {listen: '127.0.0.1:0'}
cluster: {name: test, listen: '127.0.0.1:0'}
pulsar: {client.serviceUrl: 'pulsar://%s'}
connectors: .
`, closed.Addr()))
	f.connector("shop", "initial")
	kafkaTerms := regexp.MustCompile(`(?i).*(kafka|state topic).*`)
	check := func(what, text, want string) {
		t.Helper()
		says(t, what, text, want)
		if line := kafkaTerms.FindString(strings.ReplaceAll(text, "reset to kafka:", "")); line != "" {
			t.Errorf("%s: %s", what, line)
		}
	}
	var stored string
	f.starts(func(get func(string) string) {
		stored = get("/connectors/shop/config")
		check("config", stored, `"cdcd.sink.type":"pulsar"`)
		check("status", get(""), "shop")
	})
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, stored) }))
	defer node.Close()
	file := filepath.Join(f.path, "shop.json")
	for _, c := range [][2]string{
		{"connectors apply --node " + node.URL + " " + file, "shop: unchanged"},
		{"check --connect " + file, "error    pulsar: connect to"},
		{"offsets reset --connector shop --yes --to last", "raft has no position"},
		{"offsets reset --connector shop --yes --to kafka", "only in raft"},
		{"offsets reset --connector shop --yes --to now", "Done."},
		{"offsets show --connector shop", "sink:  pulsar"},
		{"store gc --connector shop --file " + file, "shop/~pulsar/"},
	} {
		check(c[0], f.runCommand(c[0]), c[1])
	}
}

// The move to another sink needs a reset, even if cdcd.yaml no longer has the old one.
func TestOffsetsReset_WithoutOldSink(t *testing.T) {
	f := newFolder(t)
	f.connector("shop", "initial")
	f.starts(func(func(string) string) {})
	f.write("cdcd.yaml", "node: {id: n1, data: ./data}\nhttp: {listen: '127.0.0.1:0'}\ncluster: {name: test, listen: '127.0.0.1:0'}\npulsar: {tenant: t}\nconnectors: "+t.TempDir())
	says(t, "reset", f.runCommand("offsets reset --connector shop --yes --to now"), "Done.")
}

func TestApply_Stopped(t *testing.T) {
	f := newFolder(t)
	f.write("application.properties", strings.Join([]string{
		"debezium.sink.type=kafka", "connector.class=MySql", "topic.prefix=shop", "database.user=u", "database.server.id=7",
		"database.hostname=127.0.0.1", fmt.Sprint("database.port=", f.port),
	}, "\ndebezium.source."))
	mux := http.NewServeMux()
	mux.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error_code":404,"message":"not found"}`, http.StatusNotFound)
	})
	created := make(chan []byte, 2)
	mux.HandleFunc("POST /connectors", func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		created <- body
	})
	node := httptest.NewServer(mux)
	defer node.Close()
	apply := "connectors apply --stopped --node " + node.URL + " " + filepath.Join(f.path, "application.properties")
	says(t, "dry run", f.runCommand(apply+" --dry-run"), "shop: would be created, stopped")
	says(t, "apply", f.runCommand(apply), "shop: created, stopped")
	if len(created) != 1 {
		t.Fatalf("%d requests created the connector, want 1", len(created))
	}
	says(t, "request", string(<-created), `"initial_state":"STOPPED"`, `"name":"shop"`, `"database.user":"u"`)
}

// runCommand returns the output and the error of a command for the node.
func (f folder) runCommand(line string) string {
	var out strings.Builder
	err := run(f.t.Context(), append(strings.Fields(line), "--config", filepath.Join(f.path, "cdcd.yaml")), &out, &out)
	return fmt.Sprint(out.String(), err)
}

func TestMixedNode_WritesToKafkaAndPulsar(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	broker, server := pulsartest.Start(t, pulsartest.Config{}), mysqltest.Start(t, mysqltest.Versions()[0])
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.notes (id INT PRIMARY KEY, body TEXT)", "INSERT INTO shop.notes VALUES (1, REPEAT('x', 30000))")
	f, namespace, store := newFolder(t), broker.Namespace(t), t.TempDir()
	topic := "public/" + namespace + "/p.shop.notes"
	node, err := os.ReadFile(filepath.Join(f.path, "cdcd.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	f.write("cdcd.yaml", fmt.Sprintf("%spulsar: {client.serviceUrl: %q, namespace: %q}\n", node, broker.ServiceURL, namespace))
	for i, sink := range []string{"kafka", "pulsar"} {
		f.write(sink+".json", fmt.Sprintf(`{"name": "to-%s", "config": {"cdcd.sink.type": %[1]q, "connector.class": "MySql", "topic.prefix": "p",
			"database.hostname": %q, "database.port": %d, "database.user": %q, "database.password": %q, "database.server.id": %d, "database.include.list": "shop",
			"cdcd.large.values": "store", "cdcd.large.threshold.bytes": 20000, "cdcd.large.store.url": "file://%s"}}`,
			sink, server.Host, server.Port, server.User, server.Password, 77+i, store))
	}
	says(t, "check", f.runCommand("check --connect "+f.path), "ok       kafka: ", "ok       pulsar: ")
	runSnapshot := func(messages int) {
		t.Helper()
		f.starts(func(get func(string) string) {
			daemontest.Until(t, time.Minute, "both connectors publish", nil, func() bool {
				offsets := get("/connectors/to-pulsar/offsets")
				return strings.Contains(offsets, `"file"`) && !strings.Contains(offsets, "INITIAL") && strings.Contains(get("/connectors/to-kafka/topics"), "p.shop.notes")
			})
		})
		if got := len(broker.Consume(t, topic)); got != messages {
			t.Fatalf("%d messages; want %d", got, messages)
		}
	}
	runSnapshot(1)
	says(t, "reference", string(broker.Consume(t, topic)[0].Payload()), "/to-pulsar/~pulsar/p.shop.notes/")
	says(t, "offsets", f.runCommand("offsets show --connector to-pulsar"), "sink:  pulsar", "resumes after")
	says(t, "reset", f.runCommand("offsets reset --connector to-pulsar --to now --yes"), "Done.")
	runSnapshot(2)
}
