package e2e

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// TestScripted runs the cases of testdata/scripted, whose README describes the format. They
// run one after the other, so that they reuse the same servers.
func TestScripted(t *testing.T) {
	t.Parallel()
	runScriptedCases(t, false)
}

// TestScripted_MainJob runs the cases that belong to make test.
func TestScripted_MainJob(t *testing.T) {
	t.Parallel()
	runScriptedCases(t, true)
}

func isMainJobCase(name string) bool {
	return slices.Contains([]string{
		"checksum-tool-statement", "emoji-label-full-metadata", "mariadb-added-json-column", "snapshot-after-charset-change", "snapshot-after-new-label",
	}, name)
}

func runScriptedCases(t *testing.T, mainJob bool) {
	t.Helper()
	files, err := filepath.Glob("../../../../testdata/scripted/*/connector.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no cases: %v", err)
	}
	for _, file := range files {
		if dir := filepath.Dir(file); isMainJobCase(filepath.Base(dir)) == mainJob {
			t.Run(filepath.Base(dir), func(t *testing.T) { (&scriptedCase{t: t, dir: dir}).run() })
		}
	}
}

// scriptedCase is one running case.
type scriptedCase struct {
	t   *testing.T
	dir string

	source, replica *mysqltest.Server // replica is nil if the connector reads the source
	followed        *mysqltest.Server
	kafka           *kafkatest.Cluster
	daemon          *daemontest.Daemon
	props           map[string]string
}

const (
	scriptedConnector = "it"
	scriptedTimeout   = time.Minute
)

func (c *scriptedCase) run() {
	t := c.t
	want := parseExpectations(t, c.read("expected.jsonl"))
	c.props = c.startServers()
	c.runScript(c.read("setup.sql"))

	c.daemon = daemontest.New(t, daemontest.Config{Kafka: c.kafka.Bootstrap()})
	c.daemon.Start()
	c.daemon.Ready()
	if code, body := c.daemon.Configure(scriptedConnector, c.props); code != http.StatusCreated {
		if want.refusal == nil || !want.refusal.MatchString(body) {
			t.Errorf("the configuration is refused: %d %s", code, body)
		}
		return
	}
	c.await("the connector streams", func() bool { return strings.Contains(c.daemon.Log.String(), "streaming") })

	script, afterwards, _ := strings.Cut(c.read("run.sql"), "-- afterwards\n")
	c.runScript(script)
	c.awaitBinlogEnd()
	for _, pattern := range want.messages {
		c.await("the log or /readyz matches "+pattern.String(), func() bool {
			_, readiness := c.daemon.Get("/readyz")
			return pattern.MatchString(readiness + c.daemon.Log.String())
		})
	}
	c.daemon.Stop()
	c.kafka.Settle(t)
	want.compare(t, c.records())
	c.runScript(afterwards)
}

func (c *scriptedCase) read(file string) string {
	c.t.Helper()
	text, err := os.ReadFile(filepath.Join(c.dir, file))
	if err != nil {
		c.t.Fatal(err)
	}
	return string(text)
}

// startServers starts what the case needs and returns the connector's properties.
func (c *scriptedCase) startServers() map[string]string {
	t := c.t
	text := c.read("connector.json")
	if strings.Contains(text, "http://registry") {
		text = strings.ReplaceAll(text, "http://registry", startMockRegistry(t))
	}
	var own map[string]string
	if err := json.Unmarshal([]byte(text), &own); err != nil {
		t.Fatalf("connector.json: %v", err)
	}
	version := mysqltest.MySQL97
	if own["database.hostname"] == "mariadb" {
		version = mysqltest.MariaDB1011
	}
	c.kafka, c.source = kafkatest.Fake(t), mysqltest.Start(t, version, mysqltest.Own())
	c.followed = c.source
	if own["database.hostname"] == "replica" {
		c.replica = mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--server-id=2", "--log-slave-updates"))
		c.replica.Follow(t, c.source)
		c.followed = c.replica
	}
	props := map[string]string{"database.server.id": "7001", "topic.creation.default.partitions": "1", "topic.creation.default.replication.factor": "1"}
	maps.Copy(props, own)
	maps.Copy(props, map[string]string{
		"database.hostname": c.followed.Host, "database.port": strconv.Itoa(c.followed.Port),
		"database.user": c.followed.User, "database.password": c.followed.Password,
	})
	return props
}

// startMockRegistry returns the URL of a mock of Apicurio Registry that accepts every schema.
// The real one takes longer to start than all cases take to run.
func startMockRegistry(t *testing.T) string {
	t.Helper()
	var ids atomic.Int64
	mux := http.NewServeMux()
	mux.HandleFunc("POST /apis/registry/v2/groups/default/artifacts", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"globalId":%[1]d,"contentId":%[1]d}`, ids.Add(1))
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

// runScript runs the statements and directives of a script.
func (c *scriptedCase) runScript(script string) {
	t := c.t
	sessions := map[string]*sql.Conn{"source": session(t, c.source)}
	if c.replica != nil {
		sessions["replica"] = session(t, c.replica)
	}
	current := sessions["source"]
	var statements strings.Builder
	flush := func() {
		if text := strings.TrimSpace(statements.String()); text != "" {
			execute(t, current, text)
		}
		statements.Reset()
	}
	for line := range strings.Lines(script) {
		directive, ok := strings.CutPrefix(strings.TrimSpace(line), "-- ")
		if !ok {
			statements.WriteString(line)
			continue
		}
		flush()
		switch name, argument, _ := strings.Cut(directive, ": "); {
		case name == "on" && sessions[argument] != nil:
			current = sessions[argument]
		case name == "replica catches up" && c.replica != nil:
			c.replica.CatchUp(t, c.source)
		case name == "records":
			n, err := strconv.Atoi(argument)
			if err != nil {
				t.Fatalf("directive %q: %v", directive, err)
			}
			c.await(directive, func() bool { return len(c.records()) >= n })
		case name == "signal":
			if code, body := c.daemon.Post("/connectors/"+scriptedConnector+"/signals", argument); code/100 != 2 {
				t.Fatalf("directive %q: %d %s", directive, code, body)
			}
		case name == "after the failure":
			c.reconfigureAfterFailure(argument)
		case name == "connector":
			c.control(argument)
		default:
			t.Fatalf("unsupported directive %q", directive)
		}
	}
	flush()
}

// control stops or resumes the connector, and waits until it has done so.
func (c *scriptedCase) control(action string) {
	if code, body := c.daemon.Do(http.MethodPut, "/connectors/"+scriptedConnector+"/"+action); code/100 != 2 {
		c.t.Fatalf("%s: %d %s", action, code, body)
	}
	c.await("connector: "+action, func() bool {
		status, ok := c.daemon.Status()
		return ok && (status.Connectors()[scriptedConnector].Phase == "running") == (action == "resume")
	})
}

// reconfigureAfterFailure waits until the connector has failed, and then adds the properties in a
// JSON object.
func (c *scriptedCase) reconfigureAfterFailure(properties string) {
	c.daemon.AwaitFailure(scriptedTimeout, scriptedConnector)
	if err := json.Unmarshal([]byte(properties), &c.props); err != nil {
		c.t.Fatalf("%s: %v", properties, err)
	}
	if code, body := c.daemon.Configure(scriptedConnector, c.props); code != http.StatusOK {
		c.t.Fatalf("%s: %d %s", properties, code, body)
	}
	c.daemon.Until(scriptedTimeout, "the connector runs again", func() bool { return c.daemon.Part(scriptedConnector).Phase == "running" })
}

// await polls a condition, and fails the test at once if the connector fails.
func (c *scriptedCase) await(what string, cond func() bool) {
	c.t.Helper()
	c.daemon.Until(scriptedTimeout, what, func() bool {
		if p := c.daemon.Part(scriptedConnector); p.Phase == "failed" {
			c.t.Fatalf("the connector failed: %s", p.Error)
		}
		return cond()
	})
}

// awaitBinlogEnd waits until the connector has committed the server's last transaction.
func (c *scriptedCase) awaitBinlogEnd() {
	all := strings.Split(executed(c.t, c.followed), ",")
	last := regexp.MustCompile(`:.*[:-]|:`)
	c.await("the connector reaches the end of the binlog", func() bool {
		_, read, _ := strings.Cut(strings.TrimSuffix(c.daemon.Part(scriptedConnector).Position, ")"), "(")
		// Only the last number of each source is compared: a gap must show as missing records.
		return slices.EqualFunc(strings.Split(read, ","), all, func(a, b string) bool {
			return last.ReplaceAllString(a, ":") == last.ReplaceAllString(b, ":")
		})
	})
}

// records returns the committed records of all topics but the connector's own.
func (c *scriptedCase) records() []kafkatest.Record {
	return slices.DeleteFunc(c.kafka.Consume(c.t), func(r kafkatest.Record) bool { return strings.HasPrefix(r.Topic, "__") })
}
