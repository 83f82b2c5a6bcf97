package e2e

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/golden"
)

// The golden cases once more, on live servers: the same SQL gives the same
// records. setup.sql, then the connector, then run.sql, as they were recorded.
func TestGolden_Live(t *testing.T) {
	t.Parallel()
	bench := t // outlives a case
	kafka := kafkatest.Start(t, kafkatest.Config{})
	servers := map[bool]*mysqltest.Server{}
	golden.Each(t, golden.LiveNames(t, daemontest.Everything()), func(t *testing.T, c *golden.Case) {
		t.Helper()
		maria := c.IsMariaDB()
		if servers[maria] == nil {
			servers[maria] = golden.StartServer(bench, maria)
		}
		liveCase(t, c, servers[maria], kafka)
	})
}

func liveCase(t *testing.T, c *golden.Case, server *mysqltest.Server, kafka *kafkatest.Cluster) {
	t.Helper()
	conn := session(t, server)
	createSignalTopic(t, c, kafka)
	d := newDaemon(t, kafka.Bootstrap(), c.SetUp(t, server, conn))
	d.Start()
	d.Ready()
	ran := make(chan error, 1)
	go func() { ran <- c.Run(t.Context(), conn, "run.sql") }()
	send(t, d, kafka, c, c.Signals())
	if err := <-ran; err != nil {
		t.Fatal(err)
	}

	want := c.LiveRecords()
	var got []golden.Record
	d.Until(30*time.Second, "all records arrived", func() bool {
		records, err := kafka.Read(t.Context(), golden.Topics(want)...)
		got = slices.DeleteFunc(golden.Of(records), golden.IsWindow)
		for i := range got {
			var unreadable error
			got[i], unreadable = c.Readable(got[i])
			err = errors.Join(err, unreadable)
		}
		return err == nil && len(got) >= len(want) // topics come with their first record
	})
	if diff := c.LiveMask().Diff(want, got); diff != "" {
		t.Error(diff)
	}
	d.Stop()
}

// session returns one connection: what the files set holds for what follows.
func session(t *testing.T, server *mysqltest.Server) *sql.Conn {
	t.Helper()
	conn, err := server.DB(t).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func execute(t *testing.T, conn *sql.Conn, text string) {
	t.Helper()
	if _, err := conn.ExecContext(context.WithoutCancel(t.Context()), text); err != nil {
		t.Fatalf("%.100s: %v", text, err)
	}
}

func executeFile(t *testing.T, conn *sql.Conn, c *golden.Case, file string) {
	t.Helper()
	if err := c.Run(t.Context(), conn, file); err != nil {
		t.Fatal(err)
	}
}
