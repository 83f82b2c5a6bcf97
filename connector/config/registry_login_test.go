package config

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"cdcd/connector/property"
	"cdcd/internal/test/env/pythontest"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// cloudMock is a schema registry and a token endpoint that records its requests.
type cloudMock struct {
	*httptest.Server

	associations string // "" responds with 404

	mu       sync.Mutex
	requests []string
}

func startCloudMock(t *testing.T, associations string) *cloudMock {
	t.Helper()
	m := &cloudMock{associations: associations}
	m.Server = httptest.NewServer(m)
	t.Cleanup(m.Close)
	return m
}

func (m *cloudMock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	login := r.Header.Get("Authorization")
	if user, password, ok := r.BasicAuth(); ok {
		login = user + ":" + password
	}
	switch {
	case strings.HasSuffix(r.URL.Path, "token"):
		_ = r.ParseForm()
		_, _ = io.WriteString(w, `{"access_token":"T","token_type":"Bearer","expires_in":3600}`)
	case !strings.HasPrefix(r.URL.Path, "/associations"):
		_, _ = io.WriteString(w, `{"id":1,"globalId":1,"is_compatible":true}`)
	case m.associations == "":
		w.WriteHeader(http.StatusNotFound)
	default:
		_ = r.ParseForm()
		_, _ = io.WriteString(w, m.associations)
	}
	line := fmt.Sprintln(r.URL.Host+r.URL.Path, r.Form.Encode(), login, r.Header.Get("target-sr-cluster"), r.Header.Get("Confluent-Identity-Pool-Id"))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests = append(m.requests, strings.Join(strings.Fields(line), " "))
}

func (m *cloudMock) takeRequests() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := strings.Join(m.requests, "; ")
	m.requests = nil
	return all
}

// connector returns a configuration with the comma-separated options of a value converter.
func (m *cloudMock) connector(options string) map[string]string {
	props := shop("value.converter", confluentAvro)
	if strings.Contains(options, "apicurio") {
		props["value.converter"] = apicurioAvro
		options = "apicurio.registry.url=MOCK, apicurio.registry.auto-register=true, " + options
	}
	for option := range strings.SplitSeq(strings.ReplaceAll("schema.registry.url=MOCK, "+options, "MOCK", m.URL), ", ") {
		name, value, _ := strings.Cut(option, "=")
		if !strings.HasPrefix(name, "producer.") {
			name = "value.converter." + name
		}
		props[name] = value
	}
	return props
}

// register returns the requests for one schema, or the error. It checks that no secret is shown.
func (m *cloudMock) register(t *testing.T, w Worker, props map[string]string, s *shape.Schema) string {
	t.Helper()
	c, warnings, err := w.ParseConfig("shop", props)
	shown := fmt.Sprintf("%+v %v %v", c, warnings, map[string]string(property.Mask(props)))
	if err = cmp.Or(err, OpenRegistries(t.Context(), &c.Format, nil)); err == nil {
		_, err = c.Format.ValuePrinter.Writer("t", cmp.Or(s, shape.StructOf("a.B")))
	}
	if shown += fmt.Sprint(err); strings.Contains(shown, "s3cret") {
		t.Errorf("a secret is shown: %s", shown)
	}
	requests := m.takeRequests()
	if err == nil {
		return requests
	}
	return err.Error()
}

const (
	oauthOptions = "bearer.auth.credentials.source=OAUTHBEARER, bearer.auth.issuer.endpoint.url=MOCK/token, bearer.auth.client.id=me, bearer.auth.client.secret=s3cret"
	routeOptions = ", bearer.auth.scope=sr, bearer.auth.logical.cluster=lsrc, bearer.auth.identity.pool.id=pool"
	inheritBasic = "basic.auth.credentials.source=SASL_INHERIT"
	inheritToken = "bearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT"
	associated   = "value.subject.name.strategy=io.confluent.kafka.serializers.subject.AssociatedNameStrategy"
	plainJAAS    = `x required username="me" password="s3cret";`
	oauthJAAS    = `x required clientId="me" clientSecret="s3cret" scope="k" extension_logicalCluster="lkc" extension_identityPoolId="kpool";`
	registration = "/subjects/t-value/versions"
	tokenGrant   = "/token grant_type=client_credentials"
)

func TestRegistryLogin_Requests(t *testing.T) {
	m := startCloudMock(t, "")
	f := func(options, want string) {
		t.Helper()
		props := m.connector(options)
		if got := m.register(t, Worker{}, props, nil); got != want {
			t.Errorf("%s:\n got %s\nwant %s", options, got, want)
		}
		if (Worker{}).CheckLevel(props, 2) == nil {
			t.Errorf("%s: accepted with nodes of release 0.2", options)
		}
	}
	const bearer, routed = "; " + registration + " Bearer T", tokenGrant + "&scope=sr me:s3cret; " + registration + " Bearer T lsrc pool"
	f(oauthOptions, tokenGrant+" me:s3cret"+bearer)
	f(oauthOptions+routeOptions, routed)
	f(strings.ReplaceAll(oauthOptions, "bearer.", "schema.registry.bearer.")+routeOptions, routed)
	f("bearer.auth.credentials.source=STATIC_TOKEN, bearer.auth.token=s3cret, request.header.target-sr-cluster=own"+routeOptions, registration+" Bearer s3cret own pool")
	f("bearer.auth.logical.cluster=lsrc", registration)

	f(inheritBasic+", sasl.jaas.config="+plainJAAS, registration+" me:s3cret")
	f(inheritBasic+", producer.override.security.protocol=SASL_SSL, producer.override.sasl.mechanism=SCRAM-SHA-512, producer.override.sasl.jaas.config="+plainJAAS, registration+" me:s3cret")
	f(inheritToken+", sasl.oauthbearer.token.endpoint.url=MOCK/token, sasl.jaas.config="+oauthJAAS, tokenGrant+"&scope=k me:s3cret"+bearer+" kpool")
	f(oauthOptions+routeOptions+", "+inheritToken+", sasl.oauthbearer.token.endpoint.url=MOCK/other, sasl.jaas.config=x required clientId=other scope=k;", routed)

	const client, form = ", apicurio.auth.client.id=me, apicurio.auth.client.secret=s3cret", "/token client_id=me&client_secret=s3cret&grant_type=client_credentials"
	f("apicurio.registry.auth.service.token.endpoint=MOCK/token, apicurio.auth.client.scope=sr, apicurio.registry.auth.username=u"+client, form+"&scope=sr; /groups/default/artifacts Bearer T")
	f("apicurio.auth.service.url=MOCK, apicurio.auth.realm=r"+client, "/realms/r/protocol/openid-connect"+form+"; /groups/default/artifacts Bearer T")
	f("apicurio.registry.auth.username=me, apicurio.registry.auth.password=s3cret", "/groups/default/artifacts me:s3cret")

	// Only a request to a proxy has a host in its URL.
	address := m.Listener.Addr().String()
	host, port, _ := strings.Cut(address, ":")
	f("proxy.host="+host+", proxy.port="+port, address+registration)
	f(oauthOptions+", schema.registry.proxy.host=http://"+host+", proxy.port="+port, tokenGrant+" me:s3cret; "+address+registration+" Bearer T")
	f("proxy.host="+host, registration)

	secure := httptest.NewTLSServer(m)
	defer secure.Close()
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})
	f(strings.ReplaceAll(oauthOptions, "MOCK", secure.URL)+", schema.registry.ssl.truststore.certificates="+string(trusted), tokenGrant+" me:s3cret"+bearer)
}

func TestRegistryLogin_InvalidOptions(t *testing.T) {
	m := startCloudMock(t, "")
	for options, want := range map[string]string{
		oauthOptions + ", bearer.auth.client.secret=":                            "client.secret: is not set",
		oauthOptions + ", bearer.auth.issuer.endpoint.url=file:///token":         "endpoint.url: want https",
		oauthOptions + ", bearer.auth.issuer.endpoint.url=https://me:s3cret@idp": "endpoint.url: want https",
		oauthOptions + ", bearer.auth.logical.cluster=a\nb":                      "control characters",
		inheritBasic + ", sasl.jaas.config=" + oauthJAAS:                         "value.converter.sasl.jaas.config: want a username",
		inheritBasic + ", producer.override.security.protocol=SSL":               "no user name",
		inheritToken + ", producer.override.security.protocol=SSL":               "no OAuth client",
		oauthOptions + ", bearer.auth.client.secret=${env:UNSET}":                "UNSET",
		oauthOptions + ", bearer.auth.logical.cluster=${env:UNSET}":              "UNSET",
		inheritBasic + ", sasl.jaas.config=${env:UNSET}":                         "UNSET",
		"proxy.host=${env:UNSET}, proxy.port=1":                                  "UNSET",
		"proxy.host=proxy, proxy.port=x":                                         "proxy.port",
		"apicurio.registry.auth.username=${env:UNSET}":                           "UNSET",
		"proxy.host=me:s3cret@proxy, proxy.port=1":                               "proxy.host: want",
		"proxy.host=proxy:3128, proxy.port=1":                                    "proxy.host: want",
	} {
		if _, _, err := Parse("shop", m.connector(options)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v, want %s", options, err, want)
		}
	}
}

func TestRegistryLogin_UnusedOptionsOnlyWarn(t *testing.T) {
	m := startCloudMock(t, "")
	f := func(options, want string) {
		t.Helper()
		props := m.connector(options)
		if got := m.register(t, Worker{}, props, nil); got != want {
			t.Errorf("%s:\n got %s\nwant %s", options, got, want)
		}
		first, _, _ := strings.Cut(options, "=")
		if warnings, err := (Worker{Properties: props}).Check(); err != nil || !strings.Contains(fmt.Sprint(warnings), first+": has no effect") {
			t.Errorf("%s in the worker section: %v, %v", options, warnings, err)
		}
	}
	for _, option := range []string{"bearer.auth.client.secret", "bearer.auth.logical.cluster", "sasl.jaas.config", "proxy.host", "proxy.port", "subject.name.strategy.fallback.type"} {
		f(option+"=${env:UNSET}", registration)
	}
	const artifacts = "/groups/default/artifacts"
	const oauth = "apicurio.auth.service.token.endpoint=MOCK/token, apicurio.auth.client.id=c, apicurio.auth.client.secret=${env:UNSET}"
	inURL := ", apicurio.registry.url=http://me:s3cret@" + m.Listener.Addr().String()
	f(oauth+", apicurio.auth.username=me, apicurio.auth.password=s3cret", artifacts+" me:s3cret")
	f(oauth+inURL, artifacts+" me:s3cret")
	f("apicurio.registry.auth.username=other"+inURL, artifacts+" me:s3cret")
	f("apicurio.auth.service.url=MOCK", artifacts)
}

func TestRegistryLogin_NodeLoginStaysWithWorkerConverter(t *testing.T) {
	m, other := startCloudMock(t, ""), startCloudMock(t, "")
	t.Setenv("KAFKA_SECRET", "s3cret")
	f := func(source, mechanism, jaas, want string) {
		t.Helper()
		w := Worker{Properties: m.connector(source), Kafka: map[string]string{
			"security.protocol": "SASL_SSL", "sasl.mechanism": mechanism, "sasl.oauthbearer.token.endpoint.url": m.URL + "/token",
			jaasConfig: strings.ReplaceAll(jaas, "s3cret", "${env:KAFKA_SECRET}"),
		}}
		props := other.connector(source + ", bearer.auth.issuer.endpoint.url=MOCK/token")
		if got := m.register(t, w, props, nil); !strings.Contains(got, "cannot inherit the node's Kafka login") {
			t.Errorf("the connector's own converter: %s", got)
		}
		delete(props, "value.converter")
		if got, leaked := m.register(t, w, props, nil), other.takeRequests(); got != want || leaked != "" {
			t.Errorf("the worker's registry received %q and the connector's %q; want only %q", got, leaked, want)
		}
	}
	f(inheritBasic, "PLAIN", plainJAAS, registration+" me:s3cret")
	f(inheritToken, "OAUTHBEARER", oauthJAAS, tokenGrant+"&scope=k me:s3cret; "+registration+" Bearer T kpool")
}

func TestRegistryLogin_InspectSkipsReferences(t *testing.T) {
	m := startCloudMock(t, "")
	w := Worker{Properties: m.connector(inheritBasic), Kafka: map[string]string{jaasConfig: "${env:UNSET}"}}
	for _, props := range []map[string]string{
		shop(),
		m.connector(inheritBasic + ", sasl.jaas.config=${env:UNSET}"),
		m.connector(inheritToken + ", bearer.auth.issuer.endpoint.url=${env:UNSET}, sasl.jaas.config=" + oauthJAAS),
		m.connector("proxy.host=proxy, proxy.port=${env:UNSET}"),
	} {
		if warnings, err := w.Inspect("shop", props); err != nil || len(warnings) > 0 {
			t.Errorf("%v: %v, %v", props, warnings, err)
		}
	}
}

func TestRegistryProxy_EnvironmentIsOptIn(t *testing.T) {
	const proxy = "http://proxy.invalid:1"
	if os.Getenv("HTTPS_PROXY") != proxy { // net/http reads the variables once per process
		cmd := exec.Command(os.Args[0], "-test.run="+t.Name())
		cmd.Env = append(cmd.Environ(), "HTTPS_PROXY="+proxy, "NO_PROXY=internal.invalid")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return
	}
	m := startCloudMock(t, "")
	f := func(options, address, want string) {
		t.Helper()
		c, _, err := Parse("shop", m.connector(options))
		if err != nil {
			t.Fatal(err)
		}
		var got string
		if choose := c.Format.ValuePrinter.(registryPrinter).registry().Proxy; choose != nil {
			if u, _ := choose(httptest.NewRequest(http.MethodGet, address, http.NoBody)); u != nil {
				got = u.String()
			}
		}
		if got != want {
			t.Errorf("%s: the proxy for %s is %q, want %q", options, address, got, want)
		}
	}
	const on = "cdcd.proxy.from.environment=true"
	f("normalize.schemas=false", "https://r.invalid", "")
	f(on, "https://r.invalid", proxy)
	f(on+", cdcd.apicurio.version=2", "https://r.invalid", proxy)
	f(on, "https://internal.invalid", "")
	f(on+", proxy.host=::1, proxy.port=2", "https://internal.invalid", "http://[::1]:2")
}

func TestRegistrySubject_Associations(t *testing.T) {
	f := func(associations, options string, s *shape.Schema, want string) {
		t.Helper()
		m := startCloudMock(t, associations)
		if got := m.register(t, Worker{}, m.connector(options), s); !strings.Contains(got, want) {
			t.Errorf("%s with %s: got %s, want %s", options, associations, got, want)
		}
	}
	const one, fallback = `[{"subject":"orders"}]`, associated + ", subject.name.strategy.fallback.type="
	f(one, associated, nil, "/associations/resources/-/t associationType=value&resourceType=topic; /subjects/orders/versions")
	f(one, associated+", subject.name.strategy.kafka.cluster.id=lkc", nil, "/resources/lkc/t")
	f(one, "normalize.schemas=false", nil, registration)
	f(one, fallback+"RECORD", shape.Plain(shape.String), "/subjects/orders/")
	f("", associated, nil, registration)
	f("[]", fallback+"record", nil, "/subjects/a.B/")
	f("[]", fallback+"TOPIC_RECORD", nil, "/subjects/t-a.B/")
	f("[]", fallback+"RECORD", shape.Plain(shape.String), "no subject is associated")
	f("[]", fallback+"NONE", nil, "no subject is associated with the value of topic t")
	f("[]", fallback+"other", nil, "fallback.type")
	f("[{}]", associated, nil, "has no subject")
	f(`[{"subject":"a"},{"subject":"b"}]`, associated, nil, "several subjects")

	m := startCloudMock(t, one)
	s := registry.Schema{Subject: "t-value", Association: registry.Association{Mode: registry.PreferAssociation, Topic: "t"}}
	err := registry.New(registry.Config{URLs: []string{m.URL}}).Check(t.Context(), s)
	if got := m.takeRequests(); err != nil || !strings.Contains(got, "/compatibility/subjects/orders/") {
		t.Errorf("Check sent %s: %v", got, err)
	}
	if (Worker{}).CheckLevel(m.connector(associated), 2) == nil {
		t.Error("accepted with nodes of release 0.2")
	}
}

func TestRegistryLogin_MatchesConfluentClient(t *testing.T) {
	const script = `
import sys
from confluent_kafka.schema_registry import Schema, SchemaRegistryClient
client = SchemaRegistryClient(dict(option.split("=") for option in sys.argv[1].split(", ")))
client.get_associations_by_resource_name("t", "-", "topic", ["value"])
client.register_schema("t-value", Schema('"string"'))`
	m := startCloudMock(t, "[]")
	cmd := exec.Command(pythontest.Interpreter(t), "-c", script, strings.ReplaceAll("url=MOCK, "+oauthOptions+routeOptions, "MOCK", m.URL))
	cmd.Env = append(cmd.Environ(), "no_proxy=*")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	want := m.takeRequests()
	if got := m.register(t, Worker{}, m.connector(oauthOptions+routeOptions+", "+associated), nil); got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

func TestRegistryLogin_InheritsAssertion(t *testing.T) {
	const jwt, producer = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJtZSIsImV4cCI6NDEwMjQ0NDgwMH0.c2ln", ", producer.override."
	m, file := startCloudMock(t, ""), filepath.Join(t.TempDir(), "jwt")
	if err := os.WriteFile(file, []byte(jwt), 0o600); err != nil {
		t.Fatal(err)
	}
	props := m.connector(inheritToken + producer + "security.protocol=SASL_SSL" + producer + "sasl.mechanism=OAUTHBEARER" +
		producer + "sasl.oauthbearer.token.endpoint.url=MOCK/token" + producer + "sasl.oauthbearer.assertion.file=" + file)
	if got := m.register(t, Worker{}, props, nil); !strings.Contains(got, "assertion="+jwt) {
		t.Errorf("got %s, want a request with the assertion", got)
	}
}
