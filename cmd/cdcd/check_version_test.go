package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheck_DebeziumVersion(t *testing.T) {
	f := func(running, configured, want string) {
		t.Helper()
		more := ""
		if configured != "" {
			more = fmt.Sprintf(`, "debezium.version": %q`, configured)
		}
		info := strings.NewReplacer("NAME", "shop", "MORE", more).Replace(wholeConnector)
		listing := fmt.Sprintf(`{"shop": {"info": %s, "status": {"connector": {"state": "RUNNING", "version": %q}}}}`, info, running)
		path := filepath.Join(t.TempDir(), "connectors.json")
		if err := os.WriteFile(path, []byte(listing), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		if err := run(t.Context(), []string{"check", path}, &out, &out); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("Debezium %q, debezium.version %q: got %q, %v; want %q", running, configured, out.String(), err, want)
		}
	}
	const noWarning = "shop: runs\n"
	f("3.7.1.Final", "", "runs with warnings: debezium.version: is 3.6, but the connector runs on Debezium 3.7; set debezium.version=3.7")
	f("3.10.0.Final", "3.6", "set debezium.version=3.7")
	f("2.7.4.Final", "3.7", "set debezium.version=3.6")
	f("3.7.1.Final", "3.7", noWarning)
	f("3.7.1.Final", "${env:CDCD_NOT_SET}", noWarning)
	f("3.2.0.Final", "", noWarning)
	f("", "3.7", noWarning)
}
