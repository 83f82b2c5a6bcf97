package property

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestInspect_LooksNothingUp: what references stand for is not read, and not missed.
func TestInspect_LooksNothingUp(t *testing.T) {
	path := filepath.Join(t.TempDir(), "port")
	if err := os.WriteFile(path, []byte("no number"), 0o600); err != nil {
		t.Fatal(err)
	}
	props := minimal("database.port", "${file:"+path+"}", "database.user", "${env:CDCD_NOT_SET}", "column.mask.hash.v2.SHA-256.with.salt.${env:CDCD_NOT_SET}", "a.b.c")
	if _, _, err := Parse(props); err == nil || strings.Count(err.Error(), "\n") != 2 {
		t.Errorf("Parse: %v", err)
	}
	if _, warnings, err := Inspect(props); err != nil || len(warnings) > 0 {
		t.Errorf("Inspect: %v, %v", warnings, err)
	}
	f := func(want string, more ...string) {
		t.Helper()
		if _, _, err := Inspect(minimal(more...)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", more, err)
		}
	}
	f(`database.user: ${…}: unknown provider`, "database.user", "${env:A}${nobody:b}")
	f("producer.override.sasl.login.class: is not supported", "producer.override.sasl.login.class", "${env:A}")
	f("database.user: ${sealed:…}", "database.user", "${sealed:abc}")
	f("database.port: ", "database.port", "x")
}

func TestWarning_Differs(t *testing.T) {
	for name, want := range map[string]bool{"driver.useSSL": true, "errors.tolerance": true, "database.names": false, "snapshot.new.tables": false, "un.known": false} {
		if _, warnings, err := Parse(minimal(name, "all")); err != nil || len(warnings) != 1 || warnings[0].Differs != want {
			t.Errorf("%s: %+v, %v", name, warnings, err)
		}
	}
}
