package combination

import "testing"

func TestDecoders_RejectMismatchedData(t *testing.T) {
	for name, c := range map[string]struct {
		compile       func(string) (decodeFunc, error)
		schema, valid string
		invalid       []string
	}{
		"Avro":        {compileAvro, `{"type":"record","name":"r","fields":[{"name":"a","type":["null","int"]}]}`, "\x02\x0e", []string{"\x02", "\x04\x0e", "\x02\x0e\x00"}},
		"Protobuf":    {compileProtobuf, `syntax = "proto3"; message M { int32 a = 1; }`, "\x00\x08\x07", []string{"\x00\x08", "\x00\x10\x07", "\x02\x02\x08\x07"}},
		"JSON Schema": {compileJSONSchema, `{"type":"object","properties":{"a":{"type":"integer"}}}`, `{"a":7}`, []string{`{"a":"7"}`, `{"a":7}}`}},
		"Connect JSON": {
			compileConnectSchema, `{"type":"struct","fields":[{"field":"a","type":"int8"}]}`, `{"a":7}`,
			[]string{`{"a":null}`, `{"a":128}`, `{"a":"7"}`, `{}`, `{"a":7,"b":1}`, `null`},
		},
	} {
		if _, err := (schemaCache{}).decode(c.compile, c.schema, []byte(c.valid)); err != nil {
			t.Errorf("%s: %q: %v", name, c.valid, err)
		}
		for _, data := range c.invalid {
			if _, err := (schemaCache{}).decode(c.compile, c.schema, []byte(data)); err == nil {
				t.Errorf("%s: %q was accepted", name, data)
			}
		}
	}
}
