package property

import (
	"strings"
	"testing"
)

func TestURLCredentials_AreMaskedAndSealed(t *testing.T) {
	for _, name := range []string{"value.converter.schema.registry.url", "value.converter.apicurio.auth.service.token.endpoint"} {
		t.Run(name, func(t *testing.T) { checkURLCredentials(t, name) })
	}
}

func checkURLCredentials(t *testing.T, name string) {
	t.Helper()
	key, err := NewKey(NewSecret("0123456789abcdef"))
	if err != nil {
		t.Fatal(err)
	}
	for url, want := range map[string]sensitivity{
		"http://svc@corp.example:SECRET@host:8081":  secret,
		"http://SECRET@host":                        secret,
		"http://SECRET:@host":                       secret,
		"http://name:SECRET with spaces@host":       secret,
		"http://name:SECRET${env:X}@host":           secret,
		"http://name:${env:X}@SECRET@host":          secret,
		"http://${env:USER}:SECRET@host":            secret,
		"http://a:8081,http://SECRET@b:8081":        secret,
		"http://a:${env:X}@a,http://SECRET@b":       secret,
		"http://name:1234/SECRET@host":              maybeSecret,
		"http://SECRET/rest@host":                   maybeSecret,
		"name:SECRET@host:8081":                     maybeSecret,
		"${env:SCHEME}name:SECRET@host":             maybeSecret,
		"https://host/path?token=SECRET":            maybeSecret,
		"http://host:8081/path":                     notSecret,
		"http://${env:TOKEN}@host":                  notSecret,
		"http://${env:USER}:${env:PASSWORD}@host":   notSecret,
		"http://svc@corp.example:${env:X}@host":     notSecret,
		"http://a:${env:X}@a,http://b:${env:Y}@b:1": notSecret,
	} {
		m := Map{name: url}
		if shown := Mask(m)[name]; (shown == url) != (want == notSecret) || strings.Contains(shown, "SECRET") {
			t.Errorf("%s is shown as %s", url, shown)
		}
		sealed, err := key.Seal("shop", m)
		if err != nil || (sealed[name] == url) != (want == notSecret) || strings.Contains(sealed[name], "SECRET") {
			t.Errorf("%s is stored as %s, error %v", url, sealed[name], err)
		}
		if needsKey := len(HasLiteralSecrets(m)) > 0; needsKey != (want == secret) {
			t.Errorf("%s: needs cluster.secret = %v", url, needsKey)
		}
		if got := Unmask(Mask(m), m)[name]; got != url {
			t.Errorf("%s is unmasked as %s", url, got)
		}
	}
}

// A cluster without cluster.secret must keep accepting values that only resemble a login.
func TestURLCredentials_UserNameInOtherPropertyNeedsNoKey(t *testing.T) {
	if names := HasLiteralSecrets(Map{"transforms.a.static.value": "ssh://git@host/repo"}); names != nil {
		t.Errorf("%v need cluster.secret", names)
	}
}
