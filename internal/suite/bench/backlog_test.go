package bench

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/testenv/daemontest"
)

// shape is a kind of backlog: changes that were made while the contestants had stopped.
type shape struct {
	name   string
	table  string
	txns   int
	rows   int    // captured ones of each transaction
	change string // SQL that makes transaction i, counted from 0

	by    []string          // the contestants that can do it, nil for all
	props map[string]string // more of the connector
}

// shapes are transactions of a hundred rows, also in Avro and with transforms; of one row; a
// single one; and 2 GB in which one row in 200 is captured.
func (r *rig) shapes() []shape {
	all := scaled(orders)
	txn100 := shape{name: "txn100", table: "txn100", txns: scaled(1000), rows: 100, change: rewrite("txn100", 100)}
	connectors := []string{ours, debezium}
	inAvro, chained := txn100, txn100
	inAvro.name, inAvro.table, inAvro.change = "txn100/format=avro", "avro", rewrite("avro", 100)
	inAvro.by, inAvro.props = connectors, r.avro()
	chained.name, chained.table, chained.change = "txn100/transforms=4", "chain", rewrite("chain", 100)
	chained.by, chained.props = connectors, chain()
	txn1 := shape{name: "txn1", table: "txn1", txns: scaled(60_000), rows: 1, change: rewrite("txn1", 1)}
	return []shape{
		txn100, withHeaders(txn100), inAvro, chained, txn1, withHeaders(txn1),
		{name: "big", table: "big", txns: 1, rows: all, change: rewrite("big", all)},
		{name: "sparse", table: "sparse", txns: scaled(10_000), rows: 1, change: `INSERT INTO visits SELECT * FROM visit;
			INSERT INTO sparse SELECT * FROM orders WHERE id = i + 1;`},
	}
}

// withHeaders is a shape whose statements name their request, and whose records have that and
// their revision.
func withHeaders(s shape) shape {
	const comment = "/*traceparent='00-5bd66ef5095369c7b0d1f8f4bd33716a-c532cb4098ac3dd2-01',requestId='42'*/"
	s.name, s.table, s.by = s.name+"/headers=on", s.table+"headers", []string{ours}
	s.change = strings.ReplaceAll(rewrite(s.table, s.rows), "WHERE", comment+" WHERE")
	s.props = map[string]string{"cdcd.context.headers": "traceparent,requestId", "cdcd.revision.headers": "true"}
	return s
}

// avro writes keys and values in Avro, with Apicurio's converter: Confluent's is on no public
// repository.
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

// chain is what people most often put together. Its topic keeps its name.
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

// rewrite inserts so many orders into a table, and updates them in the next transaction.
func rewrite(table string, rows int) string {
	return fmt.Sprintf(`IF i %% 2 = 0 THEN
			INSERT INTO %[1]s SELECT * FROM orders WHERE id > i DIV 2 * %[2]d AND id <= i DIV 2 * %[2]d + %[2]d;
		ELSE
			UPDATE %[1]s SET status = 'sent', amount = amount + 1 WHERE id > i DIV 2 * %[2]d AND id <= i DIV 2 * %[2]d + %[2]d;
		END IF;`, table, rows)
}

// backlog measures how a backlog is worked off.
func (c *contest) backlog(t *testing.T, s shape) benchmark {
	t.Helper()
	c.exec(t, "CREATE TABLE "+s.table+" LIKE orders", fmt.Sprintf(`CREATE PROCEDURE change_%s(txns INT) BEGIN
		DECLARE i INT DEFAULT 0;
		WHILE i < txns DO
			%s
			SET i = i + 1;
		END WHILE;
	END`, s.table, s.change))
	var from place
	runners := map[string]runner{}
	one := func(e entrant, round int) job {
		return job{name: fmt.Sprintf("%s-%s-%d", s.table, e.by, round), table: s.table, props: s.props}
	}
	return benchmark{
		name: "Backlog/shape=" + s.name, by: s.by,
		prepare: func() {
			c.exec(t, "FLUSH BINARY LOGS")
			for _, e := range c.entrants {
				if s.by != nil && !slices.Contains(s.by, e.by) {
					continue
				}
				for round := range *rounds + 1 {
					j := one(e, round)
					runners[j.name] = e.prepare(t, c.rig, j)
				}
			}
			from = c.place(t)
			c.exec(t, fmt.Sprintf("CALL change_%s(%d)", s.table, s.txns))
		},
		run: func(e entrant, round int) measures {
			j := one(e, round)
			return c.drain(t, runners[j.name], j, s.txns*s.rows)
		},
		bounds: func(round int) map[string]measures {
			return c.bounds(t, fmt.Sprint(s.table, "-", round), dumpCommand(from))
		},
	}
}

// snapshot measures how the rows of a table are copied.
func (c *contest) snapshot(t *testing.T) benchmark {
	t.Helper()
	return benchmark{
		name: "Snapshot",
		run: func(e entrant, round int) measures {
			j := job{name: fmt.Sprintf("snapshot-%s-%d", e.by, round), table: "orders", copies: true}
			return c.drain(t, e.prepare(t, c.rig, j), j, scaled(orders))
		},
		bounds: func(round int) map[string]measures {
			return c.bounds(t, fmt.Sprint("snapshot-", round), selectCommands("orders")...)
		},
	}
}

// drain lets a contestant bring so many records to its topic, and tells what that took. The
// clock runs from when it begins to read the binlog, or is told to copy, until the last
// record can be read.
func (r *rig) drain(t *testing.T, run runner, j job, records int) measures {
	t.Helper()
	r.topic(t, j.topic())
	r.records = nil
	runtime.GC() // now, and not beside the contestant
	known, began, before := r.dumps(t), time.Now(), time.Duration(0)
	run.start()
	reading := j.copies
	daemontest.Until(t, patience, fmt.Sprintf("%d records in %s", records, j.topic()), run.Done(), func() bool {
		if !reading {
			began, before = time.Now(), run.used()
			reading = slices.ContainsFunc(r.dumps(t), func(id string) bool { return !slices.Contains(known, id) })
			return false
		}
		n, err := r.written(t.Context(), j.topic())
		return err == nil && n >= int64(records)
	})
	used := run.used() - before
	took := r.arrived(t, j.topic(), records).Sub(began)
	peak := megabytes(t, run)
	run.stop()
	r.kafka.DeleteTopics(t, j.topic())
	return measures{"ns/op": float64(took), "records/s": float64(records) / took.Seconds(), "cpu-s": seconds(used), "MB": peak}
}
