package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// letterFixture is a connector with dead letters on the table t. A transform rejects a row whose
// column n is not a number, and the converter rejects a span above 596 hours.
type letterFixture struct {
	*daemon

	server             *mysqltest.Server
	kafka              *kafkatest.Cluster
	props              map[string]string
	db, topic, letters string
}

func newLetterFixture(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster, id int, extra map[string]string) *letterFixture {
	t.Helper()
	db, name := server.Database(t), fmt.Sprint("dead", id)
	f := &letterFixture{server: server, kafka: kafka, db: db, topic: name + "." + db + ".t", letters: name + ".letters"}
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, n VARCHAR(20) DEFAULT '1', span TIME NOT NULL DEFAULT '01:00:00', note LONGTEXT)")
	f.props = properties(server, map[string]string{
		"name": name, "topic.prefix": name, "database.server.id": fmt.Sprint(id), "database.include.list": db,
		"cdcd.dead.letter.topic": f.letters, "time.precision.mode": "connect", "include.schema.changes": "false", "read.only": "true",
		"topic.creation.default.partitions": "2", "topic.creation.default.cleanup.policy": "compact",
		"producer.override.compression.type": "none", "transforms": "unwrap,cast",
		"transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
		"transforms.cast.type":   "org.apache.kafka.connect.transforms.Cast$Value", "transforms.cast.spec": "n:int32",
	})
	maps.Copy(f.props, extra)
	f.daemon = newDaemon(t, kafka.Bootstrap(), f.props)
	f.discreet()
	return f
}

func (f *letterFixture) insertRows(rows ...string) {
	f.t.Helper()
	f.server.Exec(f.t, "INSERT INTO "+f.db+".t VALUES "+strings.Join(rows, ","))
}

func goodRow(id int) string       { return rowWithNote(id, "NULL") }
func uncastableRow(id int) string { return fmt.Sprintf("(%d,'%s',0,NULL)", id, secretRow) }
func longTimeRow(id int) string   { return fmt.Sprintf("(%d,1,'800:00:00',NULL)", id) }
func largeRow(id, size int) string {
	return rowWithNote(id, fmt.Sprintf("RPAD('%s',%d,'x')", secretRow, size))
}

func rowWithNote(id int, note string) string { return fmt.Sprintf("(%d,1,0,%s)", id, note) }

// awaitRow waits until a row is published.
func (f *letterFixture) awaitRow(id int) {
	f.t.Helper()
	tail, key := f.kafka.Tail(f.topic), fmt.Sprintf(`{"id":%d}`, id)
	f.Until(15*time.Second, key+" is published", func() bool {
		records, _ := tail.Next(f.t.Context()) // the topic may not exist yet
		return slices.ContainsFunc(records, func(r kafkatest.Record) bool { return string(r.Key) == key })
	})
}

// readLetters waits for n letters, and returns the id, op and cause of all letters, sorted.
func (f *letterFixture) readLetters(n int) (got []string) {
	f.t.Helper()
	count, keys := counter(f.t, f.kafka, f.letters), map[string]bool{}
	f.Until(15*time.Second, "the letters are published", func() bool { return count() >= n })
	for _, r := range f.kafka.Consume(f.t, f.letters) {
		var letter struct {
			DB, Table, Op, Cause, Reason string
			Key                          struct{ ID int }
			Position                     struct{ File, Snapshot string }
		}
		err := json.Unmarshal(r.Value, &letter)
		if err != nil || letter.DB != f.db || letter.Table != "t" || letter.Reason == "" || letter.Position.File == "" ||
			(letter.Op == "r") != (letter.Position.Snapshot != "") || keys[string(r.Key)] {
			f.t.Errorf("invalid letter %s: %s, %v", r.Key, r.Value, err)
		}
		checkDiscreet(f.t, string(r.Value))
		keys[string(r.Key)], got = true, append(got, fmt.Sprint(letter.Key.ID, " ", letter.Op, " ", letter.Cause))
	}
	slices.Sort(got)
	return got
}

func (f *letterFixture) checkLetters(want ...string) {
	f.t.Helper()
	if got := f.readLetters(len(want)); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		f.t.Errorf("got the letters %q, want %q", got, want)
	}
}

// loadRows inserts n rows after the id base, and returns the letters of the ten bad rows among
// them. The first and the last row are bad.
func (f *letterFixture) loadRows(random *rand.Rand, base, n int, op string) (letters []string) {
	f.t.Helper()
	rows := make([]string, n)
	for i := range rows {
		rows[i] = largeRow(base+i, 200)
	}
	for i, at := range append(random.Perm(n - 2)[:8], -1, n-2) {
		id := base + at + 1
		rows[at+1] = []string{uncastableRow(id), longTimeRow(id), largeRow(id, 1_100_000)}[i%3]
		letters = append(letters, fmt.Sprint(id, " ", op, " ", []string{"transform", "converter", "size"}[i%3]))
	}
	for chunk := range slices.Chunk(rows, 500) {
		f.insertRows(chunk...)
	}
	return letters
}

func TestDeadLetters_RandomKills(t *testing.T) {
	t.Parallel()
	rows, kills := 20_000, 1
	if daemontest.Everything() {
		rows, kills = 100_000, 8
	}
	kafka := kafkatest.Start(t, kafkatest.Config{})
	for i, version := range daemontest.Variants(mysqltest.MariaDB118, mysqltest.MySQL97) {
		t.Run(string(version), func(t *testing.T) {
			random := rand.New(rand.NewPCG(daemontest.Seed(t), 0))
			f := newLetterFixture(t, mysqltest.Shared(t, version), kafka, 8410+i, map[string]string{
				"snapshot.mode": "initial", "cdcd.revision.headers": "true", "provide.transaction.metadata": "true",
				"producer.override.buffer.memory": "1048576", "cdcd.commit.interval.ms": "0",
			})
			published := counter(t, kafka, f.topic)
			var want []string
			for phase, op := range []string{"r", "c"} {
				want = append(want, f.loadRows(random, phase*rows, rows, op)...)
				total := (phase + 1) * (rows - 10)
				for range kills {
					f.Start()
					f.killAfterRecords(random.IntN(1 + (total-published())/2))
					t.Logf("op %s: killed with %d of %d rows published", op, published(), total)
				}
				f.Start()
				f.Until(15*time.Second, "all rows are published", func() bool { return published() >= total })
				f.checkLetters(want...)
				f.Stop()
			}
			records, keys := kafka.Consume(t, f.topic), map[string]bool{}
			for _, r := range records {
				keys[string(r.Key)] = true
			}
			if good := 2*rows - 20; len(records) != good || len(keys) != good {
				t.Errorf("got %d records with %d keys, want %d", len(records), len(keys), good)
			}
			f.checkLetters(want...)
		})
	}
}

// killAfterRecords kills the daemon once it has passed n records to the producer. It polls
// without a backoff, because the daemon would otherwise finish first.
func (f *letterFixture) killAfterRecords(n int) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), wait.Timeout)
	defer cancel()
	for range wait.Ticks(ctx, time.Millisecond) {
		if f.Metric("cdcd_records_total") >= float64(n) {
			f.Kill()
			return
		}
	}
	f.t.Fatalf("the daemon did not produce %d records", n)
}

func TestDeadLetters_SignalsAndRuns(t *testing.T) {
	t.Parallel()
	for i, delivery := range []string{"required", "disabled"} {
		t.Run(delivery, func(t *testing.T) {
			server := mysqltest.Shared(t, []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB118}[i])
			f := newLetterFixture(t, server, kafkatest.Fake(t), 8420+i, map[string]string{
				"exactly.once.support": delivery, "cdcd.dead.letter.max.consecutive": "2",
			})
			name := f.props["name"]
			f.insertRows(uncastableRow(1), goodRow(2), largeRow(3, 1_100_000), goodRow(4))
			f.Start()
			f.Ready()
			var want []string
			for _, kind := range []string{"incremental", "blocking"} {
				signal := fmt.Sprintf(`{"type":"execute-snapshot","data":{"type":%q,"data-collections":["%s.t"]}}`, kind, f.db)
				if code, body := f.Post("/connectors/"+name+"/signals", signal); code != http.StatusAccepted {
					t.Fatal(code, body)
				}
				want = append(want, "1 r transform", "3 r size")
				f.checkLetters(want...)
			}
			_, metrics := f.Get("/metrics")
			mentions(t, "metrics", metrics, `cdcd_dead_letters_total{connector="`+name+`",reason="size"} 2`)

			f.insertRows(uncastableRow(5), uncastableRow(6))
			want = append(want, "5 c transform", "6 c transform")
			f.checkLetters(want...)
			f.insertRows(uncastableRow(7), goodRow(8))
			f.fails(name, "too many consecutive dead letters", f.db+".t", "transforms.cast")
			f.Stop()
			f.Start()
			f.fails(name, "too many consecutive dead letters")
			f.checkLetters(want...)

			f.Stop()
			f.props["cdcd.dead.letter.max.consecutive"] = "3"
			f.Connector(name, f.props)
			f.Start()
			f.awaitRow(8)
			f.checkLetters(append(want, "7 c transform")...)
		})
	}
}

func TestDeadLetters_SizeLimits(t *testing.T) {
	t.Parallel()
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Start(t, kafkatest.Config{})
	for i, delivery := range []string{"required", "disabled"} {
		t.Run(delivery, func(t *testing.T) {
			f := newLetterFixture(t, server, kafka, 8430+i, map[string]string{
				"exactly.once.support": delivery, "producer.override.compression.type": "zstd", "cdcd.event.headers": "true",
				"topic.creation.default.max.message.bytes": "4000", "producer.override.max.request.size": "2000",
			})
			random := "HEX(CONCAT(''" + strings.Repeat(",RANDOM_BYTES(1000)", 6) + "))"
			f.Start()
			f.Ready()
			f.insertRows(rowWithNote(1, random), largeRow(2, 100_000)) // only row 2 fits after compression
			f.awaitRow(2)
			f.checkLetters("1 c size")

			kafka.Configure(t, f.topic, map[string]string{"max.message.bytes": "20000", "compression.type": "uncompressed"})
			f.insertRows(rowWithNote(3, random)) // fits the new limit
			f.awaitRow(3)
			f.insertRows(goodRow(4), largeRow(5, 100_000), goodRow(6)) // only the broker can reject row 5
			f.checkLetters("1 c size", "5 c size")
			f.awaitRow(4)
			f.awaitRow(6)
			f.Logs("Kafka rejected a record of")
			if n := len(kafka.Consume(t, f.topic)); delivery == "required" && n != 4 {
				t.Errorf("got %d rows, want 4", n)
			}
		})
	}
}

func TestDeadLetters_Check(t *testing.T) {
	t.Parallel()
	f := newLetterFixture(t, mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Fake(t), 8440, map[string]string{
		"topic.creation.enable": "false", "provide.transaction.metadata": "true",
	})
	args := []string{"check", "--connect", "--config", filepath.Join(f.Dir, "cdcd.yaml"), filepath.Join(f.Dir, "connectors.d")}
	_, out, _ := cdcd(t, args...)
	mentions(t, "cdcd check", out, "topic.creation is off", f.letters, "dead8440.transaction")
	f.props["cdcd.dead.letter.topic"] = f.topic
	f.Connector(f.props["name"], f.props)
	_, out, _ = cdcd(t, args...)
	mentions(t, "cdcd check", out, "is also the dead letter topic")
}

func TestDeadLetters_Tail(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	table := server.Database(t) + ".t"
	server.Exec(t, "CREATE TABLE "+table+" (id INT PRIMARY KEY, n TEXT)", "INSERT INTO "+table+" VALUES (1,'x'),(2,'77')")
	url := fmt.Sprintf("mysql://%s:%s@%s:%d", server.User, server.Password, server.Host, server.Port)
	for _, format := range []string{"pretty", "json", "avro"} {
		_, out, errs := cdcd(t, "tail", "--mysql", url, "--tables", table, "--snapshot", "--max", "2", "--format", format, "--dead-letters",
			"--transform", "ExtractNewRecordState", "--transform", "Cast$Value spec=n:int32")
		mentions(t, format, out+errs, `"key":{"id":1}`, `"snapshot":"first"`, `"cause":"transform"`, `:77`)
	}
}
