package golden

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// StartServer starts a server with the version and the server ID of the recordings.
func StartServer(t *testing.T, mariaDB bool, flags ...string) *mysqltest.Server {
	t.Helper()
	version, id := mysqltest.MySQL97, "--server-id=1"
	if mariaDB {
		version, id = mysqltest.MariaDB1011, "--server-id=10"
	}
	return mysqltest.Start(t, version, mysqltest.Flags(append([]string{id}, flags...)...))
}

// LiveNames returns the cases to run against live servers. Unless all is set, it omits those
// that only vary the record format, which the replay of their recorded binlogs covers.
func LiveNames(t *testing.T, all bool) []string {
	t.Helper()
	names, err := Names()
	if err != nil {
		t.Fatal(err)
	}
	essential := []string{
		"basic", "ddl", "heartbeat", "maria_basic", "maria_ddl", "maria_types", "odd_names",
		"outbox_default", "outbox_expand", "partitions6", "regex_router", "row_image_minimal",
		"schema_mismatch_warn", "time_connect_negative_crash", "truncate_skip_none", "txmeta", "types",
	}
	return slices.DeleteFunc(append(names, "avro_snapshot"), func(name string) bool {
		return !all && !strings.Contains(name, "snapshot") && !slices.Contains(essential, name)
	})
}

// SetUp empties the server, runs setup.sql on conn, and returns the properties of a connector
// for that server. The caller runs run.sql on the same connection.
func (c *Case) SetUp(t *testing.T, server *mysqltest.Server, conn mysqltest.Execer) map[string]string {
	t.Helper()
	server.DropDatabases(t)
	// The executed GTID set must not be empty, because its size affects the positions.
	server.Exec(t, "CREATE DATABASE warm; FLUSH BINARY LOGS")
	if err := c.Run(t.Context(), conn, "setup.sql"); err != nil {
		t.Fatal(err)
	}
	props := StartRegistry(t, c).Config(c)
	props["name"] = c.Name
	props["database.hostname"], props["database.port"] = server.Host, fmt.Sprint(server.Port)
	props["database.user"], props["database.password"] = server.User, server.Password
	if props["signal.data.collection"] != "" {
		props["read.only"] = "false" // Debezium's default
	}
	return props
}

// Run runs one of the case's scripts, setup.sql or run.sql.
func (c *Case) Run(ctx context.Context, conn mysqltest.Execer, file string) error {
	text, err := c.SQL(file)
	if err != nil {
		return err
	}
	if _, err := conn.ExecContext(ctx, text); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// Signals returns the records of the signal topic.
func (c *Case) Signals() []Record { return c.Topic(c.Config["signal.kafka.topic"]) }

// LiveRecords returns the records that every run against a live server must produce.
func (c *Case) LiveRecords() []Record {
	ignored := []string{
		c.Config["schema.history.internal.kafka.topic"], c.Config["signal.kafka.topic"],
		"g_heartbeat.heartbeat.hb", "__debezium-heartbeat.g_heartbeat", // their counts depend on timing
	}
	if c.Name == "maria_types" || c.Name == "maria_basic" { // recorded beside another database
		ignored = append(ignored, c.Config["topic.prefix"])
	}
	return slices.DeleteFunc(c.Happened(slices.Clone(c.Records)), func(r Record) bool {
		return slices.Contains(ignored, r.Topic) || IsWindow(r)
	})
}

// LiveMask returns the mask for a comparison with [Case.LiveRecords].
func (c *Case) LiveMask() Mask {
	return Mask{
		Live: true, MariaDB: c.IsMariaDB(),
		Positions: slices.Contains([]string{"blocking_snapshot", "incr_snapshot", "incr_snapshot_readonly", "ddl", "ddl_noschema", "heartbeat"}, c.Name),
		Unordered: len(c.Signals()) > 0, // streaming continues during the snapshot
	}
}

// IsWindow reports whether r is a watermark in the signal table. Debezium writes two more than
// cdcd at the end of a snapshot.
func IsWindow(r Record) bool {
	return r.Value != nil && strings.Contains(*r.Value, `"type":"snapshot-window-`)
}

// Topics returns the distinct topics of the records.
func Topics(records []Record) (topics []string) {
	for _, r := range records {
		topics = append(topics, r.Topic)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}
