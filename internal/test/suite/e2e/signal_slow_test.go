package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// slowSignalRig is a connector with 40 tables, against which slowPatterns need many minutes.
type slowSignalRig struct {
	*daemon
	server   *mysqltest.Server
	kafka    *kafkatest.Cluster
	props    map[string]string
	file     string
	rows     int
	requests sync.WaitGroup
}

func newSlowSignalRig(t *testing.T) *slowSignalRig {
	t.Helper()
	r := &slowSignalRig{server: mysqltest.Start(t, mysqltest.MySQL97), kafka: kafkatest.Fake(t), file: filepath.Join(t.TempDir(), "signals")}
	statements := []string{"CREATE DATABASE g", "CREATE TABLE g.signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32) NOT NULL, data MEDIUMTEXT)"}
	for i := range 40 {
		statements = append(statements, fmt.Sprintf("CREATE TABLE g.customer_%04d (id INT PRIMARY KEY, note TEXT)", i))
	}
	r.server.Exec(t, statements...)
	r.kafka.CreateTopic(t, "it-signal", 1, nil)
	r.props = following(t, r.server, "g", 7714, map[string]string{
		"signal.data.collection": "g.signals", "signal.enabled.channels": "source,kafka,file", "signal.file": r.file, "signal.poll.interval.ms": "50",
	})
	r.daemon = newDaemon(t, r.kafka.Bootstrap(), r.props)
	t.Cleanup(r.requests.Wait)
	r.Start()
	r.expectStreaming()
	return r
}

func slowPatterns() (patterns []string) {
	for i := range 2000 {
		patterns = append(patterns, fmt.Sprintf("(?=g)(.+)+X%d", i))
	}
	return patterns
}

// send sends an execute-snapshot signal without waiting for its effect.
func (r *slowSignalRig) send(channel string, fields map[string]any) {
	r.t.Helper()
	data, _ := json.Marshal(fields)
	message := `{"type": "execute-snapshot", "data": ` + string(data) + "}"
	var err error
	switch channel {
	case "http":
		r.requests.Go(func() { r.Post("/connectors/it/signals", message) })
	case "table":
		_, err = r.server.DB(r.t).ExecContext(r.t.Context(), "INSERT INTO g.signals VALUES (UUID(), 'execute-snapshot', ?)", data)
	case "file":
		err = os.WriteFile(r.file, []byte(message+"\n"), 0o600)
	case "kafka":
		var writer *kgo.Client
		if writer, err = kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...)); err == nil {
			defer writer.Close()
			err = writer.ProduceSync(r.t.Context(), &kgo.Record{Topic: "it-signal", Key: []byte("it"), Value: []byte(message)}).FirstErr()
		}
	}
	if err != nil {
		r.t.Fatal(err)
	}
}

// expectStreaming inserts a row and waits for its record.
func (r *slowSignalRig) expectStreaming() {
	r.t.Helper()
	r.streams("it")
	r.rows++
	insert(r.t, r.server, "g.customer_0000", r.rows)
	r.Until(wait.Timeout, "the row is published", func() bool { return times(r.t, r.kafka, "it.g.customer_0000")[fmt.Sprint(r.rows)] > 0 })
}

// expectStop sends SIGTERM.
func (r *slowSignalRig) expectStop(during string) {
	r.t.Helper()
	code, took := r.Stop()
	r.t.Logf("SIGTERM during %s: exit code %d after %v", during, code, took)
	if code != 0 {
		r.t.Errorf("exit code %d; log: %s", code, r.Log.Tail(2000))
	}
}

// The short form sends one signal, as a row.
func TestSignals_SlowPatterns(t *testing.T) {
	t.Parallel()
	const ignored = "matching the table patterns exceeded the time limit"
	r, fields := newSlowSignalRig(t), map[string]any{"data-collections": slowPatterns()}
	count := func() int { return strings.Count(r.Log.String(), ignored) }
	channels := []string{"table"}
	if daemontest.Everything() {
		channels = append(channels, "kafka", "file", "http")
	}
	for _, channel := range channels {
		before := count()
		r.send(channel, fields)
		time.Sleep(time.Second) //nolint:forbidigo // the matching has no observable start
		r.expectStop("a signal from " + channel)
		r.Start()
		if channel == "http" {
			r.streams("it")
			data, _ := json.Marshal(map[string]any{"type": "execute-snapshot", "data": fields})
			if code, text := r.Post("/connectors/it/signals", string(data)); code != http.StatusBadRequest || !strings.Contains(text, ignored) {
				t.Errorf("got %d %s", code, text)
			}
		}
		r.Until(wait.Timeout, "the signal is ignored", func() bool { return count() > before })
		r.expectStreaming()
		r.Until(wait.Timeout, "the signal file is erased", func() bool {
			text, _ := os.ReadFile(r.file + ".taken")
			return strings.TrimSpace(string(text)) == ""
		})
		before = count()
		r.restarts()
		r.expectStreaming()
		if count() != before {
			t.Errorf("a restart read the signal from %s again", channel)
		}
	}
}

func TestSignals_SlowFilters(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := newSlowSignalRig(t)
	db := r.server.DB(t)
	running := func() bool {
		rows, err := mysqltest.Query(t.Context(), db, "SELECT 1 FROM information_schema.PROCESSLIST WHERE USER = 'cdcd7714' AND INFO LIKE '%slow-filter%'")
		return err != nil || len(rows) > 0
	}
	r.server.Exec(t, "CREATE DATABASE other", "CREATE TABLE other.locked (id INT)")
	holder, err := db.Conn(t.Context())
	if err == nil {
		defer holder.Close()
		_, err = holder.ExecContext(t.Context(), "LOCK TABLES other.locked WRITE")
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, condition := range []string{"BENCHMARK(100000000000, CRC32(CONCAT(id, 'slow-filter'))) = 0", "id NOT IN (SELECT id AS `slow-filter` FROM other.locked)"} {
		for kind, filter := range map[string]string{"incremental": condition, "blocking": "SELECT * FROM g.customer_0000 WHERE " + condition} {
			r.send("table", map[string]any{"type": kind, "data-collections": []string{"g.customer_0000"}, "additional-condition": filter})
			r.Until(wait.Timeout, "the filter runs", running)
			r.expectStop(kind + " " + condition)
			wait.Until(t, "the server has stopped the filter", func() bool { return !running() })
			before := strings.Count(r.Log.String(), "filter returned no row")
			r.props["database.query.timeout.ms"] = "2000"
			r.Connector("it", r.props)
			r.Start()
			r.Until(wait.Timeout, "the snapshot fails", func() bool { return strings.Count(r.Log.String(), "filter returned no row") > before })
			r.expectStreaming()
			delete(r.props, "database.query.timeout.ms")
			r.Connector("it", r.props)
			r.restarts()
			r.expectStreaming()
		}
	}
}

func TestIncludeList_SlowPatterns(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := newSlowSignalRig(t)
	r.expectStop("streaming")
	r.props["table.exclude.list"] = strings.Join(slowPatterns(), ",")
	r.Connector("it", r.props)
	r.Start()
	r.fails("it", "exceeded the time limit")
	r.Stop()
	r.Start()
	r.Logs("HTTP server started")
	time.Sleep(2 * time.Second) //nolint:forbidigo // the matching has no observable start
	code, took := r.Stop()
	t.Logf("SIGTERM during an exclude list: exit code %d after %v", code, took)
}

// Reading cdcd.yaml from a pipe has no timeout, and does not end with the context.
func TestStop_HungStart(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	d := newDaemon(t, "127.0.0.1:1", nil)
	path := filepath.Join(d.Dir, "cdcd.yaml")
	if err := errors.Join(os.Remove(path), syscall.Mkfifo(path, 0o600)); err != nil {
		t.Fatal(err)
	}
	d.Start()
	pipe, err := os.OpenFile(path, os.O_WRONLY, 0) // returns when cdcd reads it
	if err != nil {
		t.Fatal(err)
	}
	defer pipe.Close()
	code, took := d.Stop()
	t.Logf("exit code %d after %v", code, took)
	if code != 1 || !strings.Contains(d.Log.String(), "the shutdown timed out") {
		t.Errorf("exit code %d; log: %s", code, d.Log.String())
	}
}
