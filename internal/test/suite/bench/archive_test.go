package bench

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/schema"
)

// fromServer is cdcd without an archive.
const fromServer = "from-server"

// runArchive runs the benchmarks of the binlog archive, which purge the binlog.
func (c *contest) runArchive(t *testing.T) {
	t.Helper()
	shapes := slices.DeleteFunc(c.shapes(), func(s shape) bool { return s.props != nil })
	// One in 200 single-row transactions is captured.
	shapes = append(shapes, shape{name: "sparse1", table: "sparse1", txns: scaled(300), rows: 1, change: `SET @n = 1;
		WHILE @n < 200 DO
			INSERT INTO uncaptured SELECT * FROM orders WHERE id = i * 200 + @n;
			SET @n = @n + 1;
		END WHILE;
		INSERT INTO sparse1 SELECT * FROM orders WHERE id = i + 1;`})
	c.exec(t, "CREATE TABLE uncaptured SELECT * FROM orders LIMIT 0", "CREATE TABLE sentinel (n INT)")
	for _, s := range shapes {
		if name := "Archive/shape=" + s.name + "/write"; c.selected(name) {
			c.run(c.archiveWrite(t, name, s))
		}
		var direct measures
		c.run(benchmark{
			name: "Archive/shape=" + s.name + "/drain", by: oneOf(ours),
			run: func(entrant, int) (archived measures) {
				archived, direct = c.archiveDrain(t, s)
				return archived
			},
			bounds: func() map[string]measures { return map[string]measures{fromServer: direct} },
		})
	}
}

// archiveWrite writes a backlog, and returns the benchmark that archives it. Like only-read, it
// runs in this process and excludes the login.
func (r *rig) archiveWrite(t *testing.T, name string, s shape) benchmark {
	t.Helper()
	r.createShape(t, s)
	from, records, before := r.position(t), s.txns*s.rows, r.binlogSize(t)
	r.exec(t, s.call(), "INSERT INTO sentinel VALUES (1)")
	binlogSize := r.binlogSize(t) - before
	return benchmark{
		name: name, by: oneOf(ours),
		run: func(entrant, int) measures {
			runtime.GC()
			used := cpu(t, os.Getpid())
			took, size := r.record(t, from, s.table)
			m := throughput(records, took)
			m["cpu-s"], m["binlog-%"] = seconds(cpu(t, os.Getpid())-used), 100*float64(size)/float64(binlogSize)
			return m
		},
		bounds: func() map[string]measures {
			used := cpu(t, os.Getpid())
			m := throughput(records, r.read(t, job{}, records, [][]byte{dumpCommand(from)}))
			m["cpu-s"] = seconds(cpu(t, os.Getpid()) - used)
			return map[string]measures{onlyRead: m}
		},
	}
}

// record archives a table's changes up to the next row of the table sentinel. It measures from the
// first table map until the last segment is stored.
func (r *rig) record(t *testing.T, from position, table string) (took time.Duration, size int64) {
	t.Helper()
	a, err := archive.Open(t.Context(), archive.Config{
		Store: objectstore.Config{URL: "file://" + t.TempDir()}, SegmentAge: 10 * time.Second,
		Keys: []string{base64.StdEncoding.EncodeToString(make([]byte, 32))},
	})
	start := event.Position{Flavor: event.MySQL, File: from.file, Offset: uint64(from.offset), GTIDs: event.GTIDText(from.gtids)}
	if err := errors.Join(err, r.conn.QueryRowContext(t.Context(), "SELECT @@server_uuid").Scan(&start.Server)); err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	w := a.NewWriter(t.Context(), archive.WriterConfig{Start: start, Stored: func(_ archive.Header, n int64) { size += n }})
	defer w.Close()
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	var began time.Time
	r.serverID++
	err = binlog.Record(ctx, binlog.Config{
		Flavor: start.Flavor, Server: start.Server, Start: start, ServerID: uint32(r.serverID),
		Host: r.server.Host, Port: uint16(r.server.Port), User: r.server.User, Password: r.server.Password,
		TLS: &tls.Config{InsecureSkipVerify: true}, // the certificate is self-signed
		Capture: func(id schema.ID) bool {
			if began.IsZero() {
				began = time.Now()
			}
			if id.Name == "sentinel" {
				cancel()
			}
			return id.Name == table
		},
	}, w, nil)
	if errors.Is(err, context.Canceled) {
		err = w.Flush()
	}
	if err != nil {
		t.Fatal(err)
	}
	return time.Since(began), size
}

// archiveDrain writes a backlog for two paused connectors. One publishes it from the server, and
// the other from its archive, after a purge.
func (r *rig) archiveDrain(t *testing.T, s shape) (archived, direct measures) {
	t.Helper()
	r.createShape(t, s)
	off := r.preparePaused(t, s, nil)
	on := r.preparePaused(t, s, map[string]string{"cdcd.archive.enabled": "true", "cdcd.archive.segment.ms": "500"})
	r.exec(t, s.call(), "FLUSH BINARY LOGS")
	off.start()
	on.start()
	end := r.position(t)
	on.awaitArchived(end.file)
	off.Ready()
	extra := megabytes(t, on) - megabytes(t, off)

	direct = r.resume(t, off, s.txns*s.rows)
	on.Until(runTimeout, "the purge", func() bool {
		r.exec(t, "PURGE BINARY LOGS TO '"+end.file+"'")
		return r.binlogSize(t) == end.offset
	})
	archived = r.resume(t, on, s.txns*s.rows)
	archived["extra-MB"] = extra
	return archived, direct
}

// pausedDaemon is a daemon whose only connector is paused.
type pausedDaemon struct {
	*daemon

	job job
}

func (r *rig) preparePaused(t *testing.T, s shape, props map[string]string) pausedDaemon {
	t.Helper()
	j := job{name: r.newName(), table: s.table, props: props}
	d := pausedDaemon{cdcd{}.newDaemon(t, r, j), j}
	d.start()
	d.Ready()
	d.request("pause")
	d.stop()
	return d
}

func (d pausedDaemon) request(action string) {
	d.t.Helper()
	if code, body := d.Do(http.MethodPut, "/connectors/"+d.job.name+"/"+action); code != http.StatusAccepted {
		d.t.Fatalf("%s: %d %s", action, code, body)
	}
}

func (d pausedDaemon) awaitArchived(file string) {
	d.t.Helper()
	d.Until(runTimeout, "the archive to reach "+file, func() bool {
		time.Sleep(pollInterval)
		_, status := d.Get("/status")
		return strings.Contains(strings.ReplaceAll(status, " ", ""), `"to":"`+file)
	})
}

// resume measures from the request to resume until the last record is committed.
func (r *rig) resume(t *testing.T, d pausedDaemon, records int) measures {
	t.Helper()
	topic := d.job.topic()
	r.kafka.createTopics(t, d.job.partitionCount(), topic)
	from := r.kafka.endOffsets(t, topic)
	runtime.GC()
	began, before := time.Now(), d.used()
	d.request("resume")
	d.Until(runTimeout, fmt.Sprintf("%d records in %s", records, topic), func() bool {
		time.Sleep(pollInterval)
		return sumOffsets(r.kafka.endOffsets(t, topic)) >= records
	})
	used := d.used() - before
	r.kafka.Settle(t)
	m := throughput(records, r.kafka.consume(t, from, records, nil).Sub(began))
	m["cpu-s"], m["MB"] = seconds(used), megabytes(t, d)
	d.stop()
	r.kafka.DeleteTopics(t, topic)
	return m
}

// binlogSize returns the total size of the server's binlog files.
func (r *rig) binlogSize(t *testing.T) (total int64) {
	t.Helper()
	rows, err := r.conn.QueryContext(t.Context(), "SHOW BINARY LOGS")
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for size := int64(0); err == nil && rows.Next(); total += size {
		err = rows.Scan(new(string), &size, new(string))
	}
	if err := errors.Join(err, rows.Err()); err != nil {
		t.Fatal(err)
	}
	return total
}
