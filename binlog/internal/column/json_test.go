package column

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"cdcd/internal/base/largebuf"
	"cdcd/schema"
)

// jsonArray builds a small array of values outside of their entries.
func jsonArray(values ...[]byte) []byte {
	at := 4 + 3*len(values)
	head := binary.LittleEndian.AppendUint16(nil, uint16(len(values)))
	var entries, body []byte
	for _, v := range values {
		entries = append(entries, v[0])
		entries = binary.LittleEndian.AppendUint16(entries, uint16(at+len(body)))
		body = append(body, v[1:]...)
	}
	head = binary.LittleEndian.AppendUint16(head, uint16(at+len(body)))
	return append(append(append([]byte{jsonSmallArray}, head...), entries...), body...)
}

func jsonDoubleValue(f float64) []byte {
	return binary.LittleEndian.AppendUint64([]byte{jsonDouble}, math.Float64bits(f))
}

func TestJSON_Text(t *testing.T) {
	f := func(doc []byte, want string) {
		t.Helper()
		got, err := new(Cursor).appendJSON(nil, doc)
		if err != nil || string(got) != want {
			t.Errorf("%x: %s, want %s (%v)", doc, got, want, err)
		}
		checkEscaped(t, doc)
	}
	f([]byte{jsonString, 7, '\b', '\t', '\n', '\v', '\f', '\r', '\\'}, `"\b\t\n\u000B\f\r\\"`)
	for _, s := range []string{"Zürich €", "a 😀", "cut \xe2\x82", "half \xed\xa0\x80"} {
		f(jsonArray(append([]byte{jsonString, byte(len(s))}, s...)), `["`+s+`"]`)
	}
	f([]byte{jsonLiteral, 0}, "null")
	f([]byte{jsonInt16, 0xff, 0xff}, "-1")
	f([]byte{jsonUint16, 0xff, 0xff}, "65535")
	f([]byte{jsonUint32, 0xff, 0xff, 0xff, 0xff}, "4294967295")
	f([]byte{jsonString, 4, 'a', '"', 0x1f, '/'}, `"a\"\u001F/"`)
	f([]byte{jsonSmallArray, 0, 0, 4, 0}, "[]")
	f([]byte{jsonSmallObject, 0, 0, 4, 0}, "{}")
	f([]byte{jsonSmallArray, 2, 0, 10, 0, jsonLiteral, 1, 0, jsonInt16, 7, 0}, "[true,7]")
	f([]byte{jsonSmallObject, 1, 0, 12, 0, 11, 0, 1, 0, jsonLiteral, 2, 0, 'k'}, `{"k":false}`)
	f([]byte{jsonLargeArray, 1, 0, 0, 0, 13, 0, 0, 0, jsonInt32, 0xff, 0xff, 0xff, 0xff}, "[-1]")
	f(jsonArray([]byte{jsonString, 1, 'x'}, jsonArray(), []byte{jsonOpaque, schema.WireBit, 1, 5}), `["x",[],"BQ=="]`)
}

// checkEscaped compares the two forms of a document.
func checkEscaped(t *testing.T, doc []byte) {
	t.Helper()
	plain, plainErr := new(Cursor).appendJSON(nil, doc)
	got, escaped, err := new(Cursor).appendEscapedJSON(make([]byte, 0, 1000), doc)
	if (err == nil) != (plainErr == nil) {
		t.Fatalf("%x: %v, and escaped %v", doc, plainErr, err)
	}
	want := strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(string(plain))
	can := utf8.Valid(plain) && !bytes.ContainsFunc(plain, func(r rune) bool { return r > 0xffff })
	if !can {
		want = ""
	}
	if err == nil && (escaped != can || string(got) != want) {
		t.Errorf("%x: escaped %t, %s, want %s", doc, escaped, got, want)
	}
}

// TestAppendFraction prints amounts, and their neighbours, as the general way does.
func TestAppendFraction(t *testing.T) {
	for cents := 1; cents < 1e9; cents += 1 + cents/5000 {
		amount := float64(cents) / 100
		for _, f := range []float64{amount, -amount, amount / 10, math.Nextafter(amount, 0), math.Nextafter(amount, 1e7)} {
			if got, want := string(appendFraction(nil, f)), strconv.FormatFloat(f, 'f', -1, 64); f != math.Trunc(f) && got != want {
				t.Fatalf("got %s, want %s", got, want)
			}
		}
	}
}

// TestJSON_Doubles prints what Java prints: Double.toString, and where that
// has an exponent all digits of BigDecimal.
func TestJSON_Doubles(t *testing.T) {
	f := func(n float64, want string) {
		t.Helper()
		got, err := new(Cursor).appendJSON(nil, jsonDoubleValue(n))
		if err != nil || string(got) != want {
			t.Errorf("%g: %s, want %s (%v)", n, got, want, err)
		}
	}
	f(0, "0.0")
	f(math.Copysign(0, -1), "-0.0")
	f(100, "100.0")
	f(9999999, "9999999.0")
	f(1e7, "10000000")
	f(12345678.5, "12345678.5")
	f(12345678.9, "12345678.90000000037252902984619140625")
	f(0.001, "0.001")
	f(0.0001, "0.000100000000000000004792173602385929598312941379845142364501953125")
	f(1e21, "1000000000000000000000")
	f(-1e-7, "-0.0000000999999999999999954748111825886258685613938723690807819366455078125")
	got, err := new(Cursor).appendJSON(nil, jsonDoubleValue(math.SmallestNonzeroFloat64))
	if err != nil || len(got) != 1076 || !strings.HasSuffix(string(got), "625") {
		t.Errorf("smallest double: %d characters (%v)", len(got), err)
	}
	if _, err := new(Cursor).appendJSON(nil, jsonDoubleValue(math.NaN())); err == nil {
		t.Error("NaN was printed")
	}
}

// TestJSON_Malformed: nothing that refers to itself, to bytes that are not
// there, or to the same bytes twice is printed.
func TestJSON_Malformed(t *testing.T) {
	f := func(what string, doc []byte) {
		t.Helper()
		if out, err := new(Cursor).appendJSON(nil, doc); !errors.Is(err, errJSON) {
			t.Errorf("%s: printed %d bytes, error %v", what, len(out), err)
		}
	}
	f("empty", nil)
	f("unknown type", []byte{0x0d})
	f("cycle", []byte{jsonSmallArray, 1, 0, 7, 0, jsonSmallArray, 0, 0})
	f("offset past the end", []byte{jsonSmallArray, 1, 0, 7, 0, jsonString, 7, 0})
	f("size past the end", []byte{jsonSmallArray, 0, 0, 5, 0})
	f("count past the end", []byte{jsonLargeArray, 0xff, 0xff, 0xff, 0x7f, 8, 0, 0, 0})
	f("shared string", []byte{jsonSmallArray, 2, 0, 14, 0, jsonString, 10, 0, jsonString, 10, 0, 3, 'a', 'b', 'c'})
	f("endless length", []byte{jsonString, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff})
	deep := jsonArray()
	for range maxJSONDepth {
		deep = jsonArray(deep)
	}
	f("too deep", deep)
	if _, err := new(Cursor).appendJSON(nil, deep[7:]); err == nil {
		t.Error("a cut document was printed")
	}
}

func TestJSON_DeepestAllowed(t *testing.T) {
	deep := jsonArray()
	for range maxJSONDepth - 1 {
		deep = jsonArray(deep)
	}
	if out, err := new(Cursor).appendJSON(nil, deep); err != nil || len(out) != 2*maxJSONDepth {
		t.Errorf("%d bytes, %v", len(out), err)
	}
}

func FuzzJSON(f *testing.F) {
	seeds, err := os.ReadFile("testdata/json_seeds.hex") // the small documents of the golden case "types"
	if err != nil {
		f.Fatal(err)
	}
	for line := range strings.Lines(string(seeds)) {
		f.Add(unhex(f, strings.TrimSpace(line)))
	}
	f.Fuzz(func(t *testing.T, doc []byte) {
		checkEscaped(t, doc)
		out, err := new(Cursor).appendJSON(nil, doc)
		if len(doc) > 0 {
			m := jsonMeter{printer: jsonPrinter{mark: plainMark, unclaimed: len(doc)}}
			if measured := m.addValue(doc[0], doc[1:]); err == nil && (measured != nil || m.Capacity()-new(largebuf.Meter).Capacity() < len(out)) {
				t.Errorf("measured a capacity of %d for %d bytes: %v", m.Capacity(), len(out), measured)
			}
		}
		if len(out) > 1100*(len(doc)+1) {
			t.Errorf("%d bytes of text for %d", len(out), len(doc))
		}
		if err == nil && !json.Valid(out) && !strings.Contains(string(out), `"`) {
			t.Errorf("not JSON: %q", out)
		}
	})
}

// TestQuote_EveryByte: eight bytes at a time give what one at a time does, whatever stands
// around the string.
func TestQuote_EveryByte(t *testing.T) {
	for c := range 256 {
		for at := range 18 {
			text := []byte("abcdefg ijkl!#]é\x00\"\\ and more")
			text[at] = byte(c)
			for length := range 18 {
				for _, mark := range []quoteMark{plainMark, escapedMark} {
					fast, slow := jsonPrinter{mark: mark}, jsonPrinter{mark: mark}
					got := fast.appendQuoted(make([]byte, 1, 64), append([]byte("\x00\"\\\xff    "), text...), 8, 8+length)
					if want := slow.appendQuotedSlow(make([]byte, 1), text[:length]); !bytes.Equal(got, want) || fast.needsEncoder != slow.needsEncoder {
						t.Fatalf("got %q, want %q", got, want)
					}
				}
			}
		}
	}
}
