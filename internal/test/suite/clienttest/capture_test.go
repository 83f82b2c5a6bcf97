package clienttest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/registrytest"
	"cdcd/sink/registry"
)

// capture is a connector, and what it wrote.
type capture struct {
	name         string // also the prefix of its topics
	properties   map[string]string
	registry     string
	tables       []string
	target       string   // the dialect that the short form tries besides SQLite
	replacesNull bool     // the converter writes a column's default for NULL, and has no setting against it
	published    *capture // the same connector's contract for orders

	changes    []kafkatest.Record // by revision
	boundaries []kafkatest.Record
}

func converters(class string, options map[string]string) map[string]string {
	properties := map[string]string{}
	for _, side := range []string{"key.converter", "value.converter"} {
		properties[side] = class
		for name, value := range options {
			properties[side+"."+name] = value
		}
	}
	return properties
}

// newCaptures returns one for each format. The first is plain JSON.
func newCaptures(t *testing.T) []*capture {
	t.Helper()
	memory := httptest.NewServer(registry.NewMemory())
	t.Cleanup(memory.Close)
	both, url := []string{"orders", "stock"}, memory.URL
	all := []*capture{
		{name: "plain", tables: both, properties: map[string]string{"decimal.handling.mode": "string"}},
		{name: "schemas", tables: both, target: "mysql", properties: map[string]string{
			"key.converter.schemas.enable": "true", "value.converter.schemas.enable": "true",
		}},
		// The transform drops the TRUNCATE of stock.
		{name: "unwrapped", tables: []string{"orders"}, properties: map[string]string{
			"transforms": "unwrap", "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
			"transforms.unwrap.add.headers": "op", "value.converter.schemas.enable": "true",
		}},
	}
	if daemontest.Everything() {
		apicurio := registrytest.Start(t)
		url = apicurio.URL()
		all = append(all, &capture{
			name: "apicurio", tables: both, registry: apicurio.Native(), replacesNull: true,
			properties: converters("io.apicurio.registry.utils.converter.AvroConverter",
				map[string]string{"apicurio.registry.url": apicurio.Native(), "apicurio.registry.auto-register": "true"}),
		})
	}
	return append(all, &capture{
		name: "avro", tables: both, target: "postgres", registry: url,
		properties: converters("io.confluent.connect.avro.AvroConverter", map[string]string{
			"schema.registry.url": url, "ignore.default.for.nullables": "true",
		}),
	})
}

// documentedProperties returns the connector properties that docs/guides/libraries.md requires.
func documentedProperties(t *testing.T) (properties map[string]string) {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/guides/libraries.md")
	check(t, err)
	_, rest, _ := strings.Cut(string(page), "```json\n")
	block, _, _ := strings.Cut(rest, "```")
	check(t, json.Unmarshal([]byte("{"+block+"}"), &properties))
	return properties
}

// connectorProperties returns the properties of the index-th connector, which captures a database.
func connectorProperties(t *testing.T, server *mysqltest.Server, database string, index int) map[string]string {
	t.Helper()
	p := daemontest.Capturing(server, database, 1)
	maps.Copy(p, documentedProperties(t))
	maps.Copy(p, map[string]string{
		"database.hostname": server.Host, "database.port": fmt.Sprint(server.Port), "database.server.id": fmt.Sprint(7400 + index),
		"snapshot.mode": "initial",
	})
	return p
}

// startDaemon returns when all connectors have copied the tables.
func startDaemon(t *testing.T, s *shop, kafka *kafkatest.Cluster, captures []*capture, merged *shards) *daemontest.Daemon {
	t.Helper()
	connectors := map[string]map[string]string{"shards": merged.properties(t, len(captures))}
	for i, c := range captures {
		p := connectorProperties(t, s.server, s.name, i)
		maps.Copy(p, map[string]string{"topic.prefix": c.name, "provide.transaction.metadata": "true", "cdcd.context.headers": "requestId"})
		maps.Copy(p, c.properties)
		if c.registry != "" {
			delete(p, "value.converter.replace.null.with.default") // an option of JsonConverter
		}
		p["cdcd.contracts"] = c.addContract(s)
		connectors[c.name] = p
		for _, topic := range []string{c.topic(s, "orders"), c.topic(s, "stock"), c.published.topic(s, "orders"), c.name + ".transaction"} {
			kafka.CreateTopic(t, topic, 3, nil)
		}
	}
	d := daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap(), Connectors: connectors})
	d.Start()
	rows := len(s.query(t, "SELECT id FROM orders", "SELECT id FROM stock"))
	for _, c := range captures {
		d.Until(time.Minute, c.name+" has copied", func() bool {
			return len(kafka.Consume(t, c.topic(s, "orders"), c.topic(s, "stock"))) == rows
		})
	}
	return d
}

// addContract sets c.published and returns its contract.
func (c *capture) addContract(s *shop) string {
	c.published = &capture{name: c.name + "-contract", registry: c.registry, tables: []string{"orders"}}
	text := fmt.Sprintf(`topic: %s
table: %s.orders
key: [id]
fields:
  - {name: id, type: int64}
  - {name: customer, type: string, optional: true}
  - {name: status, type: string, optional: true}
  - {name: amount, type: "decimal(30,2)", optional: true}
`, c.published.topic(s, "orders"), s.name)
	if c.properties["decimal.handling.mode"] == "string" {
		text += "decimals: string"
	}
	return text
}

func (c *capture) topic(s *shop, table string) string { return c.name + "." + s.name + "." + table }

// read waits for the shop's last change, and reads all records.
func (c *capture) read(t *testing.T, s *shop, kafka *kafkatest.Cluster, d *daemontest.Daemon) {
	t.Helper()
	d.Until(time.Minute, c.name+" has the last change", func() bool {
		return slices.ContainsFunc(kafka.Consume(t, c.topic(s, "orders")), func(r kafkatest.Record) bool { return r.Header("requestId") != "" })
	})
	for _, table := range c.tables {
		c.changes = append(c.changes, kafka.Consume(t, c.topic(s, table))...)
	}
	slices.SortStableFunc(c.changes, func(a, b kafkatest.Record) int { return cmp.Compare(revision(a), revision(b)) })
	if c.published != nil {
		c.boundaries = kafka.Consume(t, c.name+".transaction")
		c.published.read(t, s, kafka, d)
	}
}

// revision is 0 where there is none, which the libraries refuse.
func revision(r kafkatest.Record) int64 {
	n, _ := strconv.ParseInt(r.Header("cdcd.revision"), 10, 64)
	return n
}
