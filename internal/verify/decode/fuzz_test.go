package decode

import (
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cespare/xxhash/v2"

	"cdcd/internal/test/env/fuzztest"
)

func checkDecode(t *testing.T, d *Decoder, data []byte) {
	t.Helper()
	fields, err := d.Decode(t.Context(), data, nil)
	if err != nil && !errors.Is(err, ErrUndecodable) {
		t.Fatal(err)
	}
	for _, f := range fields {
		if f.Path < 0 || !json.Valid([]byte(f.Value.String())) {
			t.Fatalf("invalid field %v", f)
		}
	}
}

func FuzzRecord(f *testing.F) {
	row := update(append(scalars(), composites()...)...)
	decoders := []*Decoder{openOffline(f, "io.debezium.converters.CloudEventsConverter").NewDecoder(Expected, row.schema, paths("after", "op")...)}
	seeds := []string{`{"iodebeziumop":"c","data":{"schema":{},"payload":{"after":{"big":1}}}}`}
	for _, converter := range []string{withSchemas, lossless["numeric"], lossless["extjson"], confluentAvro, lossless["protobuf wrappers"], javaString} {
		c := openOffline(f, converter)
		decoders = append(decoders, c.NewDecoder(Expected, row.schema, paths("after", "op")...))
		seeds = append(seeds, string(encode(f, c.printer, row.schema, row.value).data))
	}
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		for _, d := range decoders {
			checkDecode(t, d, []byte(input))
		}
	}, seeds...)
}

func FuzzSchema(f *testing.F) {
	row := structOf("envelope", structOf("after", decimal("x", "1.0"), str("s", "a"), composites()[1]))
	records := map[*Converter][]byte{}
	var seeds []string
	for _, converter := range []string{confluentAvro, lossless["protobuf wrappers"], lossless["jsonschema"]} {
		c := openOffline(f, converter)
		records[c] = encode(f, c.printer, row.schema, row.value).data
		seeds = append(seeds, c.offline.texts...)
	}
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		for c, data := range records {
			c.offline.texts[len(c.offline.texts)-1] = input
			checkDecode(t, c.NewDecoder(Expected, row.schema, paths("after")...), data)
		}
	}, seeds...)
}

// FuzzJSON compares skipping and reading with encoding/json.
func FuzzJSON(f *testing.F) {
	d := openOffline(f, schemaless).NewDecoder(Topic, nil, paths("read")...)
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		var want, got any
		if !json.Valid([]byte(input)) || json.Unmarshal([]byte("["+input+"]"), &want) != nil {
			return
		}
		fields, err := d.Decode(t.Context(), []byte(`{"skip":`+input+`,"read":[`+input+`]}`), nil)
		if err != nil {
			if !strings.Contains(err.Error(), "out of range") && len(input) < maxDepth {
				t.Fatal(err)
			}
			return
		}
		// encoding/json replaces invalid UTF-8 and unpaired surrogates.
		if text := fields[0].Value.Bytes; utf8.Valid(text) && (json.Unmarshal(text, &got) != nil || !reflect.DeepEqual(got, want)) {
			t.Fatalf("got %s", text)
		}
	}, `{"b":[1,-0.50,1.2E+3,true,null],"a":{"]":"\\"}}`, `"a long string \" with \ud83d\ude00 and \u00e9\n"`)
}

// FuzzVerbatim checks that records with equal hashes have equal values, and that the steps of an earlier
// record do not affect the hash.
func FuzzVerbatim(f *testing.F) {
	row := update(scalars()...)
	originals := map[*Converter][]byte{}
	var seeds []string
	for _, converter := range []string{schemaless, confluentAvro} {
		c := openOffline(f, converter)
		originals[c] = encode(f, c.printer, row.schema, row.value).data
		seeds = append(seeds, string(originals[c]))
	}
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		for c, original := range originals {
			newDecoder := func() *Decoder {
				d := c.NewDecoder(Expected, row.schema, paths("after")...)
				d.Weigh = func(_ int, name string) uint64 { return xxhash.Sum64String(name) | 1 }
				return d
			}
			used := newDecoder()
			_, want, _ := used.DecodeVerbatim(t.Context(), original, nil)
			_, got, err := used.DecodeVerbatim(t.Context(), []byte(input), nil)
			if _, fresh, freshErr := newDecoder().DecodeVerbatim(t.Context(), []byte(input), nil); (err == nil) != (freshErr == nil) || (err == nil && got != fresh) {
				t.Fatalf("got %v and %v after another record, and otherwise %v and %v", got, err, fresh, freshErr)
			}
			if want.Members == 0 || (err == nil && got.Sum == want.Sum && !maps.Equal(listScalars(t, used, []byte(input)), listScalars(t, used, original))) {
				t.Fatalf("the hash %v is that of other values", got)
			}
		}
	}, seeds...)
}

func listScalars(t *testing.T, d *Decoder, data []byte) map[string]string {
	t.Helper()
	fields, _ := d.Decode(t.Context(), data, nil)
	values := map[string]string{}
	for _, f := range fields {
		if f.Value.Kind != Null && f.Value.Kind != Composite {
			values[f.Name] = f.Value.String()
		}
	}
	return values
}

func TestFindStringEnd_AllEscapes(t *testing.T) {
	for n := range 1 << 17 { // every sequence of quotes and backslashes, in a word and across its end
		data := []byte("aaaaaaaaaaaaaaaaaaaa")[:12+n%2*8]
		for i, digits := 2, n/2; digits > 0 && i < len(data); i, digits = i+1, digits/3 {
			data[i] = `a\"`[digits%3]
		}
		want := 0
		for ; want < len(data) && data[want] != '"'; want++ {
			if data[want] == '\\' {
				want++
			}
		}
		if got := findStringEnd(data, 0); min(got, len(data)) != min(want, len(data)) {
			t.Fatalf("%s: got %d, want %d", data, got, want)
		}
	}
}
