package connector

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/registrytest"
)

// TestExamineRegistries asks a real registry over both of its APIs.
func TestExamineRegistries(t *testing.T) {
	t.Parallel()
	r := registrytest.Start(t)
	configs := map[string]config.Config{
		"Confluent": parsed(t, "value.converter", confluentAvro, "value.converter.schema.registry.url", r.URL()),
		"Apicurio": parsed(t, "value.converter", apicurioAvro, "value.converter.apicurio.registry.url", r.Native(), "value.converter.cdcd.apicurio.version", "2",
			"value.converter.apicurio.registry.auto-register", "true"), // else the registry has the schemas already
	}
	for name, cfg := range configs {
		look := func() []event.Finding {
			t.Helper()
			all := examineRegistries(t.Context(), cfg)
			if len(all) != 1 || len(all[0].Facts) != 1 {
				t.Fatalf("%s: %+v", name, all)
			}
			return all[0].Found
		}
		if found := look(); len(found) > 0 {
			t.Errorf("%s, a registry as it should be: %v", name, found)
		}
		if _, err := r.Ask(t.Context(), http.MethodPut, "/config", `{"compatibility": "FULL"}`); err != nil {
			t.Fatal(err)
		}
		found := look()
		if len(found) != 1 || found[0].Fatal || !strings.Contains(found[0].Text, "uses compatibility FULL") {
			t.Fatalf("%s: %v", name, found)
		}
		if out, err := exec.CommandContext(t.Context(), "sh", "-c", found[0].Fix).CombinedOutput(); err != nil {
			t.Errorf("%s: %v, %s", found[0].Fix, err, out)
		}
		if found := look(); len(found) > 0 {
			t.Errorf("%s, after the remedy: %v", name, found)
		}
	}
	cfg := parsed(t, "value.converter", confluentAvro, "value.converter.schema.registry.url", strings.Replace(r.URL(), "ccompat", "nothing", 1))
	if all := examineRegistries(t.Context(), cfg); len(all) != 1 || len(all[0].Found) != 1 || !all[0].Found[0].Fatal || !strings.Contains(all[0].Found[0].Text, "check the URL") {
		t.Errorf("a wrong URL: %+v", all)
	}
}

func TestExamineRegistries_ChecksEachLogin(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, secret, _ := r.BasicAuth(); secret != "key" && r.Header.Get("Authorization") != "Bearer T" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = w.Write([]byte(`{"access_token":"T"}`))
	}))
	defer server.Close()
	var props []string
	for _, side := range []string{"key", "value"} {
		name, auth := side+".converter", side+".converter.bearer.auth."
		props = append(props, name, confluentAvro, name+".schema.registry.url", server.URL,
			auth+"credentials.source", "OAUTHBEARER", auth+"issuer.endpoint.url", server.URL, auth+"client.id", "me", auth+"client.secret", side)
	}
	all := examineRegistries(t.Context(), parsed(t, props...))
	if len(all) != 2 || len(all[0].Found) != 0 || !strings.Contains(all[1].Found[0].Text, "cannot be used: get a token") {
		t.Errorf("results = %+v, want only the value converter's login rejected", all)
	}
}
