package bench

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
)

// shape describes a backlog: changes that are written while the contestants are stopped.
type shape struct {
	name   string
	table  string
	txns   int
	rows   int    // captured rows per transaction
	change string // the SQL of transaction i, counted from 0

	by    func(string) bool // selects the contestants; nil selects all
	props map[string]string // additional connector properties
}

// shapes returns the loopback backlogs: transactions of 100 rows, also with Avro and
// transforms; transactions of one row; one large transaction; and 2 GB in which one row in 200
// is captured.
func (r *rig) shapes() []shape {
	all := scaled(orders)
	txn100 := shape{name: "txn100", table: "txn100", txns: scaled(1000), rows: 100, change: insertThenUpdate("txn100", 100)}
	inAvro, chained := txn100, txn100
	inAvro.name, inAvro.table, inAvro.change = "txn100/format=avro", "avro", insertThenUpdate("avro", 100)
	inAvro.by, inAvro.props = oneOf(ours, contracts, debezium), r.avro()
	chained.name, chained.table, chained.change = "txn100/transforms=4", "chain", insertThenUpdate("chain", 100)
	chained.by, chained.props = oneOf(ours, debezium), chain()
	txn1 := shape{name: "txn1", table: "txn1", txns: scaled(60_000), rows: 1, change: insertThenUpdate("txn1", 1)}
	return []shape{
		txn100, withHeaders(txn100), inAvro, chained, txn1, withHeaders(txn1),
		{name: "big", table: "big", txns: 1, rows: all, change: insertThenUpdate("big", all)},
		{name: "sparse", table: "sparse", txns: scaled(10_000), rows: 1, change: `INSERT INTO visits SELECT * FROM visit;
			INSERT INTO sparse SELECT * FROM orders WHERE id = i + 1;`},
	}
}

// withHeaders adds SQL comments to the statements of s, and enables context and revision
// headers.
func withHeaders(s shape) shape {
	const comment = "/*traceparent='00-5bd66ef5095369c7b0d1f8f4bd33716a-c532cb4098ac3dd2-01',requestId='42'*/"
	s.name, s.table, s.by = s.name+"/headers=on", s.table+"headers", oneOf(ours, contracts)
	s.change = strings.ReplaceAll(insertThenUpdate(s.table, s.rows), "WHERE", comment+" WHERE")
	s.props = map[string]string{"cdcd.context.headers": "traceparent,requestId", "cdcd.revision.headers": "true"}
	return s
}

// avro returns the properties for Avro keys and values. It uses Apicurio's converter, because
// Confluent's is not on Maven Central.
func (r *rig) avro() map[string]string {
	props := map[string]string{}
	for _, of := range []string{"key", "value"} {
		maps.Copy(props, map[string]string{
			of + ".converter":                                 "io.apicurio.registry.utils.converter.AvroConverter",
			of + ".converter.apicurio.registry.url":           r.registry.Native(),
			of + ".converter.apicurio.registry.auto-register": "true",
			of + ".converter.apicurio.registry.find-latest":   "true",
		})
	}
	return props
}

// chain returns the properties of four common transforms, which leave the topic name unchanged.
func chain() map[string]string {
	return map[string]string{
		"transforms":                   "unwrap,route,less,more",
		"transforms.unwrap.type":       "io.debezium.transforms.ExtractNewRecordState",
		"transforms.route.type":        "org.apache.kafka.connect.transforms.RegexRouter",
		"transforms.route.regex":       `([^.]+)\.([^.]+)\.([^.]+)`,
		"transforms.route.replacement": "$1.$2.$3",
		"transforms.less.type":         "org.apache.kafka.connect.transforms.ReplaceField$Value",
		"transforms.less.exclude":      "status",
		"transforms.more.type":         "org.apache.kafka.connect.transforms.InsertField$Value",
		"transforms.more.static.field": "origin",
		"transforms.more.static.value": "shop",
	}
}

// insertThenUpdate returns SQL that inserts rows in one transaction and updates them in the
// next.
func insertThenUpdate(table string, rows int) string {
	return fmt.Sprintf(`IF i %% 2 = 0 THEN
			INSERT INTO %[1]s SELECT * FROM orders WHERE id > i DIV 2 * %[2]d AND id <= i DIV 2 * %[2]d + %[2]d;
		ELSE
			UPDATE %[1]s SET status = 'sent', amount = amount + 1 WHERE id > i DIV 2 * %[2]d AND id <= i DIV 2 * %[2]d + %[2]d;
		END IF;`, table, rows)
}

// createShape creates the empty table and the procedure of s, and starts a new binlog file.
func (r *rig) createShape(t *testing.T, s shape) {
	t.Helper()
	r.exec(t, "DROP TABLE IF EXISTS "+s.table, "DROP PROCEDURE IF EXISTS change_"+s.table)
	r.exec(t, "CREATE TABLE "+s.table+" LIKE orders", fmt.Sprintf(`CREATE PROCEDURE change_%s(txns INT) BEGIN
		DECLARE i INT DEFAULT 0;
		WHILE i < txns DO
			%s
			SET i = i + 1;
		END WHILE;
	END`, s.table, s.change), "FLUSH BINARY LOGS")
}

// call returns the statement that writes the backlog.
func (s shape) call() string { return fmt.Sprintf("CALL change_%s(%d)", s.table, s.txns) }

// variant is a benchmark that reads a backlog with the settings of job.
type variant struct {
	name string
	job  job
}

// runBacklog writes a backlog once, and measures each selected variant on it. The variants must
// use the same record format and compression.
func (c *contest) runBacklog(t *testing.T, s shape, variants ...variant) {
	t.Helper()
	variants = slices.DeleteFunc(variants, func(v variant) bool { return !c.selected(v.name) })
	if len(variants) == 0 {
		return
	}
	c.createShape(t, s)
	type turn struct {
		by    string
		round int
	}
	from, out := c.position(t), &output{records: s.txns * s.rows}
	// All runs use one topic name. The Java producer sizes batches by a compression ratio that it
	// estimates for each name, and needs hundreds of batches to learn it.
	prefix, contractPrefix := c.newName(), c.newName()
	var group []benchmark
	for i, v := range variants {
		runs := map[turn]func() measures{}
		for _, e := range c.selectEntrants(s.by) {
			for round := firstRound(i); round <= *rounds; round++ {
				j := v.job
				j.name, j.prefix, j.table = c.newName(), prefix, s.table
				if e.by == contracts { // the registry would reject its schema in the same subject
					j.prefix = contractPrefix
				}
				run := e.prepare(t, c.rig, j)
				runs[turn{e.by, round}] = func() measures { return c.drain(t, run, j, out.records, out.collector(e, j)) }
			}
		}
		group = append(group, benchmark{
			name: v.name, by: s.by,
			run:    func(e entrant, round int) measures { return runs[turn{e.by, round}]() },
			bounds: func() map[string]measures { return c.bounds(t, v.job, out, dumpCommand(from)) },
		})
	}
	c.exec(t, s.call())
	c.run(group...)
}

// pollInterval is the time between checks for the end of a run. It does not affect the measured
// time, which ends at a broker timestamp.
const pollInterval = 100 * time.Millisecond

// stopwatch holds the start of a measurement.
type stopwatch struct {
	began time.Time
	used  time.Duration // the contestant's CPU time at began

	rig   *rig
	run   runner
	known []string // the binlog dumps of other processes
	dump  string   // the contestant's latest dump
}

// startStopwatch starts a contestant and its measurement.
func (r *rig) startStopwatch(t *testing.T, run runner) *stopwatch {
	t.Helper()
	w := &stopwatch{rig: r, run: run, known: r.dumps(t), began: time.Now()}
	run.start()
	return w
}

// resetUnlessReading restarts the measurement and returns true, unless the dump that the previous
// call found is still open. cdcd's retention check opens short dumps.
func (w *stopwatch) resetUnlessReading(t *testing.T) bool {
	t.Helper()
	now, dumps := time.Now(), w.rig.dumps(t)
	if slices.Contains(dumps, w.dump) {
		return false
	}
	w.began, w.used = now, w.run.used()
	if i := slices.IndexFunc(dumps, func(id string) bool { return !slices.Contains(w.known, id) }); i >= 0 {
		w.dump = dumps[i]
	}
	return true
}

// drain is like publish, but then stops the contestant and deletes its topic.
func (r *rig) drain(t *testing.T, run runner, j job, records int, visit func(*kgo.Record)) measures {
	t.Helper()
	m := r.publish(t, run, j, records, visit)
	run.stop()
	r.kafka.DeleteTopics(t, j.topic())
	return m
}

// publish measures a contestant from its first binlog read, or the snapshot request, until the last
// record is committed. It then passes the records to visit, which may be nil.
func (r *rig) publish(t *testing.T, run runner, j job, records int, visit func(*kgo.Record)) measures {
	t.Helper()
	r.kafka.createTopics(t, j.partitionCount(), j.topic())
	from := r.kafka.endOffsets(t, j.topic())
	r.setDelays(j.network)
	runtime.GC() // so that the harness does not collect during the run
	watch, written := r.startStopwatch(t, run), 0
	daemontest.Until(t, runTimeout, fmt.Sprintf("%d records in %s", records, j.topic()), run.Done(), func() bool {
		if j.snapshot || written > 0 {
			time.Sleep(pollInterval)
		} else if watch.resetUnlessReading(t) {
			return false
		}
		written = sumOffsets(r.kafka.endOffsets(t, j.topic()))
		return written >= records
	})
	used := run.used() - watch.used
	r.kafka.Settle(t) // so that the consumer does not compete with the last commit
	took := r.kafka.consume(t, from, records, visit).Sub(watch.began)
	return measures{"ns/op": float64(took), "records/s": float64(records) / took.Seconds(), "cpu-s": seconds(used), "MB": megabytes(t, run)}
}
