package released_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/released"
)

// binary is the program that the documents are tried with: this one, or that of the
// release, whose documents they are.
func binary(t *testing.T) string {
	t.Helper()
	if recording() != "" {
		return daemontest.Released(t, recording())
	}
	path, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// stand is a reader's folder, with one server and one broker.
func stand(t *testing.T, release released.Release, server *mysqltest.Server, kafka *kafkatest.Cluster) *reader {
	t.Helper()
	r := newReader(t, release, server, binary(t))
	r.http = daemontest.Address(t)
	host, port, _ := net.SplitHostPort(server.Addr())
	r.means(
		"--format json …", "--format json --mysql 'mysql://cdcd:choose-one@"+server.Addr()+"' --tables 'shop.orders'",
		"db.example:3306", server.Addr(), "db.example", host, `"mysql"`, strconv.Quote(host), "3306", port,
		"127.0.0.1:8083", r.http, "0.0.0.0:8083", r.http, "localhost:8083", r.http, "host:8083", r.http,
		"127.0.0.1:9092", kafka.Bootstrap(), "kafka:19092", kafka.Bootstrap(), "kafka1.example:9092,kafka2.example:9092", kafka.Bootstrap(),
		"/var/lib/cdcd", filepath.Join(r.dir, "data"), "/etc/cdcd", r.dir,
	)
	return r
}

// TestDocuments_Alone runs each release's examples for a single node.
func TestDocuments_Alone(t *testing.T) { forEachRelease(t, testSingleNodeExamples) }

func testSingleNodeExamples(t *testing.T, release released.Release) {
	t.Helper()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	r := stand(t, release, server, kafkatest.Fake(t))
	r.means("127.0.0.1:7083", daemontest.Address(t))
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.orders (id INT AUTO_INCREMENT PRIMARY KEY, note VARCHAR(40))",
		"CREATE TABLE shop.customers (id INT PRIMARY KEY)", r.text("alone/account.sql"))
	defer server.Exec(t, "DROP DATABASE shop; DROP USER 'cdcd'@'%'")
	r.copies("alone/cdcd.yaml", "cdcd.yaml")
	r.copies("alone/connectors.d/shop.json", "connectors.d/shop.json")
	r.copies("alone/definition.sql", "definition.sql")

	stop := changing(t, server)
	r.does("alone/running.txt")
	has(t, release, "alone/metrics.txt", r.metrics)
	has(t, release, "alone/status.txt", r.status)
	if release != released.V01 {
		has(t, release, "alone/output.txt", r.commandFields)
	}
	stop()
	r.end()
	executed := executedGTIDs(t, server)
	uuid := executed[strings.LastIndex(executed, ",")+1:][:len("3e11fa47-71ca-11e1-9e33-c80aa9429562")]
	r.means("3e11fa47-…:1-377", executed, "3e11fa47-…:377", uuid+":"+executed[strings.LastIndexAny(executed, ":-")+1:])
	r.does("alone/stopped.txt")
}

// TestDocuments_Compose runs the files of docker-compose.yml of release 0.1, and makes the
// change that is shown there.
func TestDocuments_Compose(t *testing.T) {
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Fake(t)
	r := stand(t, released.V01, server, kafka)
	r.means("127.0.0.1:7083", daemontest.Address(t))
	server.Exec(t, r.text("compose/init.sql"))
	defer server.Exec(t, "DROP DATABASE shop; DROP USER 'cdcd'@'%'")
	r.copies("compose/cdcd.yaml", "cdcd.yaml")
	r.copies("compose/shop.json", "connectors.d/shop.json")
	r.does("compose/running.txt")
	const after = `"after":{"id":1,"customer":"Ada","amount":"BOI=","status":"new","note":null,`
	daemontest.Until(t, exampleTimeout, "there is a record with "+after, nil, func() bool {
		records, err := kafka.Read(t.Context(), "demo.shop.orders")
		return err == nil && len(records) == 1 && strings.Contains(string(records[0].Value), after)
	})
	r.end()
}

// TestDocuments_Cluster makes the certificates and starts the three nodes that
// docs/guides/cluster.md of release 0.1 shows, and does there what the documents show of a cluster.
func TestDocuments_Cluster(t *testing.T) {
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Fake(t)
	peers := []string{
		"cdc1.example:7083", daemontest.Address(t), "cdc2.example:7083", daemontest.Address(t), "cdc3.example:7083", daemontest.Address(t),
	}
	var nodes []*reader
	for i := range 3 {
		r := stand(t, released.V01, server, kafka)
		r.means(append(peers, "0.0.0.0:7083", peers[2*i+1])...)
		r.copies(fmt.Sprintf("cluster/n%d.yaml", i+1), "cdcd.yaml")
		r.copies("compose/shop.json", "connectors.d/shop.json")
		if err := os.WriteFile(filepath.Join(r.dir, "secret"), []byte(secret), 0o600); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, r)
	}
	certify(t, nodes)
	server.Exec(t, nodes[0].text("compose/init.sql"))
	defer server.Exec(t, "DROP DATABASE shop; DROP USER 'cdcd'@'%'")
	for _, r := range nodes[1:] {
		r.start("cdcd run")
	}
	nodes[0].does("cluster/running.txt")
	for _, r := range nodes {
		r.end()
	}
}

// certify runs the commands that make certificates: the first paragraph once, the second
// for each node.
func certify(t *testing.T, nodes []*reader) {
	t.Helper()
	fetch.Command(t, "openssl")
	first := nodes[0]
	first.dir = filepath.Join(first.dir, "tls")
	once, each, _ := strings.Cut(first.text("cluster/certificates.sh"), "\n\n")
	for i := range nodes {
		once += "\n" + strings.ReplaceAll(strings.ReplaceAll(each, "id=n1", fmt.Sprintf("id=n%d", i+1)), "cdc1", fmt.Sprintf("cdc%d", i+1))
	}
	if err := os.Mkdir(first.dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if out, ok := first.command("set -e\n" + once); !ok {
		t.Fatal(out)
	}
	first.dir = filepath.Dir(first.dir)
	for _, r := range nodes[1:] {
		if err := os.CopyFS(filepath.Join(r.dir, "tls"), os.DirFS(filepath.Join(first.dir, "tls"))); err != nil {
			t.Fatal(err)
		}
	}
}

// changing changes rows until stop is called.
func changing(t *testing.T, server *mysqltest.Server) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	db, done := server.DB(t), make(chan struct{})
	go func() {
		defer close(done)
		for range wait.Ticks(ctx, 50*time.Millisecond) {
			_, _ = db.ExecContext(ctx, "INSERT INTO shop.orders (note) VALUES ('x')") // ctx may end it
		}
	}()
	return func() { cancel(); <-done }
}
