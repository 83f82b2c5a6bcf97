package property

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// keeper is a service that keeps secrets, on loopback. It answers by path to who shows its
// token in a header, and 403 to others.
func keeper(t *testing.T, header, token string, answers map[string]string) *httptest.Server {
	t.Helper()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer, ok := answers[r.URL.Path]
		switch {
		case r.Header.Get(header) != token:
			w.WriteHeader(http.StatusForbidden)
		case !ok:
			w.WriteHeader(http.StatusNotFound)
		case answer == "":
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = w.Write([]byte(answer))
	}))
	t.Cleanup(s.Close)
	return s
}

// resolved holds what references lead to, or their error, against what is wanted.
func resolved(t *testing.T) func(ref, want, problem string) {
	t.Helper()
	return func(ref, want, problem string) {
		t.Helper()
		got, err := Resolve(ref)
		switch {
		case problem == "" && (err != nil || got != want):
			t.Errorf("%s: %q, %v", ref, got, err)
		case problem != "" && (err == nil || !strings.Contains(err.Error(), problem) || strings.Contains(err.Error(), "s3cret")):
			t.Errorf("%s: %v, want %s", ref, err, problem)
		}
	}
}

// nowhere is the address of a port on loopback that was closed.
func nowhere(t *testing.T) string {
	t.Helper()
	s := httptest.NewServer(nil)
	s.Close()
	return s.URL
}

func TestResolve_Vault(t *testing.T) {
	s := keeper(t, "X-Vault-Token", "s3cret-token", map[string]string{
		"/v1/kv1/db":                            `{"data":{"password":"s3cret-1","port":3306,"list":[]}}`,
		"/v1/secret/data/db":                    `{"data":{"data":{"password":"s3cret-2"},"metadata":{"version":3}}}`,
		"/v1/team/kv/data/db":                   `{"data":{"data":{"password":"s3cret-3"},"metadata":{"version":1}}}`,
		"/v1/sys/internal/ui/mounts/secret/db":  `{"data":{"path":"secret/","options":{"version":"2"}}}`,
		"/v1/sys/internal/ui/mounts/team/kv/db": `{"data":{"path":"team/kv/","options":{"version":"2"}}}`,
		"/v1/sys/internal/ui/mounts/kv1/none":   `{"data":{"path":"kv1/","options":{"version":"1"}}}`,
		"/v1/kv1/away":                          "",
	})
	s.Start()
	t.Setenv("HOME", t.TempDir())
	t.Setenv("VAULT_TOKEN_FILE", "")
	t.Setenv("VAULT_CACERT", "")
	t.Setenv("VAULT_ADDR", s.URL+"/")
	t.Setenv("VAULT_TOKEN", "s3cret-token")
	f := resolved(t)
	f("${vault:kv1/db:password}", "s3cret-1", "")
	f("${vault:kv1/db:port}", "3306", "")
	f("${vault:secret/data/db:password}", "s3cret-2", "")
	f("a ${vault:secret/db:password}", "a s3cret-2", "")
	f("${vault:/team/kv/db:password}", "s3cret-3", "")
	f("${vault:kv1/db:none}", "", "${vault:kv1/db:none}: the secret in Vault has no key none")
	f("${vault:kv1/db:list}", "", "is not a string")
	f("${vault:kv1/none:a}", "", "object not found in Vault")
	f("${vault:other/none:a}", "", "object not found in Vault")
	f("${vault:kv1/away:a}", "", "the secret provider is unavailable: Vault at 127.0.0.1:")
	f("${vault:s3cret}", "", "${vault:…}: malformed reference: want ${vault:path:key}")

	file := filepath.Join(t.TempDir(), "token")
	t.Setenv("VAULT_TOKEN", "")
	f("${vault:kv1/db:password}", "", "no token for Vault")
	t.Setenv("VAULT_TOKEN_FILE", file)
	for token, problem := range map[string]string{"s3cret-old": "returned status 403: the token is invalid", "s3cret-token": ""} {
		if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		f("${vault:kv1/db:password}", "s3cret-1", problem)
	}
	t.Setenv("VAULT_ADDR", nowhere(t))
	f("${vault:kv1/db:password}", "", "the secret provider is unavailable: Vault at 127.0.0.1:")
	t.Setenv("VAULT_ADDR", "")
	f("${vault:kv1/db:password}", "", "VAULT_ADDR is not set")
}

func TestResolve_Kubernetes(t *testing.T) {
	s := keeper(t, "Authorization", "Bearer s3cret-token", map[string]string{
		"/api/v1/namespaces/shop/secrets/db":    `{"data":{"password":"czNjcmV0LTE="}}`,
		"/api/v1/namespaces/ours/secrets/db":    `{"data":{"password":"czNjcmV0LTI="}}`,
		"/api/v1/namespaces/shop/configmaps/db": `{"data":{"host":"db.example"},"binaryData":{"raw":"cmF3"}}`,
	})
	s.StartTLS()
	dir := t.TempDir()
	ca, token := filepath.Join(dir, "ca.crt"), filepath.Join(dir, "token")
	for path, text := range map[string][]byte{ca: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw}), token: []byte("s3cret-token")} {
		if err := os.WriteFile(path, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	host, port, _ := strings.Cut(strings.TrimPrefix(s.URL, "https://"), ":")
	for name, value := range map[string]string{
		"KUBERNETES_MASTER": "", "KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": port, "KUBERNETES_NAMESPACE": "ours",
		"KUBERNETES_AUTH_TOKEN": "", "KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN": token, "KUBERNETES_CERTS_CA_FILE": ca,
	} {
		t.Setenv(name, value)
	}
	f := resolved(t)
	f("${secrets:shop/db:password}", "s3cret-1", "")
	f("${secrets:db:password}", "s3cret-2", "")
	f("${configmaps:shop/db:host}", "db.example", "")
	f("${configmaps:shop/db:raw}", "raw", "")
	f("${secrets:shop/db:none}", "", "shop/db in Kubernetes has no key none")
	f("${secrets:shop/none:a}", "", "object not found in Kubernetes")
	f("${secrets:a/b/c:d}", "", "want ${secrets:namespace/name:key}")
	t.Setenv("KUBERNETES_AUTH_TOKEN", "s3cret-old")
	f("${secrets:shop/db:password}", "", "returned status 403: the token is invalid or lacks read permission")
	t.Setenv("KUBERNETES_MASTER", nowhere(t))
	f("${secrets:shop/db:password}", "", "the secret provider is unavailable: Kubernetes at 127.0.0.1:")
	t.Setenv("KUBERNETES_MASTER", "")
	t.Setenv("KUBERNETES_SERVICE_HOST", "")
	f("${secrets:shop/db:password}", "", "cdcd is not running in Kubernetes")
}

// TestResolve_Program runs only what is allowed, without a shell.
func TestResolve_Program(t *testing.T) {
	dir := t.TempDir()
	script := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte("#!/bin/sh\n"+text+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
		return path
	}
	prints, fails, other := script("prints", `printf '%s|' "$@"; echo`), script("fails", "echo s3cret; echo s3cret >&2; exit 3"), script("other", "echo s3cret")
	gone := script("gone", "")
	f := func(ref, want, problem string) {
		t.Helper()
		got, err := References{Programs: []string{prints, fails}}.Resolve(ref)
		if (problem == "" && (err != nil || got != want)) || (problem != "" && (err == nil || !strings.Contains(err.Error(), problem) || strings.Contains(err.Error(), "s3cret"))) {
			t.Errorf("%s: %q, %v", ref, got, err)
		}
	}
	f("${exec:"+prints+"}", "|", "")
	f("a${exec:"+prints+" db/password ;id}", "adb/password|;id|", "")
	if err := os.Remove(gone); err != nil {
		t.Fatal(err)
	}
	if _, err := (References{Programs: []string{gone}}).Resolve("${exec:" + gone + "}"); err == nil || SaysAway(err) {
		t.Errorf("a program that is not there: %v", err)
	}
	f("${exec:"+fails+"}", "", fails+"}: the secret provider is unavailable: exit status 3")
	for _, ref := range []string{other, "", "prints", prints + "/../other", "/bin/sh -c id"} {
		f("${exec:"+ref+"}", "", "cdcd.yaml does not allow the program")
	}
	_, _, err := References{Programs: []string{prints}}.Parse(minimal("database.password", "${exec:"+prints+"}"))
	if err != nil {
		t.Error(err)
	}
}

func TestAsks(t *testing.T) {
	for value, want := range map[string]bool{
		"${vault:a:b}": true, "x${secrets:a/b:c}": true, "${exec:/a b}": true,
		"${env:A}": false, "${file:/a:b}": false, "${vault:a}": false, "vault:a:b": false,
	} {
		if Asks(Map{"a": "b", "database.password": value}) != want {
			t.Errorf("%s: %v", value, !want)
		}
	}
}
