package soaktest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/target"
)

const (
	name      = "shop" // the connector and its database
	timeout   = 5 * time.Minute
	allocated = "go_memstats_alloc_bytes_total"
	heapGoal  = "go_memstats_next_gc_bytes"
	megabyte  = 1e6
)

func TestMain(m *testing.M) { mysqltest.Wrap(m).Run() }

// workload writes to a server, and follows the connector's topics.
type workload struct {
	t      *testing.T
	server *mysqltest.Server
	kafka  *kafkatest.Cluster
	props  map[string]string

	orders, state              *kafkatest.Tail
	stateBytes                 map[string]int // by key
	tables, written, published int
}

func newWorkload(t *testing.T) *workload {
	t.Helper()
	w := &workload{t: t, server: mysqltest.Start(t, mysqltest.MariaDB1011), kafka: kafkatest.Start(t, kafkatest.Config{}), stateBytes: map[string]int{}}
	w.server.Exec(t, "CREATE DATABASE shop", "CREATE DATABASE scratch", "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
	w.kafka.CreateTopic(t, "shop.shop.orders", 1, nil)
	w.orders, w.state = w.kafka.Tail("shop.shop.orders"), w.kafka.Tail(target.StateTopic(name))
	w.props = daemontest.Capturing(w.server, name, 1)
	w.props["database.hostname"], w.props["database.port"], w.props["database.server.id"] = w.server.Host, fmt.Sprint(w.server.Port), "7001"
	return w
}

func wideColumns() string {
	var columns []string
	for i := range 21 {
		columns = append(columns, fmt.Sprintf("c%d INT", i))
	}
	return strings.Join(columns, ",")
}

// churn creates and drops tables with new names and 21 columns.
func (w *workload) churn(database string, tables int) {
	var statements []string
	for i := range tables {
		w.tables++
		table := fmt.Sprint(database, ".stage_", w.tables)
		statements = append(statements, "CREATE TABLE "+table+" ("+wideColumns()+") ENGINE=MyISAM", "DROP TABLE "+table)
		if len(statements) == 1000 || i == tables-1 {
			w.server.Exec(w.t, statements...)
			statements = nil
		}
	}
}

// sync writes a row, and waits until it is published.
func (w *workload) sync() {
	w.written++
	w.server.Exec(w.t, fmt.Sprintf("INSERT INTO shop.orders VALUES (%d)", w.written))
	daemontest.Until(w.t, timeout, "the last row is published", nil, func() bool {
		w.published += len(w.read(w.orders))
		return w.published >= w.written
	})
	if w.published != w.written {
		w.t.Fatalf("%d records for %d rows", w.published, w.written)
	}
}

func (w *workload) read(tail *kafkatest.Tail) []kafkatest.Record {
	records, err := tail.Next(w.t.Context())
	if err != nil {
		w.t.Fatal(err)
	}
	return records
}

// purge starts a binlog file, and deletes all but the newest files.
func (w *workload) purge(keep int) {
	w.server.Exec(w.t, "FLUSH BINARY LOGS")
	wait.Until(w.t, "the server purges its binlog", func() bool {
		files, err := w.server.Binlogs()
		if len(files) > keep {
			w.server.Exec(w.t, "PURGE BINARY LOGS TO '"+files[len(files)-keep]+"'")
		}
		return err == nil && len(files) <= keep
	})
}

// metric returns a metric without labels.
func (w *workload) metric(d *daemontest.Daemon, metric string) (value float64) {
	_, body := d.Get("/metrics")
	_, sample, _ := strings.Cut(body, "\n"+metric+" ")
	if _, err := fmt.Sscan(sample, &value); err != nil {
		w.t.Fatalf("%s: %v", metric, err)
	}
	return value
}

// measureState returns the size that compaction leaves of the state topic.
func (w *workload) measureState() (bytes int) {
	for _, r := range w.read(w.state) {
		w.stateBytes[string(r.Key)] = len(r.Key) + len(r.Value)
		if r.Value == nil {
			delete(w.stateBytes, string(r.Key))
		}
	}
	for _, n := range w.stateBytes {
		bytes += n
	}
	return bytes
}
