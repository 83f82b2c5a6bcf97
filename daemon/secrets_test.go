package daemon

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
)

// TestHTTPToken_EmptyIsAnError: it would let everybody on the machine change connectors.
func TestHTTPToken_EmptyIsAnError(t *testing.T) {
	t.Setenv("CDCD_EMPTY", "")
	t.Setenv("CDCD_TOKEN", "secret")
	f := func(configured, want, problem string) {
		t.Helper()
		rules, err := httpConfig{Token: configured}.accessRules(property.References{})
		token := rules.Token
		if token != want || (err == nil) != (problem == "") || (err != nil && !strings.Contains(err.Error(), problem)) {
			t.Errorf("%s: %q, %v", configured, token, err)
		}
	}
	f("", "", "")
	f("text", "text", "")
	f("${env:CDCD_TOKEN}", "secret", "")
	f("${env:CDCD_EMPTY}", "", "http.token: the reference resolves to an empty value")
	f("${env:CDCD_NONE}", "", "http.token: ${env:CDCD_NONE}: environment variable CDCD_NONE is not set")
}

// TestLoadSettings_Secrets: a program runs where cdcd.yaml names it, also for cdcd.yaml
// itself, and a connector is not refused because what keeps its secrets is away.
func TestLoadSettings_Secrets(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = closed.Close()
	t.Setenv("VAULT_ADDR", "http://"+closed.Addr().String())
	t.Setenv("VAULT_TOKEN", "token")
	f := folder{t: t, path: t.TempDir()}
	program := filepath.Join(f.path, "print")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho $1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	load := func(secrets, user string) (Settings, error) {
		f.write("cdcd.yaml", strings.Replace(savedDaemon, "a:1,b:2", `"${exec:`+program+` a:1}"`, 1)+secrets)
		f.write("shop.json", strings.Replace(savedConnector, `"u"`, `"`+user+`"`, 1))
		return LoadSettings(filepath.Join(f.path, "cdcd.yaml"), zap.NewNop())
	}
	allowed := "secrets: {programs: [" + program + "]}\n"
	for _, user := range []string{"${exec:" + program + " u}", "${vault:kv/db:user}"} {
		if s, err := load(allowed, user); err != nil || s.rejected.joinErrors() != nil || strings.Join(s.Kafka.Brokers, " ") != "a:1" {
			t.Errorf("%s: %v, %v, brokers %v", user, err, s.rejected.joinErrors(), s.Kafka.Brokers)
		}
	}
	if s, err := load(allowed, "${exec:/bin/false}"); err != nil || s.rejected.joinErrors() == nil {
		t.Errorf("another program: %v, %v", err, s.rejected.joinErrors())
	}
	if _, err := load("", "u"); err == nil || !strings.Contains(err.Error(), "kafka.bootstrap.servers: ${exec:"+program+" a:1}: cdcd.yaml does not allow the program") {
		t.Errorf("without permission: %v", err)
	}
	if _, err := load("secrets: {programs: [print]}\n", "u"); err == nil || !strings.Contains(err.Error(), `secrets.programs: entry 1 must be the absolute path`) {
		t.Errorf("without a path: %v", err)
	}
}

// TestResolves: what nothing reads may be missing on a node.
func TestResolves(t *testing.T) {
	for name, want := range map[string]bool{"schema.history.internal.producer.sasl.jaas.config": true, "database.password": false} {
		if got := canResolve(property.Map{name: "${file:/not/there}"}, property.References{}); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}

// Release 0.2 did not recognize a token in a URL, and stored it without a key.
func TestSecretKey_StoredFileSurvivesTheUpgrade(t *testing.T) {
	var c Config
	c.Node.Data, c.Cluster.Peers = t.TempDir(), map[string]string{"n1": "", "n2": "", "n3": ""}
	const name, url = "value.converter.schema.registry.url", "http://token@registry.example"
	if err := writeSubmitted(c.Node.Data, map[string]json.RawMessage{"shop": []byte(`{"` + name + `":"` + url + `"}`)}); err != nil {
		t.Fatal(err)
	}
	for value, accepted := range map[string]bool{url: true, url + "/changed": false} {
		if _, err := secretKey(c, []configfile.Connector{{Name: "shop", Config: property.Map{name: value}}}); (err == nil) != accepted {
			t.Errorf("%s: %v", value, err)
		}
	}
}
