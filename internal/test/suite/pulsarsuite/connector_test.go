package pulsarsuite

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

const (
	pulsarPrefix = "cdcd.sink.pulsar."
	waitLimit    = 30 * time.Second
)

// node is a Pulsar-only daemon and the database server that its connectors read.
type node struct {
	*suite
	*daemontest.Daemon

	server     *mysqltest.Server
	connectors []*connector
}

func (s *suite) startNode(t *testing.T, server *mysqltest.Server) *node {
	t.Helper()
	d := daemontest.New(t, daemontest.Config{Pulsar: map[string]string{"client.serviceUrl": s.broker.ServiceURL}})
	d.Start()
	d.Ready()
	return &node{suite: s, Daemon: d, server: server}
}

// connector is a connector with its own namespace.
type connector struct {
	*node

	t               *testing.T
	name, namespace string
	props           map[string]string
	messages        map[string][]message // the messages read so far, by topic
}

func (n *node) newConnector(t *testing.T, name string, props map[string]string) *connector {
	t.Helper()
	c := &connector{
		node: n, t: t, name: name, namespace: n.broker.Namespace(t),
		props: daemontest.WithoutKafka(props), messages: map[string][]message{},
	}
	c.props[pulsarPrefix+"namespace"] = c.namespace
	if c.props["header.converter"] == "" { // Kafka Connect's default, instead of Debezium Server's
		c.props["header.converter"] = "org.apache.kafka.connect.storage.SimpleHeaderConverter"
	}
	n.connectors = append(n.connectors, c)
	return c
}

// newDatabase creates a database, and returns a connector of the same name for it.
func (n *node) newDatabase(t *testing.T, name string) *connector {
	t.Helper()
	n.server.Exec(t, "CREATE DATABASE "+name+" CHARACTER SET utf8mb4")
	props := daemontest.Capturing(n.server, name, 1)
	props["database.hostname"], props["database.port"] = n.server.Host, fmt.Sprint(n.server.Port)
	props["database.server.id"] = fmt.Sprint(9000 + len(n.connectors))
	return n.newConnector(t, name, props)
}

// configure creates or updates the connector, with additional properties.
func (c *connector) configure(props map[string]string) {
	c.t.Helper()
	maps.Copy(c.props, props)
	body, err := json.Marshal(c.props)
	must(c.t, err)
	c.request(http.MethodPut, "/config", string(body))
}

func (c *connector) request(method, path, body string) {
	c.t.Helper()
	if code, response := c.Send(method, "/connectors/"+c.name+path, body); code/100 != 2 {
		c.t.Fatalf("%s: %s %s: %d %s", c.name, method, path, code, response)
	}
}

func (c *connector) exec(statements ...string) {
	c.t.Helper()
	c.server.Exec(c.t, append([]string{"USE " + c.name}, statements...)...)
}

// await polls cond, and fails the test as soon as the connector fails.
func (c *connector) await(description string, cond func() bool) {
	c.t.Helper()
	daemontest.Until(c.t, waitLimit, description+" in "+c.name, c.Done(), func() bool {
		if cond() {
			return true
		}
		if part := c.Part(c.name); part.Phase == "failed" && !cond() {
			c.t.Fatalf("%s failed: %s", c.name, part.Error)
		}
		return false
	})
}

// start creates the connector, and waits until it has chosen its position.
func (c *connector) start(props map[string]string) {
	c.t.Helper()
	c.configure(props)
	c.await("running", func() bool { return c.Part(c.name).Phase == "running" })
}

// stop waits until the connector has stopped, so that its topics are complete.
func (c *connector) stop() {
	c.t.Helper()
	c.request(http.MethodPut, "/stop", "")
	daemontest.Until(c.t, waitLimit, "stopped", c.Done(), func() bool {
		status, ok := c.Status()
		return ok && status.Connectors()[c.name].Phase == ""
	})
}

// tableTopic returns the topic of the table t.
func (c *connector) tableTopic() string { return c.name + "." + c.name + ".t" }

func (c *connector) qualify(topic string) string { return "public/" + c.namespace + "/" + topic }

// read returns all messages of a topic.
func (c *connector) read(topic string) []message {
	c.t.Helper()
	c.messages[topic] = append(c.messages[topic], c.callJava(c.t, "read", c.qualify(topic))...)
	return c.messages[topic]
}

// awaitMessage returns the first message of a topic whose value contains all substrings.
func (c *connector) awaitMessage(topic string, substrings ...string) (found message) {
	c.t.Helper()
	c.await(fmt.Sprintf("published to %s: %.80q", topic, substrings), func() bool {
	messages:
		for _, found = range c.read(topic) {
			for _, s := range substrings {
				if !strings.Contains(string(found.Value), s) {
					continue messages
				}
			}
			return true
		}
		return false
	})
	return found
}
