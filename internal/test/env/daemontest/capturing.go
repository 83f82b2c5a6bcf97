package daemontest

import (
	"fmt"
	"maps"
	"strings"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

// TransactionTimeout is the Kafka transaction timeout that Capturing configures.
const TransactionTimeout = 20 * time.Second

// Capturing returns the properties of an exactly-once connector for a database, with the record
// format that package checker expects. The topic prefix is the database name. The caller must
// add the server's address and the connector's server ID.
func Capturing(server *mysqltest.Server, database string, replicas int) map[string]string {
	class := "io.debezium.connector.mysql.MySqlConnector"
	if server.Flavor == mysqltest.MariaDB {
		class = "io.debezium.connector.mariadb.MariaDbConnector"
	}
	return map[string]string{
		"connector.class":                            class,
		"database.user":                              server.User,
		"database.password":                          server.Password,
		"topic.prefix":                               database,
		"database.include.list":                      database,
		"snapshot.mode":                              "no_data",
		"include.schema.changes":                     "false",
		"key.converter":                              "org.apache.kafka.connect.json.JsonConverter",
		"value.converter":                            "org.apache.kafka.connect.json.JsonConverter",
		"key.converter.schemas.enable":               "false",
		"value.converter.schemas.enable":             "false",
		"topic.creation.default.partitions":          "3",
		"topic.creation.default.replication.factor":  fmt.Sprint(replicas),
		"topic.creation.default.min.insync.replicas": fmt.Sprint(max(1, replicas-1)),
		"cdcd.event.headers":                         "true",
		"producer.override.request.timeout.ms":       "5000",
		"producer.override.transaction.timeout.ms":   fmt.Sprint(TransactionTimeout.Milliseconds()),
	}
}

// WithoutKafka returns a copy of props without the Kafka settings that a Pulsar connector refuses.
func WithoutKafka(props map[string]string) map[string]string {
	props = maps.Clone(props)
	maps.DeleteFunc(props, func(name, _ string) bool {
		return strings.HasPrefix(name, "topic.creation.") || strings.HasPrefix(name, "producer.override.") ||
			strings.HasPrefix(name, "signal.kafka.")
	})
	return props
}
