package column

import (
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

// TestInet6_Text: as MariaDB's SELECT prints addresses.
func TestInet6_Text(t *testing.T) {
	f := func(address, want string) {
		t.Helper()
		if got := string(appendInet6(nil, unhex(t, address))); got != want {
			t.Errorf("%s: %s, want %s", address, got, want)
		}
	}
	f("00000000000000000000000000000000", "::")
	f("00000000000000000000000000000001", "::1")
	f("fe800000000000000000000000000001", "fe80::1")
	f("00010002000300000005000600070008", "1:2:3::5:6:7:8")
	f("00010000000000020000000000000003", "1:0:0:2::3")
	f("0001000200030004000500060007abcd", "1:2:3:4:5:6:7:abcd")
	f("00010002000300040005000600070000", "1:2:3:4:5:6:7::")
	f("00000000000000000000ffffc0a80001", "::ffff:192.168.0.1")
	f("000000000000000000000000c0a80001", "::192.168.0.1")
}

// TestMariaJSON_Converted: a JSON column is a text, which CONVERT TO CHARACTER
// SET converts as any other.
func TestMariaJSON_Converted(t *testing.T) {
	f := func(charset, raw, want string) {
		t.Helper()
		def := schema.Column{Name: "c", Type: schema.TypeJSON, Charset: charset, Length: -1, Scale: -1}
		c, err := Compile(&def, schema.WireColumn{Type: schema.WireBlob, Meta: 1}, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		var v event.Value
		if err := c.Decode(&c, &Cursor{Data: append([]byte{byte(len(raw))}, raw...), Workspace: new(Workspace)}, &v); err != nil || v.Kind != event.JSON || string(v.Bytes) != want {
			t.Errorf("%s: kind %d, %q, %v", charset, v.Kind, v.Bytes, err)
		}
	}
	f("", "\"é\"", "\"é\"")
	f("latin1", "\"\xe9\"", "\"é\"")
	f("utf16", "\x00\"\x00\xe9\x00\"", "\"é\"")
}
