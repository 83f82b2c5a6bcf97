package storegc

import (
	"strings"
	"testing"

	"cdcd/internal/large/largevalue"
	"cdcd/sink/kafka"
)

func TestParseReference(t *testing.T) {
	address := "s3://bucket/" + oldKey("a", 1)
	for _, c := range []struct {
		value, header, flag string
		found, malformed    bool
	}{
		{address, "other", "", true, false},
		{"{}", "other", "", false, false},
		{"{}", largevalue.BackedHeader, "\x00", false, false},
		{"s3://bucket/a/values/1", largevalue.BackedHeader, "\x01", false, false},
		{`"` + address + `"`, largevalue.BackedHeader, "\x01", false, true},
		{address + "\n", largevalue.ReferenceHeader, "", false, true},
	} {
		_, found, err := parseReference(kafka.ScannedRecord{Value: []byte(c.value), Headers: []kafka.ScannedHeader{{Name: []byte(c.header), Value: []byte(c.flag)}}})
		if found != c.found || (err != nil) != c.malformed {
			t.Errorf("%+v: found %t, error %v", c, found, err)
		}
	}
}

// Deletion rebuilds each key from its parsed form, so parsing must lose nothing.
func FuzzParseName(f *testing.F) {
	f.Add(strings.TrimPrefix(oldKey("a.b", 0xabc), "shop/"))
	f.Fuzz(func(t *testing.T, s string) {
		referenced, found := parseAddress([]byte("/" + s))
		if name, ok := parseName(s); ok && (name.key("shop") != "shop/"+s || !found || referenced != name) {
			t.Errorf("%q is listed as %v and referenced as %v", s, name, referenced)
		}
	})
}
