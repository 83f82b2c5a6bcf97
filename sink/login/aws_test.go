package login

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// place is a machine of AWS on loopback: its environment and its files. Whatever else would
// be asked is refused before anything is sent.
type place struct {
	dir string
	env map[string]string
}

func newPlace(t *testing.T, answers map[string]string) *place {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = r.ParseForm()
		key := r.Method + " " + r.URL.Path + " " + r.Header.Get("Authorization") + r.Header.Get("X-Aws-Ec2-Metadata-Token") + r.Form.Get("WebIdentityToken")
		answer, ok := answers[strings.TrimSpace(key)]
		if !ok {
			w.WriteHeader(http.StatusForbidden)
		}
		_, _ = w.Write([]byte(answer))
	}))
	t.Cleanup(s.Close)
	dir := t.TempDir()
	return &place{dir, map[string]string{
		"HOME": dir, "AWS_ENDPOINT_URL_STS": s.URL + "/sts", "AWS_EC2_METADATA_SERVICE_ENDPOINT": s.URL, "URL": s.URL,
	}}
}

func (p *place) write(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(p.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return path
}

func (p *place) aws(profile string) *AWS {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if host, _, _ := net.SplitHostPort(address); host != "127.0.0.1" {
			return nil, fmt.Errorf("%s is not of this test", address)
		}
		return (&net.Dialer{}).DialContext(ctx, network, address)
	}
	return &AWS{Profile: profile, getenv: func(name string) string { return p.env[name] }, transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}}
}

func (p *place) has(t *testing.T, profile, id string) Credentials {
	t.Helper()
	c, err := p.aws(profile).Credentials(t.Context(), "eu-west-1")
	if err != nil || c.ID != id || c.Secret != "s3cret-"+id {
		t.Errorf("%v, %v; want %s", c, err, id)
	}
	return c
}

const role = `{"AccessKeyId":"ID","SecretAccessKey":"s3cret-ID","Token":"t","Expiration":"2999-01-01T00:00:00Z"}`

// TestAWS_Places adds the places from the last that is asked to the first.
func TestAWS_Places(t *testing.T) {
	const roles = "GET /latest/meta-data/iam/security-credentials/"
	p := newPlace(t, map[string]string{
		"PUT /latest/api/token": "imds", roles + " imds": "r", roles + "r imds": strings.ReplaceAll(role, "ID", "instance"),
		"GET /container pod": strings.ReplaceAll(role, "ID", "container"),
		"POST /sts jwt": `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
			<AccessKeyId>web</AccessKeyId><SecretAccessKey>s3cret-web</SecretAccessKey><SessionToken>t</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
	})
	if c := p.has(t, "", "instance"); c.Session != "t" || c.Until.Year() != 2999 {
		t.Errorf("%+v, %s", c, c.Until)
	}
	p.env["AWS_CONTAINER_CREDENTIALS_FULL_URI"], p.env["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = p.env["URL"]+"/container", p.write(t, "pod", "pod\n")
	p.has(t, "", "container")
	p.write(t, ".aws/config", "[profile other]\naws_access_key_id=other\naws_secret_access_key = s3cret-other\n")
	p.write(t, ".aws/credentials", "# mine\n[default]\naws_access_key_id = shared\naws_secret_access_key = s3cret-shared\n[more]\naws_access_key_id = more\n")
	p.has(t, "", "shared")
	p.env["AWS_PROFILE"] = "other"
	p.has(t, "", "other")
	p.env["AWS_WEB_IDENTITY_TOKEN_FILE"], p.env["AWS_ROLE_ARN"] = p.write(t, "jwt", "jwt\n"), "arn:aws:iam::1:role/r"
	p.has(t, "", "web")
	p.env["AWS_ACCESS_KEY_ID"], p.env["AWS_SECRET_ACCESS_KEY"] = "env", "s3cret-env"
	p.has(t, "", "env")
	p.has(t, "default", "shared")
}

func TestAWS_Refuses(t *testing.T) {
	p := newPlace(t, nil)
	f := func(profile, want string, refused bool) {
		t.Helper()
		_, err := p.aws(profile).Credentials(t.Context(), "")
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, ErrRefused) != refused || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%v, want %s", err, want)
		}
	}
	f("", "no AWS credentials found; set AWS_ACCESS_KEY_ID", false)
	f("none", "have no profile none", false)
	p.env["AWS_WEB_IDENTITY_TOKEN_FILE"], p.env["AWS_ROLE_ARN"] = p.write(t, "jwt", "s3cret"), "arn:r"
	f("", "check the role's trust policy", true)
	delete(p.env, "AWS_ENDPOINT_URL_STS")
	f("", "AWS_REGION is not set", false)
	p.env["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/none"
	f("", "AWS_WEB_IDENTITY_TOKEN_FILE: open /none", false)
}

// TestAWS_Renews: temporary credentials are fetched again before they expire, and serve to
// their end where there are no others.
func TestAWS_Renews(t *testing.T) {
	answers := map[string]string{"GET /container": strings.ReplaceAll(role, "ID", "first")}
	p := newPlace(t, answers)
	p.env["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = p.env["URL"] + "/container"
	a := p.aws("")
	f := func(want string) {
		t.Helper()
		if c, err := a.Credentials(t.Context(), ""); err != nil || c.ID != want {
			t.Errorf("%v, %v; want %s", c, err, want)
		}
	}
	f("first")
	answers["GET /container"] = strings.ReplaceAll(role, "ID", "second")
	f("first")
	a.refreshAt = time.Now()
	f("second")
	delete(answers, "GET /container")
	a.refreshAt = time.Now()
	f("second")
}

func TestCredentials_PrintNoSecret(t *testing.T) {
	c := Credentials{ID: "id", Secret: "s3cret", Session: "s3cret"}
	if text := fmt.Sprintf("%v %+v %#v %s", c, &c, c, []Credentials{c}); strings.Contains(text, "s3cret") {
		t.Error(text)
	}
}

// TestProxy: a proxy is asked for AWS's services, and not for the machine's own.
func TestProxy(t *testing.T) {
	for _, at := range []string{"http://127.0.0.1:1/latest/", "http://[::1]:1/container"} {
		r := httptest.NewRequest(http.MethodGet, at, http.NoBody)
		if to, err := selectProxy(r); to != nil || err != nil {
			t.Errorf("%s goes to %v, %v", at, to, err)
		}
	}
}
