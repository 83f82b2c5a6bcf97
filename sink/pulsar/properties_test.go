package pulsar

import (
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestServiceURL(t *testing.T) {
	for input, want := range map[string]string{
		"pulsar://a":             "pulsar://a:6650",
		"pulsar+ssl://a;[::1]:7": "pulsar+ssl://a:6651,[::1]:7",
		"http://a:8080":          "",
		"pulsar://a:65536":       "",
		"pulsar://a/path":        "",
	} {
		c, err := ParseProperties("", map[string]string{serviceURL: input})
		if c.ServiceURL != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q, %v; want %q", input, c.ServiceURL, err, want)
		}
	}
}

func TestPropertyErrorsOmitSecrets(t *testing.T) {
	const secret = "hunter2"
	for want, props := range map[string]map[string]string{
		"did you mean client.authParams?": {"client.authParam": secret},
		"want only hosts":                 {serviceURL: "pulsar://u:" + secret + "@a"},
		"needs " + authPlugin:             {authParams: secret},
		"is also set as":                  {authParams: secret, "client.auth.params": secret},
		"invalid JSON":                    {authPlugin: "AuthenticationToken", authParams: "{" + secret},
		"unknown parameter":               {authPlugin: "AuthenticationKeyStoreTls", authParams: "keyStorePath:/a," + secret},
	} {
		_, err := ParseProperties("", props)
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, secret) {
			t.Errorf("got %q, want %q without the secret", got, want)
		}
	}
}

func TestOwnBrokersInheritNoCredentials(t *testing.T) {
	node := map[string]string{serviceURL: "pulsar://a", authParams: "token:x", "tenant": "t"}
	got := MergeProperties(node, map[string]string{"client.service.url": "pulsar://b"})
	if want := (map[string]string{"client.service.url": "pulsar://b", "tenant": "t"}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
