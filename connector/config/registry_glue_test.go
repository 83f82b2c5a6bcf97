package config

import (
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"

	"cdcd/connector/property"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

func TestGlue_Options(t *testing.T) {
	for options, want := range map[string]struct{ warning, err string }{
		"v.avroRecordType=GENERIC_RECORD v.compatibility=full_all k.compression=none": {},
		"k.registry.name= k.compatibility=NONE":                                       {},
		"k.registry.name=":                                                            {warning: "another registry for values"},
		"k.schemaName=s":                                                              {warning: "and use new topics"},
		"k.schemaNameGenerationClass=a.B":                                             {err: "and use new topics"},
		"v.schemaName=s v.schemaNameGenerationClass=a.B":                              {warning: "all topics share"},
		"v.compression=ZLIB":                                                          {warning: "uncompressed"},
		"value.converter=JsonConverter v.compatibility=x":                             {warning: "applies only to AWSKafkaAvroConverter"},
		"k.compression=zlib":                                                          {err: "other partitions"},
		"v.compression=gzip":                                                          {err: "converter.compression"},
		"v.compatibility=x":                                                           {err: "converter.compatibility"},
		"v.schemaNameGenerationClass=a.B":                                             {err: "no Java classes"},
		"v.tags=a":                                                                    {err: "tag-resource"},
		"v.metadata=a":                                                                {err: "put-schema-version-metadata"},
		"v.endpoint=host":                                                             {err: "want http"},
		"v.region=a/b":                                                                {err: "want a region"},
		"v.registry.name=a/b":                                                         {err: "at most 255"},
	} {
		props := map[string]string{"key.converter": glueAvro, "value.converter": glueAvro}
		for option := range strings.FieldsSeq("k.registry.name=keys k.schemaAutoRegistrationEnabled=true v.schemaAutoRegistrationEnabled=true " + options) {
			name, value, _ := strings.Cut(option, "=")
			props[strings.NewReplacer("k.", "key.converter.", "v.", "value.converter.").Replace(name)] = value
		}
		own := shop()
		maps.Copy(own, props)
		for worker, connector := range map[*Worker]map[string]string{{}: own, {Properties: props}: shop()} {
			_, warnings, err := worker.ParseConfig("shop", connector)
			inherited, _ := worker.Check()
			text := fmt.Sprint(warnings, inherited)
			if (err == nil) != (want.err == "") || !strings.Contains(fmt.Sprint(err), want.err) ||
				!strings.Contains(text, want.warning) || (want.warning == "" && err == nil && strings.Contains(text, ".converter")) {
				t.Errorf("%s: got %v, %v, want %+v", options, text, err, want)
			}
		}
	}
}

func TestConverters_NeedLevel4(t *testing.T) {
	for name, value := range map[string]string{
		"key.converter": glueAvro, "value.converter": "io.debezium.converters.ByteBufferConverter",
		"value.converter.avro.apicurio.registry.url": "http://r:1/apis/registry/v3/",
	} {
		for _, level := range []int{3, 4} {
			if err := (property.References{}).CheckLevel(property.Map{name: value}, func(string) bool { return false }, level); (err == nil) != (level == 4) {
				t.Errorf("%s at level %d: %v", value, level, err)
			}
		}
	}
}

func TestConverters_SameWireFormat(t *testing.T) {
	for _, c := range []struct {
		old, next []string
		warning   string
	}{
		{apicurioKeys("version=3"), apicurioKeys("url=http://r:1/apis/registry/v3/"), "the URL selects"},
		{apicurioKeys(), apicurioKeys("url=http://r:1/apis/registry/v3", "version=2"), ""},
		{apicurioKeys(), apicurioKeys("url=http://r:1/apis/registry/v3/v2", "canonicalize=true"), "applies only to /apis/registry/v3"},
		{[]string{"key.converter", "BinaryDataConverter"}, []string{"key.converter", "io.debezium.converters.ByteBufferConverter"}, ""},
	} {
		old, _, _ := Parse("shop", shop(c.old...))
		next, warnings, err := Parse("shop", shop(c.next...))
		a, b := old.Format.KeyPrinter, next.Format.KeyPrinter
		if err != nil || b == nil || !reflect.DeepEqual(wireFormat(a), wireFormat(b)) || !strings.Contains(fmt.Sprint(warnings), c.warning) {
			t.Errorf("%q: got %v, %v, %v, want %v", c.next, b, warnings, err, a)
		}
	}
}

func TestApicurio_HiddenURL(t *testing.T) {
	t.Setenv("CDCD_TEST_URL", "http://r:1/apis/registry/v3")
	for _, url := range []string{"url=${env:CDCD_TEST_URL}", "url=http://u:p@r:1/apis/registry/v3"} {
		if _, _, err := Parse("shop", shop(apicurioKeys(url)...)); !strings.Contains(fmt.Sprint(err), "cdcd.apicurio.version: is required") {
			t.Errorf("%s: got %v", url, err)
		}
		if _, ids := writeKey(t, &shape.Schema{Kind: shape.Int32}, shape.Value{}, apicurioKeys(url, "version=3", "canonicalize=true")...); !ids.config.Normalize {
			t.Errorf("%s: canonicalize has no effect", url)
		}
	}
}

func TestGlue_NeedsGlueVersion(t *testing.T) {
	c, _, _ := Parse("shop", shop("key.converter", glueAvro))
	printer, err := OpenRegistry(t.Context(), c.Format.KeyPrinter, func(registry.Config) (SchemaIDs, error) { return &recordingIDs{}, nil })
	if err == nil {
		_, err = printer.Writer("t", &shape.Schema{Kind: shape.Int32})
	}
	if !strings.Contains(fmt.Sprint(err), "no GlueVersion method") {
		t.Errorf("got %v", err)
	}
}

func TestApicurio_URLEditChangesFormat(t *testing.T) {
	old, next := shop(apicurioKeys()...), shop(apicurioKeys("url=http://r:1/apis/registry/v3")...)
	if changes := (Worker{}).changedConverters(old, next, ""); len(changes) != 1 {
		t.Errorf("got %v, want a change of key.converter", changes)
	}
}
