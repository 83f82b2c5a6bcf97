package pulsar

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"cdcd/internal/test/env/fuzztest"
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
		"not its contents":                {"client.tlsCertificateFilePath": "/a", "client.tlsKeyFilePath": "-----BEGIN PRIVATE KEY-----\n" + secret},
		"want the path":                   {authPlugin: "AuthenticationTls", authParams: `{"tlsCertFile":"/a","tlsKeyFile":"data:;base64,` + secret + `"}`},
		"want token:TOKEN":                {authPlugin: "AuthenticationToken", authParams: `{"token":"Bearer ` + secret + `"}`},
		"or file:///path":                 {authPlugin: "AuthenticationToken", authParams: "/etc/" + secret},
		"invalid JSON":                    {authPlugin: "AuthenticationToken", authParams: "{" + secret},
		"unsupported parameter":           {authPlugin: "AuthenticationKeyStoreTls", authParams: "keyStorePath:/a," + secret},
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

func TestConfigPrintsNoSecret(t *testing.T) {
	c := mustParse(t, map[string]string{authPlugin: "AuthenticationToken", authParams: "hunter2", "client.tlsTrustStorePassword": "hunter2"})
	if got := fmt.Sprintf("%+v %#v", c, c); strings.Contains(got, "hunter2") {
		t.Errorf("the output contains the secret: %s", got)
	}
}

func TestJavaTuningCausesWarnings(t *testing.T) {
	c := mustParse(t, map[string]string{
		"client.numIoThreads": "2", authPlugin: "org.apache.pulsar.client.impl.auth.oauth2.AuthenticationOAuth2",
		authParams: `{"issuerUrl":"https://a","privateKey":"/key","tokenEndpointAuthMethod":"client_secret_post","readTimeout":"PT5S"}`,
	})
	if len(c.Warnings) != 2 {
		t.Errorf("got the warnings %v", c.Warnings)
	}
}

func TestConnectorTimeoutOverridesItsAlias(t *testing.T) {
	c := mustParse(t, MergeProperties(map[string]string{"timeout": "1"}, map[string]string{"producer.sendTimeoutMs": "2"}))
	if c.timeout.Milliseconds() != 2 {
		t.Errorf("got %v, want 2ms", c.timeout)
	}
}

func FuzzParseProperties(f *testing.F) {
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		v := strings.Split(input+"||||", "|")
		c, err := ParseProperties("", map[string]string{serviceURL: v[0], authPlugin: "Authentication" + v[1], authParams: v[2], v[3]: v[4]})
		if err != nil {
			return
		}
		if again := mustParse(t, map[string]string{serviceURL: c.ServiceURL}); again.ServiceURL != c.ServiceURL {
			t.Errorf("%q is parsed as %q", c.ServiceURL, again.ServiceURL)
		}
	},
		"pulsar://a,[::1]:7|Token|file:///a|timeout|1",
		"pulsar+ssl://a|Tls|tlsCertFile:a,tlsKeyFile:b|tenant|t",
		`pulsar://a|OAuth2|{"issuerUrl":"https://a","privateKey":"data:application/json;base64,e30="}|client.useTls|true`)
}
