package released_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/suite/released"
)

// What is secret in what is kept, invented for these tests.
const (
	password = "invented-password" // of the account of all connectors
	secret   = "invented-secret-of-a-node"
)

// account makes it.
const account = "CREATE USER 'cdcd'@'%' IDENTIFIED BY '" + password + "'; GRANT ALL ON *.* TO 'cdcd'@'%'"

// tables are those of the database shop, on every server.
const tables = `
CREATE DATABASE shop CHARACTER SET utf8mb4;
USE shop;
CREATE TABLE customers (
	id INT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,
	email VARCHAR(120) CHARACTER SET latin1 NOT NULL UNIQUE,
	kind ENUM('private','business') NOT NULL DEFAULT 'private' COMMENT 'who it is',
	tags SET('new','regular') COMMENT '',
	credit DECIMAL(10,2) UNSIGNED ZEROFILL DEFAULT '0.50',
	flags BIT(3) DEFAULT b'101',
	label VARCHAR(130) GENERATED ALWAYS AS (CONCAT(email, '!')) VIRTUAL,
	changed TIMESTAMP(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6) ON UPDATE CURRENT_TIMESTAMP(6)
) COMMENT='those who buy';
CREATE TABLE orders (id BIGINT NOT NULL PRIMARY KEY, customer INT UNSIGNED, note VARCHAR(40), FOREIGN KEY (customer) REFERENCES customers (id));
CREATE TABLE visits (customer INT NOT NULL, page VARCHAR(40));
CREATE TABLE archive (period SMALLINT NOT NULL, number INT NOT NULL, note VARCHAR(40), PRIMARY KEY (period, number));
CREATE TABLE accounts (id INT NOT NULL PRIMARY KEY, owner VARCHAR(40));
CREATE TABLE altered (id INT NOT NULL PRIMARY KEY);
CREATE TABLE bulk (id INT NOT NULL PRIMARY KEY, note VARCHAR(300));
CREATE TABLE signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32) NOT NULL, data VARCHAR(2048));
CREATE TABLE signals_of_blocking LIKE signals;
INSERT INTO customers (email) VALUES ('ada@shop.example'), ('bob@shop.example');
`

// How many rows there are.
const (
	orders  = 4000
	visits  = 600
	archive = 2000
	bulk    = 60_000 // in one transaction
)

// late is how late everything is between a server and a connector that is to be cut off
// from it.
const late = 20 * time.Millisecond

// stages are connectors of a release that have ended in all kinds of situations.
type stages struct {
	t     *testing.T
	kafka *kafkatest.Cluster
	slow  *proxy.Kafka // before the brokers

	gtids, files, maria *mysqltest.Server // files has no GTIDs

	d     *daemontest.Daemon
	ways  map[string]*proxy.Proxy // from each connector to its server
	tails map[string]*kafkatest.Tail
	last  map[string]event.State // in the state topics
}

// capture is a connector that is to be.
type capture struct {
	server *mysqltest.Server
	props  map[string]string
}

// rig is where there are no connectors yet.
func rig(t *testing.T, kafka *kafkatest.Cluster) *stages {
	t.Helper()
	return &stages{
		t: t, kafka: kafka, slow: proxy.StartKafka(t, kafka.Brokers()...),
		ways: map[string]*proxy.Proxy{}, tails: map[string]*kafkatest.Tail{}, last: map[string]event.State{},
	}
}

// newStages starts the servers and the daemon, and returns when it was killed.
func newStages(t *testing.T, release released.Release, kafka *kafkatest.Cluster) *stages {
	t.Helper()
	s := rig(t, kafka)
	s.gtids = mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	s.files = mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"))
	s.maria = mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	for _, server := range []*mysqltest.Server{s.gtids, s.files, s.maria} {
		fill(t, server)
	}
	early, later := s.early(), s.late()
	both := maps.Clone(early)
	maps.Copy(both, later)
	signals := filepath.Join(t.TempDir(), "signals")
	s.prepare(release, both, "SHOP_SIGNALS="+signals)
	s.add(early)
	s.d.Start()
	s.begin(early)
	s.decide()
	s.add(later)
	for name := range later {
		s.ways[name].Delay(late)
	}
	s.d.Start()
	s.halve(signals)
	s.leave()
	return s
}

// prepare makes a daemon for connectors that are added later.
func (s *stages) prepare(release released.Release, all map[string]capture, environment ...string) {
	s.t.Helper()
	for name, c := range all {
		s.ways[name] = proxy.Start(s.t, c.server.Addr())
		_, port, _ := net.SplitHostPort(s.ways[name].Addr())
		environment = append(environment, portOf(name)+"="+port)
	}
	s.d = daemontest.New(s.t, daemontest.Config{
		Binary: daemontest.Released(s.t, release), Kafka: strings.Join(s.slow.Brokers(), ","), Environment: environment,
	})
	s.d.Write("data/secret", secret)
}

func fill(t testing.TB, server *mysqltest.Server) {
	t.Helper()
	rows := func(into string, n int, row func(i int) string) string {
		values := make([]string, n)
		for i := range values {
			values[i] = row(i + 1)
		}
		return "INSERT INTO shop." + into + " VALUES " + strings.Join(values, ",")
	}
	server.Exec(t, tables,
		rows("orders", orders, func(i int) string { return fmt.Sprintf("(%d,NULL,'order %d')", i, i) }),
		rows("visits", visits, func(i int) string { return fmt.Sprintf("(%d,'/%d')", i/3, i) }),
		rows("archive", archive, func(i int) string { return fmt.Sprintf("(%d,%d,'old')", 2000+i/500, i) }),
		account)
}

// portOf is the variable that says where a connector finds its server.
func portOf(connector string) string {
	return "SHOP_PORT_" + strings.ToUpper(strings.ReplaceAll(connector, "-", "_"))
}

// add writes the files of connectors.
func (s *stages) add(all map[string]capture) {
	s.t.Helper()
	for name, c := range all {
		s.d.Connector(name, s.register(name, c))
	}
}

// register follows the state topic of a new connector and returns the connector's properties.
func (s *stages) register(name string, c capture) map[string]string {
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": name, "snapshot.mode": "no_data",
		"database.hostname": "127.0.0.1", "database.port": "${env:" + portOf(name) + "}", "database.server.id": fmt.Sprint(5000 + len(s.tails)),
		"database.user": "cdcd", "database.password": password, "table.include.list": "shop.accounts",
		"topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1",
	}
	if c.server.Flavor == mysqltest.MariaDB {
		props["connector.class"] = "io.debezium.connector.mariadb.MariaDbConnector"
	}
	maps.Copy(props, c.props)
	s.tails[name] = s.kafka.Tail("__cdcd-state-" + name)
	return props
}

// early are the connectors that follow changes, until something becomes of them.
func (s *stages) early() map[string]capture {
	return map[string]capture{
		"streaming": {s.gtids, map[string]string{
			"provide.transaction.metadata": "true", "column.mask.hash.v2.SHA-256.with.salt.invented-salt": "shop.accounts.owner",
		}},
		"maria-streaming": {s.maria, map[string]string{"table.include.list": "shop.accounts,shop.ledger,shop.ledger_2025"}},
		"paused":          {s.gtids, nil},
		"stopped":         {s.gtids, map[string]string{"heartbeat.interval.ms": "600000", "heartbeat.action.query": "DO 'a literal'"}},
		"removed":         {s.gtids, nil},
		"reset-now":       {s.gtids, nil},
		"reset-kafka":     {s.gtids, nil},
		"reset-place":     {s.gtids, nil},
		"lost":            {s.gtids, nil},
		"failed":          {s.gtids, map[string]string{"table.include.list": "shop.altered"}},
		"defined":         {s.gtids, map[string]string{"table.include.list": "shop.altered"}},
	}
}

// late are the connectors that are killed in the midst of something.
func (s *stages) late() map[string]capture {
	copying := func(more ...string) map[string]string {
		props := map[string]string{
			"table.include.list": "shop.customers,shop.visits,shop.orders,shop.archive",
			"snapshot.mode":      "initial", "snapshot.max.threads": "2", "snapshot.max.threads.multiplier": "2", "snapshot.fetch.size": "50",
		}
		for i := 0; i < len(more); i += 2 {
			props[more[i]] = more[i+1]
		}
		return props
	}
	return map[string]capture{
		"initial":  {s.gtids, copying()},
		"files":    {s.files, copying()},
		"maria":    {s.maria, copying()},
		"plain":    {s.gtids, copying("exactly.once.support", "disabled")},
		"blocking": {s.gtids, copying("snapshot.mode", "no_data", "signal.data.collection", "shop.signals_of_blocking")},
		"incremental": {s.gtids, copying("snapshot.mode", "no_data", "signal.data.collection", "shop.signals", "signal.poll.interval.ms", "50",
			"signal.enabled.channels", "source,kafka,file", "signal.file", "${env:SHOP_SIGNALS}", "incremental.snapshot.chunk.size", "50")},
		"waiting": {s.gtids, copying("snapshot.mode", "no_data")},
		"split": {s.gtids, map[string]string{
			"table.include.list": "shop.bulk", "cdcd.transaction.oversize": "split", "provide.transaction.metadata": "true",
			"producer.override.transaction.timeout.ms": "1500", "producer.override.buffer.memory": "4194304",
		}},
	}
}

// begin has the early connectors follow changes, and returns when they have.
func (s *stages) begin(early map[string]capture) {
	s.t.Helper()
	s.d.Ready()
	insert := "INSERT INTO shop.accounts (id, owner) VALUES "
	s.gtids.Exec(s.t, insert+"(1, 'Ada')", "ALTER TABLE shop.accounts ADD COLUMN balance DECIMAL(9,2) NOT NULL DEFAULT 0", insert+"(2, 'Bob')",
		"INSERT INTO shop.altered VALUES (1)",
		"SET sql_log_bin = 0; ALTER TABLE shop.altered ADD COLUMN hidden INT; SET sql_log_bin = 1; INSERT INTO shop.altered VALUES (2, 2)",
		"ALTER TABLE shop.altered ADD COLUMN seen INT")
	s.maria.Exec(s.t, insert+"(1, 'Ada')", "CREATE SEQUENCE shop.numbers", "DO NEXTVAL(shop.numbers)",
		"CREATE TABLE shop.prices (id INT NOT NULL PRIMARY KEY, price INT) WITH SYSTEM VERSIONING",
		"CREATE TABLE shop.ledger (id INT NOT NULL, period INT NOT NULL, PRIMARY KEY (id, period)) PARTITION BY LIST (period) (PARTITION old VALUES IN (2025), PARTITION present VALUES IN (2026))",
		"ALTER TABLE shop.ledger CONVERT PARTITION old TO TABLE shop.ledger_2025", insert+"(2, 'Bob')")
	for name, c := range early {
		if c.props["table.include.list"] == "shop.altered" {
			s.d.AwaitFailure(30*time.Second, name)
			continue
		}
		s.d.Until(30*time.Second, name+" has written", func() bool { return s.count(name+".shop.accounts") == 2 })
	}
}

// count is how many records a topic has, 0 where there is none.
func (s *stages) count(topic string) int {
	records, err := s.kafka.Read(s.t.Context(), topic)
	if err != nil {
		return 0
	}
	return len(records)
}

// decide does to the early connectors what operators do. The raft log is in a snapshot
// after that.
func (s *stages) decide() {
	s.t.Helper()
	from := regexp.MustCompile(`--from (\S+)`).FindStringSubmatch(s.d.Part("defined").Error)
	if from == nil {
		s.t.Fatalf("the reason names no transaction: %s", s.d.Part("defined").Error)
	}
	for name, verb := range map[string]string{
		"paused": "pause", "stopped": "stop", "reset-now": "pause", "reset-kafka": "pause", "reset-place": "pause", "defined": "pause",
	} {
		s.command("connectors", verb, name)
		s.d.Until(10*time.Second, name+" has ended", func() bool { return s.d.Part(name).Phase == "" })
	}
	place := executedGTIDs(s.t, s.gtids)
	s.gtids.Exec(s.t, "INSERT INTO shop.accounts VALUES (3, 'Cyd', 1.50)")
	s.d.Until(30*time.Second, "a change arrived", func() bool { return s.count("streaming.shop.accounts") == 3 })
	if code, _ := s.d.Stop(); code != 0 {
		s.t.Fatalf("the daemon ended with code %d", code)
	}
	s.command("offsets", "reset", "--connector", "reset-now", "--to", "now", "--yes")
	s.command("offsets", "reset", "--connector", "reset-kafka", "--to", "kafka", "--yes")
	s.command("offsets", "reset", "--connector", "reset-place", "--to", place, "--yes")
	s.d.Write("altered.sql", "CREATE TABLE altered (id INT NOT NULL PRIMARY KEY, hidden INT)")
	s.command("schema", "set", "--connector", "defined", "--table", "shop.altered", "--from", from[1], "--file", filepath.Join(s.d.Dir, "altered.sql"), "--yes")
	s.kafka.DeleteTopics(s.t, "__cdcd-state-lost")
	s.command("cluster", "recover", "--yes")
}

func (s *stages) command(args ...string) string {
	s.t.Helper()
	out, err := s.d.Command(args...)
	if err != nil {
		s.t.Fatalf("cdcd %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func executedGTIDs(t testing.TB, server *mysqltest.Server) (value string) {
	t.Helper()
	if err := server.DB(t).QueryRowContext(t.Context(), "SELECT @@GLOBAL.gtid_executed").Scan(&value); err != nil {
		t.Fatal(err)
	}
	return strings.ReplaceAll(value, "\n", "")
}

// state is the last one in the state topic of a connector.
func (s *stages) state(connector string) event.State {
	records, err := s.tails[connector].Next(s.t.Context())
	if err != nil {
		return s.last[connector] // there is no topic yet
	}
	for _, r := range records {
		if string(r.Key) != "state" {
			continue
		}
		var said struct{ State event.State }
		if err := json.Unmarshal(stated(s.t, r.Value), &said); err != nil {
			s.t.Fatal(err)
		}
		s.last[connector] = said.State
	}
	return s.last[connector]
}

// stated is what a state record says, without its checksum.
func stated(t testing.TB, value []byte) json.RawMessage {
	t.Helper()
	if value[0] != '{' {
		value = unsnapped(t, value)
	}
	var envelope struct{ Data json.RawMessage }
	if err := json.Unmarshal(value, &envelope); err != nil {
		t.Fatal(err)
	}
	return envelope.Data
}

func unsnapped(t testing.TB, packed []byte) []byte {
	t.Helper()
	text, err := s2.Decode(nil, packed)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// halve has the late connectors copy about a half, and cuts them off then.
func (s *stages) halve(signals string) {
	s.t.Helper()
	s.hold(map[string]func(event.State) bool{
		"initial": s.halfInTwoViews("initial"), "files": s.halfInTwoViews("files"), "maria": s.halfInTwoViews("maria"),
		"plain": func(event.State) bool { return s.count("plain.shop.orders") > orders/10 },
	})
	s.signal(signals)
	s.hold(map[string]func(event.State) bool{
		"blocking": func(st event.State) bool {
			b := st.Signals.NextBlocking()
			return b != nil && b.Progress != nil && half(b.Progress)
		},
		"incremental": func(st event.State) bool {
			begun := 0
			if st.Signals != nil {
				for _, t := range st.Signals.Tables {
					begun += min(len(t.After), 1)
				}
			}
			return begun > 1
		},
	})
}

// halfInTwoViews tells when a copy is half done, after its view was lost once.
func (s *stages) halfInTwoViews(name string) func(event.State) bool {
	lost := false
	return func(st event.State) bool {
		if st.Snapshot == nil || !half(st.Snapshot) {
			return false
		}
		if !lost {
			way := s.ways[name]
			way.Cut()
			way.Heal()
			way.Delay(late)
			lost = true
		}
		return len(st.Snapshot.Views) > 1
	}
}

// hold cuts connectors off from their servers, each when its state is as wanted.
func (s *stages) hold(wanted map[string]func(event.State) bool) {
	s.t.Helper()
	for len(wanted) > 0 {
		s.d.Until(time.Minute, fmt.Sprint("half done: ", slices.Sorted(maps.Keys(wanted))), func() bool {
			for name, is := range wanted {
				if is(s.state(name)) {
					s.ways[name].HalfOpen(proxy.Both)
					delete(wanted, name)
					return true
				}
			}
			return false
		})
	}
}

// half tells whether a table is copied in part.
func half(p *event.Progress) bool {
	for _, t := range p.Tables {
		if t.Begun() && !t.IsComplete() {
			return true
		}
	}
	return false
}

// signal asks for copies, through every channel.
func (s *stages) signal(file string) {
	s.t.Helper()
	for _, name := range []string{"blocking", "incremental", "waiting", "split"} {
		s.d.Until(30*time.Second, name+" streams", func() bool { return s.d.Part(name).Phase == "running" })
	}
	s.kafka.CreateTopic(s.t, "incremental-signal", 1, nil)
	writer, err := kgo.NewClient(kgo.SeedBrokers(s.kafka.Brokers()...))
	if err != nil {
		s.t.Fatal(err)
	}
	defer writer.Close()
	const log = `{"id": "log", "type": "log", "data": {"message": "at {}"}}`
	if err := writer.ProduceSync(s.t.Context(), &kgo.Record{Topic: "incremental-signal", Key: []byte("incremental"), Value: []byte(log)}).FirstErr(); err != nil {
		s.t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(log+"\n"), 0o600); err != nil {
		s.t.Fatal(err)
	}
	s.d.Until(30*time.Second, "signals of the topic and the file were taken", func() bool {
		have := s.state("incremental").Signals
		return have != nil && have.Offset > 0 && have.Taken > 0
	})
	s.post("waiting", `{"id": "move", "type": "set-binlog-position", "data": {"gtid_set": "`+executedGTIDs(s.t, s.gtids)+`"}}`)
	s.d.Until(30*time.Second, "the connector was moved", func() bool {
		have := s.state("waiting").Signals
		return have != nil && len(have.Moved) > 0 && s.d.Part("waiting").Phase == "running"
	})
	s.post("waiting", `{"id": "asked", "type": "execute-snapshot", "data": {"data-collections": ["shop.orders", "shop.archive"],
		"additional-conditions": [{"data-collection": "shop.orders", "filter": "note <> 'it''s'"}]}}`)
	s.post("waiting", `{"id": "wait", "type": "pause-snapshot"}`)
	s.post("incremental", `{"id": "by-http", "type": "execute-snapshot", "data": {"data-collections": ["shop.orders", "shop.archive"],
		"additional-conditions": [{"data-collection": "shop.orders", "filter": "id > 100"}]}}`)
	s.gtids.Exec(s.t, `INSERT INTO shop.signals VALUES
		('by-row', 'execute-snapshot', '{"data-collections": ["shop.visits"], "surrogate-key": "customer"}')`)
	s.gtids.Exec(s.t, `INSERT INTO shop.signals_of_blocking VALUES
		('first', 'execute-snapshot', '{"type": "BLOCKING", "data-collections": ["shop.orders", "shop.archive"],
			"additional-conditions": [{"data-collection": "shop.archive", "filter": "SELECT * FROM shop.archive WHERE number > 100"}]}'),
		('second', 'execute-snapshot', '{"type": "BLOCKING", "data-collections": ["shop.customers"]}')`)
}

func (s *stages) post(connector, signal string) {
	s.t.Helper()
	if code, text := s.d.Post("/connectors/"+connector+"/signals", signal); code != 202 {
		s.t.Fatalf("%s: %d %s", connector, code, text)
	}
}

// leave has a connector removed, XA branches prepared, and a transaction written in part,
// when it kills the daemon.
func (s *stages) leave() {
	s.t.Helper()
	s.command("connectors", "delete", "removed") // recover has had all files count as new
	for name, server := range map[string]*mysqltest.Server{"streaming": s.gtids, "maria-streaming": s.maria} {
		server.Exec(s.t, "XA START 'transfer'; INSERT INTO shop.accounts (id, owner) VALUES (10, 'Dan'); XA END 'transfer'; XA PREPARE 'transfer'")
		server.Exec(s.t, "INSERT INTO shop.accounts (id, owner) VALUES (11, 'Eve')")
		s.d.Until(30*time.Second, name+" knows of the branch", func() bool { return len(s.state(name).Position.Prepared) > 0 })
	}
	s.slow.Broker(0).Delay(100 * time.Millisecond)
	s.gtids.Exec(s.t, insertBulk())
	s.d.Until(time.Minute, "a part of a transaction is written", func() bool { return s.state("split").Split != nil })
	s.d.Kill()
	s.slow.Heal()
}

// insertBulk returns a statement that fills shop.bulk.
func insertBulk() string {
	return fmt.Sprintf("INSERT INTO shop.bulk WITH RECURSIVE n AS (SELECT 1 AS i UNION ALL SELECT i+1 FROM n WHERE i<%d)"+
		" SELECT /*+ SET_VAR(cte_max_recursion_depth=%d) */ i, REPEAT('x', 200) FROM n", bulk, bulk)
}
