package e2e

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

func TestMovedTopicsAndArchive(t *testing.T) {
	t.Parallel()
	const name, warning = "moved", "the new topic lacks the existing rows"
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Fake(t)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "INSERT INTO "+db+".t VALUES (1)")
	props := following(t, server, db, 7793, map[string]string{
		"name": name, "snapshot.mode": "initial", "topic.prefix": "first", "cdcd.archive.enabled": "true", "cdcd.archive.segment.ms": "100",
	})
	d := newDaemon(t, kafka.Bootstrap(), props)
	run := func(args ...string) string {
		t.Helper()
		out, err := d.Command(args...)
		if err != nil {
			t.Fatal(out, err)
		}
		return out
	}
	apply := func(property, value string) string {
		t.Helper()
		props[property] = value
		text, _ := json.Marshal(map[string]any{"name": name, "config": props})
		d.Write("apply.json", string(text))
		return run("connectors", "apply", filepath.Join(d.Dir, "apply.json"))
	}
	awaitStatus := func(text string, want bool) {
		t.Helper()
		d.Until(time.Minute, "the status of "+text, func() bool {
			out, _ := d.Command("status")
			return strings.Contains(out, text) == want
		})
	}
	awaitRow := func(prefix string) {
		t.Helper()
		d.Until(time.Minute, "the row under "+prefix, func() bool {
			records, _ := kafka.Read(t.Context(), prefix+"."+db+".t")
			return len(records) > 0
		})
	}
	d.Start()
	awaitRow("first")
	d.Logs("streaming")

	run("connectors", "delete", name)
	if out := apply("topic.prefix", "second"); !strings.Contains(out, "published: "+db+".t\n") || !strings.Contains(out, "cdcd snapshot") {
		t.Errorf("re-creating the connector printed:\n%s", out)
	}
	awaitStatus(warning, true)
	if !daemontest.Everything() {
		return
	}
	d.Stop()
	d.Start()
	awaitStatus(warning, true)
	d.streams(name)
	run("connectors", "signal", name, "--type", "execute-snapshot", "--data", `{"data-collections":["`+db+`.t"]}`)
	awaitRow("second")
	awaitStatus(warning, false)

	props["cdcd.snapshot.new.tables"] = "true"
	if out := apply("topic.prefix", "third"); strings.Contains(out, "warning") {
		t.Errorf("an edit with a backfill printed:\n%s", out)
	}
	awaitRow("third")

	apply("cdcd.archive.store.url", "file://"+t.TempDir())
	awaitStatus("archive of connector "+name+": the archive's store lacks the segments", true)
}
