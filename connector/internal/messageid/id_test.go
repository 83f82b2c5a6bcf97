package messageid

import (
	"encoding/base64"
	"hash/fnv"
	"slices"
	"testing"

	"cdcd/sink/format"
)

func TestWriter_ReplacesHeadersWithoutAllocating(t *testing.T) {
	const forged = "\x1e" + format.MessageIDHeader + "\x02x"
	headers := []byte("\x08" + forged + "\x02a\x01" + forged + "\x02b\x00")
	b, w := new(format.Batch), Writer{Epoch: "1-E"}
	if n := testing.AllocsPerRun(10, func() {
		b.Reset()
		b.Records = append(b.Records, format.Record{Headers: headers}, format.Record{Headers: headers})
		w.Set(b, 0, "0-1-5", NewScope("db").WithNumber(1), 7)
		b.SetMessageID(1, nil)
		if b.Records[1].MessageID() != nil {
			t.Error("a record without an id keeps the header of a transform")
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
	var got []string
	for name, value := range b.Records[0].AllHeaders {
		if value == nil {
			value = []byte("null")
		}
		got = append(got, string(name)+"="+string(value))
	}
	h := fnv.New64a()
	h.Write([]byte("db\x00\x01\x00\x00\x00\x00\x00\x00\x00"))
	want := []string{"cdcd.message.id=1-E/0-1-5/" + base64.RawURLEncoding.EncodeToString(h.Sum(nil)) + ".7.v", "a=null", "b="}
	if !slices.Equal(got, want) || b.Records[0].Headers[0] != 2*3 {
		t.Errorf("got %q, want %q", b.Records[0].Headers, want)
	}
}

func TestWriter_DerivesDeadLetterKey(t *testing.T) {
	key := func(random string, row int64) string {
		b := format.Batch{Data: []byte(random), Records: []format.Record{{KeyLen: int32(len(random)), Rejection: 1}}}
		new(Writer).Set(&b, 0, "0-1-5", 0, row)
		return string(b.Key(0))
	}
	if first := key("AAAAAAAA", 0); first != key("BBBBBBBB", 0) || first == key("AAAAAAAA", 1) {
		t.Error("the key must depend only on the id")
	}
}
