package formattest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/golden"
)

// more is what the recorded case of all types has not: a key that changes, and a table that
// does.
const more = `
	CREATE TABLE types.more (id INT PRIMARY KEY, a VARCHAR(20), d DECIMAL(10,2) NOT NULL DEFAULT 1);
	INSERT INTO types.more VALUES (1, 'ä', 12.50), (2, NULL, -0.01);
	UPDATE types.more SET id = 3 WHERE id = 1;
	ALTER TABLE types.more ADD e DATETIME(3) DEFAULT '2026-01-02 03:04:05.678', DROP a, MODIFY id BIGINT;
	INSERT INTO types.more (id, d) VALUES (4, 0);
	DELETE FROM types.more WHERE id = 2;
	CREATE TABLE types.last (id INT PRIMARY KEY); INSERT INTO types.last VALUES (1);`

// TestAvro: columns of all types, created, updated and deleted, are in Avro what they are in
// JSON, to each of the clients that people read it with.
func TestAvro(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	t.Run("there", func(t *testing.T) { // in turn: Apicurio's database may lock up while several connectors register
		t.Run("columns", r.columns)
		t.Run("refused", r.refused)
		t.Run("terminal", r.terminal)
		t.Run("documented", r.documented)
		t.Run("contracts", r.contractFormats)
	})
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(fmt.Sprint("contract values ", v), func(t *testing.T) { r.contractValues(t, v) })
	}
	if daemontest.Everything() {
		t.Run("away", r.away)
	}
}

func (r *rig) columns(t *testing.T) {
	t.Helper()
	c, err := golden.Load("types")
	if err != nil {
		t.Fatal(err)
	}
	text := [2]string{}
	for i, file := range []string{"setup.sql", "run.sql"} {
		if text[i], err = c.SQL(file); err != nil {
			t.Fatal(err)
		}
	}
	r.mysql.Exec(t, "CREATE DATABASE IF NOT EXISTS types")
	d := r.start(t, map[string]map[string]string{"json": r.connector("json", "types"), "avro": avro(r.connector("avro", "types"), r.registry.URL())})
	r.mysql.Exec(t, text[0]+text[1]+more)
	want, written := r.topics(t, d, "json"), r.topics(t, d, "avro")
	tables := make([]string, len(written))
	for i, topic := range written {
		tables[i] = topic.name
	}
	if len(want) != len(written) {
		t.Fatalf("%d topics in JSON, and %d in Avro: %v", len(want), len(written), tables)
	}
	var changes []change
	for _, topic := range want {
		changes = append(changes, plain(t, topic.records)...)
	}
	if len(changes) < 100 {
		t.Fatalf("only %d records", len(changes))
	}
	t.Run("python", func(t *testing.T) {
		read := r.python(t, tables...)
		compare(t, "Python", changes, read)
		if len(read) != len(changes) {
			t.Errorf("Python: %d records, want %d", len(read), len(changes))
		}
	})
	t.Run("java", func(t *testing.T) { compare(t, "Java", changes, r.java(t, len(changes), tables...)) })
}

// topic is one with what it has.
type topic struct {
	name    string
	records []kafkatest.Record
}

// topics reads all that a connector has written, once the last table has its row.
func (r *rig) topics(t *testing.T, d *daemontest.Daemon, prefix string) (all []topic) {
	t.Helper()
	d.Until(time.Minute, prefix+" has all", func() bool {
		records, err := r.kafka.Read(t.Context(), prefix+".types.last")
		return err == nil && len(records) == 1
	})
	r.kafka.Settle(t) // the other topics may still lack the transaction's markers
	cl, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	known, err := kadm.NewClient(cl).ListTopics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range known.Names() {
		if !strings.HasPrefix(name, prefix+".types.") {
			continue
		}
		one := topic{name: name}
		d.Until(time.Minute, name+" can be read", func() bool { // which has a leader only now
			one.records, err = r.kafka.Read(t.Context(), name)
			return err == nil
		})
		all = append(all, one)
	}
	return all
}

// refused: an ALTER that the registry does not take is told when it is read, and stops the
// connector at the next row with all that an operator has to know. Once the subject takes it
// the connector goes on where it was.
func (r *rig) refused(t *testing.T) {
	t.Helper()
	db := r.mysql.Database(t)
	r.mysql.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, a INT)")
	d := r.start(t, map[string]map[string]string{"refused": avro(r.connector("refused", db), r.registry.URL())})
	subject := "refused." + db + ".t-value"
	r.mysql.Exec(t, "INSERT INTO "+db+".t VALUES (1, 1)", "ALTER TABLE "+db+".t ADD b INT NOT NULL")
	d.Logs("violates BACKWARD compatibility")
	r.mysql.Exec(t, "INSERT INTO "+db+".t VALUES (2, 2, 2)")
	mentions(t, d.AwaitFailure(time.Minute, "refused"), subject, "table "+db+".t", "column b", "READER_FIELD_MISSING_DEFAULT_VALUE", "409", "compatibility")
	if err := r.registry.Relax(t.Context(), subject); err != nil {
		t.Fatal(err)
	}
	if out, err := d.Command("connectors", "resume", "refused"); err != nil {
		t.Fatal(err, out)
	}
	d.Until(time.Minute, "the connector goes on", func() bool {
		records, err := r.kafka.Read(t.Context(), strings.TrimSuffix(subject, "-value"))
		return err == nil && len(records) == 2
	})
	ids := []string{}
	for _, c := range r.python(t, strings.TrimSuffix(subject, "-value")) {
		ids = append(ids, fmt.Sprint(c.Key["id"], c.Value["after"]))
	}
	if want := []string{"1 map[a:1 id:1]", "2 map[a:2 b:2 id:2]"}; !slices.Equal(ids, want) {
		t.Errorf("got %v, want %v", ids, want)
	}
}
