package memorytest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/registry"
)

const (
	megabyte  = 1_000_000
	allowance = 100 * megabyte // the memory that does not depend on the record size

	eventsMetric = "cdcd_row_events_total"
	bytesMetric  = "cdcd_record_bytes_total"
)

func TestMain(m *testing.M) { mysqltest.Wrap(m).Run() }

// column describes a large value that repeats an SQL expression.
type column struct {
	sqlType  string
	template string // an SQL expression; %d is the number of repetitions
	unit     int    // the approximate size of one repetition in bytes
}

var columns = map[string]column{
	"blob":    {"LONGBLOB", "REPEAT(UNHEX(SHA2(RAND(), 256)), %d)", 32},
	"utf8mb4": {"LONGTEXT CHARSET utf8mb4", `REPEAT(CONCAT(SHA2(RAND(), 256), 'é"😀\n'), %d)`, 72},
	"latin1":  {"LONGTEXT CHARSET latin1", `REPEAT(CONCAT(SHA2(RAND(), 256), 'é"'), %d)`, 66},
	"json":    {"JSON", `CONCAT('[', REPEAT(CONCAT('{"n":1,"text":"', SHA2(RAND(), 512), '"},'), %d), '0]')`, 146},
	"zeros":   {"LONGTEXT CHARSET utf8mb4", `REPEAT(REPEAT('\0', 1000), %d)`, 1000},
}

var converters = map[string]string{
	"json":     "org.apache.kafka.connect.json.JsonConverter",
	"avro":     "io.confluent.connect.avro.AvroConverter",
	"protobuf": "io.confluent.connect.protobuf.ProtobufConverter",
}

// scenario describes the rows and the connector of one test.
type scenario struct {
	column, format  string
	megabytes, rows int
	procs           int    // GOMAXPROCS
	metadata        bool   // provide.transaction.metadata
	compression     string // the values are repetitive, so they may fit after compression
	contract        string // the type with which a contract publishes the value; "" for no contract
	properties      map[string]string
}

func (s scenario) String() string {
	return fmt.Sprintf("%dMB_%s_%s_%s", s.megabytes, s.column, s.format, cmp.Or(s.compression, "none"))
}

// fixture is a daemon that captures the tables "large" and "small".
type fixture struct {
	scenario
	t        *testing.T
	server   *mysqltest.Server
	daemon   *daemontest.Daemon
	database string
	lastID   int
	small    *kafkatest.Tail
}

// newServerFixture returns a fixture with an empty database and no daemon.
func newServerFixture(t *testing.T, version mysqltest.Version, s scenario) *fixture {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("measuring memory requires Linux")
	}
	server := mysqltest.Start(t, version, mysqltest.Flags("--max-allowed-packet=1G", "--innodb-buffer-pool-size=1G", "--sync-binlog=0"))
	return &fixture{scenario: s, t: t, server: server, database: server.Database(t)}
}

func (f *fixture) baseProperties() map[string]string {
	props := daemontest.Capturing(f.server, f.database, 1)
	props["database.hostname"], props["database.port"], props["database.server.id"] = f.server.Host, strconv.Itoa(f.server.Port), "4040"
	return props
}

func newFixture(t *testing.T, version mysqltest.Version, kafka *kafkatest.Cluster, mode string, s scenario) *fixture {
	t.Helper()
	f := newServerFixture(t, version, s)
	f.exec("CREATE TABLE large (id INT PRIMARY KEY, name VARCHAR(9) DEFAULT 'old', v "+columns[s.column].sqlType+")",
		"CREATE TABLE small (id SERIAL)")
	schemas := httptest.NewServer(registry.NewMemory())
	t.Cleanup(schemas.Close)
	props := f.baseProperties()
	maps.Copy(props, map[string]string{
		"snapshot.mode": "initial", "read.only": "true", "tombstones.on.delete": "true",
		"provide.transaction.metadata": strconv.FormatBool(s.metadata),
		"value.converter":              converters[s.format], "cdcd.large.values": mode,
		"producer.override.compression.type":       cmp.Or(s.compression, "none"),
		"producer.override.transaction.timeout.ms": "300000",
		"producer.override.request.timeout.ms":     "30000",
	})
	if s.format != "json" {
		delete(props, "value.converter.schemas.enable")
		props["value.converter.schema.registry.url"] = schemas.URL
	}
	if mode == "store" {
		props["cdcd.large.store.url"] = "file://" + t.TempDir()
	}
	if s.contract != "" {
		props["cdcd.contracts"] = fmt.Sprintf(`{topic: large.v1, table: %s.large, key: [id],
  fields: [{name: id, type: int32}, {name: name, type: string, optional: true}, {name: v, type: %s, optional: true}]}`, f.database, s.contract)
	}
	maps.Copy(props, s.properties)
	topic := f.database + "." + f.database + ".small"
	kafka.CreateTopic(t, topic, 1, nil)
	f.small = kafka.Tail(topic)
	f.daemon = daemontest.New(t, daemontest.Config{
		Kafka: kafka.Bootstrap(), Connectors: map[string]map[string]string{f.database: props},
		Environment: []string{
			"GOMAXPROCS=" + strconv.Itoa(cmp.Or(s.procs, 2)),
			"AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=unused", "AWS_SECRET_ACCESS_KEY=unused", "AWS_ENDPOINT_URL=http://" + daemontest.Address(t),
		},
	})
	return f
}

// exec runs statements on one connection.
func (f *fixture) exec(statements ...string) {
	f.t.Helper()
	f.server.Exec(f.t, "USE "+f.database+";"+strings.Join(statements, ";"))
}

// inserts returns one INSERT statement for each row.
func (f *fixture) inserts() string {
	c := columns[f.column]
	statements := make([]string, f.rows)
	for i := range statements {
		f.lastID++
		statements[i] = fmt.Sprintf("INSERT INTO large (id, v) VALUES (%d, "+c.template+")", f.lastID, f.megabytes*megabyte/c.unit)
	}
	return strings.Join(statements, ";")
}

// measureBacklog runs statements while the daemon is stopped, and then starts and measures it.
func (f *fixture) measureBacklog(phase string, statements ...string) {
	f.t.Helper()
	if f.daemon.Done() != nil {
		f.daemon.Stop()
	}
	f.exec(statements...)
	f.daemon.Start()
	f.checkPeak(phase, 0, 0)
}

// measureSnapshot measures a blocking or an incremental snapshot.
func (f *fixture) measureSnapshot(kind string) {
	f.t.Helper()
	if err := machine.ForgetPeak(f.daemon.PID()); err != nil {
		f.t.Fatal(err)
	}
	events, bytes := f.daemon.Metric(eventsMetric), f.daemon.Metric(bytesMetric)
	signal := fmt.Sprintf(`{"type": "execute-snapshot", "data": {"type": %q, "data-collections": ["%s.large"]}}`, kind, f.database)
	if code, body := f.daemon.Post("/connectors/"+f.database+"/signals", signal); code != http.StatusAccepted {
		f.t.Fatalf("signal: status %d: %s", code, body)
	}
	f.checkPeak(kind, events, bytes)
}

// checkPeak waits until the large rows are committed, and checks the peak memory. The last two
// arguments are the metrics at the start of the phase.
func (f *fixture) checkPeak(phase string, events, bytes float64) {
	f.t.Helper()
	f.daemon.Until(time.Minute, "the large rows are read", func() bool { return f.daemon.Metric(eventsMetric) >= events+float64(f.rows) })
	f.publishSmallRow()
	record := int64(f.daemon.Metric(bytesMetric)-bytes) / int64(f.rows)
	peak, limit := f.readMemory(machine.PeakRSS), allowance+3*record
	f.t.Logf("%s: record %d MB, peak %d MB, limit %d MB", phase, record/megabyte, peak/megabyte, limit/megabyte)
	if peak > limit {
		f.t.Errorf("%s: the peak exceeds the limit", phase)
	}
	if record < int64(f.megabytes)*megabyte*9/10 {
		f.t.Errorf("%s: the records are too small to contain the values", phase)
	}
}

// publishSmallRow inserts a row and waits until it is committed, and with it all earlier rows.
func (f *fixture) publishSmallRow() {
	f.t.Helper()
	f.exec("INSERT INTO small VALUES ()")
	f.daemon.Until(time.Minute, "the small row is published", func() bool {
		records, err := f.small.Next(f.t.Context())
		return err == nil && len(records) > 0
	})
}

// awaitRelease waits until the memory has fallen. If busy is true, small rows flow meanwhile.
func (f *fixture) awaitRelease(busy bool) {
	f.t.Helper()
	start := time.Now()
	f.daemon.Until(time.Minute, "the memory is released", func() bool {
		if busy {
			f.publishSmallRow()
		}
		return f.readMemory(machine.RSS) < allowance*8/10
	})
	f.t.Logf("afterwards (busy: %t): %d MB in %v", busy, f.readMemory(machine.RSS)/megabyte, time.Since(start).Round(time.Second))
}

func (f *fixture) readMemory(read func(pid int) (int64, error)) int64 {
	f.t.Helper()
	n, err := read(f.daemon.PID())
	if err != nil {
		f.t.Fatal(err)
	}
	return n
}
