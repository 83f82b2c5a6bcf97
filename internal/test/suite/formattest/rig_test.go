package formattest

import (
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/registrytest"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// rig is the servers that tests share.
type rig struct {
	mysql    *mysqltest.Server
	kafka    *kafkatest.Cluster
	registry *registrytest.Registry
	ids      atomic.Int32 // of connectors
}

func newRig(t *testing.T) *rig {
	t.Helper()
	return &rig{
		registry: registrytest.Start(t), mysql: mysqltest.Shared(t, mysqltest.MySQL97),
		kafka: kafkatest.Start(t, kafkatest.Config{}),
	}
}

// connector are the properties of one that follows a database in JSON. Its topics have one
// partition each and begin with prefix.
func (r *rig) connector(prefix, database string) map[string]string {
	props := daemontest.Capturing(r.mysql, database, 1)
	maps.Copy(props, map[string]string{
		"database.hostname": r.mysql.Host, "database.port": fmt.Sprint(r.mysql.Port), "database.server.id": fmt.Sprint(7300 + r.ids.Add(1)),
		"topic.prefix": prefix, "topic.creation.default.partitions": "1",
	})
	return props
}

// avro has keys and values written as Avro, with a registry at an address.
func avro(props map[string]string, url string) map[string]string {
	for _, side := range []string{"key.converter", "value.converter"} {
		props[side] = "io.confluent.connect.avro.AvroConverter"
		props[side+".schema.registry.url"] = url
	}
	return props
}

// start runs a daemon until its connectors stream.
func (r *rig) start(t *testing.T, connectors map[string]map[string]string) *daemontest.Daemon {
	t.Helper()
	d := daemontest.New(t, daemontest.Config{Kafka: r.kafka.Bootstrap(), Connectors: connectors})
	d.Start()
	d.Until(time.Minute, "all stream", func() bool {
		s, ok := d.Status()
		for name := range connectors {
			ok = ok && s.Connectors()[name].Phase == "running"
		}
		return ok
	})
	return d
}

// mentions checks that a text has others in it.
func mentions(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(text, p) {
			t.Errorf("%q is not in: %s", p, text)
		}
	}
}
