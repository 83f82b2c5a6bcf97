package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/connector/signal"
)

const warningsConnector = `{"name": "shop", "config": {"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "h",
	"database.user": "u", "database.server.id": "1", "value.converter.replace.null.with.default": "false"}}`

// writeNodeFiles writes cdcd.yaml, with one replacement, and a connector file.
func writeNodeFiles(t *testing.T, old, replacement string) (config, connector string) {
	t.Helper()
	const node = "node: {id: n1, data: data}\nhttp: {listen: '127.0.0.1:0'}\ncluster: {name: test, listen: '127.0.0.1:0'}\nkafka: {bootstrap.servers: '127.0.0.1:1'}\nconnectors: .\n"
	dir := t.TempDir()
	config, connector = filepath.Join(dir, "cdcd.yaml"), filepath.Join(dir, "shop.json")
	for path, text := range map[string]string{config: strings.Replace(node, old, replacement, 1), connector: warningsConnector} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return config, connector
}

func TestCheck_WeakSecret(t *testing.T) {
	for secret, want := range map[string]string{"aaaaaaaaaaaaaaaa": "easy to guess", "9f3c07d1a45be268": "", "${file:/missing}": ""} {
		config, connector := writeNodeFiles(t, "name: test", "name: test, secret: '"+secret+"'")
		var stdout, stderr strings.Builder
		err := run(t.Context(), []string{"check", "--config", config, connector}, &stdout, &stderr)
		if got := stderr.String(); err != nil || !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s: got %q, %v", secret, got, err)
		}
	}
}

func TestCheck_HidesInvalidAddresses(t *testing.T) {
	for _, edit := range [][2]string{
		{"127.0.0.1:0", "u:hunter2@127.0.0.1:0"},
		{"name: test", "name: test, peers: {n1: 'u:hunter2@127.0.0.1:1'}"},
		{"127.0.0.1:1", "u:hunter2,x@127.0.0.1:1"},
		{"127.0.0.1:1", "127.0.0.1:1?password=hunter2"},
	} {
		config, connector := writeNodeFiles(t, edit[0], edit[1])
		args := []string{"check", "--config", config, connector}
		var out strings.Builder
		if err := run(t.Context(), args, &out, &out); err == nil || strings.Contains(out.String()+err.Error(), "hunter2") {
			t.Errorf("%s: got %v\n%s", edit[1], err, &out)
		}
	}
}

func TestConnectorsApply_CommandKeepsUnprintableName(t *testing.T) {
	const name = "sh\u200bop"
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			_, _ = w.Write([]byte(`{"table.include.list": "a.c"}`))
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"tables": []string{"a.b"}, "commands": []string{signal.SnapshotCommand(name, "a.b")}})
	}))
	defer node.Close()
	_, connector := writeNodeFiles(t, "", "")
	var out strings.Builder
	if err := run(t.Context(), []string{"connectors", "apply", "--node", node.URL, connector}, &out, &out); err != nil {
		t.Fatal(err)
	}
	var report strings.Builder
	var results []fileResult
	err := run(t.Context(), []string{"connectors", "apply", "--json", "--node", node.URL, connector, connector + ".missing"}, &report, new(strings.Builder))
	if json.Unmarshal([]byte(report.String()), &results) != nil || err == nil || len(results) != 2 || results[0].Outcome != "changed" || results[1].Outcome != "failed" {
		t.Errorf("--json: %v\n%s", err, &report)
	}
	_, arguments, _ := strings.Cut(out.String(), "cdcd connectors signal ")
	word, _, _ := strings.Cut(arguments, " --type")
	if got, err := exec.Command("bash", "-c", "printf %s "+word).Output(); err != nil || string(got) != name {
		t.Errorf("the shell read %q, %v from:\n%s", got, err, &out)
	}
}
