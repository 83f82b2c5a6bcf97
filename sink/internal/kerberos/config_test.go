package kerberos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/test/env/fuzztest"
)

// useConfig writes files, in which DIR is their directory, and selects the one named main.
func useConfig(t *testing.T, files map[string]string) {
	t.Helper()
	dir := t.TempDir()
	must(t, os.Mkdir(filepath.Join(dir, "conf.d"), 0o755))
	for name, text := range files {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600))
	}
	t.Setenv("KRB5_CONFIG", dir+"/missing:"+dir+"/main")
}

func TestLoadConfig(t *testing.T) {
	useConfig(t, map[string]string{
		"main": `includedir DIR/conf.d/
[libdefaults]
  default_realm = LATER
  dns_canonicalize_hostname = fallback
  default_ccache_name = KEYRING:persistent:%{uid}
  A.TEST = {
    dns_lookup_kdc = true
  }
include DIR/windows
  dns_lookup_kdc = No
[realms]
  A.TEST = {
    auth_to_local = RULE:[1:$1](^.{3}$)s/a/b/
    auth_to_local_names = {
      a = b
    }
    kdc = one.test # primary
    ; kdc = retired.test
    kdc = [::1]
  }
[domain_realm]
  b.test = B.TEST
  .a.b.test = A.TEST
  a.b.test = B.TEST
`,
		"windows":           "\ufeff[Realms]\r\nB.TEST =\r\n{\r\nKDC = \"tcp/two.test:750\"\r\n}*\r\n",
		"conf.d/site.conf":  "[libdefaults]\rdefault_realm = A.TEST\r[realms]\rA.TEST = {\rkdc = first.test\r}",
		"conf.d/a.conf.bak": "[libdefaults]\ndefault_realm = BACKUP",
	})
	c, err := loadConfig()
	must(t, err)
	got := map[string]any{"default": c.LibDefaults.DefaultRealm, "dns": c.LibDefaults.DNSLookupKDC, "b": c.ResolveRealm("x.b.test"), "a": c.ResolveRealm("x.a.b.test")}
	for _, r := range c.Realms {
		got[r.Realm] = strings.Join(r.KDC, " ")
	}
	want := map[string]any{"default": "A.TEST", "dns": false, "a": "A.TEST", "b": "B.TEST", "A.TEST": "first.test:88 one.test:88 [::1]:88", "B.TEST": "two.test:750"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestLoadConfig_Errors(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"set KRB5_CONFIG":        nil,
		"includes itself":        {"main": "includedir DIR"},
		"main:1: open":           {"main": "include DIR/other"},
		"main:2: want [section]": {"main": "[realms]\n}"},
	} {
		useConfig(t, files)
		_, err := loadConfig()
		wantError(t, err, want)
	}
}

func TestConfig_ErrorsQuoteNoValue(t *testing.T) {
	fuzztest.CheckFileLeaks(t, "krb5.conf", "[libdefaults]\ndefault_realm = "+fuzztest.Marker+"\n", func(path string) error {
		return profile{}.readFile(path, nil)
	})
}
