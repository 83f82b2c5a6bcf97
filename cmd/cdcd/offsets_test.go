package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestOffsets_NeedNoOtherSecrets: an operator's shell has not what the daemon's
// supervisor gives. The command gets as far as to the data folder, which is none.
func TestOffsets_NeedNoOtherSecrets(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	connector := func(name, user string) {
		write(name+".json", `{"name":"`+name+`","config":{"connector.class":"MySql","topic.prefix":"p","database.hostname":"h","database.server.id":"1",
			"database.user":"`+user+`","database.password":"${env:CDCD_NONE}"}}`)
	}
	connector("a", "u")
	connector("b", "${env:CDCD_NONE}")
	write("refused.json", `{"name":"refused"}`)
	write("cdcd.yaml", `{node: {id: n1, data: ./data}, http: {listen: "127.0.0.1:0"}, cluster: {name: c, listen: "127.0.0.1:0"}, kafka: {bootstrap.servers: "127.0.0.1:1"}, connectors: .}`)
	f := func(want string, args ...string) {
		t.Helper()
		err := run(t.Context(), append(args, "--config", filepath.Join(dir, "cdcd.yaml")), io.Discard, io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, not %s", args, err, want)
		}
	}
	const none = "no daemon has run on it"
	f(none, "offsets", "show", "--connector", "a")
	f(none, "schema", "show", "--connector", "a")
	f("--node must look like", "offsets", "reset", "a", "--to", "now", "--node", "")
	f("refused.json: needs", "offsets", "show", "--connector", "refused")
	f("database.user: ${env:CDCD_NONE}: ", "offsets", "show", "--connector", "b")
	f("database.password: ${env:CDCD_NONE}: ", "offsets", "reset", "--to", "last", "--connector", "a")
}
