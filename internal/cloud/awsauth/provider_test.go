package awsauth

import (
	"errors"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/fuzztest"
)

func TestProvider_Renews(t *testing.T) {
	url := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/failing" {
			w.WriteHeader(http.StatusForbidden)
		}
		awstest.ServeCredentials(w, r)
	})
	var p Provider
	retrieve := func(served, want string) {
		t.Helper()
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url+"/"+served)
		if c, err := p.Retrieve(t.Context(), Options{}); c.AccessKeyID != want || (err != nil) != (want == "") {
			t.Errorf("credentials = %q, %v; want %q", c.AccessKeyID, err, want)
		}
	}
	retrieve("first", "first")
	if got := p.refreshAt.UTC().Format("2006-01-02 15:04"); got != "2099-12-31 23:55" && got != "2099-12-31 23:54" {
		t.Errorf("renewal at %s, want five minutes before the expiry", got)
	}
	retrieve("second", "first")
	p.refreshAt = time.Now()
	retrieve("second", "second")
	p.refreshAt = time.Now()
	retrieve("failing", "second")
	p.cached.Expires = time.Now()
	retrieve("failing", "")
}

// startMetadata enables instance metadata, after awstest has pointed it at the handler.
func startMetadata(t *testing.T, handler http.HandlerFunc) {
	t.Helper()
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", awstest.Start(t, handler))
	t.Setenv("AWS_EC2_METADATA_DISABLED", "false")
}

// If the hop limit drops the token, the SDK continues without one and receives status 401.
func TestProvider_MetadataTokenFails(t *testing.T) {
	var requests atomic.Int32
	startMetadata(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodGet:
			requests.Add(1)
			w.WriteHeader(http.StatusUnauthorized)
		case os.Getenv("CDCD_TEST_ALL") != "":
			<-r.Context().Done()
		default:
			w.WriteHeader(http.StatusForbidden)
		}
	})
	_, err := new(Provider).Retrieve(t.Context(), Options{})
	if n := requests.Load(); n != 1 {
		t.Errorf("%d requests without a token, want 1", n)
	}
	if e, ok := errors.AsType[*Error](err); !ok || e.Refused || !strings.Contains(e.Error(), "credentials found (instance metadata: http response error StatusCode: 401") {
		t.Errorf("error = %v", err)
	}
}

func TestLoadConfig_ErrorsQuoteNoValue(t *testing.T) {
	sample := "[default]\naws_access_key_id = a\nretry_mode = standard\naws_secret_access_key = " + fuzztest.Marker + "\n"
	fuzztest.CheckFileLeaks(t, "config", sample, func(path string) error {
		t.Setenv("AWS_CONFIG_FILE", path)
		_, err := LoadConfig(t.Context())
		return err
	})
}
