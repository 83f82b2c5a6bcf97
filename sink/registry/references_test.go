package registry

import "testing"

// Avro allows a record to have the name of a complex type.
func TestAvro_RecordNamedLikeAType(t *testing.T) {
	for _, name := range []string{"map", "array", "record", "enum", "fixed", "union"} {
		record := func(name string) string {
			return `{"type":"record","name":"` + name + `","fields":[{"name":"x","type":"int"}]}`
		}
		with := func(b string) string {
			return `{"type":"record","name":"p.V","fields":[{"name":"a","type":` + record(name) + `},{"name":"b","type":` + b + `}]}`
		}
		text := with(`"` + name + `"`)
		if same, renamed := Breaks(text, text), Breaks(text, with(record("other"))); len(same) > 0 || len(renamed) != 1 || renamed[0].Rule != ruleNameMismatch {
			t.Errorf("%s: breaks %v without a change, and %v after a rename", name, same, renamed)
		}
		var v any
		decoder, err := compileDecoder(text)
		if err == nil {
			_, err = decoder.Decode([]byte{2, 4}, &v)
		}
		if got := string(appendJSON(nil, v)); err != nil || got != `{"a":{"x":1},"b":{"x":2}}` {
			t.Errorf("%s: decoded %s, %v", name, got, err)
		}
	}
}
