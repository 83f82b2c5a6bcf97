package daemon

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// silentPort returns a loopback port that accepts connections and never responds.
func silentPort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	_, port, _ := net.SplitHostPort(l.Addr().String())
	return port
}

// startNode starts a daemon with the node and cluster sections in yaml, and with connector files.
func startNode(t *testing.T, yaml string, files map[string]property.Map, opts ...zap.Option) (*Daemon, Settings, *observer.ObservedLogs) {
	t.Helper()
	dir := folder{t, t.TempDir()}
	dir.write("cdcd.yaml", yaml+"http: {listen: '127.0.0.1:0'}\nconnectors: .\nkafka: {bootstrap.servers: '127.0.0.1:"+silentPort(t)+"'}\n")
	for name, props := range files {
		text, _ := json.Marshal(map[string]any{"name": name, "config": props})
		dir.write(name+".json", string(text))
	}
	core, logs := observer.New(zap.InfoLevel)
	s, err := LoadSettings(filepath.Join(dir.path, "cdcd.yaml"), zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	d, err := Start(t.Context(), s, zap.New(core, opts...))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Stop(t.Context()) })
	return d, s, logs
}

func singleYAML(t *testing.T, data string) string {
	t.Helper()
	return fmt.Sprintf("node: {id: n1, data: %q}\ncluster: {name: test, listen: %q, timing: wan}\n", data, daemontest.Address(t))
}

// TestUnfinalized_Files starts a node with an unchanged, a changed and a new file that all
// need a higher level.
func TestUnfinalized_Files(t *testing.T) {
	t.Parallel()
	data, port := levelOneDirectory(t), silentPort(t)
	older, newer := shopWith(property.Map{"database.port": port}), shopWith(property.Map{"database.port": port, "debezium.version": "3.7"})
	before := newRESTNode(t, data, nil).worker.node
	for name, props := range map[string]property.Map{"unchanged": newer, "changed": older} {
		text, _ := json.Marshal(props)
		if err := before.Apply(t.Context(), offsets.PutConnector{Connector: name, Config: text}); err != nil {
			t.Fatal(err)
		}
	}
	if err := before.Close(); err != nil {
		t.Fatal(err)
	}

	d, s, logs := startNode(t, singleYAML(t, data), map[string]property.Map{"unchanged": newer, "changed": newer, "new": newer})
	isNewer := func(name string) (yes bool) {
		d.node.Read(func(s *offsets.State) { yes = strings.Contains(string(s.Config(name)), "debezium.version") })
		return yes
	}
	refused := func(part string) bool {
		c, ok := d.Components()[part]
		return ok && strings.Contains(fmt.Sprint(c.Ready()), "cdcd cluster finalize")
	}
	if !isNewer("unchanged") || isNewer("changed") || isNewer("new") {
		t.Fatalf("stored with the newer property: unchanged %t, changed %t, new %t", isNewer("unchanged"), isNewer("changed"), isNewer("new"))
	}
	wait.Until(t, "/readyz names the refused files", func() bool { return refused("file of connector changed") && refused("connector new") })
	wait.Until(t, "the stored connector starts with a warning", func() bool {
		return logs.FilterMessageSnippet("older release").FilterField(zap.String("connector", "unchanged")).Len() > 0
	})

	client, err := cluster.Dial(t.Context(), s.Config.ClusterConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.Finalize(t.Context()); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the files are stored", func() bool {
		return isNewer("changed") && isNewer("new") && !refused("file of connector changed") && !refused("file of connector new")
	})
}

// TestStart_EditedFile restarts a node with one edited and one unchanged file, and delays the
// submission of the edited file. Only the unchanged connector may start in the meantime.
func TestStart_EditedFile(t *testing.T) {
	t.Parallel()
	data, port := t.TempDir(), silentPort(t)
	yaml, props := singleYAML(t, data), shopWith(property.Map{"database.port": port})
	files := map[string]property.Map{"edited": props, "unchanged": props}
	awaitBoth := func(t *testing.T, d *Daemon) {
		t.Helper()
		wait.Until(t, "both connectors run", func() bool { return len(d.runner.manager.Runs()) == 2 })
	}
	t.Run("first start", func(t *testing.T) {
		d, _, _ := startNode(t, yaml, files)
		awaitBoth(t, d)
	})

	var started map[string]startNote
	delaySubmission := zap.Hooks(func(e zapcore.Entry) error {
		if strings.Contains(e.Message, "file replaces the configuration") {
			wait.Until(t, "a connector starts", func() bool {
				started, _ = readStartNotes(data, startsFile)
				return len(started) > 0
			})
		}
		return nil
	})
	files["edited"] = shopWith(property.Map{"database.port": port, "column.exclude.list": "shop.customers.email"})
	d, _, _ := startNode(t, yaml, files, delaySubmission)
	if _, ok := started["unchanged"]; !ok || len(started) != 1 {
		t.Errorf("started before the edited file was stored: %v; want only the unchanged connector", started)
	}
	awaitBoth(t, d)
}

func TestAuditLog_IgnoresLogLevel(t *testing.T) {
	t.Parallel()
	d, _, logs := startNode(t, singleYAML(t, t.TempDir()), nil)
	send := func(method, path, body, proxy string) {
		r, _ := http.NewRequestWithContext(t.Context(), method, "http://"+d.Addr()+path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		if proxy != "" {
			r.Header.Set("Via", proxy)
		}
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
	}
	send(http.MethodPut, "/admin/loggers/root", `{"level":"OFF"}`, "")
	send(http.MethodPut, "/connectors/shop/topics/reset", "", "")
	send(http.MethodDelete, "/connectors/shop", "", "proxy")
	d.log.Error("suppressed")
	for message, want := range map[string]int{
		"a log level was changed over HTTP": 1, "a connector was changed over HTTP": 1, "unauthorized HTTP request rejected": 1, "suppressed": 0,
	} {
		if got := logs.FilterMessage(message).Len(); got != want {
			t.Errorf("%q is logged %d times, want %d", message, got, want)
		}
	}
}

// TestOwnKey_EmptyFile checks the file that a first start on a full disk used to leave.
func TestOwnKey_EmptyFile(t *testing.T) {
	dir := folder{t, t.TempDir()}
	path := filepath.Join(dir.path, secretFile)
	dir.write(secretFile, "")
	first, err := loadOrCreateKey(path)
	if err != nil {
		t.Fatal(err)
	}
	if second, err := loadOrCreateKey(path); err != nil || first.Digest("c", nil) != second.Digest("c", nil) {
		t.Errorf("the next start has another key: %v", err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	dir.write(secretFile, "short")
	if _, err := loadOrCreateKey(path); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("the error does not name the damaged file: %v", err)
	}
}
