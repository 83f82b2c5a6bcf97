package registry_test

import (
	"os"
	"strings"
	"testing"

	"cdcd/internal/test/env/registrytest"
	"cdcd/sink/registry"
)

// TestVerify_RealRegistry checks both APIs against an intact registry and an empty one.
func TestVerify_RealRegistry(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("starts two registries; set CDCD_TEST_ALL")
	}
	intact, empty := registrytest.Start(t), registrytest.Start(t)
	for _, cfg := range []registry.Config{
		{URLs: []string{intact.URL()}},
		{URLs: []string{intact.Native()}, API: registry.Apicurio},
		{URLs: []string{intact.Native()}, API: registry.Apicurio, GlobalID: true},
	} {
		c := registry.New(cfg)
		t.Cleanup(c.Close)
		if _, err := c.ID(t.Context(), registry.Schema{Subject: "t-value", Text: `{"type":"record","name":"a.B","fields":[{"name":"f","type":"int"}]}`}); err != nil {
			t.Fatal(err)
		}
		if lost, err := c.Verify(t.Context()); lost != "" || err != nil {
			t.Errorf("%v: lost %q, %v", cfg.URLs, lost, err)
		}
		cfg.URLs[0] = strings.Replace(cfg.URLs[0], intact.Addr(), empty.Addr(), 1) // the client shares the slice
		if lost, err := c.Verify(t.Context()); !strings.HasSuffix(lost, "is unknown") {
			t.Errorf("%v, empty: lost %q, %v", cfg.URLs, lost, err)
		}
	}
}
