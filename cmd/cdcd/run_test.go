package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/daemon"
)

// folder is a node that is alone, with a Kafka and with a database that never answers.
type folder struct {
	t    *testing.T
	path string
	port int

	password string
}

func newFolder(t *testing.T) folder {
	t.Helper()
	broker, err := startBroker("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = silent.Close() })
	f := folder{t: t, path: t.TempDir(), port: silent.Addr().(*net.TCPAddr).Port, password: "hidden"}
	f.write("cdcd.yaml", fmt.Sprintf("node: {id: n1, data: ./data}\nhttp: {listen: '127.0.0.1:0'}\ncluster: {name: test, listen: '127.0.0.1:0'}\nkafka: {bootstrap.servers: '%s'}\nconnectors: .\n",
		strings.Join(broker.ListenAddrs(), ",")))
	return f
}

func (f folder) write(name, text string) {
	f.t.Helper()
	if err := os.WriteFile(filepath.Join(f.path, name), []byte(text), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

// connector writes the file of a connector with a snapshot.mode.
func (f folder) connector(name, mode string) {
	f.t.Helper()
	f.write(name+".json", fmt.Sprintf(`{"name": %q, "config": {"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "127.0.0.1", "database.port": "%d",
		"database.server.id": "7", "database.user": "u", "database.password": %q, "snapshot.mode": %q}}`, name, f.port, f.password, mode))
}

// join makes the node one of several.
func (f folder) join(id, address, peers string) {
	f.t.Helper()
	text, err := os.ReadFile(filepath.Join(f.path, "cdcd.yaml"))
	if err != nil {
		f.t.Fatal(err)
	}
	f.write("cdcd.yaml", strings.NewReplacer("id: n1", "id: "+id, "listen: '127.0.0.1:0'}\nkafka", fmt.Sprintf("listen: %q, peers: %s}\nkafka", address, peers)).Replace(string(text)))
}

// starts runs the node while look asks it, and returns its log.
func (f folder) starts(look func(ask func(path string) string)) string {
	f.t.Helper()
	core, logs := observer.New(zap.ErrorLevel)
	log := zap.New(core)
	s, err := daemon.LoadSettings(filepath.Join(f.path, "cdcd.yaml"), log)
	if err != nil {
		f.t.Fatal(err)
	}
	d, err := daemon.Start(f.t.Context(), s, log)
	if err != nil {
		f.t.Fatal(err)
	}
	look(func(path string) string {
		if path == "" {
			var out strings.Builder
			if err := run(f.t.Context(), []string{"status", "--node", "http://" + d.Addr()}, &out, &out); err != nil {
				f.t.Error(err)
			}
			return out.String()
		}
		req, err := http.NewRequestWithContext(f.t.Context(), http.MethodGet, "http://"+d.Addr()+path, http.NoBody)
		if err != nil {
			f.t.Fatal(err)
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			f.t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			f.t.Fatal(err)
		}
		return string(text)
	})
	if err := d.Stop(f.t.Context()); err != nil {
		f.t.Error(err)
	}
	var text strings.Builder
	for _, e := range logs.All() {
		fmt.Fprintln(&text, e.Message, e.ContextMap())
	}
	return text.String()
}

func says(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(text, p) {
			t.Errorf("%s does not say %q:\n%s", what, p, text)
		}
	}
	if strings.Contains(text, "hidden") {
		t.Errorf("%s has a password:\n%s", what, text)
	}
}

// TestRun_RefusedFiles: a connector that is refused keeps no other from running, and one
// that the cluster has from running on.
func TestRun_RefusedFiles(t *testing.T) {
	f := newFolder(t)
	f.connector("good", "no_data")
	f.connector("wrong", "sometimes")
	f.connector("twice", "no_data")
	f.write("twice-old.json", `{"name": "twice", "config": {}}`)
	f.write("cut.json", `{"name": "cut", "config": {"database.password": "hidden",`)
	f.write("typed.json", `{"name": "typed", "config": {"database.password": {"x": "hidden"}}}`)
	problems := []string{"sometimes", "connector \"twice\" is also in", "cut.json: not a connector", "typed.json: database.password: want a string"}
	logged := f.starts(func(ask func(string) string) {
		says(t, "/readyz", ask("/readyz"), append(problems, "connector good: starting", "connector wrong: failed", "connector cut.json: failed", "connector typed: failed")...)
		says(t, "/status", ask("/status"), "\"connector wrong\": {\n      \"phase\": \"failed\"", "\"connector cut.json\": {\n      \"phase\": \"failed\"")
		says(t, "cdcd status", ask(""), append(problems, "\ngood ", "\nwrong               n1    failed\n", "\ncut.json            n1    failed\n")...)
	})
	says(t, "the log", logged, problems...)

	f.connector("good", "perhaps")
	f.starts(func(ask func(string) string) {
		says(t, "/readyz", ask("/readyz"), "connector good: starting", "file of connector good: the file was rejected, so the stored configuration remains in use", "perhaps")
		says(t, "cdcd status", ask(""), "\ngood       running", "perhaps")
	})
}
