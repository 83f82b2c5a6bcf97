package e2e

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// governs runs cdcd connectors, which must succeed.
func (d *daemon) governs(args ...string) string {
	d.t.Helper()
	out, err := d.Command(append([]string{"connectors"}, args...)...)
	if err != nil {
		d.t.Fatalf("cdcd connectors %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// asks sends a request as a tool for Kafka Connect does.
func (d *daemon) asks(method, path string, code int, body string) {
	d.t.Helper()
	if got, text := d.Do(method, path); got != code || strings.TrimSpace(text) != body {
		d.t.Fatalf("%s %s: %d %s, not %d %s", method, path, got, text, code, body)
	}
}

// shows waits until an answer is so: nodes tell the leader of connectors once a
// second.
func (d *daemon) shows(path, body string) {
	d.t.Helper()
	d.Until(20*time.Second, body, func() bool {
		_, got := d.Get(path)
		return strings.TrimSpace(got) == body
	})
}

// rests waits until the connector runs nowhere, and is wanted like that.
func (d *daemon) rests(target string) {
	d.t.Helper()
	d.Until(20*time.Second, target, func() bool {
		s, ok := d.Status()
		c := s.Cluster.Connectors["it"]
		_, runs := s.Connectors()["it"]
		return ok && !runs && c.Target == target && c.Node == ""
	})
}

// restarts ends the daemon in order and starts it again.
func (d *daemon) restarts() {
	d.t.Helper()
	d.halt()
	d.Start()
	d.Ready()
}

// A connector is paused, stopped, resumed and deleted by both ways, and what a
// restart with its file must not undo is not undone. Nothing is lost or doubled.
func TestGovern(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db, kafka := server.Database(t), kafkatest.Fake(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY, note TEXT)")
	props := following(t, server, db, 7791, nil)
	d := newDaemon(t, kafka.Bootstrap(), props)
	d.discreet()
	d.Start()
	d.streams("it")
	topic := "it." + db + ".t"
	insert(t, server, db+".t", 1)
	d.delivers(kafka, topic, map[string]int{"1": 1})

	d.governs("pause", "it")
	d.rests("paused")
	insert(t, server, db+".t", 2)
	d.restarts()
	d.rests("paused")
	d.asks(http.MethodPut, "/connectors/it/resume", 202, "")
	d.delivers(kafka, topic, map[string]int{"1": 1, "2": 1})
	d.streams("it")
	d.shows("/connectors/it/status",
		`{"name":"it","connector":{"state":"RUNNING","worker_id":"n1","version":"3.6.1.Final"},"tasks":[{"id":0,"state":"RUNNING","worker_id":"n1","version":"3.6.1.Final"}],"type":"source"}`)

	d.asks(http.MethodPut, "/connectors/it/stop", 204, "")
	d.rests("stopped")
	d.shows("/connectors/it/status", `{"name":"it","connector":{"state":"STOPPED","worker_id":"n1","version":"3.6.1.Final"},"tasks":[],"type":"source"}`)
	if out := d.governs("list"); !strings.Contains(out, "stopped") {
		t.Errorf("the list is %s", out)
	}
	d.governs("resume", "it")
	d.streams("it")

	d.governs("delete", "it")
	d.asks(http.MethodGet, "/connectors", 200, `[]`)
	d.restarts()
	d.asks(http.MethodDelete, "/connectors/it", 404, `{"error_code":404,"message":"Connector it not found"}`)
	insert(t, server, db+".t", 3)
	props["max.batch.size"] = "1000"
	d.Connector("it", props)
	d.restarts()
	d.asks(http.MethodGet, "/connectors", 200, `["it"]`)
	d.delivers(kafka, topic, map[string]int{"1": 1, "2": 1, "3": 1})
	d.applies(props)
}

// applies changes the connector by its file, and looks at what has come of it.
func (d *daemon) applies(props map[string]string) {
	d.t.Helper()
	file := filepath.Join(d.Dir, "connectors.d", "it.json")
	says := func(want string, args ...string) {
		d.t.Helper()
		if out := d.governs(args...); !strings.Contains(out, want) {
			d.t.Errorf("cdcd connectors %s: %s, want %s", strings.Join(args, " "), out, want)
		}
	}
	says("it: unchanged\n", "apply", file)
	props["max.batch.size"] = "3000"
	d.Connector("it", props)
	says("it: would be changed: max.batch.size\n", "apply", "--dry-run", file)
	says("max.batch.size=1000\n", "show", "it")
	says("database.password=********\n", "show", "it")
	says("database.password="+props["database.password"]+"\n", "show", "--show-secrets", "it")
	says("it: changed: max.batch.size\n", "apply", file)
	says("max.batch.size=3000\n", "show", "it")
	says(`"server": "it"`, "offsets", "it")
	says("it: valid\n", "validate", file)
	props["tasks.max"] = "2"
	d.Connector("it", props)
	if out, err := d.Command("connectors", "validate", file); err == nil || !strings.Contains(out, "it: tasks.max: ") {
		d.t.Errorf("cdcd connectors validate: %v %s", err, out)
	}
	d.governs("delete", "it")
	delete(props, "tasks.max")
	d.Connector("it", props)
	says("it: created\n", "apply", file)
}
