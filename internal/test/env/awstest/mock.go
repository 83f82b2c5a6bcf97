package awstest

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// Start clears the AWS environment variables, disables instance metadata, and points every
// service at handler until the test ends. It returns the server's URL.
func Start(t testing.TB, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	isolate(server.URL, t.Setenv)
	return server.URL
}

// SetFile writes a temporary file and sets an environment variable to its path.
func SetFile(t testing.TB, variable, content string) {
	t.Helper()
	name := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(variable, name)
}

// ServeCredentials mocks STS and the container endpoint. A role's access key ID is
// <role>-by-<caller's access key ID or web identity token>. A container's is the last element of
// the URL's path, followed by the authorization token. Every secret is "s3cret".
func ServeCredentials(w http.ResponseWriter, r *http.Request) {
	const expiry = "2100-01-01T00:00:00Z"
	authorization := r.Header.Get("Authorization")
	if r.Method != http.MethodPost {
		_, _ = fmt.Fprintf(w, `{"Code":"Success","AccessKeyId":%q,"SecretAccessKey":"s3cret","Token":"session","Expiration":%q}`,
			path.Base(r.URL.Path)+authorization, expiry)
		return
	}
	caller, _, _ := strings.Cut(strings.TrimPrefix(authorization, "AWS4-HMAC-SHA256 Credential="), "/")
	_, _ = fmt.Fprintf(w, `<%[1]sResponse><%[1]sResult><Credentials><AccessKeyId>%s-by-%s</AccessKeyId>
		<SecretAccessKey>s3cret</SecretAccessKey><SessionToken>session</SessionToken><Expiration>%s</Expiration>
		</Credentials></%[1]sResult></%[1]sResponse>`,
		r.FormValue("Action"), path.Base(r.FormValue("RoleArn")), cmp.Or(caller, r.FormValue("WebIdentityToken")), expiry)
}
