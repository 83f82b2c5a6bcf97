package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// fault breaks one connector, whose name is also that of its database.
type fault struct {
	name       string
	properties map[string]string
	statements []string // run while it streams
	// The expected decisions. want has the phase, the code, the link and the class.
	want, commands string
	marks          []string
}

func listFaults(t *testing.T, server *mysqltest.Server) []fault {
	t.Helper()
	closed := daemontest.Address(t)
	_, closedPort, _ := strings.Cut(closed, ":")
	conflict := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"error_code":409,"message":"incompatible"}`, http.StatusConflict)
	}))
	t.Cleanup(conflict.Close)
	avro := func(url string) map[string]string {
		return map[string]string{"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": url}
	}
	insert := []string{"INSERT INTO t VALUES (1, 'a')"}
	const reset = "connectors stop, offsets reset, connectors resume, verify"
	return []fault{
		{name: "password", properties: map[string]string{"database.password": "wrong"}, want: "starting source.login Binlog login"},
		{name: "port", properties: map[string]string{"database.port": closedPort}, want: "starting source.unreachable Binlog source"},
		{name: "privilege", properties: login(t, server, "weak", "SELECT"), want: "failed server.privileges Binlog fatal"},
		{name: "initial", properties: map[string]string{"database.initial.statements": "SET nothing = 1"}, want: "failed source.statement Binlog fatal"},
		{
			name: "override", want: "failed snapshot.select  fatal",
			properties: map[string]string{
				"snapshot.mode": "initial", "snapshot.select.statement.overrides": "override.t", "snapshot.select.statement.overrides.override.t": "SELECT * FROM override.gone",
			},
		},
		{name: "conflict", properties: avro(conflict.URL), want: "failed registry.refused Registry fatal"},
		{
			name: "statement", statements: append([]string{"SET binlog_format = STATEMENT"}, insert...),
			want: "failed binlog.statement-format Binlog fatal", commands: reset,
		},
		{
			name: "unlogged", want: "failed table.definition Binlog fatal", commands: "connectors stop, schema set, connectors resume", marks: []string{"t values"},
			statements: []string{"SET sql_log_bin = 0", "ALTER TABLE t ADD n INT", "SET sql_log_bin = 1", "INSERT INTO t VALUES (1, 'a', 1)", "ALTER TABLE t ADD m INT"},
		},
		{
			name: "contract", statements: []string{"ALTER TABLE t DROP v"}, want: "failed contract.broken  fatal",
			properties: map[string]string{"cdcd.contracts": "topic: c.v1\ntable: contract.t\nkey: [id]\nfields: [{name: id, type: int64}, {name: v, type: string, optional: true}]"},
		},
		{
			name: "large", statements: []string{"INSERT INTO t VALUES (1, REPEAT('a', 5000))"}, want: "failed kafka.too-large Target fatal",
			properties: map[string]string{"topic.creation.default.max.message.bytes": "2000", "producer.override.compression.type": "none"},
		},
		// These are stopped until the others have failed.
		{name: "purged", want: "failed position.purged Binlog fatal"},
		{name: "restored", want: "failed position.restored Binlog fatal", commands: reset, marks: []string{"all source"}},
	}
}

// TestProblems_DoNotDependOnMessages checks the retries, marks, remedies and HTTP statuses for various faults.
// Its long form requires the same ones from a build whose messages are only codes.
func TestProblems_DoNotDependOnMessages(t *testing.T) {
	t.Parallel()
	want, message := observeProblems(t, "")
	if !strings.Contains(message, "no longer has this part of its binlog") {
		t.Errorf("got the error %q", message)
	}
	t.Run("reworded", func(t *testing.T) {
		daemontest.SkipUnlessEverything(t)
		got, message := observeProblems(t, daemontest.BuildReworded(t))
		if strings.Contains(message, "no longer") || !strings.Contains(message, "position.purged") {
			t.Errorf("the error is not reworded: %q", message)
		}
		for name, remedy := range want {
			if got[name] != remedy {
				t.Errorf("%s: got the remedy\n%s\nwant\n%s", name, got[name], remedy)
			}
		}
	})
}

// observeProblems returns the remedies of the faults, and the error for a purged position.
func observeProblems(t *testing.T, binary string) (remedies map[string]string, purged string) {
	t.Helper()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	faults, connectors := listFaults(t, server), map[string]map[string]string{}
	for i, f := range faults {
		server.Exec(t, "CREATE DATABASE `"+f.name+"`", "CREATE TABLE `"+f.name+"`.t (id INT PRIMARY KEY, v TEXT)")
		connectors[f.name] = following(t, server, f.name, 8701+i, map[string]string{"topic.prefix": f.name, "snapshot.mode": "no_data"})
		maps.Copy(connectors[f.name], f.properties)
	}
	d := daemontest.New(t, daemontest.Config{Binary: binary, Kafka: kafkatest.Fake(t).Bootstrap(), Connectors: connectors})
	d.Start()
	control := func(name, action, phase string) {
		d.Until(20*time.Second, "the node accepts requests", func() bool {
			code, _ := d.Do(http.MethodPut, "/connectors/"+name+"/"+action)
			return code < http.StatusMultipleChoices
		})
		d.Until(20*time.Second, name+" is "+phase, func() bool { return d.Part(name).Phase == phase })
	}
	control("purged", "resume", "running")
	control("restored", "resume", "running")
	checkRefusals(t, d, "purged")
	control("purged", "stop", "")

	remedies = map[string]string{}
	for _, f := range faults {
		switch {
		case f.name == "purged":
			server.Exec(t, "INSERT INTO restored.t VALUES (1, 'a')", "FLUSH BINARY LOGS")
			d.Until(time.Minute, "the binlog is purged", func() bool {
				server.Exec(t, "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
				files, err := server.Binlogs()
				return err == nil && len(files) == 1
			})
			control(f.name, "resume", "failed")
		case f.name == "restored":
			control(f.name, "stop", "")
			server.Exec(t, "RESET BINARY LOGS AND GTIDS", "INSERT INTO restored.t VALUES (2, 'a')")
			control(f.name, "resume", "failed")
		case f.statements != nil:
			control(f.name, "resume", "running")
			control(f.name, "stop", "") // it must not read a definition between the statements
			server.Exec(t, append([]string{"USE `" + f.name + "`"}, f.statements...)...)
			control(f.name, "resume", "failed")
		}
		remedies[f.name] = f.check(t, d)
	}
	return remedies, d.Part("purged").Error
}

var (
	advisedCommand = regexp.MustCompile(`cdcd ((?:offsets|schema|connectors) \w+|verify) (\w+)`)
	pageRemedy     = regexp.MustCompile(`(?s)<div id="remedy">.*?</section>`)
)

// check compares the decisions with the expected ones, and returns the remedies of the page and cdcd status.
func (f fault) check(t *testing.T, d *daemontest.Daemon) (remedy string) {
	t.Helper()
	var p daemontest.Placement
	var page string
	d.Until(20*time.Second, f.name+" reports its error", func() bool {
		s, _ := d.Status()
		_, page = d.Get("/ui/connector?name=" + f.name)
		p = s.Cluster.Connectors[f.name]
		state := map[string]string{"failed": "failed", "starting": "retrying"}[p.Phase]
		return p.Error != "" && strings.HasPrefix(f.want, p.Phase) && strings.Contains(page, `">`+state+"</span>")
	})
	_, metrics := d.Get("/metrics")
	var classes, commands []string
	for _, m := range regexp.MustCompile(`cdcd_errors_total\{class="(\w+)",connector="`+f.name+`"\} [1-9]`).FindAllStringSubmatch(metrics, -1) {
		classes = append(classes, m[1])
	}
	if got := fmt.Sprintf("%s %s %s %s", p.Phase, p.Run.Cause.Code, p.Run.FailedLink, strings.Join(classes, " ")); got != f.want {
		t.Errorf("%s: got %q, want %q: %s", f.name, got, f.want, p.Error)
	}
	for _, m := range advisedCommand.FindAllStringSubmatch(p.Error, -1) {
		if m[2] == f.name && !slices.Contains(commands, m[1]) {
			commands = append(commands, m[1])
		}
	}
	if got := strings.Join(commands, ", "); got != f.commands {
		t.Errorf("%s: got the commands %q, want %q: %s", f.name, got, f.commands, p.Error)
	}
	d.AwaitMarks(f.name, f.marks...)
	out, _ := d.Command("status", f.name) // it fails with the connector
	_, printed, _ := strings.Cut(out, "What to do: ")
	printed, _, _ = strings.Cut(printed, "on the status page")
	// The error for a purge links to a procedure, which replaces the printed remedy.
	shown := pageRemedy.FindString(page)
	if !strings.Contains(shown, "Runbook: ") || strings.Contains(shown, "has no entry") || (printed == "") != (f.name == "purged") {
		t.Errorf("%s: the page shows %q, and cdcd status prints:\n%s", f.name, shown, out)
	}
	return shown + printed
}

// checkRefusals needs a streaming connector.
func checkRefusals(t *testing.T, d *daemontest.Daemon, name string) {
	t.Helper()
	f := func(body string, wantStatus int, want string) {
		t.Helper()
		if code, got := d.Post("/connectors/"+name+"/signals", body); code != wantStatus || !strings.Contains(got, want) {
			t.Errorf("%s: got %d %s, want %d with %s", body, code, got, wantStatus, want)
		}
	}
	const snapshot = `{"type":"execute-snapshot","data":{"data-collections":["other.t"]}}`
	f(snapshot, http.StatusBadRequest, `"cause":{"code":"request.signal-refused","subject":"other.t"}`)
	d.Do(http.MethodPut, "/connectors/"+name+"/pause")
	d.Until(time.Minute, "the connector is paused", func() bool { return d.Part(name).Phase == "" })
	f(snapshot, http.StatusConflict, `"cause":{"code":"request.not-streaming"}`)
}
