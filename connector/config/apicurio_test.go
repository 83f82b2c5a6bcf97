package config

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// recordingIDs returns the global id 258 or the content id 3, and keeps the last schema.
type recordingIDs struct {
	config registry.Config
	last   registry.Schema
}

func (r *recordingIDs) ID(_ context.Context, s registry.Schema) (int64, error) {
	r.last = s
	if r.config.GlobalID {
		return 258, nil
	}
	return 3, nil
}

// writeKey writes a key with the key converter of a configuration. It returns the bytes in hex,
// followed by the headers, and what was registered.
func writeKey(t *testing.T, s *shape.Schema, v shape.Value, changes ...string) (string, *recordingIDs) {
	t.Helper()
	c, _, err := Parse("shop", shop(changes...))
	if err != nil {
		t.Fatal(err)
	}
	ids := &recordingIDs{}
	printer, err := OpenRegistry(t.Context(), c.Format.KeyPrinter, func(c registry.Config) (SchemaIDs, error) {
		ids.config = c
		return ids, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	write, err := printer.Writer("t", s)
	if err != nil {
		t.Fatal(err)
	}
	out := fmt.Sprintf("%x", write(nil, &v))
	if labeler, ok := printer.(shape.Labeler); ok {
		labels, err := labeler.Labels("t", s)
		if err != nil {
			t.Fatal(err)
		}
		if len(labels) > 0 {
			out += fmt.Sprintf("%s=%x", labels[0].Name, labels[0].Value)
		}
	}
	return out, ids
}

// apicurioKeys returns the properties for keys with options such as "use-id=contentId".
func apicurioKeys(options ...string) []string {
	props := []string{"key.converter", apicurioAvro, "key.converter.apicurio.registry.url", "http://r:1/apis/registry/v2"}
	for _, option := range options {
		name, value, _ := strings.Cut(option, "=")
		if name == "version" {
			props = append(props, "key.converter.cdcd.apicurio.version", value)
		} else {
			props = append(props, "key.converter.apicurio.registry."+name, value)
		}
	}
	return props
}

const apicurioSerde = "io.apicurio.registry.serde."

func TestApicurio_Framing(t *testing.T) {
	f := func(want, legacy string, options ...string) {
		t.Helper()
		for compatibility, want := range map[string]string{"debezium": want, "0.2": legacy} {
			props := append(apicurioKeys(options...), keyCompatibilityProperty, compatibility)
			if got, _ := writeKey(t, shape.StructOf("a.B"), shape.Fields(), props...); got != want {
				t.Errorf("%q with the keys of %s: got %s, want %s", options, compatibility, got, want)
			}
		}
	}
	const header, four, eight = "apicurio.key.globalId=0000000000000102", "0000000102", "000000000000000102"
	f(header, header)
	f(header, four, "as-confluent=true")
	f(four, four, "as-confluent=true", "headers.enabled=false")
	f(eight, eight, "headers.enabled=false")
	f(four, eight, "headers.enabled=false", "id-handler="+apicurioSerde+"Legacy4ByteIdHandler")
	f(header, header, "id-handler=com.example.Unused")
	f("id=0000000000000102", header, "headers.key.globalId.name=id")
	f("0000000003", header, "version=3")
	f("0000000003", header, "id-handler="+apicurioSerde+"Default4ByteIdHandler")
	f("apicurio.key.contentId=0000000000000003", header, "version=3", "headers.enabled=true")
	f(eight, four, "version=3", "as-confluent=true", "use-id=globalId", "id-handler="+apicurioSerde+"Legacy8ByteIdHandler")
}

func TestApicurio_WarnsOfUnknownRelease(t *testing.T) {
	f := func(want bool, options ...string) {
		t.Helper()
		_, warnings, err := Parse("shop", shop(apicurioKeys(options...)...))
		if got := strings.Contains(fmt.Sprint(warnings), "cdcd.apicurio.version"); err != nil || got != want {
			t.Errorf("%q: %v, %v", options, warnings, err)
		}
	}
	f(true)
	f(true, "headers.enabled=false", "use-id=contentId")
	f(false, "version=2")
	f(false, "headers.enabled=false", "use-id=contentId", "as-confluent=true") // the same in both
}

func TestApicurio_Artifacts(t *testing.T) {
	f := func(group, artifact string, options ...string) {
		t.Helper()
		_, ids := writeKey(t, shape.StructOf("a.b.Key"), shape.Fields(), apicurioKeys(options...)...)
		if ids.last.Group != group || ids.last.Subject != artifact {
			t.Errorf("%q: %+v", options, ids.last)
		}
		_, ids = writeKey(t, shape.StructOf("a.b.Key"), shape.Fields(), append(apicurioKeys(options...), keyCompatibilityProperty, "0.2")...)
		if ids.last.Group != "" || ids.last.Subject != "t-key" {
			t.Errorf("%q with the keys of 0.2: %+v", options, ids.last)
		}
	}
	const strategy = "artifact-resolver-strategy=" + apicurioSerde
	f("", "t-key")
	f("", "t", strategy+"strategy.SimpleTopicIdStrategy")
	f("a.b", "Key", strategy+"avro.strategy.RecordIdStrategy")
	f("a.b", "t-Key", strategy+"avro.strategy.TopicRecordIdStrategy")
	f("", "a.b.Key", strategy+"avro.strategy.QualifiedRecordIdStrategy")
	f("a.b", "own", strategy+"avro.strategy.RecordIdStrategy", "artifact.artifact-id=own")
}

func TestApicurio_Requests(t *testing.T) {
	const side = "value.converter.apicurio.registry."
	f := func(path string, changes ...string) {
		t.Helper()
		r, _ := asked(t, `{"globalId":258,"contentId":3}`, slices.Concat(
			[]string{"value.converter", apicurioAvro, "value.converter.cdcd.apicurio.version", "2", side + "url", "http://URL/v2"}, changes)...)
		if r.URL.Path != path {
			t.Errorf("%q: %s", changes, r.URL)
		}
	}
	byRecord := []string{side + "auto-register", "true", side + "artifact-resolver-strategy", apicurioSerde + "avro.strategy.RecordIdStrategy"}
	f("/v2/groups/default/artifacts/t-value/meta")
	f("/v2/groups/a/artifacts", byRecord...)
	f("/v2/groups/g/artifacts", append(byRecord, side+"artifact.group-id", "g")...)
}
