package connector

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"cdcd/connector/config"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
	"cdcd/source"
)

func TestReread_Registry(t *testing.T) {
	var accepted atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		want := fmt.Sprint(accepted.Load())
		if _, password, _ := r.BasicAuth(); password != want && r.Header.Get("Authorization") != "Bearer "+want {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = fmt.Fprintf(w, `{"id":1,"access_token":%q,"expires_in":3600}`, want)
	}))
	defer server.Close()
	for option, login := range map[string]string{"basic.auth.credentials.source": "USER_INFO", "bearer.auth.credentials.source": "OAUTHBEARER"} {
		address, stored, reads := server.URL, "first", 0
		settings := func() config.Config {
			const p = "value.converter."
			return parsed(t, "value.converter", confluentAvro, p+"schema.registry.url", address, p+option, login, p+"basic.auth.user.info", "me:"+stored,
				p+"bearer.auth.issuer.endpoint.url", server.URL, p+"bearer.auth.client.id", "me", p+"bearer.auth.client.secret", stored)
		}
		c := testRunner(settings(), Deps{Reread: func() (config.Config, error) {
			if reads++; reads == 1 {
				return config.Config{}, io.ErrUnexpectedEOF // the secret store fails once
			}
			return settings(), nil
		}})
		if err := c.registries.open(t.Context(), &c.cfg.Format, nil); err != nil {
			t.Fatal(err)
		}
		f := func(step, password string, wantReads int, refused bool) {
			t.Helper()
			accepted.Store(password)
			_, err := c.cfg.Format.ValuePrinter.Writer(step, shape.StructOf(step))
			if (err != nil) != refused || hasType[*registry.RefusedError](err) != refused || reads != wantReads {
				t.Errorf("%s, %s: error %v after %d reads", login, step, err, reads)
			}
		}
		f("unchanged", "first", 0, false)
		stored = "second"
		f("rotated", "second", 2, false)
		f("cached", "second", 2, false)
		f("wrong", "third", 3, true)
		address, stored = server.URL+"/other", "third"
		f("moved", "third", 4, true)
	}
}

func TestReread_KeepsIAMSigner(t *testing.T) {
	settings := func(profile string) config.Config {
		return parsed(t, "database.password", "", "driver.wrapperPlugins", "iam", "driver.awsProfile", profile)
	}
	f := func(profile string, last error, want bool) {
		t.Helper()
		before := settings("a")
		c := testRunner(before, Deps{Reread: func() (config.Config, error) { return settings(profile), nil }})
		c.lastErr = last
		err := c.reloadCredentials()
		if kept := c.cfg.IAM == before.IAM; err != nil || kept != want {
			t.Errorf("profile %s after %v: kept %v, error %v", profile, last, kept, err)
		}
	}
	f("a", source.ErrTimeout, true)
	f("b", source.ErrTimeout, false)
	f("a", source.ErrAccess, false)
}
