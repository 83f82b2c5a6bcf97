package clustertest

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/daemon"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// TestRewind rewinds across an ALTER TABLE on each node, and changes the connector during a search.
func TestRewind(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	r := &rig{t: t, kafka: kafkatest.Start(t, kafkatest.Config{}), server: mysqltest.Start(t, mysqltest.MySQL97)}
	r.db = r.server.Database(t)
	table, props := r.db+".t", daemontest.Capturing(r.server, r.db, 1)
	props["database.server.id"], props["database.hostname"], props["database.port"] = "7001", r.server.Host, fmt.Sprint(r.server.Port)
	r.kafka.CreateTopic(t, r.topic("t"), 1, nil)
	r.server.Exec(t, "CREATE TABLE "+table+" (id INT PRIMARY KEY, a INT)")
	r.Cluster = New(t, Config{Kafka: r.kafka, MySQL: r.server, Connectors: map[string]map[string]string{r.db: props}})
	r.Start()
	r.owner().Logs(`"streaming"`)
	at := time.Now().Add(time.Hour)
	to := at.Format(time.RFC3339)
	r.server.Exec(t, fmt.Sprint("SET original_commit_timestamp=", at.UnixMicro()), "INSERT INTO "+table+" VALUES (1, 1)",
		"ALTER TABLE "+table+" CHANGE a b INT", "INSERT INTO "+table+" VALUES (2, 2)")
	expectRuns := func(runs int) {
		t.Helper()
		var records []kafkatest.Record
		r.Until(30*time.Second, "the rows are published", func() bool {
			records, _ = r.kafka.Read(t.Context(), r.topic("t"))
			return len(records) >= 2*runs
		})
		for i, record := range records {
			if want := []string{`{"id":1,"a":1}`, `{"id":2,"b":2}`}[i%2]; i >= 2*runs || !strings.Contains(string(record.Value), want) {
				t.Errorf("unexpected record %d after %d runs: %s", i, runs, record.Value)
			}
		}
	}
	stop := func() {
		r.verb(r.Nodes[0], "stop")
		r.awaitStopped(20*time.Second, r.db)
	}
	expectRuns(1)
	for i, n := range r.Nodes {
		stop()
		args := []string{"offsets", "reset", "--connector", r.db, "--to", to, "--yes"}
		if i > 0 {
			n.Write("offsets.json", fmt.Sprintf(`{"offsets": [{"partition": {"server": %q}, "offset": {"time": %q}}]}`, r.db, to))
			args = []string{"connectors", "offsets", r.db, "--set", filepath.Join(n.Dir, "offsets.json")}
		}
		if out, err := n.Command(args...); err != nil {
			t.Fatalf("%s: %v: %s", args, err, out)
		}
		r.verb(n, "resume")
		expectRuns(i + 2)
	}

	n := r.Nodes[0]
	configure := func(tables string) {
		props["table.include.list"] = tables
		if code, body := n.Configure(r.db, props); code >= 300 {
			t.Fatal(body)
		}
	}
	configure(table)
	for name, change := range map[string]func(){
		"resume":      func() { r.verb(n, "resume"); r.owner() },
		"reconfigure": func() { configure(table + ",other.t") },
	} {
		stop()
		stored, err := daemon.Edit(t.Context(), filepath.Join(n.Dir, "cdcd.yaml"), r.db, zap.NewNop())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = stored.Close() })
		plan, err := stored.Plan(t.Context(), connector.Target(to))
		if err != nil {
			t.Fatal(err)
		}
		change()
		if err := stored.Apply(t.Context(), plan); err == nil {
			t.Errorf("%s: an outdated plan was stored", name)
		}
	}
}
