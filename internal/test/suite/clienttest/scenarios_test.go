package clienttest

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/kafkatest"
)

type object = map[string]any

// scenario is described in clients/testdata/README.md.
type scenario struct {
	Name     string   `json:"name"`
	Dialect  string   `json:"dialect,omitempty"`
	Driver   string   `json:"driver,omitempty"`
	Contract bool     `json:"contract,omitempty"`
	Server   object   `json:"server,omitempty"`
	Registry string   `json:"registry,omitempty"`
	Tables   object   `json:"tables,omitempty"`
	Steps    []object `json:"steps"`
}

// on moves a scenario to a database, which it empties first.
func (s scenario) on(dialect string, server object) scenario {
	s.Name, s.Dialect, s.Server = s.Name+" on "+dialect, dialect, server
	if server != nil {
		drop := "DROP TABLE IF EXISTS cdcd_ledgers, cdcd_revisions, items, others, pairs, orders, stock, applied"
		s.Steps = append([]object{{"do": "install", "sql": []string{drop}}}, s.Steps...)
	}
	return s
}

// ledgerScenarios are those that the libraries run on SQLite by themselves, and the dialect's own.
func ledgerScenarios(t *testing.T, dialect string) (all []scenario) {
	t.Helper()
	data, err := os.ReadFile(clients + "/testdata/scenarios/ledger.json")
	check(t, err)
	check(t, json.Unmarshal(data, &all))
	if dialect == "postgres" {
		truncate := object{"topic": "t", "value": `{"op":"t","source":{"db":"shop"}}`, "headers": object{"cdcd.revision": "1", "cdcd.stream": "a/b"}}
		level := []string{"SET TRANSACTION ISOLATION LEVEL REPEATABLE READ"}
		all = append(all, scenario{Name: "repeatable read", Tables: all[0].Tables, Steps: []object{
			{"do": "apply", "sql": level, "record": truncate, "error": "use READ COMMITTED"},
			{"do": "stale", "sql": level, "topic": "t", "revision": 1, "error": "use READ COMMITTED"},
			{"do": "switch", "sql": level, "topic": "t", "stream": "a/b", "error": "use READ COMMITTED"},
		}})
	}
	if dialect == "mysql" {
		all = append(all, plainValues())
	}
	return append(all, oddNames(dialect))
}

// plainValues stores extreme values from JSON without a schema, with the conversions of the manual.
func plainValues() scenario {
	var mapped []object
	for name, kind := range map[string]string{"id": "bytes", "f": "float32", "huge": "float64", "tiny": "float64"} {
		mapped = append(mapped, object{"name": name, "source": name, "as": kind})
	}
	return scenario{
		Name: "plain values", Tables: object{"t": object{"name": "items", "key": []string{"id"}, "columns": []string{"u"}, "mapped": mapped}},
		Steps: []object{
			{"do": "install", "sql": []string{"CREATE TABLE items (id BINARY(2) PRIMARY KEY, u BIGINT UNSIGNED, f FLOAT, huge DOUBLE, tiny DOUBLE, cdcd_revision BIGINT)"}},
			{"do": "apply", "want": true, "record": object{
				"topic": "t", "key": `{"id":"AP8="}`, "headers": object{"cdcd.revision": "1", "cdcd.stream": "a/b"},
				"value": `{"u":18446744073709551615,"f":3.4028235E38,"huge":1.0E308,"tiny":1.0E-100}`,
			}},
			{
				"do": "query", "query": "SELECT HEX(id), CONCAT(u), CONCAT(f + 0e0), CONCAT(huge), CONCAT(tiny) FROM items",
				"want": []string{"00FF|18446744073709551615|3.4028234663852886e38|1e308|1e-100"},
			},
		},
	}
}

// oddNames has a keyword for a binary key, a dot in the table's name, and quotes and
// placeholders in a column's name.
func oddNames(dialect string) scenario {
	const name = "a`b\"c %s ? $1"
	table, key, column, hex := "`a.b?`", "`order` VARBINARY(9)", "`a``b\"c %s ? $1`", "LOWER(HEX(`order`))"
	if dialect == "postgres" {
		table, key, column, hex = `"a.b?"`, `"order" BYTEA`, "\"a`b\"\"c %s ? $1\"", `encode("order", 'hex')`
	}
	return scenario{
		Name: "odd names", Tables: object{"t": object{"name": "a.b?", "key": []string{"order"}, "columns": []string{name}}},
		Steps: []object{
			{"do": "install", "sql": []string{
				"DROP TABLE IF EXISTS " + table, "CREATE TABLE " + table + " (" + key + " PRIMARY KEY, " + column + " JSON, cdcd_revision BIGINT)",
			}},
			{"do": "apply", "want": true, "record": object{
				"topic": "t", "value": fmt.Sprintf(`{%q:"[1]"}`, name), "headers": object{"cdcd.revision": "1", "cdcd.stream": "a/b"},
				"key": `{"schema":{"type":"struct","fields":[{"field":"order","type":"bytes"}]},"payload":{"order":"AP8="}}`,
			}},
			{"do": "query", "query": "SELECT " + hex + ", CONCAT(" + column + ") FROM " + table, "want": []string{"00ff|[1]"}},
		},
	}
}

// otherSchema writes to a table outside of the default schema, which has a table of the same name.
func otherSchema(schema string) scenario {
	const columns = " (id BIGINT PRIMARY KEY, cdcd_revision BIGINT)"
	record := func(topic string) object {
		return object{"topic": topic, "key": `{"id":1}`, "value": `{"id":1}`, "headers": object{"cdcd.revision": "1", "cdcd.stream": "a/b"}}
	}
	return scenario{Name: "other schema", Tables: object{
		"t": object{"schema": schema, "name": "items", "key": []string{"id"}, "columns": []string{}},
		"o": object{"name": "items", "key": []string{"id"}, "columns": []string{}},
	}, Steps: []object{
		{"do": "install", "sql": []string{
			"CREATE SCHEMA IF NOT EXISTS " + schema, "DROP TABLE IF EXISTS " + schema + ".items",
			"CREATE TABLE " + schema + ".items" + columns, "CREATE TABLE items" + columns,
		}},
		{"do": "apply", "want": true, "record": record("t")},
		{"do": "query", "query": "SELECT id FROM " + schema + ".items", "want": []string{"1"}},
		{"do": "apply", "want": true, "record": record("o")},
		{"do": "query", "query": "SELECT name FROM cdcd_ledgers", "want": []string{"items", schema + ".items"}},
	}}
}

// largeBatch needs more deletes than SQLite accepts in one statement.
func largeBatch() scenario {
	const rows, deletes = 1100, 1050
	var inserts, tombstones []object
	for i := range rows {
		key := fmt.Sprintf(`{"a":%d,"b":%d}`, i/2, i%2)
		inserts = append(inserts, object{"topic": "t", "key": key, "value": key, "headers": object{"cdcd.revision": "1", "cdcd.stream": "a/b"}})
		tombstones = append(tombstones, object{"topic": "t", "key": key, "headers": object{"cdcd.revision": "2", "cdcd.stream": "a/b"}})
	}
	return scenario{
		Name: "large batch", Tables: object{"t": object{"name": "pairs", "key": []string{"a", "b"}, "columns": []string{}}},
		Steps: []object{
			{"do": "install", "sql": []string{"CREATE TABLE pairs (a INT, b INT, cdcd_revision BIGINT, PRIMARY KEY (a, b))"}},
			{"do": "batch", "records": inserts, "want": slices.Repeat([]bool{true}, rows)},
			{"do": "batch", "records": slices.Concat(tombstones[:deletes], inserts[rows-1:]), "want": append(slices.Repeat([]bool{true}, deletes), false)},
			{"do": "query", "query": "SELECT COUNT(*), MIN(a) FROM pairs", "want": []string{fmt.Sprint(rows-deletes, "|", deletes/2)}},
		},
	}
}

func encode(r kafkatest.Record) object {
	text := func(data []byte) any {
		if data == nil {
			return nil
		}
		return "base64:" + base64.StdEncoding.EncodeToString(data)
	}
	headers := object{}
	for _, h := range r.Headers {
		headers[h.Name] = text(h.Value)
	}
	return object{
		"topic": r.Topic, "partition": r.Partition, "offset": r.Offset, "key": text(r.Key), "value": text(r.Value), "headers": headers,
		// The primary key refuses a change that is applied twice.
		"then": fmt.Sprintf("INSERT INTO applied VALUES ('%x-%d')", sha256.Sum256(r.Key), revision(r)),
	}
}

// deliver returns each record one to three times, in any order.
func deliver(rng *rand.Rand, records []kafkatest.Record) (all []object) {
	for _, r := range records {
		all = append(all, slices.Repeat([]object{encode(r)}, 1+rng.IntN(3))...)
	}
	rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}

// replay has three consumers at once get the records, and old ones again after two restarts.
// The shop's first insert and the TRUNCATE arrive last. The tables must then equal the source's.
// So must empty tables after they have received the records in batches.
func (c *capture) replay(t *testing.T, s *shop, rng *rand.Rand, dialect string) scenario {
	t.Helper()
	decimal := "DECIMAL(30,2)"
	if dialect == "sqlite" {
		decimal = "TEXT"
	}
	steps := []object{{"do": "install", "sql": []string{
		"CREATE TABLE orders (id BIGINT PRIMARY KEY, customer TEXT, status TEXT, amount " + decimal + ", cdcd_revision BIGINT NOT NULL)",
		"CREATE TABLE stock (id BIGINT, site VARCHAR(9), quantity INT, cdcd_revision BIGINT NOT NULL, PRIMARY KEY (id, site))",
		"CREATE TABLE applied (id VARCHAR(99) PRIMARY KEY)",
	}}}
	insert := slices.IndexFunc(c.changes, func(r kafkatest.Record) bool { return r.Header("cdcd.gtid") != "" })
	var timely, late []kafkatest.Record
	for i, r := range c.changes {
		if i == insert || r.Key == nil {
			late = append(late, r)
		} else {
			timely = append(timely, r)
		}
	}
	n := len(timely)
	for _, run := range [][]kafkatest.Record{timely[:n/2], timely[n/4:], slices.Concat(timely[:n/3], late)} {
		all := deliver(rng, run)
		steps = append(steps, object{"do": "consume", "consumers": slices.Collect(slices.Chunk(all, len(all)/3+1))})
	}
	queries := map[string]string{
		"orders": "SELECT id, COALESCE(customer, 'null'), status, amount FROM orders",
		"stock":  "SELECT id, site, quantity FROM stock",
	}
	if c.replacesNull {
		queries["orders"] = strings.Replace(queries["orders"], "'null'", "'guest'", 1)
	}
	var compare []object
	for _, table := range c.tables {
		compare = append(compare, object{"do": "query", "query": queries[table], "want": s.query(t, queries[table])})
	}
	steps = append(steps, compare...)
	steps = append(steps, object{"do": "install", "sql": []string{
		"DELETE FROM orders", "DELETE FROM stock", "DELETE FROM cdcd_revisions", "DELETE FROM cdcd_ledgers",
	}})
	for _, table := range c.tables {
		topic := c.topic(s, table)
		records := slices.DeleteFunc(slices.Clone(c.changes), func(r kafkatest.Record) bool { return r.Topic != topic })
		for batch := range slices.Chunk(deliver(rng, records), 25) {
			steps = append(steps, object{"do": "batch", "topic": topic, "records": batch})
		}
	}
	steps = append(steps, compare...)
	return scenario{Name: "replay " + c.name, Registry: c.registry, Steps: steps, Tables: object{
		c.topic(s, "orders"): object{"name": "orders", "key": []string{"id"}, "columns": []string{"customer", "status", "amount"}},
		c.topic(s, "stock"):  object{"name": "stock", "key": []string{"id", "site"}, "columns": []string{"quantity"}},
	}}
}

// transactions expects each of the shop's transactions once and whole, and the context of the last.
func (c *capture) transactions(s *shop, rng *rand.Rand) scenario {
	var want, only []string
	var alone []object
	grouped := slices.Clone(c.boundaries)
	ops, events := map[string][]string{}, map[string][]string{}
	for _, table := range c.tables {
		ops[c.topic(s, table)], only = s.ops[table], append(only, s.name+"."+table)
	}
	for i, r := range c.changes {
		id, op := r.Header("cdcd.gtid"), ""
		switch {
		case r.Key == nil:
			op = "t"
		case id == "":
			op = "r"
		case revision(r) != revision(c.changes[i-1]):
			op, ops[r.Topic] = ops[r.Topic][0], ops[r.Topic][1:]
		}
		if op == "r" || op == "t" {
			alone, want = append(alone, encode(r)), append(want, fmt.Sprintf("complete : %s%d", op, revision(r)))
			continue
		}
		grouped = append(grouped, r)
		if op != "" { // not a tombstone
			events[id] = append(events[id], fmt.Sprintf("%s%d", op, revision(r)))
		}
	}
	for id, list := range events {
		want = append(want, "complete "+id+": "+strings.Join(list, " "))
	}
	slices.Sort(want)
	return scenario{Name: "transactions of " + c.name, Registry: c.registry, Steps: []object{
		{"do": "assemble", "limit": 1000, "only": only, "records": append(deliver(rng, grouped), alone...), "want": want},
		{"do": "decode", "record": encode(c.changes[len(c.changes)-1]), "want": object{"context": object{"requestId": "r-42"}}},
	}}
}
