package largetest

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"
	"time"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/s3test"
)

func TestMain(m *testing.M) { mysqltest.Wrap(m).Run() }

const mb = 1 << 20

// fixture is a daemon whose connectors capture one table, each into a topic with a limit of 1 MB.
type fixture struct {
	*daemontest.Daemon

	t      *testing.T
	server *mysqltest.Server
	kafka  *kafkatest.Cluster
	s3     *s3test.Server
	bucket objectstore.Config
	store  objectstore.Store
	db     string
	noise  []byte // longer than LZ4's window, so that its repetitions do not compress
	sizes  []int  // by row ID
	ids    int    // the number of server IDs in use
}

func newFixture(t *testing.T, version mysqltest.Version, kafka *kafkatest.Cluster) *fixture {
	t.Helper()
	f := &fixture{t: t, server: mysqltest.Shared(t, version, mysqltest.Flags("--max-allowed-packet=256M")), kafka: kafka, s3: s3test.Start(t), noise: make([]byte, 300_000)}
	f.Daemon, f.bucket, f.db = daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap()}), f.s3.Bucket(t), f.server.Database(t)
	var err error
	if f.store, err = objectstore.Open(t.Context(), f.bucket, s3store.Driver{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.store.Close() })
	_, _ = rand.Read(f.noise)
	f.server.Exec(t, "CREATE TABLE "+f.db+".t (id INT PRIMARY KEY, card VARCHAR(20) DEFAULT 'unmasked', data LONGBLOB)",
		"CREATE TABLE "+f.db+".noise (n MEDIUMBLOB)", fmt.Sprintf("INSERT INTO %s.noise VALUES (0x%x)", f.db, f.noise))
	return f
}

// addConnector writes a connector's file, and returns a reader of its topic.
func (f *fixture) addConnector(name, mode string, extra map[string]string) *reader {
	f.ids++
	name = f.db + "-" + name
	props := daemontest.Capturing(f.server, f.db, 1)
	maps.Copy(props, map[string]string{
		"database.hostname": f.server.Host, "database.port": fmt.Sprint(f.server.Port), "database.server.id": fmt.Sprint(8500 + f.ids),
		"topic.prefix": name, "table.include.list": f.db + `\.t`, "topic.creation.default.max.message.bytes": "1000000",
		"producer.override.compression.type": "lz4", "producer.override.transaction.timeout.ms": "60000", "cdcd.large.values": mode,
	})
	b := f.bucket
	if mode == "store" {
		maps.Copy(props, map[string]string{
			"cdcd.large.store.url": b.URL, "cdcd.large.store.endpoint": b.Endpoint, "cdcd.large.store.region": b.Region,
			"cdcd.large.store.access.key.id": b.AccessKeyID, "cdcd.large.store.secret.access.key": b.SecretAccessKey,
		})
	}
	maps.Copy(props, extra)
	f.Connector(name, props)
	topic := name + "." + f.db + ".t"
	return &reader{f: f, connector: name, topic: topic, tail: f.kafka.Tail(topic), seen: map[int]bool{}}
}

// insert adds rows of the given sizes in one transaction.
func (f *fixture) insert(sizes ...int) {
	var rows []string
	for _, size := range sizes {
		rows = append(rows, fmt.Sprintf("(%[1]d, (SELECT LEFT(REPEAT(CONCAT('%[1]d', n), %d), %d) FROM %s.noise))", len(f.sizes), size/len(f.noise)+1, size, f.db))
		f.sizes = append(f.sizes, size)
	}
	f.server.Exec(f.t, "INSERT INTO "+f.db+".t (id, data) VALUES "+strings.Join(rows, ","))
}

func (f *fixture) rowData(id int) []byte {
	return bytes.Repeat(append(fmt.Append(nil, id), f.noise...), f.sizes[id]/len(f.noise)+1)[:f.sizes[id]]
}

func (f *fixture) awaitError(r *reader, text string) {
	f.t.Helper()
	f.Until(time.Minute, "the status contains "+text, func() bool { return strings.Contains(f.Part(r.connector).Error, text) })
}

// reader restores the values of a topic, and checks that each row arrives once and unchanged.
type reader struct {
	f                *fixture
	connector, topic string
	tail             *kafkatest.Tail
	seen             map[int]bool
	replaced         int
	visit            func(kafkatest.Record) // optional; receives each restored record
}

func (r *reader) awaitRows() {
	r.f.t.Helper()
	r.f.Until(3*time.Minute, r.connector+" publishes all rows", func() bool {
		if part := r.f.Part(r.connector); part.Phase == "failed" {
			r.f.t.Fatal(part.Error)
		}
		r.poll()
		return len(r.seen) == len(r.f.sizes)
	})
}

// poll reads the committed records. They must not end inside a value.
func (r *reader) poll() {
	records, err := r.tail.Next(r.f.t.Context())
	if err != nil {
		return // the topic may not exist yet
	}
	open := map[int32][][]byte{}
	for _, record := range records {
		if record.Header("__large.message.backed.value") == "\x01" {
			record.Value = r.fetch(string(record.Value))
			r.verify(record.Value, record.Header("cdcd.reference"))
		} else if index := record.Header("cdcd.chunk.index"); index != "" {
			parts := append(open[record.Partition], record.Value) //nolint:gocritic // stored below
			open[record.Partition] = parts
			if index != fmt.Sprint(len(parts)-1) {
				r.f.t.Fatalf("%s: part %s follows %d parts", r.topic, index, len(parts)-1)
			}
			if record.Header("cdcd.chunk.count") != fmt.Sprint(len(parts)) {
				continue
			}
			delete(open, record.Partition)
			record.Value = bytes.Join(parts, nil)
			r.verify(record.Value, "size="+record.Header("cdcd.chunk.size")+",sha256="+record.Header("cdcd.chunk.sha256"))
		}
		r.checkRow(record)
	}
	if len(open) > 0 {
		r.f.t.Fatalf("%s: a Kafka transaction ends inside a value", r.topic)
	}
}

func (r *reader) fetch(address string) []byte {
	object, err := r.f.store.Get(r.f.t.Context(), strings.TrimPrefix(address, r.f.bucket.URL+"/"))
	if err != nil {
		r.f.t.Fatalf("dangling reference %s: %v", address, err)
	}
	defer object.Close()
	value, err := io.ReadAll(object)
	if err != nil {
		r.f.t.Fatal(err)
	}
	return value
}

func (r *reader) verify(value []byte, want string) {
	r.replaced++
	if got := fmt.Sprintf("size=%d,sha256=%x", len(value), sha256.Sum256(value)); got != want {
		r.f.t.Fatalf("%s: got %s, want %s", r.topic, got, want)
	}
}

func (r *reader) checkRow(record kafkatest.Record) {
	var id int
	if _, err := fmt.Sscanf(string(record.Key), `{"id":%d}`, &id); err != nil || r.seen[id] {
		r.f.t.Fatalf("%s: invalid or repeated key %s", r.topic, record.Key)
	}
	r.seen[id] = true
	want := r.f.rowData(id)
	if record.Value[0] == '{' {
		want = append(base64.StdEncoding.AppendEncode([]byte(`"data":"`), want), '"')
	} else {
		want = append(binary.AppendVarint(nil, int64(len(want))), want...) // Avro's bytes
	}
	if !bytes.Contains(record.Value, want) {
		r.f.t.Errorf("%s: row %d of %d bytes differs", r.topic, id, r.f.sizes[id])
	}
	if r.visit != nil {
		r.visit(record)
	}
}
