package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/api/connect"
)

// The mock quotes the request's credentials, and fails before the command has read a configuration.
func TestMigrate_HidesCredentialsOfBothSides(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		if err := json.NewEncoder(w).Encode(connect.Problem{Code: http.StatusForbidden, Message: "rejected " + r.Header.Get("Authorization")}); err != nil {
			t.Error(err)
		}
	}))
	defer server.Close()
	config := filepath.Join(t.TempDir(), "cdcd.yaml")
	const yaml = `{node: {id: a, data: data}, cluster: {name: c, listen: "127.0.0.1:1"}, http: {listen: "127.0.0.1:2"},
  kafka: {bootstrap.servers: "kafka.invalid:9092"}, connectors: connectors}`
	if err := os.WriteFile(config, []byte(yaml), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	node := strings.Replace(server.URL, "://", "://hunter2@", 1)
	err := run(t.Context(), []string{"migrate", "--from", server.URL, "--connect-auth", "u:hunter2", "--node", node, "--config", config, "shop"}, &out, &out)
	fmt.Fprintln(&out, err)
	if got := out.String(); strings.Count(got, "403 Forbidden") != 2 || strings.Contains(got, "hunter2") || strings.Contains(got, "dTpodW50ZXIy") || strings.Contains(got, "aHVudGVyMjo") {
		t.Error(got)
	}

	var stdout strings.Builder
	var results []migrationResult
	err = run(t.Context(), []string{"migrate", "--json", "--from", server.URL, "--node", node, "--config", config, "shop"}, &stdout, &out)
	if err == nil || json.Unmarshal([]byte(stdout.String()), &results) != nil || len(results) != 1 || results[0].Findings[0].Kind != "blocks" || strings.Contains(stdout.String(), "aHVudGVyMjo") {
		t.Error(&stdout, err)
	}
}
