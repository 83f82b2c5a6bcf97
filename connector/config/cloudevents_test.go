package config

import (
	"strings"
	"testing"

	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/registry"
)

func TestParseConfig_CloudEvents(t *testing.T) {
	const side, url = "value.converter.", "http://me:s3cret@r:1/"
	parse := func(changes ...string) cloudevents.Converter {
		t.Helper()
		c := parsed(t, append([]string{"value.converter", cloudEvents, "header.converter", "JsonConverter"}, changes...)...)
		return c.Format.ValuePrinter.(cloudevents.Converter)
	}
	c := parse(side+"serializer.type", "AVRO", side+"data.serializer.type", "avro", side+"avro.schema.registry.url", url+", http://s:1")
	if c.Registry != "http://r:1/, http://s:1" || !c.Apart || !c.Extensions || c.Adjust != "avro" {
		t.Errorf("%+v", c)
	}
	r := parse(side+"data.serializer.type", "avro", side+"avro.cdcd.apicurio.version", "2", side+"avro.apicurio.registry.url", url, side+"avro.apicurio.auth.username", "me", side+"avro.apicurio.auth.password", "s3cret").Data.(registryPrinter)
	if cfg := r.registry(); cfg.API != registry.Apicurio || cfg.Header.Get("Authorization") == "" || r.labels != nil || len(r.idPrefix(1)) != 9 {
		t.Errorf("%+v", cfg)
	}
	f := func(source string, want cloudevents.Headers) {
		t.Helper()
		if got := parse(side+"metadata.source", source, side+"schema.data.name.source.header.enable", "true").Headers; got != want {
			t.Errorf("%s: %+v", source, got)
		}
	}
	f("value,id:generate,type:header", cloudevents.Headers{Type: true})
	f("header", cloudevents.Headers{Change: true, ID: true, Type: true, DataName: true})
	f("HEADER,id:generate,type:generate,dataSchemaName:generate", cloudevents.Headers{Change: true})
}

// TestParseConfig_CloudEventsRefuses: what ends Debezium's task at its first record.
func TestParseConfig_CloudEventsRefuses(t *testing.T) {
	const side = "value.converter."
	f := func(want string, changes ...string) {
		t.Helper()
		_, _, err := Parse("shop", shop(append([]string{"value.converter", cloudEvents}, changes...)...))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", changes, err)
		}
	}
	f(side+"data.serializer.type: want avro", side+"serializer.type", "avro")
	f(side+"avro.schema.registry.url: is not set", side+"data.serializer.type", "avro")
	f(side+"metadata.source: the first item must be one of: value, header", side+"metadata.source", "generate")
	f("id:generate or id:header", side+"metadata.source", "value")
	f("body:header: want id, type", side+"metadata.source", "value,body:header")
	f("traceparent:header", side+"opentelemetry.tracing.attributes.enable", "true", side+"metadata.source", "value,id:generate,type:generate,traceparent:generate")
	f("header.converter: want org.apache.kafka.connect.json.JsonConverter", side+"metadata.source", "header")
	f("key.converter", "key.converter", cloudEvents)
}

// TestParseConfig_ExtJSON: a payload has the number of its schema beside it.
func TestParseConfig_ExtJSON(t *testing.T) {
	const side = "value.converter.apicurio.registry."
	for version, want := range map[string]string{"2": `{"schemaId":258,"payload":{}}`, "3": `{"schemaId":3,"payload":{}}`} {
		r, got := asked(t, `{"globalId":258,"contentId":3}`, "value.converter", apicurioJSON, "value.converter.cdcd.apicurio.version", version,
			side+"url", "http://URL/v2", side+"auto-register", "true")
		if r.Header.Get("X-Registry-ArtifactType") != "KCONNECT" || string(got) != want {
			t.Errorf("release %s: %v, %s", version, r.Header, got)
		}
	}
	_, _, err := Parse("shop", shop("value.converter", apicurioJSON, side+"url", "http://r:1", side+"find-latest", "true"))
	if err == nil || !strings.Contains(err.Error(), side+"find-latest") {
		t.Error(err)
	}
	// As in Apicurio's converter it does not count beside auto-register.
	if _, _, err := Parse("shop", shop("value.converter", apicurioJSON, side+"url", "http://r:1", side+"find-latest", "true", side+"auto-register", "true")); err != nil {
		t.Error(err)
	}
}
