package e2e

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/avro"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/registry"
)

// shopFixture is a connector with only contracts, on a database of orders and their lines. In
// statements and properties, $d stands for the database.
type shopFixture struct {
	*daemon

	server   *mysqltest.Server
	kafka    *kafkatest.Cluster
	props    map[string]string
	db, name string
}

const shopOrders = `
topic: $d.orders.v1
table: $d.orders
key: [order_id]
backfill: false
fields:
  - {name: order_id, type: int64, from: id}
  - {name: total, type: int64, from: [amount]}
`

const shopEvents = `
topic: $d.events.v1
key: [order_id]
tables:
  - {name: order, table: $d.orders, fields: [{name: order_id, type: int64, from: id}, {name: amount, type: int32}]}
  - {name: line, table: $d.order_lines, fields: [{name: order_id, type: int64}, {name: id, type: int32}]}
`

func newShopFixture(t *testing.T, server *mysqltest.Server, id int, contracts string, extra map[string]string) *shopFixture {
	t.Helper()
	f := &shopFixture{server: server, db: fmt.Sprint("shop", id), name: fmt.Sprint("contracts", id)}
	if daemontest.Everything() {
		f.kafka = kafkatest.Start(t, kafkatest.Config{})
	} else {
		f.kafka = kafkatest.Fake(t)
	}
	f.props = properties(server, map[string]string{
		"name": f.name, "topic.prefix": f.name, "database.server.id": fmt.Sprint(id), "database.include.list": f.db,
		"table.exclude.list": ".*", "include.schema.changes": "false", "read.only": "true", "topic.creation.default.partitions": "1",
		"cdcd.contracts": f.expand(contracts), "cdcd.event.headers": "true", "cdcd.revision.headers": "true",
	})
	maps.Copy(f.props, extra)
	f.daemon = newDaemon(t, f.kafka.Bootstrap(), f.props)
	f.discreet()
	f.exec("CREATE DATABASE $d", "CREATE TABLE $d.orders (id INT PRIMARY KEY, amount INT NOT NULL)",
		"CREATE TABLE $d.order_lines (id INT PRIMARY KEY, order_id INT NOT NULL)")
	return f
}

func (f *shopFixture) expand(s string) string { return strings.ReplaceAll(s, "$d", f.db) }

func (f *shopFixture) exec(statements ...string) {
	f.t.Helper()
	for i, s := range statements {
		statements[i] = f.expand(s)
	}
	f.server.Exec(f.t, statements...)
}

func (f *shopFixture) start() {
	f.t.Helper()
	f.Start()
	f.streams(f.name)
}

// restartWith restarts the daemon with other contracts.
func (f *shopFixture) restartWith(contracts string) {
	f.t.Helper()
	f.Stop()
	f.props["cdcd.contracts"] = f.expand(contracts)
	f.Connector(f.name, f.props)
	f.Start()
}

// await returns the records of a topic, which must receive exactly n.
func (f *shopFixture) await(topic string, n int) []kafkatest.Record {
	f.t.Helper()
	count := counter(f.t, f.kafka, f.expand(topic))
	f.Until(30*time.Second, fmt.Sprint(n, " records in ", topic), func() bool { return count() >= n })
	records := f.kafka.Consume(f.t, f.expand(topic))
	if len(records) != n {
		f.t.Fatalf("%s has %d records, want %d", topic, len(records), n)
	}
	return records
}

// checkEvents compares the keys, types and data of a topic's records, without quotes. It also
// checks that their revisions increase.
func (f *shopFixture) checkEvents(topic string, want ...string) {
	f.t.Helper()
	var last int64
	for i, r := range f.await(topic, len(want)) {
		var value struct{ Data json.RawMessage }
		err := json.Unmarshal(r.Value, &value)
		got := strings.ReplaceAll(fmt.Sprintf("%s %s %s", r.Key, r.Header("cdcd.event.type"), value.Data), `"`, "")
		revision, _ := strconv.ParseInt(r.Header("cdcd.revision"), 10, 64)
		if err != nil || got != want[i] || revision <= last {
			f.t.Errorf("record %d: got %s with revision %d after %d, want %s: %v", i, got, revision, last, want[i], err)
		}
		last = revision
	}
}

func avroValues(t *testing.T, schemas http.Handler) map[string]string {
	t.Helper()
	server := httptest.NewServer(schemas)
	t.Cleanup(server.Close)
	return map[string]string{"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": server.URL}
}

// registeredSchema returns the Avro schema whose ID precedes a value.
func registeredSchema(t *testing.T, schemas http.Handler, value []byte) *avro.Schema {
	t.Helper()
	response := httptest.NewRecorder()
	schemas.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprint("/schemas/ids/", binary.BigEndian.Uint32(value[1:])), nil))
	var registered struct{ Schema string }
	if err := json.Unmarshal(response.Body.Bytes(), &registered); err != nil {
		t.Fatal(err)
	}
	return avro.MustParse(registered.Schema)
}

// startLoad inserts the orders 1, 2, … until stop is called. It follows the rename of amount to total.
func (f *shopFixture) startLoad(orders *atomic.Int64) (stop func()) {
	db := f.server.DB(f.t)
	var stopped atomic.Bool
	var writer sync.WaitGroup
	writer.Go(func() {
		for column := "amount"; !stopped.Load(); {
			id := orders.Load() + 1
			switch _, err := db.ExecContext(f.t.Context(), fmt.Sprintf("INSERT INTO %s.orders (id, %s) VALUES (%d, %d)", f.db, column, id, -7*id)); {
			case err == nil:
				orders.Store(id)
			case column == "amount":
				column = "total"
			default:
				f.t.Error(err)
				return
			}
		}
	})
	return func() {
		stopped.Store(true)
		writer.Wait()
	}
}

func TestContract_MigrationsUnderLoad(t *testing.T) {
	t.Parallel()
	schemas := registry.NewMemory()
	f := newShopFixture(t, mysqltest.Shared(t, mysqltest.MySQL97), 9421, strings.Replace(shopOrders, "[amount]", "[total, amount]", 1), avroValues(t, schemas))
	f.start()
	f.exec("INSERT INTO $d.orders VALUES (0, 0)")
	first := f.await("$d.orders.v1", 1)[0].Value
	consumer := registeredSchema(t, schemas, first)
	var orders atomic.Int64
	stop := f.startLoad(&orders)
	defer stop()
	for _, statement := range []string{
		"ALTER TABLE $d.orders RENAME COLUMN amount TO total",
		"ALTER TABLE $d.orders MODIFY total BIGINT NOT NULL",
		"ALTER TABLE $d.orders MODIFY total BIGINT NOT NULL FIRST",
		"ALTER TABLE $d.orders ADD note VARCHAR(20) DEFAULT 'x' FIRST",
		"CREATE TABLE $d._orders_gho LIKE $d.orders",
		"ALTER TABLE $d._orders_gho MODIFY id BIGINT NOT NULL FIRST",
		"INSERT INTO $d._orders_gho (id, total) SELECT id, total FROM $d.orders",
		"RENAME TABLE $d.orders TO $d._orders_del, $d._orders_gho TO $d.orders",
		"DROP TABLE $d._orders_del",
	} {
		before := orders.Load()
		f.Until(30*time.Second, "more orders are written", func() bool { return orders.Load() > before+50 })
		f.exec(statement)
	}
	stop()
	f.exec("UPDATE $d.orders SET note = 'unpublished'", "UPDATE $d.orders SET total = 1 << 40 WHERE id = 1")
	type order struct {
		ID    int64 `avro:"order_id"`
		Total int64 `avro:"total"`
	}
	for i, r := range f.await("$d.orders.v1", int(orders.Load())+2) {
		want := fmt.Sprintf("Created &{%d %d} <nil>", i, -7*i)
		if i > int(orders.Load()) {
			want = "Updated &{1 1099511627776} &{1 -7}"
		}
		var got struct {
			Type     string `avro:"type"`
			Time     int64  `avro:"time"`
			Data     *order `avro:"data"`
			Previous *order `avro:"previous"`
		}
		rest, err := consumer.Decode(r.Value[5:], &got)
		if text := fmt.Sprintf("%s %v %v", got.Type, got.Data, got.Previous); err != nil || len(rest) > 0 || text != want || !bytes.HasPrefix(r.Value, first[:5]) {
			t.Fatalf("record %d: got %s with schema %x, want %s with schema %x: %v", i, text, r.Value[:5], want, first[:5], err)
		}
	}
}

func TestContract_OtherTopicsUnchanged(t *testing.T) {
	t.Parallel()
	f := newShopFixture(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()), 9422, shopOrders+"---"+shopEvents, map[string]string{
		"table.exclude.list": ".*lines", "include.schema.changes": "true", "provide.transaction.metadata": "true", "skipped.operations": "u",
		"schema.history.internal.store.only.captured.tables.ddl": "true",
	})
	f.exec("INSERT INTO $d.orders VALUES (9, 9)", "INSERT INTO $d.order_lines VALUES (9, 9)")
	plain := *f
	plain.kafka, plain.props = kafkatest.Fake(t), maps.Clone(f.props)
	plain.props["database.server.id"] = "9423"
	delete(plain.props, "cdcd.contracts")
	plain.daemon = newDaemon(t, plain.kafka.Bootstrap(), plain.props)
	plain.start()
	f.start()
	f.await("$d.events.v1", 2)
	f.exec("BEGIN", "INSERT INTO $d.order_lines VALUES (1, 1), (2, 1)", "INSERT INTO $d.orders VALUES (1, 1), (2, 2)",
		"INSERT INTO $d.order_lines VALUES (3, 2)", "UPDATE $d.orders SET amount = 5 WHERE id = 1", "DELETE FROM $d.orders WHERE id = 2", "COMMIT",
		"INSERT INTO $d.order_lines VALUES (4, 1)",
		"XA START 'x'", "INSERT INTO $d.order_lines VALUES (5, 3)", "INSERT INTO $d.orders VALUES (3, 3)", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'",
		"ALTER TABLE $d.order_lines ADD x INT", "ALTER TABLE $d.orders ADD x INT", "TRUNCATE $d.order_lines", "TRUNCATE $d.orders",
		"INSERT INTO $d.orders VALUES (4, 4, 4)")
	f.await("$d.events.v1", 13) // includes the update that the change topic skips
	f.Logs("a statement changed rows without row events")
	// Only the processing time, the time of the initial schema records, and the run's ID may differ.
	varying := regexp.MustCompile(`("op":"."|\}),"ts_ms":\d+(,"ts_us":\d+,"ts_ns":\d+)?|"ts_ms":\d+,"snapshot":"(true|first|last)".*?"ts_ns":\d+|runId [\w-]+`)
	changes := f.name + ".$d.orders"
	plain.await(changes, 7)
	plain.Stop()
	for _, topic := range []string{changes, f.name, f.name + ".transaction"} {
		text := func(r kafkatest.Record) string {
			return varying.ReplaceAllString(fmt.Sprintf("%s %s %s", r.Key, r.Value, r.Headers), "$1$3")
		}
		want := plain.kafka.Consume(t, f.expand(topic))
		for i, r := range f.await(topic, len(want)) {
			if text(r) != text(want[i]) {
				t.Errorf("%s, record %d: got\n%s\nwant\n%s", topic, i, text(r), text(want[i]))
			}
		}
	}
}

func TestContract_OrdersAndLines(t *testing.T) {
	t.Parallel()
	f := newShopFixture(t, mysqltest.Shared(t, mysqltest.MariaDB118), 9424, shopEvents, map[string]string{
		"topic.creation.default.partitions": "3", "exactly.once.support": "disabled", "snapshot.mode": "initial",
	})
	f.exec("INSERT INTO $d.order_lines VALUES (1, 7), (2, 7)")
	f.start()
	f.exec("BEGIN", "INSERT INTO $d.orders VALUES (7, 1)", "INSERT INTO $d.order_lines VALUES (3, 7)", "UPDATE $d.orders SET amount = 2", "COMMIT",
		"DELETE FROM $d.order_lines WHERE id = 1", "UPDATE $d.orders SET amount = 3")
	f.checkEvents("$d.events.v1",
		"{order_id:7} Snapshot {order:null,line:{order_id:7,id:1}}",
		"{order_id:7} Snapshot {order:null,line:{order_id:7,id:2}}",
		"{order_id:7} Created {order:{order_id:7,amount:1},line:null}",
		"{order_id:7} Created {order:null,line:{order_id:7,id:3}}",
		"{order_id:7} Updated {order:{order_id:7,amount:2},line:null}",
		"{order_id:7} Deleted null",
		"{order_id:7} Updated {order:{order_id:7,amount:3},line:null}")
	records := f.await("$d.events.v1", 7)
	if slices.ContainsFunc(records, func(r kafkatest.Record) bool { return r.Partition != records[0].Partition }) {
		t.Error("the order's records are in several partitions")
	}
	if n := strings.Count(f.Log.String(), f.name+"."+f.db); n > 0 || f.Metric("cdcd_records_total") != 7 {
		t.Errorf("got %v records, and %d log messages about change topics", f.Metric("cdcd_records_total"), n)
	}
}

func TestContract_StopEditResume(t *testing.T) {
	t.Parallel()
	f := newShopFixture(t, mysqltest.Shared(t, mysqltest.MySQL97), 9425, shopOrders, map[string]string{
		"cdcd.dead.letter.topic": "shop9425.letters", "inconsistent.schema.handling.mode": "skip", "event.processing.failure.handling.mode": "skip",
	})
	want := []string{"{order_id:1} Created {order_id:1,total:10}", "{order_id:2} Created {order_id:2,total:20}"}
	f.start()
	f.exec("INSERT INTO $d.orders VALUES (1, 10)", "ALTER TABLE $d.orders RENAME COLUMN amount TO price", "INSERT INTO $d.orders VALUES (2, 20)")
	f.fails(f.name, f.db+".orders.v1", "total", "after the statement at binlog", "from")
	f.checkEvents("$d.orders.v1", want[0])

	f.restartWith(strings.Replace(shopOrders, "[amount]", "[cost]", 1))
	f.fails(f.name, "has no column cost")
	f.restartWith(strings.Replace(shopOrders, "[amount]", "[price, amount]", 1))
	f.checkEvents("$d.orders.v1", want...)

	f.exec("ALTER TABLE $d.orders MODIFY price BIGINT UNSIGNED", "INSERT INTO $d.orders VALUES (3, NULL), (4, 1 << 63), (5, 50)",
		"DELETE FROM $d.orders WHERE id = 3", "UPDATE $d.orders SET price = 0 WHERE id = 4", "ALTER TABLE $d.orders MODIFY price INT NOT NULL")
	f.fails(f.name, "revert the statement")
	f.Stop()
	f.start()
	f.await("$d.letters", 4)
	if records := f.await("$d.orders.v1", 4); !bytes.Contains(records[2].Value, []byte(`"total":50`)) || records[3].Value != nil {
		t.Errorf("got %s and %s, want order 5 and a tombstone", records[2].Value, records[3].Value)
	}

	f.exec("DROP DATABASE $d")
	f.fails(f.name, f.db+".orders.v1", "after the statement at binlog")
}

func TestContract_UnknownDefinition(t *testing.T) {
	t.Parallel()
	u := prepared(t, mysqltest.MariaDB1011, "FULL", 9427)
	u.props["cdcd.contracts"] = "{topic: public, table: " + u.table + ", backfill: false, key: [id], fields: [{name: id, type: int64}, {name: a, type: int32}]}"
	u.props["cdcd.revision.headers"] = "true"
	u.daemon = newDaemon(t, u.kafka.Bootstrap(), u.props)
	u.discreet()
	u.Start()
	u.fails("it", "contract public, field a")
	u.halt()
	u.sql("ALTER TABLE t MODIFY a INT NOT NULL") // the failed first start stored no position
	u.Start()
	u.streams("it")
	u.sql(append(slices.Clone(unfolded), "INSERT INTO t VALUES (2,2,'y',2)")...)
	u.fails("it", "contract public: the definition of table "+u.table)
	from := u.asked()
	u.halt()
	u.sets(from, "id INT PRIMARY KEY, a INT NOT NULL, e ENUM('x','y'), extra BIGINT", "Start the daemon.")
	u.Start()
	(&shopFixture{daemon: u.daemon, kafka: u.kafka}).checkEvents("public", "{id:2} Created {id:2,a:2}")
}

func TestContract_CheckConnect(t *testing.T) {
	t.Parallel()
	props := avroValues(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/subjects") {
			t.Errorf("unexpected request %s", r.URL)
		}
		_, _ = fmt.Fprint(w, `{"is_compatible":false}`)
	}))
	props["topic.creation.default.cleanup.policy"] = "compact"
	contracts := strings.Replace(shopOrders, "[amount]", "[price]", 1) + "---" + strings.Replace(shopEvents, "$d.orders", "$d.ordrs", 1)
	f := newShopFixture(t, mysqltest.Shared(t, mysqltest.MySQL97), 9426, contracts, props)
	code, out, _ := cdcd(t, "check", "--connect", "--config", filepath.Join(f.Dir, "cdcd.yaml"), filepath.Join(f.Dir, "connectors.d"))
	mentions(t, "cdcd check", out, "price", "ordrs of contract", "events.v1 would be created with compaction", "events.v1-value", "already exist: 0 of 2")
	if code == 0 {
		t.Error("the check passed")
	}
}
