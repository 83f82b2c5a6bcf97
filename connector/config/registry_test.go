package config

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"

	"cdcd/sink/format"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// asked is the request that a converter sends for a schema, with its headers, and what it
// writes in front of a value.
func asked(t *testing.T, answer string, changes ...string) (*http.Request, []byte) {
	t.Helper()
	var got *http.Request
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		got = r
		_, _ = io.WriteString(w, answer)
	}))
	t.Cleanup(s.Close)
	for i, v := range changes {
		changes[i] = strings.ReplaceAll(v, "URL/", strings.TrimPrefix(s.URL, "http://")+"/")
	}
	c := parsed(t, changes...)
	if text := fmt.Sprintf("%v %+v %#v", c, c, c); strings.Contains(text, "s3cret") {
		t.Errorf("a secret prints: %s", text)
	}
	if err := OpenRegistries(t.Context(), &c.Format, nil); err != nil {
		t.Fatal(err)
	}
	write, err := c.Format.ValuePrinter.Writer("t", shape.StructOf("a.B"))
	if err != nil {
		t.Fatal(err)
	}
	v := shape.Fields()
	return got, write(nil, &v)
}

func TestParseConfig_Registry(t *testing.T) {
	const side = "value.converter."
	f := func(path, authorization string, changes ...string) {
		t.Helper()
		r, front := asked(t, `{"id":258,"schema":"{\"type\":\"record\",\"name\":\"a.B\",\"fields\":[]}"}`,
			append([]string{"value.converter", confluentAvro, side + "schema.registry.url", "http://URL/"}, changes...)...)
		if r.URL.Path != path || r.Header.Get("Authorization") != authorization || string(front) != "\x00\x00\x00\x01\x02" {
			t.Errorf("%q: %s, %q, %x", changes, r.URL, r.Header.Get("Authorization"), front)
		}
	}
	user := "Basic " + base64.StdEncoding.EncodeToString([]byte("me:s3cret"))
	f("/subjects/t-value/versions", "")
	f("/subjects/t-value", "", side+"auto.register.schemas", "false")
	f("/subjects/t-value/versions/latest", "", side+"auto.register.schemas", "false", side+"use.latest.version", "true")
	f("/schemas/ids/258", "", side+"auto.register.schemas", "false", side+"use.schema.id", "258")
	f("/subjects/a.B/versions", "", side+"value.subject.name.strategy", "io.confluent.kafka.serializers.subject.RecordNameStrategy")
	f("/subjects/t-value/versions", user, side+"schema.registry.url", "http://me:s3cret@URL/")
	f("/subjects/t-value/versions", user, side+"basic.auth.credentials.source", "USER_INFO", side+"basic.auth.user.info", "me:s3cret")
	f("/subjects/t-value/versions", user, side+"schema.registry.basic.auth.credentials.source", "USER_INFO", side+"schema.registry.basic.auth.user.info", "me:s3cret")
	f("/subjects/t-value/versions", user, side+"basic.auth.credentials.source", "USER_INFO", side+"schema.registry.basic.auth.user.info", "me:s3cret")
	f("/subjects/t-value/versions", user, side+"schema.registry.basic.auth.credentials.source", "USER_INFO", side+"basic.auth.user.info", "me:s3cret")
	f("/subjects/t-value/versions", "Bearer s3cret", side+"bearer.auth.credentials.source", "STATIC_TOKEN", side+"schema.registry.bearer.auth.token", "s3cret")
	f("/subjects/t-value/versions", "Bearer s3cret", side+"bearer.auth.credentials.source", "STATIC_TOKEN", side+"bearer.auth.token", "s3cret\n")
	f("/subjects/t-value/versions", "s3cret", side+"request.header.authorization", "s3cret")
}

// TestParseConfig_RegistryTLS: a certificate of one's own is trusted when it is given.
func TestParseConfig_RegistryTLS(t *testing.T) {
	trusts := func(changes ...string) {
		t.Helper()
		c := parsed(t, changes...)
		if err := OpenRegistries(t.Context(), &c.Format, nil); err != nil {
			t.Fatal(err)
		}
		if _, err := c.Format.KeyPrinter.Writer("t", shape.Plain(shape.String)); err != nil {
			t.Error(err)
		}
	}
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"id":1,"globalId":1}`) }))
	t.Cleanup(s.Close)
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	trusts("key.converter", confluentAvro, "key.converter.schema.registry.url", s.URL, "key.converter.schema.registry.ssl.truststore.certificates", string(trusted))

	store, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{s.Certificate()}, "s3cret")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "trust.p12")
	if err := os.WriteFile(file, store, 0o600); err != nil {
		t.Fatal(err)
	}
	for prefix, class := range map[string][2]string{
		"key.converter.schema.registry.ssl.truststore.":           {confluentAvro, "key.converter.schema.registry.url"},
		"key.converter.apicurio.registry.request.ssl.truststore.": {apicurioAvro, "key.converter.apicurio.registry.url"},
	} {
		props := []string{"key.converter.cdcd.apicurio.version", "2", "key.converter", class[0], class[1], s.URL, prefix + "location", file, prefix + "type", "PKCS12", prefix + "password", "s3cret"}
		trusts(props...)
		c := parsed(t, props...)
		if err := os.Rename(file, file+".away"); err != nil {
			t.Fatal(err)
		}
		cfg := c.Format.KeyPrinter.(registryPrinter).registry()
		cfg.Patience = 50 * time.Millisecond
		if _, err := registry.New(cfg).ID(t.Context(), registry.Schema{Subject: "s", Text: `"string"`}); err == nil || !strings.Contains(err.Error(), "no such file") {
			t.Errorf("the store is not read for a connection: %v", err)
		}
		if err := os.Rename(file+".away", file); err != nil {
			t.Fatal(err)
		}
	}
}

// TestParseConfig_RegistryRefuses names the property, and no secret.
func TestParseConfig_RegistryRefuses(t *testing.T) {
	const side = "value.converter."
	f := func(want string, changes ...string) {
		t.Helper()
		_, _, err := Parse("shop", shop(append([]string{"value.converter", confluentAvro, side + "schema.registry.url", "http://r:1"}, changes...)...))
		if err == nil || !strings.Contains(err.Error(), side+want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%q: %v", changes, err)
		}
	}
	f("schema.registry.url: is not set", side+"schema.registry.url", "")
	f("schema.registry.url: want http", side+"schema.registry.url", "me:s3cret@r:1")
	f("basic.auth.user.info: want user:password", side+"basic.auth.credentials.source", "USER_INFO", side+"basic.auth.user.info", "s3cret")
	f("basic.auth.credentials.source: want", side+"basic.auth.credentials.source", "CUSTOM")
	f("bearer.auth.credentials.source: want", side+"bearer.auth.credentials.source", "CUSTOM")
	f("bearer.auth.token: is not set", side+"bearer.auth.credentials.source", "STATIC_TOKEN")
	f("request.header.X-Y", side+"request.header.X-Y", "s3cret\nX: y")
	f("value.subject.name.strategy: want", side+"value.subject.name.strategy", "com.example.Own")
	f("schema.registry.ssl.truststore.location", side+"schema.registry.ssl.truststore.location", "/nowhere.pem")
	f("schema.registry.ssl.endpoint.identification.algorithm", side+"schema.registry.ssl.endpoint.identification.algorithm", " ")
}

// TestParseConfig_AvroNames: with an AvroConverter of either side fields have valid names.
func TestParseConfig_AvroNames(t *testing.T) {
	for want, changes := range map[format.NameMode][]string{
		format.NamesAvro:        {"key.converter", apicurioAvro, "key.converter.apicurio.registry.url", "http://r:1", "key.converter.cdcd.apicurio.version", "2"},
		format.NamesAvroUnicode: {"value.converter", confluentAvro, "value.converter.schema.registry.url", "http://r:1", "field.name.adjustment.mode", "avro_unicode"},
		format.NamesAsTheyAre:   {"value.converter", "StringConverter"},
	} {
		if c := parsed(t, changes...); c.Format.FieldNames != want {
			t.Errorf("%q: %s", changes, c.Format.FieldNames)
		}
	}
}

// TestParseConfig_Described: Protobuf and JSON Schema are found in the same ways, by their own
// rules of what is the same.
func TestParseConfig_Described(t *testing.T) {
	const side = "value.converter."
	f := func(class, schema, path, front string, changes ...string) {
		t.Helper()
		answer := fmt.Sprintf(`{"id":258,"schema":%q}`, schema)
		r, got := asked(t, answer, append([]string{"value.converter", class, side + "schema.registry.url", "http://URL/"}, changes...)...)
		if r.URL.Path != path || string(got) != "\x00\x00\x00\x01\x02"+front {
			t.Errorf("%s, %q: %s, %x", class, changes, r.URL, got)
		}
	}
	latest := []string{side + "auto.register.schemas", "false", side + "use.latest.version", "true"}
	f(confluentProtobuf, "", "/subjects/t-value/versions", "\x00")
	f(confluentProtobuf, `syntax = "proto3"; package a; message B { /* made by hand */ }`, "/subjects/t-value/versions/latest", "\x00", latest...)
	f(confluentJSON, "", "/subjects/t-value/versions", "{}")
	f(confluentJSON, `{"type": "object", "description": "made by hand"}`, "/subjects/t-value/versions/latest", "{}", latest...)
	f(confluentJSON, "", "/subjects/a.B/versions", "{}", side+"value.subject.name.strategy", "RecordNameStrategy")
}
